// Chooses the pod statuses that are written in the next transaction. Pure.

import { isDeepStrictEqual } from 'node:util';
import type { PodStatus } from 'kubernetes-types/core/v1.d.ts';
import type { ObjectView, ObjectWrite } from '../../objects/objects.ts';
import type { Stored } from '../../kinds/kinds.ts';

/** The most statuses and Events in one transaction. */
export const BATCH_LIMIT = 100;

export interface StatusBatch {
  readonly writes: readonly ObjectWrite[];
  /** A finished pod that still holds resources: its status is written separately, together with their release. */
  readonly over: { readonly pod: Stored<'Pod'>; readonly status: PodStatus } | undefined;
  /** The pods that these writes update. */
  readonly uids: readonly string[];
  /** Pods whose stored status is correct, or that no longer exist. */
  readonly settled: readonly string[];
}

/** What a batch needs to know about pods. */
export interface BatchSource {
  /** The pod's current status as derived on this node; undefined when the stored status must not be changed. */
  readonly status: (pod: Stored<'Pod'>) => PodStatus | undefined;
  /** Whether the node's allocation record contains the pod. */
  readonly isHolding: (uid: string) => boolean;
}

/** Changes only the status. The write fails if the pod has changed meanwhile. */
export function nextBatch(
  view: Pick<ObjectView, 'getByUid'>,
  dirty: Iterable<string>,
  limit: number,
  source: BatchSource,
): StatusBatch {
  const writes: ObjectWrite[] = [];
  const uids: string[] = [];
  const settled: string[] = [];
  let over: StatusBatch['over'];
  for (const uid of dirty) {
    if (writes.length >= limit) break;
    const pod = view.getByUid('Pod', uid);
    const status = pod === undefined ? undefined : source.status(pod);
    if (pod === undefined || status === undefined) {
      settled.push(uid);
      continue;
    }
    const isOver = status.phase === 'Succeeded' || status.phase === 'Failed';
    // The allocation of a pod that is being deleted is released a moment later, together with its deletion.
    const isReleased = isOver && pod.metadata.deletionTimestamp === undefined;
    if (isReleased && source.isHolding(uid)) {
      over ??= { pod, status };
    } else if (isSame(pod.status, status)) {
      settled.push(uid);
    } else {
      writes.push({ type: 'update', kind: 'Pod', object: { ...pod, status } });
      uids.push(uid);
    }
  }
  // Finished pods come last, when no other status is waiting.
  if (writes.length > 0 || over === undefined) return { writes, over: undefined, uids, settled };
  return { writes, over, uids: [over.pod.metadata.uid], settled };
}

/** Undefined fields and missing ones are stored in the same way. */
function isSame(before: PodStatus | undefined, after: PodStatus): boolean {
  return isDeepStrictEqual(before, JSON.parse(JSON.stringify(after)));
}
