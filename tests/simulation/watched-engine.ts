// Wraps a peer's container driver so that tests can observe its calls. A frozen peer gets no responses until it
// resumes.

import type { ContainerDriver } from '../../actors/node/containers/driver/container-driver.ts';
import type { SimulatedPeer } from '../runtime/simulator/simulated-peer.ts';

export interface EngineWatch {
  readonly host: SimulatedPeer;
  /** Returns an extra delay for this step, in ms. */
  readonly onEngine: (call: keyof ContainerDriver, moment: 'asks' | 'hears') => number;
}

/** The steps of a pod's life. */
export const engineCalls = [
  'runPod',
  'createContainer',
  'setDeadline',
  'startContainer',
  'stopContainer',
  'stopPod',
  'removePod',
] as const satisfies readonly (keyof ContainerDriver)[];

export function watchedEngine(driver: ContainerDriver, watch: EngineWatch): ContainerDriver {
  const intercepted = engineCalls.map((name) => [name, overhear(driver, name, watch)]);
  return { ...driver, ...Object.fromEntries(intercepted) };
}

function overhear(
  driver: ContainerDriver,
  name: (typeof engineCalls)[number],
  { host, onEngine }: EngineWatch,
): (...words: readonly unknown[]) => Promise<unknown> {
  const ask = driver[name] as (...words: readonly unknown[]) => Promise<unknown>;
  const pass = (ms: number): Promise<void> =>
    new Promise((resolve) => void host.schedule(ms, resolve));
  const moment = async (which: 'asks' | 'hears'): Promise<void> => {
    const lateMs = onEngine(name, which);
    // Otherwise the promise would resolve in a frozen process.
    while (host.status() !== 'running') await pass(0);
    if (lateMs > 0) await pass(lateMs);
  };
  return async (...words) => {
    await moment('asks');
    const answer = await ask(...words);
    await moment('hears');
    return answer;
  };
}
