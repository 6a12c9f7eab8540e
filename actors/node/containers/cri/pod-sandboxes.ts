// Runs, stops and removes pod sandboxes in an engine. Repeated calls have no further effect.
//
// A pod whose sandbox was lost gets another one. The old one stays while it has a container whose exit must still be
// reported.

import { createSingleFlight, failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { Result } from '../../../../runtime/index.ts';
import { handOverAll } from '../../../objects/logs/log-inbox.ts';
import type { PodSandbox } from '../driver/container-driver.ts';
import type { PodConfig } from '../driver/pod-config.ts';
import type { CriDependencies } from './engine-part.ts';
import { killContained } from './fence/pod-processes.ts';
import { idsOf } from './pod-containers.ts';
import { handlerName, checkRequiredFeatures } from './required-features.ts';
import { sandboxConfig } from './sandbox-config.ts';
import type { WithSandboxImage } from './sandbox-image.ts';
import type { SandboxNetworks } from './sandbox-networks.ts';
import type { HeldSandbox } from './sandbox-table.ts';
import { freeUserIds } from './user-ranges.ts';

/** Network plugins may be slow, and the sandbox image must be pulled once. */
const RUN_TIMEOUT_MS = 120_000;
const STOP_TIMEOUT_MS = 60_000;

export interface PodSandboxes {
  readonly run: (config: PodConfig) => Promise<Result<PodSandbox>>;
  readonly stop: (uid: string) => Promise<Result<void>>;
  readonly remove: (uid: string) => Promise<Result<void>>;
}

export function createPodSandboxes(
  part: CriDependencies,
  withSandboxImage: WithSandboxImage,
  { redirectDns }: Pick<SandboxNetworks, 'redirectDns'>,
): PodSandboxes {
  const { client, table, fences, owner, logs, logDirectories, letGo, groups, views } = part;
  const running = createSingleFlight<Result<PodSandbox>>();
  const ending = createSingleFlight<Result<void>>();
  const newestOf = (uid: string): HeldSandbox | undefined => table.sandboxes.of(uid).at(-1);

  /** User id ranges that were assigned but are not yet in the table. */
  const promised = new Map<string, PodConfig>();
  const withUsers = (config: PodConfig): PodConfig => {
    if (config.namespaces?.users !== 'pod') return config;
    const held = table.sandboxes.pods().map(({ config: other }) => other);
    const next = { ...config, userIds: freeUserIds(owner, [...held, ...promised.values()]) };
    promised.set(config.uid, next);
    return next;
  };

  const make = async (asked: PodConfig): Promise<Result<PodSandbox>> => {
    const able = await checkRequiredFeatures(client, asked);
    if (!able.ok) return able;
    const config = withUsers(asked);
    const { uid, runtimeHandler } = config;
    const attempt = (newestOf(uid)?.attempt ?? -1) + 1;
    const ended = await stop(uid);
    if (!ended.ok) return ended;
    await removeEmpty(uid);
    logDirectories.create(config);
    const group = await groups.name(config.cgroupParent);
    if (!group.ok) return group;
    const request = {
      config: sandboxConfig(config, { owner, logs, attempt, cgroupParent: group.value }),
      runtimeHandler: handlerName(runtimeHandler),
    };
    const made = await withSandboxImage(() =>
      client.call('RunPodSandbox', request, RUN_TIMEOUT_MS),
    );
    if (made.ok) {
      const { podSandboxId } = made.value;
      await groups.weigh(config.cgroupParent, config.cpuShares);
      if (config.forbidsSwap === true) await groups.forbidSwap(config.cgroupParent);
      // The cached entry may be from before the sandbox was complete.
      table.sandboxes.forget(podSandboxId);
      const held = await table.sandboxes.inspect(podSandboxId);
      if (!held.ok) return held;
      if (held.value?.sandbox.state === 'ready') return ok(held.value.sandbox);
      return failed(
        new SkeinError(
          'unavailable',
          `the sandbox of pod ${uid} disappeared right after it was created`,
        ),
      );
    }
    // An earlier request may have succeeded although it timed out.
    await table.refresh();
    const found = newestOf(uid)?.sandbox;
    return found?.state === 'ready' ? ok(found) : failed(sandboxError(runtimeHandler, made.error));
  };
  const end = async (id: string, uid: string): Promise<Result<void>> => {
    table.sandboxes.end(id, 'lost');
    const stopped = await client.call('StopPodSandbox', { podSandboxId: id }, STOP_TIMEOUT_MS);
    if (!stopped.ok && stopped.error.code !== 'not-found') return stopped;
    const seen = await table.sandboxes.inspect(id);
    if (!seen.ok) return seen;
    // An engine that lost its records does not end the containers, so they are killed here.
    if (seen.value === undefined) await killContained(Object.values(idsOf(part, uid)).flat());
    table.sandboxes.end(id, 'stopped');
    return ok(undefined);
  };
  const stop = async (uid: string): Promise<Result<void>> => {
    for (const { id, sandbox } of table.sandboxes.of(uid)) {
      if (sandbox.state === 'stopped') continue;
      // If a pod is stopped twice at the same time, engines remove its network twice and fail. So both calls share one
      // request.
      const ended = await ending(id, () => end(id, uid));
      if (!ended.ok) return ended;
    }
    const left = table.containers().filter(({ status }) => status.podUid === uid);
    for (const { status } of left.filter((held) => held.status.state === 'running')) {
      const seen = await table.inspect(status.id);
      if (!seen.ok) return seen;
    }
    return views.close(uid);
  };
  const discard = async (id: string): Promise<Result<unknown>> => {
    const removed = await client.call('RemovePodSandbox', { podSandboxId: id }, STOP_TIMEOUT_MS);
    return removed.ok || removed.error.code !== 'not-found' ? removed : ok(undefined);
  };
  /** A sandbox that cannot be removed now is tried again, at the latest when the pod is removed. */
  const removeEmpty = async (uid: string): Promise<void> => {
    const used = new Set(table.containers().map(({ sandboxId }) => sandboxId));
    for (const { id } of table.sandboxes.of(uid)) {
      if (!used.has(id) && (await discard(id)).ok) table.sandboxes.forget(id);
    }
  };

  return {
    run: async (config) => {
      const { uid, embeddedDns } = config;
      const held = newestOf(uid)?.sandbox;
      const made =
        held?.state === 'ready'
          ? ok(held)
          : await running(uid, () => make(config).finally(() => promised.delete(uid)));
      // Few programs ask at that address, so a machine without `nft` runs the pod all the same.
      if (made.ok && embeddedDns !== undefined) await redirectDns(uid, embeddedDns);
      return made;
    },
    stop,
    remove: async (uid) => {
      // A request that has timed out may have created a sandbox after all.
      const seen = await table.discoverPod(uid);
      if (!seen.ok) return seen;
      const stopped = await stop(uid);
      if (!stopped.ok) return stopped;
      // Logs are archived before the engine forgets the containers, so that a restarted peer can still finish that.
      for (const { status } of table.containers()) {
        if (status.podUid === uid) handOverAll(status.logPath, letGo(status));
      }
      for (const { id, sandbox } of table.sandboxes.of(uid)) {
        const removed = await discard(id);
        if (!removed.ok) return removed;
        await groups.remove(sandbox.config.cgroupParent);
        logDirectories.remove(sandbox.config);
      }
      table.forgetPod(uid);
      fences.forget(uid);
      return ok(undefined);
    },
  };
}

function sandboxError(handler: string | undefined, error: SkeinError): SkeinError {
  if (handler === undefined || !/runtime/i.test(error.message)) return error;
  const why = `the container engine has no runtime "${handler}", which the pod's RuntimeClass names`;
  return new SkeinError('invalid', `${why}: ${error.message}`, {}, error);
}
