// Allocates a pod CIDR to each node, and releases it when the node is permanently gone.
//
//   Node with a container engine joins --> a free part of the zone's range: record and Node in one transaction
//   Node deleted, its peer still a member --> retained, because its pods keep running, and given to the new Node
//   Node and membership gone --> released
//   few parts are left --> the zone gets another range, if it may grow and a range is free

import {
  absentKey,
  watchPrefix,
  type Compare,
  type Operation,
  type Store,
  type StoreView,
} from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import {
  freeNodeRanges,
  heldRanges,
  nodeRangeKey,
  POD_RANGES_DUTY,
  unallocatedRanges,
} from '../../../objects/routing/node-ranges.ts';
import { familyOf } from '../../../objects/routing/range-rules.ts';
import { networkOf, networkRecord } from '../../../objects/routing/zone-network.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { growPodRanges } from './growth-plan.ts';
import type { Controller, Note, Plan } from '../../duties/controller.ts';

/** The most nodes in one transaction. The rest follows at once. */
const NODES_LIMIT = 50;

/** The zone grows before it runs out, so that all firewalls know a new range by the time that pods use it. */
const SPARE_RANGES = 8;
/** Nothing announces that a network is no longer in use, or that an upgrade has finished. */
const GROWTH_RETRY_MS = 60_000;

const KEY = 'nodes';

/** Reports whether a machine is still a member, and so may come back. */
export interface Membership {
  readonly isMember: (node: string) => boolean;
  /** The key prefix of the membership records. */
  readonly prefix: string;
  /** The networks that the members' machines use. Default: none. */
  readonly usedNetworks?: () => readonly string[];
}

/** Pods that run as processes have addresses of their machine. */
const hasEngine = ({ metadata }: Stored<'Node'>): boolean =>
  metadata.annotations?.['skein.dev/drivers']?.includes('cri') === true;

function withRanges(node: Stored<'Node'>, ranges: readonly string[]): ObjectWrite | undefined {
  if (node.spec?.podCIDRs?.join() === ranges.join()) return undefined;
  const spec = { ...node.spec, podCIDR: ranges[0]!, podCIDRs: [...ranges] };
  return { type: 'update', kind: 'Node', object: { ...node, spec } };
}

function reconcile(view: ObjectView, records: StoreView, membership: Membership): Plan {
  const { isMember, usedNetworks = () => [] } = membership;
  const { pods } = networkOf(records);
  const families = [...new Set(pods.map(familyOf))];
  const held = new Map(heldRanges(records));
  const writes: ObjectWrite[] = [];
  const notes: Note[] = [];
  const compare: Compare[] = [];
  const success: Operation[] = [];
  for (const [range, node] of held) {
    if (view.get('Node', '', node) !== undefined || isMember(node)) continue;
    const key = nodeRangeKey(range);
    compare.push({ target: 'value', key, is: '=', to: node });
    success.push({ type: 'delete', key });
  }
  const isScarce =
    freeNodeRanges(
      pods.filter((range) => familyOf(range) === 'IPv4'),
      held,
    ) < SPARE_RANGES;
  const growth = isScarce ? growPodRanges(view, records, usedNetworks) : undefined;
  if (growth?.ok === true) return { writes: [], also: growth.value, requeueAfterMs: 1 };
  const free = new Map(families.map((family) => [family, unallocatedRanges(pods, family, held)]));
  const ownKey = (node: string, range: string): string => `${node}/${familyOf(range)}`;
  const own = new Map([...held].map(([range, node]) => [ownKey(node, range), range]));
  for (const node of view.list('Node').filter(hasEngine)) {
    if (writes.length === NODES_LIMIT) break;
    const name = node.metadata.name;
    const ranges = families.map((family) => {
      const existing = own.get(`${name}/${family}`);
      if (existing !== undefined) return existing;
      const range = free.get(family)!.next().value;
      if (range === undefined) return undefined;
      held.set(range, name);
      const key = nodeRangeKey(range);
      compare.push(absentKey(key));
      success.push({ type: 'put', key, value: name });
      return range;
    });
    const whole = ranges.filter((range) => range !== undefined);
    if (whole.length < families.length && notes.length < NODES_LIMIT) {
      const why = growth === undefined ? '' : `, and ${growth.error.message}`;
      const message = `no pod CIDR is left for this node in ${pods.join(', ')}${why}: add a range with skein network set --pod-range`;
      notes.push({
        kind: 'Node',
        about: node,
        type: 'Warning',
        reason: 'CIDRNotAvailable',
        message,
      });
    }
    const write = whole.length === 0 ? undefined : withRanges(node, whole);
    if (write !== undefined) writes.push(write);
  }
  // A range that is released here is allocated in the next transaction, which no Node change would trigger.
  const isFreed = notes.length > 0 && success.some(({ type }) => type === 'delete');
  const isWhole = writes.length < NODES_LIMIT && !isFreed;
  const retryMs = notes.length > 0 ? GROWTH_RETRY_MS : undefined;
  return { writes, notes, also: { compare, success }, requeueAfterMs: isWhole ? retryMs : 1 };
}

export const podRangeController = (
  store: Pick<Store, 'view' | 'watch'>,
  membership: Membership,
): Controller => ({
  name: POD_RANGES_DUTY,
  writes: { Node: ['update'] },
  kinds: ['Node'],
  keysOf: ({ object, previous }) => {
    const next = object as Stored<'Node'> | undefined;
    const old = previous as Stored<'Node'> | undefined;
    const isSame =
      next !== undefined &&
      old !== undefined &&
      hasEngine(next) === hasEngine(old) &&
      next.spec?.podCIDRs?.join() === old.spec?.podCIDRs?.join();
    return isSame ? [] : [KEY];
  },
  watchRecords: (_view, concerned) => {
    const changed = (): void => concerned([KEY]);
    const stops = [
      networkRecord.watch(store, changed),
      watchPrefix(store, membership.prefix, changed),
    ];
    return () => stops.forEach((stop) => stop());
  },
  allKeys: () => [KEY],
  reconcile: (view) => reconcile(view, store.view, membership),
});
