// Requests one after the other at each of some addresses, until told to stop: to see whether a Service ever fails.

import { setTimeout as delay } from 'node:timers/promises';
import { ask } from '../../cli/machines/demo/service-check.ts';
import { HANG_MS } from '../timeouts.ts';

/** Between an answer and the next request. */
const REST_MS = 20;

export interface Pressed {
  /** How often each response was received. */
  readonly answers: ReadonlyMap<string, number>;
  /** Sentences. */
  readonly failures: readonly string[];
}

export interface SteadyRequests {
  readonly stop: () => Promise<Pressed>;
}

/** At `HOST:PORT`s. */
export function pressSteadily(addresses: readonly string[]): SteadyRequests {
  const answers = new Map<string, number>();
  const failures: string[] = [];
  let isOver = false;
  const press = async (address: string): Promise<void> => {
    while (!isOver) {
      const beganMs = performance.now();
      try {
        // A slow response is not a failure: on a busy machine all processes may stall for a moment.
        const answer = await ask(address, HANG_MS);
        answers.set(answer, (answers.get(answer) ?? 0) + 1);
      } catch (error) {
        const tookMs = Math.round(performance.now() - beganMs);
        failures.push(`${address} after ${tookMs} ms: ${(error as Error).message}`);
      }
      await delay(REST_MS);
    }
  };
  const pressing = Promise.all(addresses.map(press));
  return {
    stop: async () => {
      isOver = true;
      await pressing;
      return { answers, failures };
    },
  };
}
