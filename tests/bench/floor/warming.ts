// The latency of one client's put in a freshly started zone, per time window.

import { measure } from '../consensus/round.ts';
import { startSkein } from '../consensus/skein-contender.ts';

/** Their ends, in seconds from the first put. */
const WINDOWS = [2, 5, 10, 20, 40, 60, 90];

export async function measureWarming(directory: string): Promise<unknown> {
  const skein = await startSkein(directory, 'replica');
  const windows: unknown[] = [];
  try {
    for (const [at, untilSeconds] of WINDOWS.entries()) {
      const forMs = (untilSeconds - (WINDOWS[at - 1] ?? 0)) * 1_000;
      const round = await measure(skein, { kind: 'put', clients: 1, forMs });
      const cpuMs = ((round.clientCores + round.memberCores) / round.perSecond) * 1_000;
      const [p50Ms, cpuOfAllMs] = [round.p50Ms, cpuMs].map((ms) => Number(ms.toFixed(2)));
      windows.push({ untilSeconds, p50Ms, cpuOfAllMs });
    }
  } finally {
    await skein.stop();
  }
  return windows;
}
