// The limits of a rolling update: how far the number of pods may go above and below the wanted one.

import { shareOf } from '../../../kinds/values/int-or-percent.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { recreatesPods } from '../../../kinds/apps/lone-writer.ts';

/** All numbers are numbers of pods. */
export interface Budget {
  readonly desired: number;
  readonly maxSurge: number;
  readonly maxUnavailable: number;
}

const QUARTER = '25%';

/**
 * Computes the limits of a Deployment. maxSurge is rounded up and maxUnavailable down. If both were zero, the rollout
 * could never proceed, so then one pod may be unavailable. With the strategy Recreate there is no surge.
 */
export function rolloutBudget(deployment: Stored<'Deployment'>): Budget {
  const desired = deployment.spec?.replicas ?? 1;
  if (recreatesPods(deployment)) {
    return { desired, maxSurge: 0, maxUnavailable: desired };
  }
  const rolling = deployment.spec?.strategy?.rollingUpdate;
  const maxSurge = shareOf(rolling?.maxSurge ?? QUARTER, desired, Math.ceil);
  const unavailable = shareOf(rolling?.maxUnavailable ?? QUARTER, desired, Math.floor);
  const maxUnavailable = maxSurge === 0 && unavailable === 0 ? 1 : Math.min(unavailable, desired);
  return { desired, maxSurge, maxUnavailable };
}

/**
 * One zone's share of a rollout's maxSurge and maxUnavailable, where the zone runs `here` of all pods. All zones
 * together must stay within maxUnavailable. A zone whose share allows no progress waits for its turn, and may then have
 * one pod unavailable.
 */
export function partOfBudget(whole: Budget, here: number, isTurn: boolean): Budget {
  const part = whole.desired === 0 ? 0 : here / whole.desired;
  const maxSurge = Math.ceil(whole.maxSurge * part);
  const maxUnavailable = Math.min(here, Math.floor(whole.maxUnavailable * part));
  const isStuck = maxSurge === 0 && maxUnavailable === 0;
  return { desired: here, maxSurge, maxUnavailable: isStuck && isTurn ? 1 : maxUnavailable };
}
