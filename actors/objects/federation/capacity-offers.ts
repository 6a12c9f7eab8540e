// Capacity offers: before assigning replicas to a zone, the home zone asks how many would fit and at what price.

import { z } from 'zod';

/** The maximum number of replicas in one request. A zone that fits all of them is assumed to fit more. */
export const OFFER_REPLICAS_LIMIT = 512;

export const offerRequest = z.object({
  namespace: z.string().min(1).max(253),
  /** The name of the Deployment, which may already have replicas in the zone that is asked. */
  name: z.string().min(1).max(253),
  /** A pod template. */
  template: z.record(z.string(), z.unknown()),
  count: z.int().min(1).max(OFFER_REPLICAS_LIMIT),
});
export type OfferRequest = z.infer<typeof offerRequest>;

const tranche = z.object({
  count: z.int().nonnegative(),
  /** The hourly price of one replica. */
  price: z.number().nonnegative(),
});
/** A number of replicas at the same price. */
export type Tranche = Readonly<z.infer<typeof tranche>>;

export const offer = z.object({
  /** How many more replicas fit, the cheapest first. */
  fits: z.array(tranche).max(OFFER_REPLICAS_LIMIT),
  /** The replicas that are currently scheduled in the offering zone. */
  runs: z.array(tranche).max(100_000),
  /** Whether any price is set in the offering zone. If not, all prices are 0. */
  isPriced: z.boolean(),
  /** How many more replicas would fit on machines that the zone can still get, and how long they wait for one. */
  grows: tranche.extend({ waitMs: z.number().nonnegative() }).optional(),
  /** How many of the scheduled replicas are on ephemeral machines, which cost nothing once they are empty. */
  onEphemeral: z.int().nonnegative().optional(),
});
export type Offer = z.infer<typeof offer>;

export const countOf = (tranches: readonly Tranche[]): number =>
  tranches.reduce((sum, { count }) => sum + count, 0);
