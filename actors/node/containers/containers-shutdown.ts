// Graceful node shutdown: stops this node's pods, which stay bound to it and run again after the boot.
//
//   ordinary pods --> single writers and critical pods, which the others may need until they have stopped
//
// Within a stage, a Compose service stops after those that depend on it.

import type { Stored } from '../../kinds/kinds.ts';
import { isMarkedSingleWriter } from '../../kinds/pod/single-writer.ts';
import { isPodServed } from '../../objects/routing/service-slices.ts';
import type { ActorContext, ContainersState, PodEntry } from './containers-state.ts';
import { graceMsOf, isAtRest } from './pod/pod-state.ts';
import { falseSuccesses } from './pod/restart-rules.ts';
import { isCritical } from './pressure/eviction-order.ts';
import { dependentPods } from './stop-order.ts';

/** The longest grace period in each stage. `TimeoutStopSec` in examples/skein.service covers both. */
const STAGE_GRACE_MS = 60_000;
/** The time after the grace period in which the engine kills a container. */
const KILL_TIMEOUT_MS = 5_000;
/** Without a quorum, the statuses of the stopped pods are not written. */
const STATUS_TIMEOUT_MS = 1_000;
const CHECK_INTERVAL_MS = 100;

const stopsLast = (pod: Stored<'Pod'>): boolean => isMarkedSingleWriter(pod) || isCritical(pod);

const podOf = ({ objects }: ContainersState, { adopted }: PodEntry): Stored<'Pod'> =>
  objects.view.getByUid('Pod', adopted.metadata.uid) ?? adopted;

export function beginShutdown(state: ContainersState, settle: () => void, ctx: ActorContext): void {
  const sinceMs = ctx.clock.monotonicMs();
  state.shutdown = { stage: 'ordinary', sinceMs, stoppedAtMs: undefined, settle };
  checkShutdown(state, ctx);
}

/** Asks the pods of the current stage to stop, and goes on when they have stopped or their time is over. */
export function checkShutdown(state: ContainersState, ctx: ActorContext): void {
  const shutdown = state.shutdown!;
  const nowMs = ctx.clock.monotonicMs();
  const leftMs = shutdown.sinceMs + STAGE_GRACE_MS - nowMs;
  const localDependents = (entry: PodEntry): readonly PodEntry[] =>
    dependentPods(state.objects.view, podOf(state, entry)).flatMap(
      ({ metadata }) => state.pods.get(metadata.uid) ?? [],
    );
  const isLast = (entry: PodEntry): boolean =>
    [entry, ...localDependents(entry)].some((one) => stopsLast(podOf(state, one)));
  // A database keeps half of the stage for its own stop.
  const isNeeded = (entry: PodEntry): boolean =>
    leftMs > STAGE_GRACE_MS / 2 &&
    localDependents(entry).some(({ lifecycle }) => !lifecycle.containers.every(isAtRest));
  const due = [...state.pods].filter(([, entry]) => shutdown.stage === 'last' || !isLast(entry));
  const unasked = due.filter(([, { lifecycle }]) => lifecycle.shutdown === undefined);
  for (const [uid, entry] of unasked.filter(([, one]) => !isNeeded(one))) {
    const graceMs = Math.max(0, Math.min(graceMsOf(podOf(state, entry)), leftMs));
    const isServed = isPodServed(state.objects.view, uid);
    entry.ref.tell({ type: 'happened', event: { type: 'shutdown', graceMs, isServed } });
  }
  const hasStopped =
    unasked.length === 0 && due.every(([, { lifecycle }]) => lifecycle.containers.every(isAtRest));
  if (hasStopped || leftMs <= -KILL_TIMEOUT_MS) shutdown.stoppedAtMs ??= nowMs;

  if (shutdown.stoppedAtMs !== undefined && shutdown.stage === 'ordinary') {
    state.shutdown = { ...shutdown, stage: 'last', sinceMs: nowMs, stoppedAtMs: undefined };
    return checkShutdown(state, ctx);
  }
  const isWritten = state.dirty.size === 0 && !state.isWriting;
  const { stoppedAtMs } = shutdown;
  if (stoppedAtMs !== undefined && (isWritten || nowMs >= stoppedAtMs + STATUS_TIMEOUT_MS)) {
    return removeFalseSuccesses(state, ctx);
  }
  ctx.after('shutdown', CHECK_INTERVAL_MS, { type: 'check-shutdown' });
}

/** The engine's record of an exit is all that the next run knows of it. Without the record, the container runs again. */
function removeFalseSuccesses(state: ContainersState, ctx: ActorContext): void {
  const ids = [...state.pods.values()].flatMap((entry) =>
    falseSuccesses(podOf(state, entry), entry.lifecycle),
  );
  ctx.run(
    () => Promise.all(ids.map((id) => state.driver.removeContainer(id))),
    () => ({ type: 'shutdown-ended' }),
  );
}
