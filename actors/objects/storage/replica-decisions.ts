// The decisions about volume replicas that a node may propose, and how the leader validates them. Pure.
//
//   both current --alone, take--> one current --complete--> both current
//
// Every acknowledged write is in every current replica, so any of them may continue without the others. The others
// would need a decision in the store to write alone, and it is refused to them. A replica becomes current again only
// when the sole current replica says so. Each decision is written even if nothing seems to change, because that makes
// every older proposal fail.

import type { StoreView } from '../../../consensus/index.ts';
import { failedWith, ok, type Result } from '../../../runtime/index.ts';
import { isNodeReady } from '../../kinds/core/node-status.ts';
import { leaseKeys } from '../../kinds/pod/single-writer.ts';
import { OUT_OF_SERVICE } from './volume-holders.ts';
import type { ObjectView } from '../objects.ts';
import type { RecordRule } from '../store/proposed-writes.ts';
import {
  VOLUME_REPLICAS_PREFIX,
  decodeVolumeReplicas,
  encodeVolumeReplicas,
  type VolumeReplicas,
} from './volume-replicas.ts';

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

type Decide = (replicas: VolumeReplicas, node: string, isLost: IsLost) => Result<VolumeReplicas>;

const refuse = (why: string): Result<never> => failedWith('conflict', why);

const isCurrent = ({ current }: VolumeReplicas, node: string): boolean => current.includes(node);

const nodesOf = ({ copies }: VolumeReplicas): string[] => copies.map(({ node }) => node);

/** Adds a node to a list of nodes, keeping the list in the order of the volume's replicas. */
const withNode = (
  replicas: VolumeReplicas,
  nodes: readonly string[] | undefined,
  node: string,
): string[] => nodesOf(replicas).filter((one) => one === node || nodes?.includes(one) === true);

const behindWhom = ({ current }: VolumeReplicas, node: string): Result<never> =>
  refuse(
    `the replica on ${node} is outdated, and the only current one is on ${current.join(' and ')}: the volume waits for that machine`,
  );

const DECISIONS: Readonly<Record<ReplicaDecision, Decide>> = {
  take: (replicas, node, isLost) => {
    const { writer = node } = replicas;
    if (writer !== node && !isLost(writer))
      return refuse(`a pod on ${writer} is still using the volume`);
    // An unformatted volume has no data, so every replica counts as current.
    if (!replicas.isFormatted) return ok({ ...replicas, current: nodesOf(replicas), writer: node });
    if (!isCurrent(replicas, node)) return behindWhom(replicas, node);
    return ok({ ...replicas, current: writer === node ? replicas.current : [node], writer: node });
  },
  release: ({ writer, ...replicas }, node) =>
    writer === node ? ok(replicas) : refuse(`${node} is not the writer of the volume`),
  alone: (replicas, node) => {
    if (!isCurrent(replicas, node)) return behindWhom(replicas, node);
    const { writer = node } = replicas;
    return writer === node
      ? ok({ ...replicas, current: [node] })
      : refuse(`the writer of the volume is ${writer}`);
  },
  complete: (replicas, node) =>
    isCurrent(replicas, node)
      ? ok({ ...replicas, current: nodesOf(replicas) })
      : behindWhom(replicas, node),
  behind: (replicas, node) => {
    const current = replicas.current.filter((one) => one !== node);
    return current.length > 0
      ? ok({ ...replicas, current })
      : refuse(`the replica on ${node} is the only current one`);
  },
  formatted: (replicas, node) =>
    replicas.writer === node
      ? ok({ ...replicas, isFormatted: true })
      : refuse(`${node} is not the writer of the volume`),
  filled: ({ source, ...replicas }, node) =>
    source !== undefined && isCurrent(replicas, node)
      ? ok(replicas)
      : refuse(`the volume has no data source to copy on ${node}`),
  enlarged: ({ full = [], ...replicas }, node) => {
    if (replicas.growsTo === undefined) return refuse('the volume is not being expanded');
    const left = full.filter((one) => one !== node);
    const grown = withNode(replicas, replicas.grown, node);
    return ok({ ...replicas, grown, ...(left.length > 0 && { full: left }) });
  },
  full: (replicas, node) =>
    replicas.growsTo === undefined || replicas.grown?.includes(node) === true
      ? refuse(`the replica on ${node} needs no expansion`)
      : ok({ ...replicas, full: withNode(replicas, replicas.full, node) }),
  extended: ({ growsTo, grown = [], ...replicas }, node) =>
    growsTo !== undefined && grown.length === replicas.copies.length && replicas.writer === node
      ? ok({ ...replicas, sizeBytes: growsTo })
      : refuse('the replicas have not been expanded yet'),
};

/** A replica that is behind may be recreated, at its old size. */
function withoutLostGrowth({ grown = [], ...replicas }: VolumeReplicas): VolumeReplicas {
  const left = grown.filter((node) => isCurrent(replicas, node));
  return left.length === 0 ? replicas : { ...replicas, grown: left };
}

export const decide = (
  decision: ReplicaDecision,
  replicas: VolumeReplicas,
  node: string,
  isLost: IsLost,
): Result<VolumeReplicas> => {
  const next = DECISIONS[decision](replicas, node, isLost);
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

/** The leader validates a proposed record by repeating the decision from the same state. */
export const volumeReplicasRule = (records: Pick<StoreView, 'get'>): RecordRule => ({
  prefix: VOLUME_REPLICAS_PREFIX,
  refuse: ({ before, isPinned, value }, { behalf, node, view }) => {
    if (behalf?.type === 'duty' && behalf.duty === VOLUME_REPLICAS_DUTY) return undefined;
    const replicas = before && decodeVolumeReplicas(before.value);
    if (behalf !== undefined || node === undefined || replicas === undefined || !isPinned) {
      return 'only nodes may change volume replicas, with a precondition on the state that they read';
    }
    const isLost = lostIn(view, records);
    const isAllowed = (Object.keys(DECISIONS) as ReplicaDecision[]).some((one) => {
      const next = decide(one, replicas, node, isLost);
      return next.ok && encodeVolumeReplicas(next.value) === value;
    });
    return isAllowed ? undefined : `node ${node} may not make this change to volume replicas`;
  },
});
