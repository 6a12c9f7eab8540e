// Where replicas go by price, order and capacity, and what happens when capacity or budget runs out.

import { deepEqual, equal, ok } from 'node:assert/strict';
import * as fc from 'fast-check';
import type { Offer, Tranche } from '../../../../../actors/objects/federation/capacity-offers.ts';
import { bestMove } from '../../../../../actors/zone/federation/distribution/zone-rebalancing.ts';
import { decideDistribution } from '../../../../../actors/zone/federation/distribution/replica-distribution.ts';
import type { DistributionRequest } from '../../../../../actors/zone/federation/distribution/replica-distribution.ts';

const ZONES = ['paris', 'aws', 'office'];

const offer = (
  fits: readonly (readonly [number, number])[],
  runs: readonly (readonly [number, number])[] = [],
): Offer => {
  const tranches = (pairs: readonly (readonly [number, number])[]): Tranche[] =>
    pairs.map(([count, price]) => ({ count, price }));
  return { fits: tranches(fits), runs: tranches(runs), isPriced: true };
};

const desired = (
  replicas: number,
  offers: Readonly<Record<string, Offer>>,
  change: Partial<DistributionRequest> & { readonly prefer?: 'even' | 'order' } = {},
): DistributionRequest => ({
  replicas,
  atLeast: 2,
  zones: ZONES,
  money: Infinity,
  ...change,
  market: {
    prefer: change.prefer ?? 'cheapest',
    zones: ZONES,
    offers: new Map(Object.entries(offers)),
    asked: 24,
  },
});

/** An office with capacity for 13, a large cheap cloud, and an expensive one. */
const office = offer([[13, 0]]);
const paris = offer([[24, 0.009]]);
const aws = offer([[24, 0.031]]);

describe('the selection of capacity offers', () => {
  it('fills the cheapest zone first, except for a tenth of its capacity, and orders failover targets the same way, within atLeast', () => {
    const { copies, standIns, prices } = decideDistribution(
      {},
      desired(20, { office, paris, aws }),
    );
    deepEqual(copies, { aws: 0, office: 11, paris: 9 });
    deepEqual(standIns, { office: { aws: 1, paris: 10 }, paris: { aws: 1, office: 8 } });
    deepEqual(prices, { aws: 0.031, office: 0, paris: 0.009 });
  });

  it('moves a running replica only if that saves a tenth and keeps atLeast', () => {
    const moveAt = (price: number, copies: Record<string, number>) =>
      bestMove(
        copies,
        desired(3, {
          office: offer([[9, price]], [[2, price]]),
          paris: offer([[9, 1]], [[1, 1]]),
          aws: offer([[9, 3]]),
        }),
      );
    deepEqual(moveAt(1.05, { aws: 0, office: 2, paris: 1 }), undefined);
    deepEqual(moveAt(2, { aws: 0, office: 2, paris: 1 }), { from: 'office', to: 'paris' });
    deepEqual(moveAt(2, { aws: 0, office: 1, paris: 2 }), undefined);
    deepEqual(moveAt(9, { aws: 0, office: 1, paris: 2 }), { from: 'office', to: 'aws' });
  });

  it('removes replicas where they cost most, and keeps a second zone', () => {
    const before = { copies: { aws: 2, office: 11, paris: 7 } };
    const offers = {
      office: offer([], [[11, 0]]),
      paris: offer([[24, 0.009]], [[7, 0.009]]),
      aws: offer([[24, 0.031]], [[2, 0.031]]),
    };
    deepEqual(decideDistribution(before, desired(15, offers)).copies, {
      aws: 0,
      office: 11,
      paris: 4,
    });
    deepEqual(decideDistribution(before, desired(3, offers)).copies, {
      aws: 0,
      office: 2,
      paris: 1,
    });
  });

  it('follows an order that the user has given', () => {
    const zones = ['office', 'aws', 'paris'];
    const given = desired(20, { office, paris, aws }, { prefer: 'order', zones });
    const { copies } = decideDistribution({}, { ...given, market: { ...given.market, zones } });
    deepEqual(copies, { aws: 9, office: 11, paris: 0 });
  });

  it('gives nothing to a zone that did not answer', () => {
    const { copies } = decideDistribution({}, desired(4, { paris, aws }, { prefer: 'even' }));
    deepEqual(copies, { aws: 2, office: 0, paris: 2 });
  });

  it('moves replicas that do not fit in their zone to another', () => {
    const before = decideDistribution({}, desired(20, { office, paris, aws }));
    const offers = { office: offer([], [[6, 0]]), paris, aws };
    const next = decideDistribution(before, desired(20, offers));
    deepEqual(next.copies, { aws: 0, office: 6, paris: 14 });
    const full = { office: offer([], [[6, 0]]), paris: offer([], [[9, 0.009]]), aws: offer([]) };
    deepEqual(decideDistribution(before, desired(20, full)).copies, before.copies);
  });

  it('stops at the budget', () => {
    const { copies, unpaid } = decideDistribution(
      {},
      desired(20, { office, paris, aws }, { money: 0.05 }),
    );
    deepEqual(copies, { aws: 0, office: 11, paris: 5 });
    equal(unpaid, 4);
    const kept = { copies: { aws: 0, office: 11, paris: 9 } };
    const poor = desired(20, { office: offer([], [[11, 0]]), paris, aws }, { money: -1 });
    deepEqual(decideDistribution(kept, poor).copies, kept.copies);
  });

  it('assigns each replica to one zone, and overfills no zone while others have capacity', async () => {
    const offers = fc.record({
      office: fc.tuple(fc.nat({ max: 24 }), fc.nat({ max: 3 })),
      paris: fc.tuple(fc.nat({ max: 24 }), fc.nat({ max: 3 })),
      aws: fc.tuple(fc.nat({ max: 24 }), fc.nat({ max: 3 })),
    });
    const preferences = fc.constantFrom('even', 'order', undefined);
    await fc.assert(
      fc.property(offers, fc.integer({ min: 2, max: 20 }), preferences, (rooms, size, prefer) => {
        const given = Object.entries(rooms).map(([zone, one]) => [zone, offer([one])] as const);
        const { copies, unpaid } = decideDistribution(
          {},
          desired(size, Object.fromEntries(given), prefer && { prefer }),
        );
        equal(unpaid, 0);
        equal(
          Object.values(copies).reduce((a, b) => a + b, 0),
          size,
        );
        const room = Object.values(rooms).reduce((sum, [count]) => sum + count, 0);
        const over = Object.entries(rooms).filter(([zone, [count]]) => copies[zone]! > count);
        ok(room < size || over.length === 0, JSON.stringify(copies));
      }),
    );
  });
});
