// Decides which pods of a StatefulSet are created and deleted next, in the order of its policy. Pure.
//
//   OrderedReady   0 -> 1 -> 2, each once all before it are available. Scaling down goes the other way, and waits for an
//                  unavailable pod if another one below it is too: a common problem is no reason to delete them
//   Parallel       all at once
//   Updates        then replace pods with an old template one by one, from the highest number down to the partition.
//                  Those whose template is broken are replaced before, because the others may wait for them for ever.
//                  With OrderedReady, one that was ready before has a minute to become so again

/** The state of a pod, as far as the order depends on it. */
export interface MemberState {
  readonly ordinal: number;
  readonly isTerminating: boolean;
  /** Whether the pod is Succeeded or Failed, and so must be replaced. */
  readonly hasEnded: boolean;
  /** Whether the pod has been ready for minReadySeconds. */
  readonly isAvailable: boolean;
  /** Whether the pod has the StatefulSet's current template. */
  readonly isUpdated: boolean;
  /**
   * Whether the pod can be deleted without loss: it was never ready, or its template was replaced before the set was
   * updated.
   */
  readonly isBroken: boolean;
  /** Whether the pod has been unready for so long that an update no longer waits for it. */
  readonly isGivenUp: boolean;
}

export interface SetShape {
  /** The first ordinal, and the number of pods. */
  readonly start: number;
  readonly replicas: number;
  readonly isOrdered: boolean;
  /** Pods with lower ordinals keep their template. Undefined when pods are not updated automatically (OnDelete). */
  readonly partition: number | undefined;
  /** How many pods an update may make unavailable at once. */
  readonly maxUnavailable: number;
}

export interface SetStep {
  readonly create: readonly number[];
  readonly end: readonly number[];
}

/** The most pods created or deleted in one step; the rest follows. */
export const STEP_LIMIT = 20;

export function nextStep(shape: SetShape, members: readonly MemberState[]): SetStep {
  const { start, replicas, isOrdered } = shape;
  const byOrdinal = new Map(members.map((member) => [member.ordinal, member]));
  const create: number[] = [];
  const end: number[] = [];
  const isFull = (): boolean => create.length + end.length >= (isOrdered ? 1 : STEP_LIMIT);
  for (let ordinal = start; ordinal < start + replicas; ordinal++) {
    const member = byOrdinal.get(ordinal);
    if (member === undefined) create.push(ordinal);
    else if (member.hasEnded && !member.isTerminating) end.push(ordinal);
    const isWaiting = member === undefined || member.isTerminating || !member.isAvailable;
    if (isOrdered && isWaiting) {
      return { create, end: [...end, ...outdated(shape, byOrdinal, new Set(end), true)] };
    }
    if (isFull()) return { create, end };
  }
  const condemned = members
    .filter(({ ordinal }) => ordinal < start || ordinal >= start + replicas)
    .sort((a, b) => b.ordinal - a.ordinal);
  const isUnwell = ({ isAvailable, hasEnded, isBroken }: MemberState): boolean =>
    !isAvailable && !hasEnded && !isBroken;
  const firstUnwell = condemned.findLast(isUnwell);
  for (const member of condemned) {
    const isWaiting = member.isTerminating || (isUnwell(member) && member !== firstUnwell);
    if (isOrdered && isWaiting) return { create, end };
    if (!member.isTerminating) end.push(member.ordinal);
    if (isFull()) return { create, end };
  }
  return { create, end: [...end, ...outdated(shape, byOrdinal, new Set(end), false)] };
}

/**
 * Pods with an old template that may be deleted now. Available ones qualify only while the update waits for no other
 * pod.
 */
function outdated(
  { start, replicas, partition, maxUnavailable }: SetShape,
  members: ReadonlyMap<number, MemberState>,
  ending: ReadonlySet<number>,
  isWaiting: boolean,
): readonly number[] {
  if (partition === undefined) return [];
  const isLeaving = (ordinal: number): boolean =>
    members.get(ordinal)?.isTerminating !== false || ending.has(ordinal);
  const isAway = (ordinal: number): boolean =>
    isLeaving(ordinal) || members.get(ordinal)?.isAvailable !== true;
  const ordinals = Array.from({ length: replicas }, (_, i) => start + replicas - 1 - i);
  let away = ordinals.filter(isAway).length;
  // Count the pods that the update itself has taken down. An old pod may be unready only because these pods are not
  // back yet.
  let changing = ordinals.filter(
    (ordinal) => isLeaving(ordinal) || (isAway(ordinal) && members.get(ordinal)!.isUpdated),
  ).length;
  const end: number[] = [];
  for (const ordinal of ordinals) {
    // The partition counts from the first ordinal, like the number of replicas.
    if (ordinal < start + partition || end.length >= STEP_LIMIT) break;
    if (isLeaving(ordinal) || members.get(ordinal)!.isUpdated) continue;
    const isUnwell = isAway(ordinal);
    const { isBroken, isGivenUp } = members.get(ordinal)!;
    const isNext = isUnwell ? !isWaiting || isGivenUp : !isWaiting && away < maxUnavailable;
    if (!(isNext && changing < maxUnavailable) && !(isUnwell && isBroken)) continue;
    end.push(ordinal);
    changing++;
    if (!isUnwell) away++;
  }
  return end;
}
