// Finds out whether pods accept TCP connections at the ports of their Services, and caches the results.

import { hasReason, type Clock } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { PodStreams } from '../../objects/containers/pod-streams.ts';

/** An open port is checked again rarely, because programs log empty connections. */
const OPEN_TTL_MS = 6 * 3_600_000;
export const PORT_RETRY_MS = 10_000;
const RESULTS_LIMIT = 20_000;
const CONCURRENCY_LIMIT = 16;

type Pod = Stored<'Pod'>;

export interface PortChecks {
  /** The last result, or undefined. Starts a check if the result is missing or old. */
  readonly refuses: (pod: Pod, port: number) => boolean | undefined;
  /** Resolves when the checks that have been requested are done, with whether there were any. */
  readonly settled: () => Promise<boolean>;
  /** Reports each pod for which a result has changed. Returns a function that stops the reports. */
  readonly watch: (changed: (pod: Pod) => void) => () => void;
}

export function createPortChecks(
  connect: PodStreams['connect'],
  clock: Pick<Clock, 'monotonicMs'>,
): PortChecks {
  const results = new Map<
    string,
    { readonly isRefused: boolean | undefined; readonly untilMs: number }
  >();
  const watchers = new Set<(pod: Pod) => void>();
  const lanes: Promise<void>[] = Array.from({ length: CONCURRENCY_LIMIT }, () => Promise.resolve());
  let started = 0;
  let finished = 0;

  async function check(key: string, pod: Pod, port: number): Promise<void> {
    const target = { node: pod.spec?.nodeName ?? '', uid: pod.metadata.uid, isDirect: true };
    const connected = await connect(target, port).catch(() => undefined);
    if (connected?.ok === true) connected.value.destroy();
    const isClosed = connected?.ok === false && hasReason(connected.error, 'port-closed');
    const isRefused = connected?.ok === true ? false : isClosed || undefined;
    const hasChanged = results.get(key)?.isRefused !== isRefused;
    results.set(key, {
      isRefused,
      untilMs: clock.monotonicMs() + (isRefused === false ? OPEN_TTL_MS : PORT_RETRY_MS),
    });
    finished += 1;
    if (hasChanged) for (const changed of watchers) changed(pod);
  }

  return {
    refuses: (pod, port) => {
      const key = `${pod.metadata.uid}:${port}`;
      const { isRefused, untilMs = 0 } = results.get(key) ?? {};
      if (untilMs <= clock.monotonicMs()) {
        if (results.size >= RESULTS_LIMIT) results.delete(results.keys().next().value!);
        results.set(key, { isRefused, untilMs: Infinity });
        const lane = started++ % CONCURRENCY_LIMIT;
        lanes[lane] = lanes[lane]!.then(() => check(key, pod, port));
      }
      return isRefused;
    },
    settled: async () => {
      if (started === finished) return false;
      await Promise.all(lanes);
      return true;
    },
    watch: (changed) => {
      watchers.add(changed);
      return () => void watchers.delete(changed);
    },
  };
}
