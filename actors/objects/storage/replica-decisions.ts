// The decisions about volume replicas that a node may propose, and how the leader validates them. Pure.
//
//   both current --alone, take--> one current --complete--> both current
//
// Every acknowledged write is in every current replica, so any of them may continue without the others. The others
// would need a decision in the store to write alone, and it is refused to them. A replica becomes current again only
// when the sole current replica says so. Each decision is written even if nothing seems to change, because that makes
// every older proposal fail.

import type { StoreView } from '../../../consensus/index.ts';
import { failed, ok, SkeinError } from '../../../runtime/index.ts';
import type { Result } from '../../../runtime/index.ts';
import { isNodeReady } from '../../kinds/core/node-status.ts';
import { leaseKeys } from '../../kinds/pod/single-writer.ts';
import { OUT_OF_SERVICE } from './volume-holders.ts';
import type { ObjectView } from '../objects.ts';
import type { RecordRule } from '../store/proposed-writes.ts';
import {
  VOLUME_REPLICAS_PREFIX,
  decodeVolumeReplicas,
  encodeVolumeReplicas,
} from './volume-replicas.ts';
import type { VolumeReplicas } from './volume-replicas.ts';

export type ReplicaDecision =
  /** This node becomes the writer. It may take over from a lost machine. */
  | 'take'
  /** This node stops writing. */
  | 'release'
  /** This node continues without the other replica. */
  | 'alone'
  /** The other replica has caught up. */
  | 'complete'
  /** This node's replica is no longer current. */
  | 'behind'
  /** The volume has a file system. */
  | 'formatted'
  /** This node's replica has the volume's initial data. */
  | 'filled'
  /** This node's replica has the new size. */
  | 'enlarged'
  /** This node's disk has no space for the new size. */
  | 'full'
  /** The file system has been extended to the new size. */
  | 'extended';

/** Whether a machine is lost, and no single writer can still be running on it. */
export type IsLost = (node: string) => boolean;

type Decide = (copies: VolumeReplicas, node: string, isLost: IsLost) => Result<VolumeReplicas>;

const refuse = (why: string): Result<never> => failed(new SkeinError('conflict', why));

const isCurrent = ({ current }: VolumeReplicas, node: string): boolean => current.includes(node);

const nodesOf = ({ copies }: VolumeReplicas): string[] => copies.map(({ node }) => node);

/** The result is in the order of the replicas. */
const withNode = (
  copies: VolumeReplicas,
  nodes: readonly string[] | undefined,
  node: string,
): string[] => nodesOf(copies).filter((one) => one === node || nodes?.includes(one) === true);

const behindWhom = ({ current }: VolumeReplicas, node: string): Result<never> =>
  refuse(
    `the replica on ${node} is outdated, and the only current one is on ${current.join(' and ')}: the volume waits for that machine`,
  );

const DECISIONS: Readonly<Record<ReplicaDecision, Decide>> = {
  take: (copies, node, isLost) => {
    const { writer = node } = copies;
    if (writer !== node && !isLost(writer))
      return refuse(`a pod on ${writer} is still using the volume`);
    // Without data, any replica will do.
    if (!copies.isFormatted) return ok({ ...copies, current: nodesOf(copies), writer: node });
    if (!isCurrent(copies, node)) return behindWhom(copies, node);
    return ok({ ...copies, current: writer === node ? copies.current : [node], writer: node });
  },
  release: ({ writer, ...copies }, node) =>
    writer === node ? ok(copies) : refuse(`${node} is not the writer of the volume`),
  alone: (copies, node) => {
    if (!isCurrent(copies, node)) return behindWhom(copies, node);
    const { writer = node } = copies;
    return writer === node
      ? ok({ ...copies, current: [node] })
      : refuse(`the writer of the volume is ${writer}`);
  },
  complete: (copies, node) =>
    isCurrent(copies, node)
      ? ok({ ...copies, current: nodesOf(copies) })
      : behindWhom(copies, node),
  behind: (copies, node) => {
    const current = copies.current.filter((one) => one !== node);
    return current.length > 0
      ? ok({ ...copies, current })
      : refuse(`the replica on ${node} is the only current one`);
  },
  formatted: (copies, node) =>
    copies.writer === node
      ? ok({ ...copies, isFormatted: true })
      : refuse(`${node} is not the writer of the volume`),
  filled: ({ source, ...copies }, node) =>
    source !== undefined && isCurrent(copies, node)
      ? ok(copies)
      : refuse(`the volume has no data source to copy on ${node}`),
  enlarged: ({ full = [], ...copies }, node) => {
    if (copies.growsTo === undefined) return refuse('the volume is not being expanded');
    const left = full.filter((one) => one !== node);
    const grown = withNode(copies, copies.grown, node);
    return ok({ ...copies, grown, ...(left.length > 0 && { full: left }) });
  },
  full: (copies, node) =>
    copies.growsTo === undefined || copies.grown?.includes(node) === true
      ? refuse(`the replica on ${node} needs no expansion`)
      : ok({ ...copies, full: withNode(copies, copies.full, node) }),
  extended: ({ growsTo, grown = [], ...copies }, node) =>
    growsTo !== undefined && grown.length === copies.copies.length && copies.writer === node
      ? ok({ ...copies, sizeBytes: growsTo })
      : refuse('the replicas have not been expanded yet'),
};

/** A replica that is behind may be recreated, at its old size. */
function withoutLostGrowth({ grown = [], ...copies }: VolumeReplicas): VolumeReplicas {
  const left = grown.filter((node) => isCurrent(copies, node));
  return left.length === 0 ? copies : { ...copies, grown: left };
}

export const decide = (
  decision: ReplicaDecision,
  copies: VolumeReplicas,
  node: string,
  isLost: IsLost,
): Result<VolumeReplicas> => {
  const next = DECISIONS[decision](copies, node, isLost);
  return next.ok ? ok(withoutLostGrowth(next.value)) : next;
};

/** Decides from the store which machines are lost. Pods may outlive their peer, so the pods' lease counts too. */
export const lostIn =
  (view: Pick<ObjectView, 'get'>, records: Pick<StoreView, 'get'>): IsLost =>
  (name) => {
    const node = view.get('Node', '', name);
    if (node !== undefined && isNodeReady(node)) return false;
    const isOff = (node?.spec?.taints ?? []).some(({ key }) => key === OUT_OF_SERVICE);
    return isOff || leaseKeys(name).every((key) => records.get(key) === undefined);
  };

/** The duty that creates and moves volume replicas. */
export const VOLUME_REPLICAS_DUTY = 'volume-copies';

/** The leader repeats the decision from the same state. */
export const volumeReplicasRule = (records: Pick<StoreView, 'get'>): RecordRule => ({
  prefix: VOLUME_REPLICAS_PREFIX,
  refuse: ({ before, isPinned, value }, { behalf, node, view }) => {
    if (behalf?.type === 'duty' && behalf.duty === VOLUME_REPLICAS_DUTY) return undefined;
    const copies = before && decodeVolumeReplicas(before.value);
    if (behalf !== undefined || node === undefined || copies === undefined || !isPinned) {
      return 'only nodes may change volume replicas, with a precondition on the state that they read';
    }
    const isLost = lostIn(view, records);
    const isAllowed = (Object.keys(DECISIONS) as ReplicaDecision[]).some((one) => {
      const next = decide(one, copies, node, isLost);
      return next.ok && encodeVolumeReplicas(next.value) === value;
    });
    return isAllowed ? undefined : `node ${node} may not make this change to volume replicas`;
  },
});
