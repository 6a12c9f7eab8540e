// Retries a join while the member is overloaded, as it is when many machines join at once.

import { wait } from '../../../../runtime/index.ts';
import type { Clock, Logger, Random, Result, SkeinError } from '../../../../runtime/index.ts';

/** How often the member may drop the connection, or its store may time out. */
const FAILURES_LIMIT = 8;
/** How long a joining machine waits for its turn behind other machines. */
const JOIN_TIMEOUT_MS = 600_000;
/**
 * The maximum of the first backoff. The maximum grows by this amount with each attempt; the actual backoff is random.
 */
const PAUSE_MS = 1_000;
const LONGEST_PAUSE_MS = 8_000;

const isTransient = ({ code, details }: SkeinError): boolean =>
  code === 'timeout' || details['isBusy'] === true;

/** A join may be repeated: the zone counts one use of the token for each peer. */
export async function retryWhileBusy<T>(
  join: () => Promise<Result<T>>,
  { clock, random, log }: { readonly clock: Clock; readonly random: Random; readonly log: Logger },
): Promise<Result<T>> {
  const giveUpAtMs = clock.monotonicMs() + JOIN_TIMEOUT_MS;
  let mishaps = 0;
  const mayGoOn = (error: SkeinError): boolean =>
    error.code === 'overloaded'
      ? clock.monotonicMs() < giveUpAtMs
      : isTransient(error) && ++mishaps < FAILURES_LIMIT;
  for (let tries = 1; ; tries++) {
    const joined = await join();
    if (joined.ok || !mayGoOn(joined.error)) return joined;
    log.info('this peer has not been admitted yet; retrying', { why: joined.error.message });
    await wait(clock, random.integer(Math.min(tries * PAUSE_MS, LONGEST_PAUSE_MS)));
  }
}
