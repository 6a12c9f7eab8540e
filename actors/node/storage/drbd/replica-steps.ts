// Decides the next step for this machine's copy of a replicated volume. Pure; replicas-actor.ts does it, and looks again.
//
//   file made -> device set up -> connected                                  on both machines
//   a pod comes: log says "writer" -> Primary -> mounted ... unmounted -> Secondary -> log says "none"
//   the other copy is lost: writes stop -> log says "alone" -> they go on
//   another machine took over: cut off, so that nothing more reaches the disk -> set up anew, behind

import type { Decision } from '../../../objects/storage/replica-decisions.ts';
import type { VolumeCopies } from '../../../objects/storage/volume-replicas.ts';
import type { Device } from './device.ts';

/** What this machine has of a volume. */
export interface SeenCopy {
  /** The ids of the copies on its disk. */
  readonly made: readonly string[];
  /** Undefined while it is not set up. */
  readonly device: Device | undefined;
  readonly isMounted: boolean;
  /** The address that the device connects to; undefined if it connects to none. */
  readonly connectsTo: string | undefined;
}

/** What the copy is needed for, and what is known of the other one. */
export interface CopyNeeds {
  /** Whether a pod here wants it. Undefined after a start of the peer, when pods may still have it. */
  readonly wish: 'here' | 'away' | undefined;
  /** The address of the other machine; undefined while it is not known. */
  readonly otherAddress: string | undefined;
  /** Whether the machine that writes is lost, so that another may take over. */
  readonly isWriterLost: boolean;
  /** Whether the other copy may still connect, so that it is too early to go on without it. */
  readonly isOtherExpected: boolean;
  /** Whether the two copies refused each other again and again. */
  readonly isRefused: boolean;
  /** Whether the log has made this machine the writer since the pod came, and nothing was decided since. */
  readonly isTaken: boolean;
  /** Whether the log has said so since the other copy was lost, and nothing was decided since. */
  readonly isAloneSure: boolean;
  /** Whether the copy could not be set up again and again. */
  readonly isUnreadable: boolean;
  /** Whether a pod waits until the volume is here, or gone. */
  readonly isAwaited: boolean;
  /** Whether this machine leaves the zone. */
  readonly isLeaving: boolean;
}

export type CopyStep =
  /** Nothing to do; `why` says what a pod waits for. */
  | { readonly type: 'rest'; readonly why?: string }
  /** To the log. */
  | { readonly type: 'decide'; readonly decision: Decision }
  /** Takes away all that is here. */
  | { readonly type: 'remove' }
  /** Makes an empty copy, in place of any other. */
  | { readonly type: 'make'; readonly id: string }
  /** Makes one that begins with the data of another volume's copy here. */
  | { readonly type: 'clone'; readonly id: string; readonly from: string }
  /** Makes the copy larger, then the file system. */
  | { readonly type: 'enlarge'; readonly id: string; readonly sizeBytes: number }
  | { readonly type: 'extend'; readonly sizeBytes: number }
  | { readonly type: 'attach'; readonly id: string }
  /**
   * `isBehind`: what is newer here is thrown away. `isOnly`: the copy marks its data as newer than that of the other one
   * first.
   */
  | {
      readonly type: 'connect';
      readonly to: string;
      readonly isBehind: boolean;
      readonly isOnly: boolean;
    }
  /** Ends the connection so that this copy does not count as outdated. */
  | { readonly type: 'break-off' }
  /** Two empty copies count as equal. */
  | { readonly type: 'begin' }
  /** `isAlone`: the log says that the other copy may not write. */
  | { readonly type: 'promote'; readonly isAlone: boolean }
  /** Lets writes go on without the other copy. */
  | { readonly type: 'resume' }
  /** Every write fails from now on, also those that wait. */
  | { readonly type: 'cut-off' }
  | { readonly type: 'format' | 'mount' | 'unmount' | 'demote' };

const REST: CopyStep = { type: 'rest' };
const decide = (decision: Decision): CopyStep => ({ type: 'decide', decision });
const wait = (why: string): CopyStep => ({ type: 'rest', why });

/** These hold nothing, or nothing that can be read any more. */
const GONE = new Set(['Diskless', 'Failed']);
/** Data of different times. */
const MIXED = new Set(['Inconsistent', 'Outdated']);

/** `copies` is undefined when the volume is gone. */
export function nextStep(
  copies: VolumeCopies | undefined,
  node: string,
  seen: SeenCopy,
  needs: CopyNeeds,
): CopyStep {
  const { device, isMounted } = seen;
  if (device?.role === 'Primary' && copies?.writer !== node) return { type: 'cut-off' };
  const own = copies?.copies.find((copy) => copy.node === node);
  if (copies === undefined || own === undefined) {
    if (seen.made.length > 0 || device !== undefined) return { type: 'remove' };
    return needs.wish === 'here' ? wait('this machine has no copy of its data') : REST;
  }
  const place = { copies, node, id: own.id, isOwnCurrent: copies.current.includes(node) };
  if (needs.isLeaving && needs.wish !== 'here') return farewellStep(place, seen);
  if (copies.source !== undefined && place.isOwnCurrent) {
    const isFilled = seen.made.includes(own.id);
    return isFilled ? decide('filled') : { type: 'clone', id: own.id, from: copies.source };
  }
  const repair = repairStep(place, seen, needs);
  if (repair !== undefined) return repair;
  if (device === undefined || (GONE.has(device.disk) && device.role === 'Secondary')) {
    return { type: 'attach', id: own.id };
  }
  const isWanted =
    needs.wish === 'here' || (needs.wish === undefined && (isMounted || device.role === 'Primary'));
  const isTakingOver = isWanted && device.role === 'Secondary' && goesOnAlone(place, device, needs);
  const upkeep = isTakingOver
    ? undefined
    : (linkStep(place, device, seen, needs) ?? bookStep(place, device, needs));
  if (upkeep !== undefined) return upkeep;
  // The copy that goes on counts as newer only once it is Primary without the other. Until then the two must not meet.
  if (isTakingOver && device.connection !== 'StandAlone') return { type: 'break-off' };
  // A disk may never have the room. Pods come and go nevertheless.
  const growth = needs.isAwaited ? undefined : growthStep(place, seen, device);
  if (growth !== undefined) return growth;
  return isWanted ? useStep(place, seen, device, needs) : leaveStep(place, seen, device);
}

interface Place {
  readonly copies: VolumeCopies;
  readonly node: string;
  /** Of its copy. */
  readonly id: string;
  readonly isOwnCurrent: boolean;
}

/** Whether the log lets this copy go on without the other one, or will. */
function goesOnAlone(
  { copies, node, isOwnCurrent }: Place,
  { otherRole }: Device,
  { isWriterLost, isOtherExpected }: CopyNeeds,
): boolean {
  if (!copies.isFormatted || !isOwnCurrent) return false;
  const { writer = node, current } = copies;
  if (writer !== node) return isWriterLost;
  return current.length === 1 || (otherRole === 'Unknown' && !isOtherExpected);
}

const otherOf = ({ copies, node }: Place): string =>
  copies.copies.find((copy) => copy.node !== node)!.node;

const isOtherCurrent = (place: Place): boolean => place.copies.current.includes(otherOf(place));

/** Nobody looks after what a machine that has left still has. */
function farewellStep(place: Place, { made, device }: SeenCopy): CopyStep {
  if (device?.role === 'Primary') return wait('a pod still has the volume');
  if (place.isOwnCurrent && place.copies.isFormatted) {
    return isOtherCurrent(place) ? decide('behind') : wait('this machine has all its data alone');
  }
  return made.length > 0 || device !== undefined ? { type: 'remove' } : REST;
}

/** Devices grow while both copies are the same, and one of them is in use. */
function growthStep(
  { copies: { growsTo, grown = [] }, node, id }: Place,
  { isMounted }: SeenCopy,
  { connection, role, otherRole, disk, otherDisk }: Device,
): CopyStep | undefined {
  const isSame = connection === 'Connected' && disk === 'UpToDate' && otherDisk === 'UpToDate';
  const isInUse = role === 'Primary' || otherRole === 'Primary';
  if (growsTo === undefined || !isSame || !isInUse) return undefined;
  if (!grown.includes(node)) return { type: 'enlarge', id, sizeBytes: growsTo };
  const isReady = isMounted && grown.length === 2;
  return isReady ? { type: 'extend', sizeBytes: growsTo } : undefined;
}

/** A copy that is missing or broken is made anew, but only if nobody needs it. */
function repairStep(
  place: Place,
  { made, device }: SeenCopy,
  { isUnreadable }: CopyNeeds,
): CopyStep | undefined {
  const { copies, id, isOwnCurrent } = place;
  const hasData = isOwnCurrent && copies.isFormatted;
  const isPrimary = device?.role === 'Primary';
  const isWhole = made.length === 1 && made[0] === id && !isUnreadable;
  const isGone = isPrimary && GONE.has(device.disk);
  const isMixed = hasData && device !== undefined && MIXED.has(device.disk);
  if (isWhole && !isGone && !isMixed) return undefined;
  if (hasData) {
    return isOtherCurrent(place)
      ? decide('behind')
      : wait('the only current copy of its data cannot be read on this machine: look at its disk');
  }
  // A pod may go on here with the data of the other machine.
  return isPrimary ? undefined : { type: 'make', id };
}

function linkStep(
  place: Place,
  device: Device,
  { connectsTo }: SeenCopy,
  { otherAddress: to, isRefused }: CopyNeeds,
): CopyStep | undefined {
  if (to === undefined || (device.connection !== 'StandAlone' && connectsTo === to)) {
    return undefined;
  }
  const { copies, id, isOwnCurrent } = place;
  if (isRefused && !isOwnCurrent && device.role === 'Secondary') return { type: 'make', id };
  // The next meeting may be far away. Without data, this copy could be the current one by then.
  const isBehind = !isOwnCurrent && copies.isFormatted;
  const isOnly = isOwnCurrent && !isOtherCurrent(place) && copies.isFormatted;
  return { type: 'connect', to, isBehind, isOnly };
}

/** Keeps the log true, and asks it whether writes may go on. */
function bookStep(place: Place, device: Device, needs: CopyNeeds): CopyStep | undefined {
  const { copies, node, isOwnCurrent } = place;
  if (!isOwnCurrent || device.disk !== 'UpToDate') return undefined;
  if (device.role === 'Primary' && device.isFrozen && device.otherRole === 'Unknown') {
    // A proposal from the time before may still be under way, and would count the other copy as current.
    return needs.isAloneSure ? { type: 'resume' } : decide('alone');
  }
  const isSame = device.connection === 'Connected' && device.otherDisk === 'UpToDate';
  if (!isOtherCurrent(place)) return isSame ? decide('complete') : undefined;
  const isOurs = copies.writer === undefined || copies.writer === node;
  const isLeftBehind = MIXED.has(device.otherDisk) || GONE.has(device.otherDisk);
  return isOurs && copies.isFormatted && isLeftBehind ? decide('alone') : undefined;
}

function useStep(place: Place, seen: SeenCopy, device: Device, needs: CopyNeeds): CopyStep {
  const { copies, node } = place;
  if (copies.writer !== node || (device.role === 'Secondary' && !needs.isTaken)) {
    return decide('take');
  }
  const isTogether = device.otherRole !== 'Unknown';
  if (device.role === 'Secondary') {
    if (device.disk === 'Inconsistent') {
      return isTogether && device.otherDisk === 'Inconsistent'
        ? { type: 'begin' }
        : wait(`the second copy on ${otherOf(place)} is not there yet`);
    }
    if (isTogether) return { type: 'promote', isAlone: false };
    return goAlone(place, needs) ?? { type: 'promote', isAlone: true };
  }
  if (!copies.isFormatted) return { type: 'format' };
  return seen.isMounted ? REST : { type: 'mount' };
}

function goAlone(place: Place, needs: CopyNeeds): CopyStep | undefined {
  if (isOtherCurrent(place) && needs.isOtherExpected) {
    return wait(`the copy on ${otherOf(place)} connects`);
  }
  return needs.isAloneSure ? undefined : decide('alone');
}

function leaveStep({ copies, node }: Place, { isMounted }: SeenCopy, { role }: Device): CopyStep {
  if (isMounted) return { type: 'unmount' };
  if (role === 'Primary') return { type: 'demote' };
  return copies.writer === node ? decide('release') : REST;
}
