// Asks again to be let in while the member is busy, as it is when many machines join at once.

import { wait } from '../../../runtime/index.ts';
import type { Clock, Logger, Random, Result, SkeinError } from '../../../runtime/index.ts';

const TRIES_LIMIT = 8;
/** The longest first pause. Each later one may be longer by as much, and chance parts those who came together. */
const PAUSE_MS = 1_000;

const isBusy = ({ code, details }: SkeinError): boolean =>
  code === 'overloaded' || details['isBrokenOff'] === true;

/** A join may be repeated: the zone counts one use of the token for each peer. */
export async function triedWhileBusy<T>(
  join: () => Promise<Result<T>>,
  { clock, random, log }: { readonly clock: Clock; readonly random: Random; readonly log: Logger },
): Promise<Result<T>> {
  for (let tries = 1; ; tries++) {
    const joined = await join();
    if (joined.ok || !isBusy(joined.error) || tries === TRIES_LIMIT) return joined;
    log.info('this peer was not let in yet, and asks again', { why: joined.error.message });
    await wait(clock, random.integer(tries * PAUSE_MS));
  }
}
