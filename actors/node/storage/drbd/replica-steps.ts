// The DRBD state machine: decides the next step for this machine's replica of a volume. Pure; replicas-actor.ts
// executes the step and reconciles again.
//
//   file created -> device set up -> connected                               on both machines
//   a pod starts: Raft log says "writer" -> Primary -> mounted ... unmounted -> Secondary -> log says "none"
//   the other replica is lost: writes are suspended -> log says "alone" -> writes resume
//   another machine took over: fenced, so that nothing more reaches the disk -> set up again and resynced

import type { ReplicaDecision } from '../../../objects/storage/replica-decisions.ts';
import type { VolumeReplicas } from '../../../objects/storage/volume-replicas.ts';
import type { Device } from './device.ts';

/** The observed state of a volume on this machine. */
export interface ObservedReplica {
  /** The ids of the volume's replicas that exist on this machine's disk. */
  readonly made: readonly string[];
  /** Undefined while the DRBD device is not set up. */
  readonly device: Device | undefined;
  readonly isMounted: boolean;
  /** The address that the device connects to; undefined if it connects to none. */
  readonly connectsTo: string | undefined;
}

/** What the replica is needed for, and what is known of the other replica. */
export interface ReplicaNeeds {
  /**
   * Whether a pod on this machine needs the volume. Undefined after a start of the peer, when pods may still be using
   * it.
   */
  readonly desired: 'here' | 'away' | undefined;
  /** The address of the other machine; undefined while it is not known. */
  readonly otherAddress: string | undefined;
  /** Whether the machine that writes is lost, so that another may take over. */
  readonly isWriterLost: boolean;
  /** Whether the other replica may still connect, so that it is too early to continue without it. */
  readonly isOtherExpected: boolean;
  /** Whether the two replicas have repeatedly refused to connect. */
  readonly isRefused: boolean;
  /** Whether the Raft log has made this machine the writer since the pod arrived, with no later decision. */
  readonly isTaken: boolean;
  /** Whether the Raft log has decided `alone` since the other replica was lost, with no later decision. */
  readonly isAloneSure: boolean;
  /** Whether setting up the replica has failed repeatedly. */
  readonly isUnreadable: boolean;
  /** Whether a pod is waiting for the volume to be attached or detached. */
  readonly isAwaited: boolean;
  /** Whether this machine leaves the zone. */
  readonly isLeaving: boolean;
}

export type ReplicaStep =
  /** Nothing to do; `why` says what a pod waits for. */
  | { readonly type: 'rest'; readonly why?: string }
  /** Proposes a decision to the Raft log. */
  | { readonly type: 'decide'; readonly decision: ReplicaDecision }
  /** Removes the volume's device from this machine, and moves its file into the trash. */
  | { readonly type: 'remove' }
  /** Creates an empty replica, replacing any existing replica of the volume on this machine. */
  | { readonly type: 'make'; readonly id: string }
  /** Creates a replica as a clone of another volume's local replica, or from an entry of the trash. */
  | { readonly type: 'clone'; readonly id: string; readonly from: string }
  /** Enlarges the replica, then the file system. */
  | { readonly type: 'enlarge'; readonly id: string; readonly sizeBytes: number }
  | { readonly type: 'extend'; readonly sizeBytes: number }
  | { readonly type: 'attach'; readonly id: string }
  /**
   * `isBehind`: local changes are discarded. `isOnly`: the replica first marks its data as newer than the other
   * replica's.
   */
  | {
      readonly type: 'connect';
      readonly to: string;
      readonly isBehind: boolean;
      readonly isOnly: boolean;
    }
  /** Disconnects in a way that does not mark this replica as Outdated. */
  | { readonly type: 'break-off' }
  /** Declares two empty replicas to be in sync. */
  | { readonly type: 'begin' }
  /** `isAlone`: the Raft log says that the other replica may not write. */
  | { readonly type: 'promote'; readonly isAlone: boolean }
  /** Resumes writes without the other replica. */
  | { readonly type: 'resume' }
  /** Fences this machine: every write fails from now on, including suspended ones. */
  | { readonly type: 'cut-off' }
  | { readonly type: 'format' | 'mount' | 'unmount' | 'demote' };

const REST: ReplicaStep = { type: 'rest' };
const decide = (decision: ReplicaDecision): ReplicaStep => ({ type: 'decide', decision });
const wait = (why: string): ReplicaStep => ({ type: 'rest', why });

/** Disk states with no readable data. */
const GONE = new Set(['Diskless', 'Failed']);
/** Disk states in which the data is not current. */
const MIXED = new Set(['Inconsistent', 'Outdated']);

/** The volume's replica record is undefined when the volume is gone. */
export function nextStep(
  replicas: VolumeReplicas | undefined,
  node: string,
  seen: ObservedReplica,
  needs: ReplicaNeeds,
): ReplicaStep {
  const { device, isMounted } = seen;
  if (device?.role === 'Primary' && replicas?.writer !== node) return { type: 'cut-off' };
  const own = replicas?.copies.find((replica) => replica.node === node);
  if (replicas === undefined || own === undefined) {
    if (seen.made.length > 0 || device !== undefined) return { type: 'remove' };
    return needs.desired === 'here' ? wait('this machine has no replica of the volume') : REST;
  }
  const context = { replicas, node, id: own.id, isOwnCurrent: replicas.current.includes(node) };
  if (needs.isLeaving && needs.desired !== 'here') return leaveZoneStep(context, seen);
  if (replicas.source !== undefined && context.isOwnCurrent) {
    const isFilled = seen.made.includes(own.id);
    return isFilled ? decide('filled') : { type: 'clone', id: own.id, from: replicas.source };
  }
  const repair = repairStep(context, seen, needs);
  if (repair !== undefined) return repair;
  if (device === undefined || (GONE.has(device.disk) && device.role === 'Secondary')) {
    return { type: 'attach', id: own.id };
  }
  const isWanted =
    needs.desired === 'here' ||
    (needs.desired === undefined && (isMounted || device.role === 'Primary'));
  const isTakingOver =
    isWanted && device.role === 'Secondary' && continuesAlone(context, device, needs);
  const upkeep = isTakingOver
    ? undefined
    : (linkStep(context, device, seen, needs) ?? recordStep(context, device, needs));
  if (upkeep !== undefined) return upkeep;
  // The surviving replica counts as newer only once it has become Primary on its own. Until then the two must not
  // connect.
  if (isTakingOver && device.connection !== 'StandAlone') return { type: 'break-off' };
  // Growth must not block attaching and detaching, since the disk may never have enough space.
  const growth = needs.isAwaited ? undefined : growthStep(context, seen, device);
  if (growth !== undefined) return growth;
  return isWanted ? useStep(context, seen, device, needs) : leaveStep(context, seen, device);
}

interface ReplicaContext {
  readonly replicas: VolumeReplicas;
  readonly node: string;
  /** The id of this machine's replica. */
  readonly id: string;
  readonly isOwnCurrent: boolean;
}

/** Whether the Raft log allows this replica to continue without the other one, or is about to. */
function continuesAlone(
  { replicas, node, isOwnCurrent }: ReplicaContext,
  { otherRole }: Device,
  { isWriterLost, isOtherExpected }: ReplicaNeeds,
): boolean {
  if (!replicas.isFormatted || !isOwnCurrent) return false;
  const { writer = node, current } = replicas;
  if (writer !== node) return isWriterLost;
  return current.length === 1 || (otherRole === 'Unknown' && !isOtherExpected);
}

const otherOf = ({ replicas, node }: ReplicaContext): string =>
  replicas.copies.find((replica) => replica.node !== node)!.node;

const isOtherCurrent = (context: ReplicaContext): boolean =>
  context.replicas.current.includes(otherOf(context));

/** Cleans up when this machine leaves the zone, since nothing would manage its replicas afterwards. */
function leaveZoneStep(context: ReplicaContext, { made, device }: ObservedReplica): ReplicaStep {
  if (device?.role === 'Primary') return wait('a pod is still using the volume');
  if (context.isOwnCurrent && context.replicas.isFormatted) {
    return isOtherCurrent(context)
      ? decide('behind')
      : wait('this machine has the only current replica');
  }
  return made.length > 0 || device !== undefined ? { type: 'remove' } : REST;
}

/** Devices grow only while both replicas are in sync and one of them is in use. */
function growthStep(
  { replicas: { growsTo, grown = [] }, node, id }: ReplicaContext,
  { isMounted }: ObservedReplica,
  { connection, role, otherRole, disk, otherDisk }: Device,
): ReplicaStep | undefined {
  const isSame = connection === 'Connected' && disk === 'UpToDate' && otherDisk === 'UpToDate';
  const isInUse = role === 'Primary' || otherRole === 'Primary';
  if (growsTo === undefined || !isSame || !isInUse) return undefined;
  if (!grown.includes(node)) return { type: 'enlarge', id, sizeBytes: growsTo };
  const isReady = isMounted && grown.length === 2;
  return isReady ? { type: 'extend', sizeBytes: growsTo } : undefined;
}

/** A missing or broken replica is recreated, but only while it is not in use. */
function repairStep(
  context: ReplicaContext,
  { made, device }: ObservedReplica,
  { isUnreadable }: ReplicaNeeds,
): ReplicaStep | undefined {
  const { replicas, id, isOwnCurrent } = context;
  const hasData = isOwnCurrent && replicas.isFormatted;
  const isPrimary = device?.role === 'Primary';
  const isWhole = made.length === 1 && made[0] === id && !isUnreadable;
  const isGone = isPrimary && GONE.has(device.disk);
  const isMixed = hasData && device !== undefined && MIXED.has(device.disk);
  if (isWhole && !isGone && !isMixed) return undefined;
  if (hasData) {
    return isOtherCurrent(context)
      ? decide('behind')
      : wait('the only current replica cannot be read on this machine: check its disk');
  }
  // While this machine is Primary, its pod can keep running on the other replica's data, so the local replica is not
  // recreated.
  return isPrimary ? undefined : { type: 'make', id };
}

function linkStep(
  context: ReplicaContext,
  device: Device,
  { connectsTo }: ObservedReplica,
  { otherAddress: to, isRefused }: ReplicaNeeds,
): ReplicaStep | undefined {
  if (to === undefined || (device.connection !== 'StandAlone' && connectsTo === to)) {
    return undefined;
  }
  const { replicas, id, isOwnCurrent } = context;
  if (isRefused && !isOwnCurrent && device.role === 'Secondary') return { type: 'make', id };
  // The next connection may be a long time away. If the volume has no data yet, this replica could be the current one
  // by then.
  const isBehind = !isOwnCurrent && replicas.isFormatted;
  const isOnly = isOwnCurrent && !isOtherCurrent(context) && replicas.isFormatted;
  return { type: 'connect', to, isBehind, isOnly };
}

/** Keeps the record in the Raft log accurate, and asks the log whether writes may continue. */
function recordStep(
  context: ReplicaContext,
  device: Device,
  needs: ReplicaNeeds,
): ReplicaStep | undefined {
  const { replicas, node, isOwnCurrent } = context;
  if (!isOwnCurrent || device.disk !== 'UpToDate') return undefined;
  if (device.role === 'Primary' && device.isFrozen && device.otherRole === 'Unknown') {
    // An earlier proposal that counts the other replica as current may still be in flight, so writes resume only once
    // `alone` is confirmed.
    return needs.isAloneSure ? { type: 'resume' } : decide('alone');
  }
  const isSame = device.connection === 'Connected' && device.otherDisk === 'UpToDate';
  if (!isOtherCurrent(context)) return isSame ? decide('complete') : undefined;
  const isOurs = replicas.writer === undefined || replicas.writer === node;
  const isLeftBehind = MIXED.has(device.otherDisk) || GONE.has(device.otherDisk);
  return isOurs && replicas.isFormatted && isLeftBehind ? decide('alone') : undefined;
}

function useStep(
  context: ReplicaContext,
  seen: ObservedReplica,
  device: Device,
  needs: ReplicaNeeds,
): ReplicaStep {
  const { replicas, node } = context;
  if (replicas.writer !== node || (device.role === 'Secondary' && !needs.isTaken)) {
    return decide('take');
  }
  const isTogether = device.otherRole !== 'Unknown';
  if (device.role === 'Secondary') {
    if (device.disk === 'Inconsistent') {
      return isTogether && device.otherDisk === 'Inconsistent'
        ? { type: 'begin' }
        : wait(`the second replica on ${otherOf(context)} is not ready yet`);
    }
    if (isTogether) return { type: 'promote', isAlone: false };
    return goAlone(context, needs) ?? { type: 'promote', isAlone: true };
  }
  if (!replicas.isFormatted) return { type: 'format' };
  return seen.isMounted ? REST : { type: 'mount' };
}

function goAlone(context: ReplicaContext, needs: ReplicaNeeds): ReplicaStep | undefined {
  if (isOtherCurrent(context) && needs.isOtherExpected) {
    return wait(`waiting for the replica on ${otherOf(context)} to connect`);
  }
  return needs.isAloneSure ? undefined : decide('alone');
}

function leaveStep(
  { replicas, node }: ReplicaContext,
  { isMounted }: ObservedReplica,
  { role }: Device,
): ReplicaStep {
  if (isMounted) return { type: 'unmount' };
  if (role === 'Primary') return { type: 'demote' };
  return replicas.writer === node ? decide('release') : REST;
}
