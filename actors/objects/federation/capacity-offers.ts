// What one zone asks another before it gives it copies to run: how many would fit, and at which price?

import { z } from 'zod';

/** So many copies are asked for at once. A zone with room for all of them has room for more. */
export const ASKED_LIMIT = 512;

export const offerQuestion = z.object({
  namespace: z.string().min(1).max(253),
  /** The Deployment, whose copies may run there already. */
  name: z.string().min(1).max(253),
  /** A pod template. */
  template: z.record(z.string(), z.unknown()),
  count: z.int().min(1).max(ASKED_LIMIT),
});
export type OfferQuestion = z.infer<typeof offerQuestion>;

const tranche = z.object({
  count: z.int().nonnegative(),
  /** Of one copy for an hour. */
  price: z.number().nonnegative(),
});
/** Copies of one price. */
export type Tranche = Readonly<z.infer<typeof tranche>>;

export const offer = z.object({
  /** How many more fit, the cheapest first. */
  fits: z.array(tranche).max(ASKED_LIMIT),
  /** Those that have a machine there now. */
  runs: z.array(tranche).max(100_000),
  /** Whether anybody has set a price there. Otherwise, all of them are 0. */
  isPriced: z.boolean(),
});
export type Offer = z.infer<typeof offer>;

export const countOf = (tranches: readonly Tranche[]): number =>
  tranches.reduce((sum, { count }) => sum + count, 0);
