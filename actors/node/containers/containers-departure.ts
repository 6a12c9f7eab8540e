// The end of pods: drains and stops deleted ones, releases those that have terminated, and removes orphans.

import { ok, type Result } from '../../../runtime/index.ts';
import { isPodServed } from '../../objects/routing/service-slices.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { isStaticUid } from '../../kinds/pod/mirror-pod.ts';
import { endPod } from './found-pods.ts';
import { messageOfFailedStop } from './pod/event-messages.ts';
import type { FoundPod } from './pod/pod-adoption.ts';
import { graceMsOf } from './pod/pod-state.ts';
import { releaseAllocation } from './containers-allocation.ts';
import { hasEnded, isHere, retryMs, RETRY_LIMIT_MS } from './containers-state.ts';
import type { ContainersState, ActorContext, PodEntry } from './containers-state.ts';

const ORPHAN_RETRY_MS = 30_000;
/** As in the kubelet. The replacement of a pod that was deleted by force may already run. */
const FORCED_GRACE_MS = 2_000;

function stopDeleted(entry: PodEntry, pod: Stored<'Pod'>, isServed: boolean): void {
  entry.deletion = 'stopping';
  entry.ref.tell({ type: 'happened', event: { type: 'end', graceMs: graceMsOf(pod), isServed } });
}

/** The pod runs on until its requests have ended, and then has its whole grace period to stop. */
export function handlePodDeleted(
  state: ContainersState,
  entry: PodEntry,
  pod: Stored<'Pod'>,
  ctx: ActorContext,
): void {
  const { uid } = pod.metadata;
  const { deletion, lifecycle } = entry;
  const graceMs = graceMsOf(pod);
  // Only a deletion with a shorter grace period ends a drain.
  if (typeof deletion === 'object' && graceMs >= deletion.draining) return;
  const mayDrain =
    (deletion ?? lifecycle.ending ?? lifecycle.shutdown) === undefined && graceMs > 0;
  const drained = mayDrain ? state.drain?.(pod) : undefined;
  if (drained === undefined) return stopDeleted(entry, pod, isPodServed(state.objects.view, uid));
  entry.deletion = { draining: graceMs };
  ctx.run(
    async () => ok(await drained),
    (outcome) => ({ type: 'drained', uid, outcome }),
  );
}

export function handlePodDrained(
  state: ContainersState,
  uid: string,
  outcome: Result<boolean>,
): void {
  const entry = state.pods.get(uid);
  const pod = state.objects.view.getByUid('Pod', uid);
  if (entry === undefined || pod === undefined) return;
  stopDeleted(entry, pod, !(outcome.ok && outcome.value));
}

/** The pod was force-deleted or is bound elsewhere, so it must no longer run here. */
export function handlePodGone(
  state: ContainersState,
  pod: Stored<'Pod'>,
  uid: string,
  ctx: ActorContext,
): void {
  const entry = state.pods.get(uid);
  if (entry === undefined)
    return pod.spec?.nodeName === state.nodeName ? releaseAllocation(state, ctx) : undefined;
  if (entry.isGone) return;
  entry.isGone = true;
  if (hasEnded(entry)) return ctx.self.tell({ type: 'leave', uid });
  const graceMs = Math.min(graceMsOf(pod), FORCED_GRACE_MS);
  entry.ref.tell({ type: 'happened', event: { type: 'end', graceMs } });
}

export function leaveIfEnded(state: ContainersState, uid: string, ctx: ActorContext): void {
  const entry = state.pods.get(uid);
  if (entry !== undefined && hasEnded(entry)) leave(state, uid, ctx);
}

/**
 * The pod's processes have ended and its final status is written. Removes its files here, then deletes it from the
 * store.
 */
export function leave(state: ContainersState, uid: string, ctx: ActorContext): void {
  const entry = state.pods.get(uid);
  if (entry === undefined || entry.isLeaving) return;
  entry.isLeaving = true;
  ctx.run(
    async (): Promise<Result<unknown>> => {
      const removed = await releaseFiles(state, uid, await state.driver.removePod(uid));
      if (!removed.ok) return removed;
      return state.deletePod(() => {
        const pod = state.objects.view.getByUid('Pod', uid);
        // For a static pod, its mirror pod is deleted as well.
        const isOurs = !entry.isGone || isStaticUid(uid);
        return isOurs && isHere(state, pod, uid) ? pod : undefined;
      });
    },
    (outcome) => ({ type: 'left', uid, outcome }),
  );
}

/** Devices, volumes and files are released last, because they may be in use until then. */
async function releaseFiles(
  { devices, volumes, files }: ContainersState,
  uid: string,
  removed: Result<unknown>,
): Promise<Result<unknown>> {
  if (!removed.ok) return removed;
  const returned = (await devices?.release(uid)) ?? removed;
  if (!returned.ok) return returned;
  const released = (await volumes?.release(uid)) ?? removed;
  return released.ok ? ((await files?.remove(uid)) ?? released) : released;
}

export function handlePodLeft(
  state: ContainersState,
  uid: string,
  outcome: Result<unknown>,
  ctx: ActorContext,
): void {
  const entry = state.pods.get(uid);
  if (entry === undefined) return;
  entry.isLeaving = false;
  if (!outcome.ok && outcome.error.code !== 'not-found') {
    const { code, message: why } = outcome.error;
    ctx.log.debug('failed to release a terminated pod; retrying', { pod: uid, why });
    if (code !== 'conflict') {
      ctx.self.tell({ type: 'pod-event', uid, event: messageOfFailedStop(why) });
    }
    return ctx.after(`leave ${uid}`, retryMs(state), { type: 'leave', uid });
  }
  state.pods.delete(uid);
  state.dirty.delete(uid);
  ctx.stop(entry.ref);
  releaseAllocation(state, ctx);
}

/**
 * The view of the store is up to date, so this peer can tell which of the pods found in the driver no longer exist in
 * the zone.
 */
export function caughtUp(
  state: ContainersState,
  outcome: Result<unknown>,
  ctx: ActorContext,
): void {
  if (!outcome.ok) return ctx.after('orphans', RETRY_LIMIT_MS, { type: 'seek-orphans' });
  for (const [uid, found] of state.found) {
    if (isHere(state, state.objects.view.getByUid('Pod', uid), uid)) continue;
    if (isStaticUid(uid) && !state.statics.isRead) continue;
    ctx.log.info('stopping a pod that was deleted or moved to another node', { pod: uid });
    endOrphan(state, uid, found, ctx);
  }
  ctx.run(
    () => releaseStrays(state),
    (outcome) => ({ type: 'strays-released', outcome }),
  );
}

/** The drivers of orphaned volumes and devices may themselves be pods, which start after this peer. */
export function straysReleased(outcome: Result<unknown>, ctx: ActorContext): void {
  if (outcome.ok) return;
  ctx.log.debug('failed to clean up after earlier pods; retrying', { why: outcome.error.message });
  ctx.after('strays', ORPHAN_RETRY_MS, { type: 'seek-orphans' });
}

/** Releases the volumes and devices of pods that have no sandbox. Returns one of the failures. */
async function releaseStrays(state: ContainersState): Promise<Result<void>> {
  let outcome: Result<void> = ok(undefined);
  for (const resources of [state.devices, state.volumes]) {
    const left = await resources?.pods();
    for (const uid of left?.ok === true ? left.value : []) {
      if (isStaticUid(uid) && !state.statics.isRead) continue;
      const isKnown = state.pods.has(uid) || state.found.has(uid);
      if (isKnown || isHere(state, state.objects.view.getByUid('Pod', uid), uid)) continue;
      const released = await resources?.release(uid);
      if (released?.ok === false) outcome = released;
    }
  }
  return outcome;
}

export function endOrphan(
  state: ContainersState,
  uid: string,
  found: FoundPod,
  ctx: ActorContext,
): void {
  ctx.run(
    async () => releaseFiles(state, uid, await endPod(state.driver, found)),
    (outcome) => ({
      type: 'orphan-ended',
      uid,
      outcome,
    }),
  );
}

export function orphanEnded(
  state: ContainersState,
  uid: string,
  outcome: Result<unknown>,
  ctx: ActorContext,
): void {
  if (outcome.ok) {
    state.found.delete(uid);
    releaseAllocation(state, ctx);
    // A static pod with a changed manifest may be waiting for its previous version to terminate.
    if (isStaticUid(uid)) ctx.self.tell({ type: 'read-statics' });
    return;
  }
  ctx.log.error('failed to stop an orphaned pod', {
    pod: uid,
    why: outcome.error.message,
  });
  ctx.after('orphans', RETRY_LIMIT_MS, { type: 'seek-orphans' });
}
