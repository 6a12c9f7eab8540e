// In-place pod resize: first reserves capacity on the node, then updates the containers.

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import { failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import {
  allocationKey,
  readAllocation,
  resizeTransaction,
} from '../../objects/scheduling/allocation.ts';
import { queueEvent } from './containers-events.ts';
import { flushSoon, RETRY_LIMIT_MS } from './containers-state.ts';
import type { ContainersState, ActorContext, PodEntry } from './containers-state.ts';
import type { ContainerDriver } from './driver/container-driver.ts';
import { podSharesOf, resourcesOf } from './manifest/container-resources.ts';
import {
  withActualResources,
  desiredResources,
  needsRestart,
  resizedContainers,
  type ActualResources,
} from './resizing/given-resources.ts';
import { decideResize, withResize, type Resize } from './resizing/resize-decision.ts';

const RETRY_SOON_MS = 200;

function say(state: ContainersState, uid: string, resize: Resize, ctx: ActorContext): void {
  const entry = state.pods.get(uid)!;
  const isChanged = JSON.stringify(entry.resize) !== JSON.stringify(resize);
  entry.resize = resize;
  if (!isChanged) return;
  state.dirty.add(uid);
  flushSoon(state, ctx);
  if (resize?.type !== 'pending') return;
  const { reason, message } = resize;
  queueEvent(
    state,
    uid,
    { type: 'Warning', reason: `Resize${reason}`, message, container: '' },
    ctx,
  );
}

/** Reconciles a pod whose resources have changed, or for which capacity may now be free. */
export function resizePod(
  state: ContainersState,
  pod: Stored<'Pod'>,
  driver: ContainerDriver,
  ctx: ActorContext,
): void {
  const uid = pod.metadata.uid;
  const entry = state.pods.get(uid);
  if (entry === undefined || entry.isResizing) return;
  const containers = resizedContainers(pod, entry.given);
  if (containers.length === 0) return say(state, uid, undefined, ctx);
  const node = state.objects.view.get('Node', '', state.nodeName);
  if (node === undefined) return;
  const record = state.store.view.get(allocationKey(state.nodeName));
  const verdict = decideResize(pod, node, readAllocation(record));
  if (typeof verdict !== 'string') return say(state, uid, { type: 'pending', ...verdict }, ctx);
  entry.isResizing = true;
  if (verdict === 'promised') return change(state, entry, pod, containers, driver, ctx);
  const { generation } = pod.metadata;
  const nowMs = ctx.clock.wallMs();
  const status = withResize(pod.status ?? {}, { type: 'under-way' }, generation, nowMs);
  const { writes, also } = resizeTransaction(pod, status, record);
  ctx.run(
    () => state.objects.write(writes, also),
    (outcome) => ({ type: 'resize-promised', uid, outcome }),
  );
}

/**
 * Once the allocation record has the capacity, the pod update written with it triggers the resize of the containers.
 */
export function resizePromised(
  state: ContainersState,
  uid: string,
  outcome: Result<unknown>,
  ctx: ActorContext,
): void {
  const entry = state.pods.get(uid);
  if (entry === undefined) return;
  entry.isResizing = false;
  ctx.after(`resize ${uid}`, outcome.ok ? 0 : RETRY_SOON_MS, { type: 'resize', uid });
}

/**
 * Resizes the running containers. Containers that need a restart for the resize are restarted with the current
 * manifest.
 */
function change(
  state: ContainersState,
  entry: PodEntry,
  pod: Stored<'Pod'>,
  containers: readonly Container[],
  driver: ContainerDriver,
  ctx: ActorContext,
): void {
  const uid = pod.metadata.uid;
  say(state, uid, { type: 'under-way' }, ctx);
  const { given, lifecycle } = entry;
  const running = containers.flatMap((container) => {
    const run = lifecycle.containers.find(({ name }) => name === container.name)?.run;
    return run?.type === 'running' ? [{ container, id: run.id }] : [];
  });
  const inPlace = running.filter(({ container }) => !needsRestart(container, given));
  ctx.run(
    async () => {
      for (const { container, id } of inPlace) {
        const done = await resizeContainer(state, pod, container, id, driver);
        if (!done.ok) return done;
      }
      return ok(desiredResources(pod));
    },
    (outcome) => {
      const restarted = running.filter((one) => !inPlace.includes(one));
      const names = restarted.map(({ container }) => container.name);
      return { type: 'resized', uid, names, outcome };
    },
  );
}

async function resizeContainer(
  { memoryBytes }: ContainersState,
  pod: Stored<'Pod'>,
  container: Container,
  id: string,
  driver: ContainerDriver,
): Promise<Result<void>> {
  const resources = resourcesOf(pod, container, { memoryBytes });
  const limit = resources.memoryLimitBytes;
  const used = (await driver.usage()).find(
    ({ podUid, name }) => podUid === pod.metadata.uid && name === container.name,
  )?.memoryBytes;
  if (limit !== undefined && used !== undefined && used > limit) {
    // The kernel would OOM-kill the container.
    const why = `attempting to set container memory limit (${limit}) below current usage (${used})`;
    return failed(new SkeinError('conflict', why));
  }
  return driver.resizeContainer(id, resources, podSharesOf(pod));
}

export function handleResized(
  state: ContainersState,
  uid: string,
  names: readonly string[],
  outcome: Result<ActualResources>,
  ctx: ActorContext,
): void {
  const entry = state.pods.get(uid);
  if (entry === undefined) return;
  entry.isResizing = false;
  if (!outcome.ok) {
    say(state, uid, { type: 'under-way', problem: outcome.error.message }, ctx);
    ctx.after(`resize ${uid}`, RETRY_LIMIT_MS, { type: 'resize', uid });
    return;
  }
  entry.given = outcome.value;
  const pod = state.objects.view.getByUid('Pod', uid);
  if (pod !== undefined)
    entry.ref.tell({ type: 'pod-changed', pod: withActualResources(pod, entry.given) });
  for (const name of names) entry.ref.tell({ type: 'happened', event: { type: 'outdated', name } });
  const event = { type: 'Normal', reason: 'ResizeCompleted', container: '' } as const;
  queueEvent(state, uid, { ...event, message: 'Pod resize completed' }, ctx);
  // The manifest may have changed again meanwhile.
  ctx.after(`resize ${uid}`, 0, { type: 'resize', uid });
}

/** Retries deferred resizes after another pod has left the node. */
export function retryDeferredResizes({ pods }: ContainersState, ctx: ActorContext): void {
  for (const [uid, { resize }] of pods) {
    if (resize?.type === 'pending') ctx.after(`resize ${uid}`, 0, { type: 'resize', uid });
  }
}
