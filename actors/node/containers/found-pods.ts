// Finds the pods that earlier runs of this peer left in the driver, and terminates the orphans among them.

import { ok, type Logger, type Result } from '../../../runtime/index.ts';
import type { ContainerDriver, ContainerStatus, PodSandbox } from './driver/container-driver.ts';
import type { FoundPod } from './pod/pod-adoption.ts';

export type DriverChange =
  | { readonly type: 'container-changed'; readonly status: ContainerStatus }
  | { readonly type: 'sandbox-lost'; readonly sandbox: PodSandbox };

export const podUidOf = (change: DriverChange): string =>
  change.type === 'sandbox-lost' ? change.sandbox.config.uid : change.status.podUid;

/** The list that found the pod may be older or newer than the change, so a container never goes back from `exited`. */
export function withChange(pod: FoundPod, change: DriverChange): FoundPod {
  if (change.type === 'sandbox-lost')
    return pod.sandbox?.state === 'ready' ? { ...pod, sandbox: change.sandbox } : pod;
  const { status } = change;
  const containers = pod.containers.map((known) =>
    known.id === status.id && known.state !== 'exited' ? status : known,
  );
  return { ...pod, containers };
}

/** Opens the driver if necessary, and lists its pods by uid. */
export async function findPods(
  driver: ContainerDriver,
  isOpen: boolean,
): Promise<Result<ReadonlyMap<string, FoundPod>>> {
  const opened = isOpen ? ok(undefined) : await driver.open();
  if (!opened.ok) return opened;
  const pods = await driver.pods();
  if (!pods.ok) return pods;
  const containers = await driver.containers();
  if (!containers.ok) return containers;
  return ok(
    new Map(
      pods.value.map((sandbox): [string, FoundPod] => {
        const { uid } = sandbox.config;
        const own = containers.value.filter(({ podUid }) => podUid === uid);
        return [uid, { sandbox, containers: own }];
      }),
    ),
  );
}

/** Stops the pod with its own grace period, then removes it from the driver. */
export async function endPod(driver: ContainerDriver, pod: FoundPod): Promise<Result<void>> {
  if (pod.sandbox === undefined) return ok(undefined);
  await stopContainers(driver, pod);
  return driver.removePod(pod.sandbox.config.uid);
}

async function stopContainers(
  driver: ContainerDriver,
  { sandbox, containers }: FoundPod,
): Promise<void> {
  const graceMs = sandbox?.config.graceMs ?? 0;
  const running = containers.filter(({ state }) => state === 'running');
  await Promise.all(running.map(({ id }) => driver.stopContainer(id, graceMs)));
}

/**
 * Stops the processes of every pod here, each with its grace period. Logs and exit codes stay, and the peer restarts
 * the containers at its next start. Stop the containers actor first; otherwise it restarts them at once.
 */
export async function haltAllPods(driver: ContainerDriver, log: Logger): Promise<Result<void>> {
  const found = await findPods(driver, true);
  if (!found.ok) return found;
  const graceMs = [...found.value.values()]
    .filter(({ containers }) => containers.some(({ state }) => state === 'running'))
    .map(({ sandbox }) => sandbox?.config.graceMs ?? 0);
  if (graceMs.length > 0) {
    log.info("waiting for this peer's pods to stop, each for up to its grace period", {
      pods: graceMs.length,
      longestGraceMs: Math.max(...graceMs),
    });
  }
  const halted = await Promise.all(
    [...found.value].map(async ([uid, pod]) => {
      await stopContainers(driver, pod);
      return driver.stopPod(uid);
    }),
  );
  return halted.find(({ ok: isHalted }) => !isHalted) ?? ok(undefined);
}

/** Like `haltAllPods`, for use when no peer is running: opens the driver, stops the pods, and closes the driver. */
export async function haltLeftPods(driver: ContainerDriver, log: Logger): Promise<void> {
  const opened = await driver.open();
  const halted = opened.ok ? await haltAllPods(driver, log) : opened;
  if (!halted.ok)
    log.error("failed to stop this peer's pods; they may still be running", {
      why: halted.error.message,
    });
  await driver.close();
}

/** Removes all pods of a driver that is no longer used. */
export async function removeLeftPods(driver: ContainerDriver, log: Logger): Promise<void> {
  const found = await findPods(driver, false);
  const ended = found.ok
    ? await Promise.all([...found.value.values()].map((pod) => endPod(driver, pod)))
    : [found];
  for (const each of ended) {
    if (!each.ok)
      log.error("failed to stop this peer's pods; they may still be running", {
        why: each.error.message,
      });
  }
  await driver.close();
}
