// Where replicas go when zones can get more machines.

import assert from 'node:assert/strict';
import { countOf, type Offer } from '../../../../../actors/objects/federation/capacity-offers.ts';
import {
  waitsAfter,
  withoutFailedGrowth,
} from '../../../../../actors/zone/federation/distribution/growth-waits.ts';
import { decideDistribution } from '../../../../../actors/zone/federation/distribution/replica-distribution.ts';
import { growthOffer } from '../../../../../actors/zone/scheduling/growth-offer.ts';

const MINUTE = 60_000;

const offerOf = (price: number, runs: number, fits: number, more: Partial<Offer> = {}): Offer => ({
  runs: runs === 0 ? [] : [{ count: runs, price }],
  fits: fits === 0 ? [] : [{ count: fits, price }],
  grows: { count: 10, price, waitMs: 10 * MINUTE },
  isPriced: true,
  ...more,
});

type Counts = Readonly<Record<string, number>>;

function decide(copies: Counts, replicas: number, offers: ReadonlyMap<string, Offer>): Counts {
  const zones = [...offers.keys()];
  const market = { prefer: 'cheapest', zones, offers, asked: 100 } as const;
  return decideDistribution({ copies }, { replicas, atLeast: 1, zones, market, money: Infinity })
    .copies;
}

describe('zones that grow', () => {
  it('offer the replicas that fit on the machines that they can still get', () => {
    const growth = {
      machines: 3,
      price: 1,
      cpuMillis: 2_000,
      memoryBytes: 4_000,
      waitSeconds: 600,
    };
    const small = { cpuMillis: 500, memoryBytes: 0 };
    assert.deepEqual(growthOffer(growth, 1, small), { count: 8, price: 0.25, waitMs: 10 * MINUTE });
    assert.equal(growthOffer(growth, 3, small), undefined);
    assert.equal(growthOffer(growth, 0, { cpuMillis: 0, memoryBytes: 5_000 }), undefined);
  });

  it('get replicas only when all capacity that is paid for is used, the cheapest first', () => {
    const offers = new Map([
      ['dear', offerOf(5, 1, 2)],
      ['cheap', offerOf(1, 1, 0)],
    ]);
    assert.deepEqual(decide({ cheap: 1, dear: 1 }, 4, offers), { cheap: 1, dear: 3 });
    assert.deepEqual(decide({ cheap: 1, dear: 1 }, 7, offers), { cheap: 4, dear: 3 });
    assert.deepEqual(decide({ cheap: 1, dear: 1 }, 16, offers), { cheap: 11, dear: 5 });
  });

  it('lose the replicas on ephemeral machines first', () => {
    const offers = new Map([
      ['dear', offerOf(5, 3, 0)],
      ['cheap', offerOf(1, 4, 0, { onEphemeral: 3 })],
    ]);
    assert.deepEqual(decide({ cheap: 4, dear: 3 }, 4, offers), { cheap: 1, dear: 3 });
  });

  /** The zone in which replicas wait at each of these minutes. `running` is the number of those in the cheapest zone. */
  function waitingZones(
    minutes: readonly number[],
    running: (minute: number) => number = () => 1,
  ): readonly string[] {
    let copies: Counts = { a: 1, b: 1, c: 1 };
    let waits: ReturnType<typeof waitsAfter>;
    return minutes.map((minute) => {
      const offers = new Map([
        ['a', offerOf(1, running(minute), 0)],
        ['b', offerOf(2, 1, 0)],
        ['c', offerOf(3, 1, 0)],
      ]);
      copies = decide(copies, 8, withoutFailedGrowth(offers, waits, minute * MINUTE));
      waits = waitsAfter(waits, copies, offers, minute * MINUTE);
      return Object.keys(copies)
        .filter((zone) => copies[zone]! > countOf(offers.get(zone)!.runs))
        .join();
    });
  }

  it('pass replicas on if no machine arrives, and are tried again an hour later', () => {
    assert.deepEqual(waitingZones([0, 9, 10, 19, 20, 29, 71]), ['a', 'a', 'b', 'b', 'c', 'c', 'a']);
  });

  it('keep their replicas while machines keep arriving', () => {
    assert.deepEqual(
      waitingZones([0, 8, 16, 24], (minute) => 1 + minute / 8),
      ['a', 'a', 'a', 'a'],
    );
  });
});
