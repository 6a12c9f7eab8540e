// Creates, starts, stops and removes single containers in an engine. An instance is started at most once.

import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import {
  createSingleFlight,
  createTurns,
  failed,
  ok,
  SkeinError,
} from '../../../../runtime/index.ts';
import type { Result } from '../../../../runtime/index.ts';
import { handOverAll } from '../../../objects/logs/log-inbox.ts';
import type { ContainerConfig } from '../driver/container-config.ts';
import type { ContainerDriver } from '../driver/container-driver.ts';
import {
  containerRequest,
  logFile,
  requestedLimits,
  requestedSignal,
} from './container-request.ts';
import { requestStop } from './container-stop.ts';
import { retryOnStaleImageName } from './containerd-content.ts';
import type { CriDependencies } from './engine-part.ts';
import type { HeldContainer } from './engine-table.ts';
import { withImagesMounted } from './image-mounts.ts';
import { checkDeviceSupport } from './required-features.ts';
import type { GracefulStop } from '../driver/graceful-stop.ts';
import type { FencedStop } from './fence/fence-files.ts';
import type { PodIds } from './pod-fences.ts';
import { podLogDirectory, sandboxConfig } from './sandbox-config.ts';
import { applyProcessSettings, sendSignal } from './process-settings.ts';

const CREATE_TIMEOUT_MS = 60_000;
const START_TIMEOUT_MS = 60_000;
const REMOVE_TIMEOUT_MS = 60_000;
const EXIT_TIMEOUT_MS = 3_000;
const EXIT_POLL_MS = 100;

export interface PodContainers {
  readonly create: (config: ContainerConfig) => Promise<Result<string>>;
  readonly start: (id: string) => Promise<Result<void>>;
  readonly stop: (id: string, graceMs: number) => Promise<Result<void>>;
  readonly resize: ContainerDriver['resizeContainer'];
  readonly remove: (id: string) => Promise<Result<void>>;
}

export function createPodContainers(part: CriDependencies): PodContainers {
  const { client, table, fences, owner, logs, logDirectories, letGo, groups, views, machine } =
    part;
  const starting = createSingleFlight<Result<void>>();
  // A pod's shim answers nothing while it starts a container. If containerd creates another one meanwhile, it gives up
  // after 2 s and takes 0 for the sandbox's pid, so that the container cannot start.
  const inPodTurn = createTurns();
  const find = ({ podUid, name, attempt }: ContainerConfig): HeldContainer | undefined =>
    table
      .containers()
      .find(
        ({ status }) =>
          status.podUid === podUid && status.name === name && status.attempt === attempt,
      );

  const start = async ({ status }: HeldContainer): Promise<Result<void>> => {
    const { id, podUid } = status;
    // The pod may have been removed while this container waited for its turn.
    if (table.container(id) === undefined) return notHere(`container ${id}`);
    const allowed = fences.starting(podUid, idsOf(part, podUid));
    if (!allowed.ok) return allowed;
    const started = await client.call('StartContainer', { containerId: id }, START_TIMEOUT_MS);
    const seen = await table.inspect(id);
    // Although the engine does not answer, it may still start the container.
    if (!seen.ok) return seen;
    fences.started(podUid);
    // The log file exists only from now on.
    const pod = table.sandboxes.of(podUid).at(-1)?.sandbox.config;
    if (pod !== undefined) logDirectories.linkContainer(pod, status);
    // Checked even if the engine refused: a container that failed to start has exited, and a running one was started
    // before.
    if (seen.value !== undefined && seen.value.status.state !== 'created') return ok(undefined);
    return started.ok ? notHere(`container ${id}`) : started;
  };

  const stop = async (id: string, graceMs: number): Promise<Result<void>> => {
    const stopped = await requestStop(client, id, await stopByOwnSignal(part, id, graceMs));
    if (!stopped.ok && stopped.error.details['isSlow'] === true) return stopped;
    const exited = await awaitExit(table, id);
    return exited.ok || stopped.ok || stopped.error.code === 'not-found' ? exited : stopped;
  };

  return {
    create: async (config) => {
      const { podUid, name, attempt } = config;
      const known = find(config);
      if (known !== undefined) return ok(known.status.id);
      const held = table.sandboxes.of(podUid).at(-1);
      if (held?.sandbox.state !== 'ready') return notHere(`pod ${podUid}`);
      const able = await checkDeviceSupport(client, config);
      if (!able.ok) return able;
      const mounted = await withImagesMounted(client, views, config);
      if (!mounted.ok) return mounted;
      const pod = held.sandbox.config;
      const logPath = join(podLogDirectory(logs, pod), logFile(name, attempt));
      logDirectories.create(pod);
      mkdirSync(dirname(logPath), { recursive: true, mode: 0o755 });
      const group = await groups.nameInUse(pod.cgroupParent);
      if (!group.ok) return group;
      // For each container, because the peer may have been killed right after it created the sandbox.
      if (pod.limits !== undefined) await groups.limit(pod.cgroupParent, pod.limits);
      const request = {
        podSandboxId: held.id,
        config: containerRequest(mounted.value, pod, owner, machine),
        sandboxConfig: sandboxConfig(pod, {
          owner,
          logs,
          attempt: held.attempt,
          cgroupParent: group.value,
        }),
      };
      const created = await retryOnStaleImageName(() =>
        inPodTurn(podUid, () => client.call('CreateContainer', request, CREATE_TIMEOUT_MS)),
      );
      if (created.ok) {
        const id = created.value.containerId;
        const heeded = await heedsStopSignal(part, id, config);
        const applied = heeded.ok
          ? await applyProcessSettings(part.containerd, id, config)
          : heeded;
        if (!applied.ok) {
          await client.call('RemoveContainer', { containerId: id }, REMOVE_TIMEOUT_MS);
          return applied;
        }
        table.add({
          status: { id, podUid, name, attempt, state: 'created', startedAtMs: 0, logPath },
          sandboxId: held.id,
          isTerminal: config.tty ?? false,
          stopSignal: config.stopSignal,
        });
        return ok(id);
      }
      // An earlier request may have succeeded although it timed out.
      await table.refresh();
      const found = find(config);
      return found === undefined ? created : ok(found.status.id);
    },
    start: async (id) => {
      const held = table.container(id);
      if (held === undefined) return notHere(`container ${id}`);
      if (held.status.state !== 'created') return ok(undefined);
      return starting(id, () => inPodTurn(held.status.podUid, () => start(held)));
    },
    stop: async (id, graceMs) => {
      const held = table.container(id);
      if (held === undefined) return notHere(`container ${id}`);
      if (held.status.state !== 'running') return ok(undefined);
      const stopping = stop(id, graceMs).finally(() => table.stops.delete(id));
      table.stops.set(id, stopping);
      return stopping;
    },
    resize: async (id, resources, podCpuShares) => {
      const held = table.container(id);
      if (held === undefined) return notHere(`container ${id}`);
      const pod = table.sandboxes.of(held.status.podUid).at(-1)?.sandbox.config;
      await groups.weigh(pod?.cgroupParent, podCpuShares);
      const request = { containerId: id, linux: requestedLimits(resources) };
      const changed = await client.call('UpdateContainerResources', request);
      return changed.ok ? ok(undefined) : changed;
    },
    remove: async (id) => {
      const held = table.container(id);
      if (held === undefined) return ok(undefined);
      if (held.status.state === 'running') {
        return failed(new SkeinError('conflict', `container ${id} is still running`));
      }
      const removed = await client.call('RemoveContainer', { containerId: id }, REMOVE_TIMEOUT_MS);
      if (!removed.ok && removed.error.code !== 'not-found') return removed;
      logDirectories.unlinkContainer(held.status.logPath);
      handOverAll(held.status.logPath, letGo(held.status));
      table.forgetContainer(id);
      return ok(undefined);
    },
  };
}

/**
 * If a container is already exiting, containerd answers a stop request before it has recorded the exit: with success,
 * or with an error of the shim.
 */
async function awaitExit(table: CriDependencies['table'], id: string): Promise<Result<void>> {
  const untilMs = performance.now() + EXIT_TIMEOUT_MS;
  for (;;) {
    const seen = await table.inspect(id);
    if (!seen.ok) return seen;
    if (seen.value?.status.state !== 'running') return ok(undefined);
    if (performance.now() >= untilMs) {
      return failed(new SkeinError('unavailable', `container ${id} is still running`));
    }
    await delay(EXIT_POLL_MS);
  }
}

/** Most releases of containerd ignore CRI's stop signal. Resolves with the part of the grace period that the engine gets. */
async function stopByOwnSignal(
  { table, containerd }: CriDependencies,
  id: string,
  graceMs: number,
): Promise<number> {
  const { stopSignal } = table.container(id) ?? {};
  if (stopSignal === undefined || graceMs === 0 || !(await sendSignal(containerd, id, stopSignal)))
    return graceMs;
  const untilMs = performance.now() + graceMs;
  while (performance.now() < untilMs) {
    await delay(EXIT_POLL_MS);
    const seen = await table.inspect(id);
    if (seen.ok && seen.value?.status.state !== 'running') break;
  }
  return 0;
}

/** An older engine other than containerd would stop the container with another signal, which its status shows. */
async function heedsStopSignal(
  { client: { call }, containerd }: CriDependencies,
  containerId: string,
  { stopSignal }: ContainerConfig,
): Promise<Result<void>> {
  if (stopSignal === undefined || (await containerd.call('getContainer', { id: containerId })).ok)
    return ok(undefined);
  const made = await call('ContainerStatus', { containerId });
  if (made.ok && made.value.status?.stopSignal === requestedSignal(stopSignal))
    return ok(undefined);
  if (!made.ok) return made;
  const why = `lifecycle.stopSignal: this container engine cannot stop a container with ${stopSignal}; remove the field, set STOPSIGNAL in the image, or upgrade the engine`;
  return failed(new SkeinError('unsupported', why));
}

export const idsOf = ({ table }: CriDependencies, podUid: string): PodIds => ({
  sandboxIds: table.sandboxes.of(podUid).map(({ id }) => id),
  containerIds: table
    .containers()
    .filter(({ status }) => status.podUid === podUid)
    .map(({ status }) => status.id),
});

/** The graceful stop for the fence process, which knows containers by their ids. */
export function fencedStopOf(
  { table }: CriDependencies,
  podUid: string,
  { withinMs, hooks }: GracefulStop,
  socket: string,
): FencedStop {
  const byId = table.containers().flatMap(({ status }) => {
    const isHooked = status.podUid === podUid && Object.hasOwn(hooks, status.name);
    return isHooked && status.state === 'running'
      ? [[status.id, hooks[status.name]!] as const]
      : [];
  });
  return { withinMs, socket, hooks: Object.fromEntries(byId) };
}

export const notHere = (what: string): Result<never> =>
  failed(new SkeinError('not-found', `${what} not found on this node`));
