// Lets machines in a few at a time, each when an earlier one is at work.
//
// A newcomer costs every member a handshake and the leader a copy of the log. When too many come together, all fall
// behind, suspect each other, and nobody gets ready. A machine that waits costs nothing.

import type { JoinRequest } from '../../../mesh/index.ts';
import { failed, SkeinError, wait } from '../../../runtime/index.ts';
import type { Clock, Result } from '../../../runtime/index.ts';

/** So many may be on their way at once, or in a large zone this share of its size. */
const PLACES = 4;
const SHARE = 1 / 8;
/** Who is not at work after this time has failed, and its place is free again. */
const ARRIVAL_MS = 30_000;
/** Then a machine is told to ask again, for its conversation has a time limit. */
const WAIT_MS = 8_000;
const LOOK_MS = 100;

type Joiner = Pick<JoinRequest, 'peer' | 'name'>;

export interface PacedZone {
  readonly size: () => number;
  readonly isAtWork: (joiner: Joiner) => boolean;
}

/** Errors: overloaded, and those of `admit`. */
export type JoinPace = <T>(joiner: Joiner, admit: () => Promise<Result<T>>) => Promise<Result<T>>;

export function createJoinPace(clock: Clock, zone: PacedZone): JoinPace {
  const coming = new Map<string, { readonly joiner: Joiner; readonly untilMs: number }>();
  const hasPlace = ({ peer }: Joiner): boolean => {
    for (const [id, { joiner, untilMs }] of coming) {
      if (untilMs <= clock.monotonicMs() || zone.isAtWork(joiner)) coming.delete(id);
    }
    return coming.has(peer) || coming.size < Math.max(PLACES, zone.size() * SHARE);
  };
  return async (joiner, admit) => {
    const giveUpAtMs = clock.monotonicMs() + WAIT_MS;
    while (!hasPlace(joiner)) {
      if (clock.monotonicMs() >= giveUpAtMs) {
        const sentence = `${coming.size} other machines are joining here first: try again`;
        return failed(new SkeinError('overloaded', sentence));
      }
      await wait(clock, LOOK_MS);
    }
    coming.set(joiner.peer, { joiner, untilMs: clock.monotonicMs() + ARRIVAL_MS });
    const admitted = await admit();
    if (!admitted.ok) coming.delete(joiner.peer);
    return admitted;
  };
}
