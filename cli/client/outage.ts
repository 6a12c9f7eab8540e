// Repeats a request through a short outage, such as the election of a leader or a change of the home zone.

import { isOutage } from '../shell/failure.ts';
import type { Client } from './client.ts';
import { delay } from './command-ports.ts';

const OUTAGE_TIMEOUT_MS = 30_000;
const RETRY_MS = 500;

/** `request` must be safe to repeat, also after an attempt whose outcome is unknown. */
export async function throughOutage<T>(
  { clock }: Pick<Client, 'clock'>,
  interrupted: AbortSignal,
  request: (isRepeat: boolean) => Promise<T>,
): Promise<T> {
  const endMs = clock.monotonicMs() + OUTAGE_TIMEOUT_MS;
  for (let isRepeat = false; ; isRepeat = true) {
    try {
      return await request(isRepeat);
    } catch (error) {
      if (!isOutage(error) || interrupted.aborted || clock.monotonicMs() > endMs) throw error;
    }
    await delay(clock, RETRY_MS);
  }
}
