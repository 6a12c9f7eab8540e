// Logs refused writes: the first at once, then a count now and then, so that a lying peer cannot fill the log.

import type { Proposal } from '../../../consensus/index.ts';
import type { Clock, Logger } from '../../../runtime/index.ts';

/** The minimum time between two log lines. */
const LINE_INTERVAL_MS = 10_000;

/** Each line shows the newest refusal, and the number of refusals since the line before. */
export function createRefusalLog(
  clock: Clock,
  log: Logger,
): (proposal: Proposal, why: string) => void {
  let loggedAtMs = Number.NEGATIVE_INFINITY;
  let omitted = 0;
  return ({ peer, onBehalfOf = 'itself' }, why) => {
    const nowMs = clock.monotonicMs();
    if (nowMs - loggedAtMs < LINE_INTERVAL_MS) {
      omitted += 1;
      return;
    }
    log.warn('a write was refused by the leader', { peer, onBehalfOf, why, omitted });
    loggedAtMs = nowMs;
    omitted = 0;
  };
}
