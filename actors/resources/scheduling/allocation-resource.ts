// The capacity, allocations and free resources of each node, as an API resource for custom schedulers.

import type { Store } from '../../../consensus/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { NodeAllocatable } from '../../kinds/core/node-status.ts';
import { isNodeSchedulable, nodeAllocatable } from '../../kinds/core/node-status.ts';
import { bytesQuantity, millisQuantity } from '../../values/quantity.ts';
import { allocated, allocationKey, readAllocation } from '../../objects/scheduling/allocation.ts';
import type { Objects } from '../../objects/objects.ts';
import { apiVersion, refuse, reply } from '../extra-replies.ts';

interface AllocationDependencies {
  readonly objects: Pick<Objects, 'view'>;
  readonly store: Pick<Store, 'view'>;
}

type Amounts = NodeAllocatable;

/** In Kubernetes' quantities, so that they compare with requests of pods. */
const quantities = ({ cpuMillis, memoryBytes, storageBytes, pods, others }: Amounts) => ({
  cpu: millisQuantity(cpuMillis),
  memory: bytesQuantity(memoryBytes),
  'ephemeral-storage': bytesQuantity(storageBytes),
  pods: String(pods),
  ...Object.fromEntries(Object.entries(others).map(([name, amount]) => [name, String(amount)])),
});

const cellOf =
  (part: string, name: string) =>
  ({ status }: Readonly<Record<string, unknown>>): string =>
    (status as Record<string, Record<string, string>>)[part]?.[name] ?? '';

/** One object per node, with the node's name. Binding checks the same record again, so a stale view does no harm. */
export function allocations({ objects, store }: AllocationDependencies): ExtraResource {
  const objectOf = (node: Stored<'Node'>): unknown => {
    const name = node.metadata.name;
    const record = store.view.get(allocationKey(name));
    const has = nodeAllocatable(node);
    const { hostPorts, ...held } = allocated(readAllocation(record));
    const left = (of: (one: Amounts) => number): number => Math.max(0, of(has) - of(held));
    const others = Object.keys(has.others).map((one) => [
      one,
      left((amounts) => amounts.others[one] ?? 0),
    ]);
    const free: Amounts = {
      cpuMillis: left(({ cpuMillis }) => cpuMillis),
      memoryBytes: left(({ memoryBytes }) => memoryBytes),
      storageBytes: left(({ storageBytes }) => storageBytes),
      pods: left(({ pods }) => pods),
      others: Object.fromEntries(others) as Amounts['others'],
    };
    return {
      kind: 'Allocation',
      apiVersion,
      metadata: { name, resourceVersion: String(record?.modRevision ?? 0) },
      status: {
        schedulable: isNodeSchedulable(node),
        allocatable: quantities(has),
        allocated: quantities(held),
        free: quantities(free),
        hostPorts,
      },
    };
  };
  return {
    plural: 'allocations',
    singular: 'allocation',
    kind: 'Allocation',
    description:
      'The allocatable, allocated and free resources of each node, for custom schedulers.',
    verbs: ['get', 'list'],
    columns: [
      {
        name: 'Name',
        type: 'string',
        cell: ({ metadata }) => (metadata as { name: string }).name,
      },
      { name: 'Free-CPU', type: 'string', cell: cellOf('free', 'cpu') },
      { name: 'Free-Memory', type: 'string', cell: cellOf('free', 'memory') },
      { name: 'Free-Pods', type: 'string', cell: cellOf('free', 'pods') },
    ],
    handler: ({ verb, name }) => {
      const { view } = objects;
      if (verb === 'list') {
        const items = view.list('Node').map(objectOf);
        return reply({ kind: 'AllocationList', apiVersion, metadata: {}, items });
      }
      const node = view.get('Node', '', name);
      return node === undefined
        ? refuse('not-found', `no node is named "${name}"`)
        : reply(objectOf(node));
    },
  };
}
