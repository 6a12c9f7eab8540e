import { deepEqual, equal, ok } from 'node:assert/strict';
import * as fc from 'fast-check';
import { decideDistribution } from '../../../../../actors/zone/federation/distribution/replica-distribution.ts';
import type { DistributionRequest } from '../../../../../actors/zone/federation/distribution/replica-distribution.ts';

const ZONES = ['paris', 'aws', 'office'];
const desired = (
  replicas: number,
  change: { zones?: string[]; open?: string[] } = {},
): DistributionRequest => {
  const { zones = ZONES, open = zones } = change;
  return {
    replicas,
    atLeast: 2,
    zones,
    market: { prefer: 'even', zones: open, offers: undefined, asked: replicas },
    money: Infinity,
  };
};
const sum = (copies: Readonly<Record<string, number>>): number =>
  Object.values(copies).reduce((a, b) => a + b, 0);

describe('the replica counts of zones', () => {
  it('are even, and each zone has failover targets for all of its replicas', () => {
    const { copies, standIns } = decideDistribution({}, desired(7));
    deepEqual(copies, { aws: 2, office: 2, paris: 3 });
    deepEqual(standIns['paris'], { aws: 2, office: 1 });
    deepEqual(decideDistribution({}, desired(1)), {
      unpaid: 0,
      copies: { aws: 0, office: 0, paris: 1 },
      standIns: { paris: { aws: 1 } },
    });
  });

  it('leave running replicas in place, except for one replica in a second zone', () => {
    const before = { copies: { paris: 6 } };
    deepEqual(decideDistribution(before, desired(6)).copies, { aws: 1, office: 0, paris: 5 });
    deepEqual(decideDistribution(before, desired(9)).copies, { aws: 2, office: 1, paris: 6 });
  });

  it('give unreachable zones no new replicas, and take none from them', () => {
    const open = ['paris', 'aws'];
    const before = { copies: { aws: 2, office: 2, paris: 2 } };
    deepEqual(decideDistribution(before, desired(6, { open })).copies, before.copies);
    deepEqual(decideDistribution(before, desired(8, { open })).copies, {
      aws: 3,
      office: 2,
      paris: 3,
    });
  });

  it('leave a zone that may not have the namespace any more', () => {
    const zones = ['paris', 'aws'];
    const before = decideDistribution({}, desired(6));
    const next = decideDistribution(before, desired(6, { zones }));
    deepEqual(next, {
      unpaid: 0,
      copies: { aws: 3, paris: 3 },
      standIns: { aws: { paris: 3 }, paris: { aws: 3 } },
    });
  });

  it('move nothing that need not move, whatever the size', async () => {
    const sizes = fc.array(fc.oneof(fc.nat({ max: 30 }), fc.nat({ max: 2_000_000_000 })), {
      minLength: 2,
      maxLength: 6,
    });
    await fc.assert(
      fc.property(sizes, (replicas) => {
        let before = decideDistribution({}, desired(replicas[0]!));
        for (const size of replicas.slice(1)) {
          const next = decideDistribution(before, desired(size));
          equal(sum(next.copies), size);
          const changes = ZONES.map((zone) => next.copies[zone]! - before.copies[zone]!);
          const isGrowing = size >= sum(before.copies);
          ok(changes.every((change) => (isGrowing ? change >= 0 : change <= 0)));
          const having = ZONES.filter((zone) => next.copies[zone]! > 0).length;
          ok(having >= Math.min(2, size));
          for (const zone of ZONES) equal(sum(next.standIns[zone] ?? {}), next.copies[zone]);
          deepEqual(decideDistribution(next, desired(size)), next);
          before = next;
        }
      }),
    );
  });
});
