// How many requests of each priority level are answered at once, and how many may wait. Pure.

import type { PriorityLevelConfiguration } from 'kubernetes-types/flowcontrol/v1.d.ts';

/**
 * The concurrency limit of a peer, divided among the priority levels by their shares. An expensive request takes
 * several seats.
 */
const SEATS = 600;

/**
 * The seats of an exempt priority level. Only requests beyond this number wait, so that an administrator's runaway
 * script delays only itself.
 */
const EXEMPT_SEATS = 300;

/** The most waiting requests of any level, whatever its queues would hold. */
const WAITING_LIMIT = 10_000;

export interface LevelLimits {
  readonly name: string;
  readonly seats: number;
  /** How many free seats this priority level lends to other levels, and how many it may borrow. */
  readonly lends: number;
  readonly borrows: number;
  /**
   * How many requests of one flow may wait, and of all flows. Zero for a level that rejects requests without a seat.
   */
  readonly lineLimit: number;
  readonly waitingLimit: number;
}

type Levels = readonly PriorityLevelConfiguration[];

export function levelLimits(levels: Levels): ReadonlyMap<string, LevelLimits> {
  const shares = levels.map(({ spec }) => {
    const { nominalConcurrencyShares = 0 } = spec?.limited ?? spec?.exempt ?? {};
    return nominalConcurrencyShares;
  });
  const sum = shares.reduce((total, one) => total + one, 0);
  return new Map(
    levels.map((level, i) => {
      const name = level.metadata?.name ?? '';
      const seats = sum === 0 ? 0 : Math.ceil((SEATS * shares[i]!) / sum);
      return [name, limitsOf(name, level, seats)] as const;
    }),
  );
}

const part = (seats: number, percent: number): number => Math.round((seats * percent) / 100);

function limitsOf(name: string, { spec }: PriorityLevelConfiguration, seats: number): LevelLimits {
  const { limited, exempt } = spec ?? {};
  if (limited === undefined) {
    return {
      name,
      seats: Math.max(seats, EXEMPT_SEATS),
      lends: part(seats, exempt?.lendablePercent ?? 0),
      borrows: 0,
      lineLimit: WAITING_LIMIT,
      waitingLimit: WAITING_LIMIT,
    };
  }
  const { lendablePercent = 0, borrowingLimitPercent, limitResponse } = limited;
  const { queues = 0, handSize = 0, queueLengthLimit = 0 } = limitResponse?.queuing ?? {};
  return {
    name,
    seats,
    lends: part(seats, lendablePercent),
    borrows: borrowingLimitPercent === undefined ? SEATS : part(seats, borrowingLimitPercent),
    lineLimit: Math.min(WAITING_LIMIT, handSize * queueLengthLimit),
    waitingLimit: Math.min(WAITING_LIMIT, queues * queueLengthLimit),
  };
}
