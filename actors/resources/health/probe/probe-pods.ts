// Starts and removes this node's probe pods. They are static pods whose manifests exist only in memory, so they need no
// right in the API, ignore taints, and are removed by the next run of a peer that was killed.

import { failed, failedWith, ok, randomHex, SkeinError, wait } from '../../../../runtime/index.ts';
import type { Clock, Random, Result } from '../../../../runtime/index.ts';
import type { ContainerDriver } from '../../../node/containers/driver/container-driver.ts';
import type { StaticPodSource } from '../../../node/containers/static/static-pod-source.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { ProbeMachine } from './probe-machine.ts';
import { PROBE_NAMESPACE, probePod } from './probe-pod.ts';

/** Long enough for the sandbox image to be pulled or replaced on a busy machine. */
export const START_TIMEOUT_MS = 45_000;
/** If the pod has a warning Event after this time, the cause is known. */
const WARNED_TIMEOUT_MS = 12_000;
const REMOVE_TIMEOUT_MS = 5_000;
const POLL_INTERVAL_MS = 100;
/** Enough for this node's own probe, and for several nodes that use it as their partner. */
const PODS_LIMIT = 8;

export interface RunningProbePod {
  readonly uid: string;
  readonly address: string;
  readonly containerId: string;
}

export interface ProbePods {
  /** The machine's static pods, and the probe pods. */
  readonly source: StaticPodSource;
  /** Sets the function that makes the node read `source` again. */
  readonly onChange: (changed: () => void) => void;
  /**
   * Runs a probe pod for as long as `use` runs. Errors passed to `use`: unavailable (the pod did not start),
   * overloaded.
   */
  readonly withPod: <T>(use: (pod: Result<RunningProbePod>) => Promise<T>) => Promise<T>;
}

export interface ProbePodsOptions {
  readonly node: string;
  readonly machine: ProbeMachine;
  readonly driver: ContainerDriver;
  readonly view: Pick<ObjectView, 'get' | 'list' | 'listContaining'>;
  readonly staticPods: StaticPodSource | undefined;
  readonly clock: Clock;
  readonly random: Random;
}

export function createProbePods(options: ProbePodsOptions): ProbePods {
  const { node, machine, driver, view, staticPods, clock, random } = options;
  const manifests = new Map<string, string>();
  let changed = (): void => undefined;

  const untilRemoved = async (pod: string): Promise<void> => {
    const deadlineMs = clock.monotonicMs() + REMOVE_TIMEOUT_MS;
    while (view.get('Pod', PROBE_NAMESPACE, pod) && clock.monotonicMs() < deadlineMs) {
      await wait(clock, POLL_INTERVAL_MS);
    }
  };
  return {
    source: {
      read: async () => {
        const files = (await staticPods?.read()) ?? ok([]);
        const own = [...manifests].map(([name, text]) => ({ name, text }));
        return files.ok ? ok([...files.value, ...own]) : files;
      },
    },
    onChange: (listener) => void (changed = listener),
    withPod: async (use) => {
      if (manifests.size >= PODS_LIMIT) {
        return use(failed(new SkeinError('overloaded', `it has ${PODS_LIMIT} probe pods already`)));
      }
      const name = `skein-probe-${randomHex(random, 4)}`;
      const pod = `${name}-${node}`;
      manifests.set(name, JSON.stringify(probePod(name, machine, driver.images !== undefined)));
      changed();
      try {
        return await use(await untilRunning(options, pod));
      } finally {
        manifests.delete(name);
        changed();
        await untilRemoved(pod);
      }
    },
  };
}

async function untilRunning(
  { driver, view, clock }: ProbePodsOptions,
  pod: string,
): Promise<Result<RunningProbePod>> {
  const refuse = (why: string): Result<never> => failedWith('unavailable', why);
  for (const startMs = clock.monotonicMs(); ; await wait(clock, POLL_INTERVAL_MS)) {
    const sandboxes = await driver.pods();
    const sandbox = sandboxes.ok
      ? sandboxes.value.find(({ config }) => config.name === pod)
      : undefined;
    const containers = sandbox && (await driver.containers(sandbox.config.uid));
    const [container] = containers?.ok === true ? containers.value : [];
    if (container?.state === 'running') {
      return ok({ uid: container.podUid, address: sandbox!.address, containerId: container.id });
    }
    if (container?.exit !== undefined) {
      const { reason, exitCode, message } = container.exit;
      return refuse(`its container exited with ${exitCode} (${reason}) ${message}`.trim());
    }
    const { phase, message = 'it failed' } = view.get('Pod', PROBE_NAMESPACE, pod)?.status ?? {};
    if (phase === 'Failed') return refuse(message);
    const waitedMs = clock.monotonicMs() - startMs;
    if (waitedMs < WARNED_TIMEOUT_MS) continue;
    const warning = view
      .listContaining('Event', [pod])
      .findLast(({ type, involvedObject }) => type === 'Warning' && involvedObject.name === pod);
    if (warning !== undefined) return refuse(warning.message ?? '');
    if (waitedMs < START_TIMEOUT_MS) continue;
    const why = sandboxes.ok ? 'the container engine has not started it' : sandboxes.error.message;
    return refuse(`${why} after ${START_TIMEOUT_MS / 1_000} s`);
  }
}
