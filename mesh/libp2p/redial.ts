// Redials a peer after growing, jittered pauses, without giving up. Pure.

import type { Random } from '../../runtime/index.ts';

const FIRST_MS = 100;
const LONGEST_MS = 15_000;

/**
 * The back-off before attempt number `failures` (1 after the first failure): random, between 0.5 and 1.5 times the
 * nominal delay.
 */
export function redialPauseMs(failures: number, random: Random): number {
  const nominal = Math.min(LONGEST_MS, FIRST_MS * 2 ** Math.min(failures - 1, 16));
  return nominal * (0.5 + random.float());
}

const UPGRADE_FIRST_MS = 2_000;
const UPGRADE_LONGEST_MS = 60_000;

/**
 * The back-off between direct dials while a relay carries the traffic. It is longer, as each attempt may mean seconds
 * of lost packets.
 */
export function upgradePauseMs(failures: number, random: Random): number {
  const nominal = Math.min(UPGRADE_LONGEST_MS, UPGRADE_FIRST_MS * 2 ** Math.min(failures - 1, 16));
  return nominal * (0.5 + random.float());
}
