// Replayable randomness, so that a plan that is computed again gives its objects the same names. Pure.

import type { Random } from '../../../runtime/index.ts';

interface Drawn {
  /** Identifies the request: the upper bound for an integer, the negated length for bytes, or 0 for a fraction. */
  readonly what: number;
  readonly value: number | Uint8Array;
}

/** Each call replays from the beginning. From the first request that differs, the values are new. */
export function repeatableRandom(random: Random): () => Random {
  const drawn: Drawn[] = [];
  return () => {
    let at = 0;
    const draw = <T extends Drawn['value']>(what: number, fresh: () => T): T => {
      if (drawn[at]?.what !== what) {
        drawn.length = at;
        drawn.push({ what, value: fresh() });
      }
      return drawn[at++]!.value as T;
    };
    return {
      float: () => draw(0, random.float),
      integer: (limit) => draw(limit, () => random.integer(limit)),
      bytes: (length) => draw(-length, () => random.bytes(length)),
    };
  };
}
