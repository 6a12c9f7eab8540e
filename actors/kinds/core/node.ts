// Node: one peer's machine, on which pods run.

import type { NodeSpec } from 'kubernetes-types/core/v1.d.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { isNodeReady, nodeAddress, nodeRoles } from './node-status.ts';
import { findCondition } from '../meta/conditions.ts';
import type { ObjectTypes } from '../kinds.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { ageColumn, column, nameColumn, wideColumn } from '../columns.ts';
import { validateNode, validateNodeUpdate } from './node-validation.ts';

export const nodeKind: KindDefinition<'Node'> = {
  names: {
    kind: 'Node',
    group: '',
    version: 'v1',
    plural: 'nodes',
    singular: 'node',
    shortNames: ['no'],
    categories: [],
    namespaced: false,
  },
  schema: 'core.v1.Node',
  subresources: ['proxy', 'status'],
  columns: [
    nameColumn(),
    column('Status', 'Whether the node is ready and schedulable.', statusText),
    column('Roles', 'The roles in its labels.', (node) => nodeRoles(node).join(',') || '<none>'),
    ageColumn(),
    column(
      'Version',
      'The version it runs.',
      ({ status }) => status?.nodeInfo?.kubeletVersion ?? '',
    ),
    wideColumn(
      'Internal-IP',
      'Its internal IP address.',
      (node) => nodeAddress(node, 'InternalIP') ?? '<none>',
    ),
    wideColumn(
      'External-IP',
      'Its external IP address.',
      (node) => nodeAddress(node, 'ExternalIP') ?? '<none>',
    ),
    wideColumn('OS-Image', 'Its operating system.', (node) => info(node, 'osImage')),
    wideColumn('Kernel-Version', 'Its kernel version and architecture.', (node) => {
      const { architecture = '' } = node.status?.nodeInfo ?? {};
      return `${info(node, 'kernelVersion')}${architecture === '' ? '' : ` (${architecture})`}`;
    }),
    wideColumn('Container-Runtime', 'Its container runtime.', (node) =>
      info(node, 'containerRuntimeVersion'),
    ),
  ],
  selectableFields: {
    'spec.unschedulable': ({ spec }) => String(spec?.unschedulable ?? false),
  },
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: ({ spec, status }) => {
      if (spec !== undefined) setPodRange(spec);
      // Nodes are no longer configured through the API, so Kubernetes drops this field as well.
      delete spec?.configSource;
      if (status?.capacity !== undefined) status.allocatable ??= { ...status.capacity };
    },
    validate: validateNode,
    validateUpdate: validateNodeUpdate,
    // A peer registers its whole node at once, so a status in the create request is kept.
    hasStatus: true,
    keepsStatusOnCreate: true,
    countsGenerations: false,
  },
};

/** Reconciles `podCIDR` and `podCIDRs`. If they differ, the older field `podCIDR` wins. */
function setPodRange(spec: NodeSpec): void {
  const { podCIDR = '', podCIDRs = [] } = spec;
  if (podCIDR === '' && podCIDRs[0] !== undefined) spec.podCIDR = podCIDRs[0];
  else if (podCIDR !== '' && podCIDRs[0] !== podCIDR) spec.podCIDRs = [podCIDR];
}

function statusText(node: Readonly<ObjectTypes['Node']>): string {
  const condition = findCondition(node.status?.conditions, 'Ready');
  const ready = condition === undefined ? 'Unknown' : isNodeReady(node) ? 'Ready' : 'NotReady';
  return node.spec?.unschedulable === true ? `${ready},SchedulingDisabled` : ready;
}

type NodeInfo = NonNullable<NonNullable<ObjectTypes['Node']['status']>['nodeInfo']>;

const info = ({ status }: Readonly<ObjectTypes['Node']>, field: keyof NodeInfo): string =>
  status?.nodeInfo?.[field] ?? '<unknown>';
