// Limits how many machines join at once: the next is admitted when an earlier one has started.
//
// A joining machine costs every member a handshake, and the leader a copy of the Raft log. If too many join together,
// all peers fall behind and suspect each other, and none becomes ready. A machine that waits costs nothing.

import type { JoinRequest } from '../../../../mesh/index.ts';
import { failed, SkeinError, wait, type Clock, type Result } from '../../../../runtime/index.ts';

/** This many machines may be joining at once, or in a large zone this fraction of the zone's size. */
const SLOTS = 4;
const SHARE = 1 / 8;
/** A machine that has not started after this time has failed, and its slot is freed. */
const ARRIVAL_MS = 30_000;
/** After this time a waiting machine is told to retry, because its request has a timeout. */
const WAIT_MS = 8_000;
const POLL_INTERVAL_MS = 100;

type Joiner = Pick<JoinRequest, 'peer' | 'name'>;

export interface PacedZone {
  readonly size: () => number;
  readonly isAtWork: (joiner: Joiner) => boolean;
}

/** Errors: overloaded, and those of `admit`. */
export type JoinLimiter = <T>(
  joiner: Joiner,
  admit: () => Promise<Result<T>>,
) => Promise<Result<T>>;

export function createJoinLimiter(clock: Clock, zone: PacedZone): JoinLimiter {
  const coming = new Map<string, { readonly joiner: Joiner; readonly untilMs: number }>();
  const hasSlot = ({ peer }: Joiner): boolean => {
    for (const [id, { joiner, untilMs }] of coming) {
      if (untilMs <= clock.monotonicMs() || zone.isAtWork(joiner)) coming.delete(id);
    }
    return coming.has(peer) || coming.size < Math.max(SLOTS, zone.size() * SHARE);
  };
  return async (joiner, admit) => {
    const giveUpAtMs = clock.monotonicMs() + WAIT_MS;
    while (!hasSlot(joiner)) {
      if (clock.monotonicMs() >= giveUpAtMs) {
        const sentence = `${coming.size} other machines are still joining through this peer: try again`;
        return failed(new SkeinError('overloaded', sentence));
      }
      await wait(clock, POLL_INTERVAL_MS);
    }
    coming.set(joiner.peer, { joiner, untilMs: clock.monotonicMs() + ARRIVAL_MS });
    const admitted = await admit();
    if (!admitted.ok) coming.delete(joiner.peer);
    return admitted;
  };
}
