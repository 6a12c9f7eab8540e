// Seeded randomness: a seed determines a run.

import { assert, type Random } from '../../../runtime/index.ts';

export interface Chance {
  readonly pick: <T>(from: readonly T[]) => T;
  /** True with probability `share`. */
  readonly happens: (share: number) => boolean;
  /** From 0, below the limit. */
  readonly below: (limit: number) => number;
}

export function createChance(random: Random): Chance {
  return {
    pick: (from) => {
      assert(from.length > 0, 'there is something to pick from');
      return from[random.integer(from.length)]!;
    },
    happens: (share) => random.float() < share,
    below: (limit) => random.integer(limit),
  };
}
