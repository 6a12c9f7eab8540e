// This run's state for one replicated volume, combined from the store and the machine's devices.

import type { Result } from '../../../../runtime/index.ts';
import { isNodeReady } from '../../../kinds/core/node-status.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { ReplicaDecision, IsLost } from '../../../objects/storage/replica-decisions.ts';
import { replicationAddress } from '../../../objects/storage/replicated-volumes.ts';
import type { ReadVolumeReplicas } from '../../../objects/storage/volume-replicas.ts';
import type { LocalReplica, MachineReplicas } from './replica-devices.ts';
import type { ReplicaNeeds, ReplicaStep, ObservedReplica } from './replica-steps.ts';

/** Two machines that start together connect within this time. */
const CONNECT_TIMEOUT_MS = 5_000;
const REFUSALS_LIMIT = 5;
const ATTACHES_LIMIT = 3;

/**
 * The decision to record in the Raft log after each of these steps. If that write fails, the step is harmlessly
 * repeated.
 */
export const DECISION_AFTER_STEP: Partial<Record<ReplicaStep['type'], ReplicaDecision>> = {
  // No pod has used the newly formatted volume yet.
  format: 'formatted',
  enlarge: 'enlarged',
  extend: 'extended',
};

export type Settle = (done: Result<void>) => void;

/** `here`: a pod on this machine needs the volume. `away`: no pod on this machine needs it any more. */
export type DesiredAttachment = 'here' | 'away';

export interface ReplicaWork {
  desired: DesiredAttachment | undefined;
  isBusy: boolean;
  waiting: readonly { readonly settle: Settle; readonly untilMs: number }[];
  /** What the volume waits for. */
  why: string | undefined;
  /** Since when the replica has been disconnected from the other replica. */
  lonelySinceMs: number | undefined;
  /** The revision at which the Raft log made this machine the writer, or allowed it to continue alone. */
  takenAt: number | undefined;
  aloneAt: number | undefined;
  /** How often connecting the replicas has failed, and how often the local replica could not be set up. */
  refusals: number;
  failedAttaches: number;
}

export const freshWork = (): ReplicaWork => ({
  desired: undefined,
  isBusy: false,
  waiting: [],
  why: undefined,
  lonelySinceMs: undefined,
  takenAt: undefined,
  aloneAt: undefined,
  refusals: 0,
  failedAttaches: 0,
});

/** `outcome` has the revision of a decision. */
export function noteOutcome(
  work: ReplicaWork,
  step: ReplicaStep,
  outcome: Result<number | undefined>,
): void {
  const { type } = step;
  const revision = outcome.ok ? outcome.value : undefined;
  const isAlone = type === 'decide' && step.decision === 'alone';
  if (isAlone || (type === 'decide' && step.decision === 'take')) work.takenAt = revision;
  if (isAlone) work.aloneAt = revision;
  if (type === 'connect') work.refusals++;
  if (type === 'make' && outcome.ok) {
    work.refusals = 0;
    work.failedAttaches = 0;
  }
  if (type === 'attach') work.failedAttaches = outcome.ok ? 0 : work.failedAttaches + 1;
}

export interface FoundReplica {
  readonly replica: LocalReplica;
  /** Undefined when the volume is gone. */
  readonly read: ReadVolumeReplicas | undefined;
  readonly observed: ObservedReplica;
}

export function findReplica(
  volume: string,
  records: ReadonlyMap<string, ReadVolumeReplicas>,
  { files, devices, connections, mounted }: MachineReplicas,
): FoundReplica {
  const read = records.get(volume);
  const own = files.filter((file) => file.volume === volume);
  const { number = own[0]?.number ?? -1, sizeBytes = 0, secret = '' } = read?.replicas ?? {};
  // While this machine was down, a deleted volume's number may have been reused for another volume.
  const isOthers =
    read === undefined && [...records.values()].some(({ replicas }) => replicas.number === number);
  return {
    replica: { volume, number, sizeBytes, secret },
    read,
    observed: {
      made: own.map(({ id }) => id),
      device: isOthers ? undefined : devices.get(number),
      connectsTo: isOthers ? undefined : connections.get(number),
      isMounted: mounted.has(volume),
    },
  };
}

export function needsOf(
  work: ReplicaWork,
  node: string,
  view: Pick<ObjectView, 'get'>,
  isLost: IsLost,
  { read, observed: { device } }: FoundReplica,
  nowMs: number,
): Omit<ReplicaNeeds, 'isLeaving'> {
  const isTogether = device !== undefined && device.otherRole !== 'Unknown';
  work.lonelySinceMs = isTogether ? undefined : (work.lonelySinceMs ?? nowMs);
  if (isTogether) {
    work.refusals = 0;
    work.aloneAt = undefined;
  }
  const other = read?.replicas.copies.find((replica) => replica.node !== node)?.node ?? '';
  const machine = view.get('Node', '', other);
  const isNew = nowMs - (work.lonelySinceMs ?? nowMs) < CONNECT_TIMEOUT_MS;
  return {
    desired: work.desired,
    otherAddress: machine && replicationAddress(machine),
    isWriterLost: read?.replicas.writer !== undefined && isLost(read.replicas.writer),
    isOtherExpected: machine !== undefined && isNodeReady(machine) && isNew,
    isTaken: read !== undefined && work.takenAt === read.revision,
    isAloneSure: read !== undefined && work.aloneAt === read.revision,
    isRefused: work.refusals >= REFUSALS_LIMIT,
    isUnreadable: work.failedAttaches >= ATTACHES_LIMIT,
    isAwaited: work.waiting.length > 0,
  };
}
