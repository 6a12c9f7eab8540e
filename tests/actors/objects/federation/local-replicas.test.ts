// Replica distribution: each connected group of zones runs all replicas, whatever is lost, and gives up none early.

import { deepEqual, equal, ok } from 'node:assert/strict';
import * as fc from 'fast-check';
import {
  localReplicas,
  divideReplicas,
} from '../../../../actors/objects/federation/local-replicas.ts';
import type { Absence, Absences } from '../../../../actors/objects/federation/local-replicas.ts';
import type { ReplicaDistribution } from '../../../../actors/objects/federation/zone-records.ts';

const ZONES = ['aws', 'office', 'oslo', 'paris', 'tokyo'] as const;
const sum = (numbers: Iterable<number>): number => [...numbers].reduce((a, b) => a + b, 0);

const silent: Absence = { state: 'silent', covered: 1 };
const drained: Absence = { state: 'drained', covered: 1 };

/** Replica shares over the first zones, whose failover shares need not even add up. */
const sharings = fc
  .record({
    zones: fc.integer({ min: 1, max: ZONES.length }),
    copies: fc.array(fc.nat({ max: 20 }), { minLength: 5, maxLength: 5 }),
    standIns: fc.array(fc.array(fc.nat({ max: 20 }), { minLength: 5, maxLength: 5 }), {
      minLength: 5,
      maxLength: 5,
    }),
  })
  .map(({ zones, copies, standIns }): ReplicaDistribution => {
    const names = ZONES.slice(0, zones);
    const byZone = (numbers: readonly number[], but?: string): Record<string, number> =>
      Object.fromEntries(
        names.flatMap((zone, at) => (zone === but ? [] : [[zone, numbers[at]!] as const])),
      );
    return {
      generation: 1,
      copies: byZone(copies),
      standIns: Object.fromEntries(names.map((zone, at) => [zone, byZone(standIns[at]!, zone)])),
    };
  });

/** To which part of a broken network each zone belongs. */
const partings = fc.array(fc.nat({ max: 2 }), { minLength: 5, maxLength: 5 });

/** What a zone's log says while the zones in other partitions are unreachable. */
const seenFrom = (self: string, parts: readonly number[], others: Absences = new Map()): Absences =>
  new Map([
    ...others,
    ...ZONES.filter((_, at) => parts[at] !== parts[ZONES.indexOf(self as 'aws')]).map(
      (zone) => [zone, silent] as const,
    ),
  ]);

const nothing = { here: 0, availableIn: () => 0 };

describe('replicas of a shared workload', () => {
  const shares: ReplicaDistribution = {
    generation: 7,
    copies: { aws: 0, office: 12, paris: 8 },
    standIns: { office: { paris: 7, aws: 5 }, paris: { aws: 8 } },
  };
  const inEach = (absences: Absences) =>
    Object.keys(shares.copies).map((zone) => localReplicas(shares, zone, absences, nothing));

  it('run where the distribution says, and at the failover targets of an unreachable zone', () => {
    deepEqual(inEach(new Map()), [0, 12, 8]);
    equal(localReplicas(shares, 'paris', new Map([['office', silent]]), nothing), 15);
    equal(localReplicas(shares, 'aws', new Map([['office', silent]]), nothing), 5);
  });

  it('pass to the next zone when a failover target is unreachable, too', () => {
    const lost = new Map([
      ['office', silent],
      ['paris', silent],
    ]);
    equal(localReplicas(shares, 'aws', lost, nothing), 20);
  });

  it('are failed back in stages while a zone returns, and none is started for it', () => {
    const at = (covered: number, here = 15) =>
      localReplicas(shares, 'paris', new Map([['office', { state: 'returning', covered }]]), {
        here,
        availableIn: () => 20,
      });
    deepEqual(
      [1, 0.75, 0.5, 0.25].map((covered) => at(covered)),
      [15, 14, 12, 10],
    );
    equal(at(1, 0), 8);
  });

  it('leave a drained zone, unless no other is there', () => {
    const emptied = new Map([['office', drained]]);
    deepEqual(inEach(emptied), [5, 0, 15]);
    const alone = new Map([...emptied, ['aws', silent], ['paris', silent]] as const);
    equal(localReplicas(shares, 'office', alone, nothing), 20);
  });

  it('add up to the total in every connected group of zones, however they are partitioned', async () => {
    await fc.assert(
      fc.property(sharings, partings, (given, parts) => {
        const all = sum(Object.values(given.copies));
        const zones = Object.keys(given.copies);
        for (const part of new Set(zones.map((_, at) => parts[at]))) {
          const together = zones.filter((_, at) => parts[at] === part);
          const runs = together.map((zone) =>
            localReplicas(given, zone, seenFrom(zone, parts), nothing),
          );
          equal(sum(runs), all);
        }
      }),
    );
  });

  it('are never too few while zones return or are evacuated', async () => {
    const states = fc.array(
      fc.oneof(
        fc.constant(undefined),
        fc.constant(drained),
        fc
          .constantFrom(1, 0.75, 0.5, 0.25)
          .map((covered): Absence => ({ state: 'returning', covered })),
      ),
      { minLength: 5, maxLength: 5 },
    );
    await fc.assert(
      fc.property(sharings, partings, states, (given, parts, absences) => {
        const all = sum(Object.values(given.copies));
        const zones = Object.keys(given.copies);
        const known = new Map(
          ZONES.flatMap((zone, at) => (absences[at] === undefined ? [] : [[zone, absences[at]]])),
        );
        const together = zones.filter((_, at) => parts[at] === parts[0]);
        const runs = together.map((zone) =>
          localReplicas(given, zone, seenFrom(zone, parts, known), nothing),
        );
        ok(sum(runs) >= all, `${sum(runs)} of ${all}`);
      }),
    );
  });

  it('are given up only when others are available instead', async () => {
    const counts = fc.array(fc.nat({ max: 40 }), { minLength: 5, maxLength: 5 });
    await fc.assert(
      fc.property(sharings, sharings, counts, (before, given, told) => {
        const all = sum(Object.values(given.copies));
        const available = (zone: string) => told[ZONES.indexOf(zone as 'aws')]!;
        for (const self of Object.keys(given.copies)) {
          const here = before.copies[self] ?? 0;
          const next = localReplicas(given, self, new Map(), { here, availableIn: available });
          const wanted = divideReplicas(given, self, new Map());
          const elsewhere = sum(
            [...wanted].map(([zone, n]) => (zone === self ? 0 : Math.min(n, available(zone)))),
          );
          ok(next >= Math.min(here, all - elsewhere), 'too many were given up');
          ok(next <= Math.max(here, given.copies[self]!), 'it grew without a need');
        }
      }),
    );
  });

  it('do not start for an unreachable zone if they have claims', () => {
    const distribution = { generation: 1, copies: { aws: 2, paris: 0 }, standIns: {} };
    const inParis = (more: object): number =>
      localReplicas({ ...distribution, ...more }, 'paris', new Map([['aws', silent]]), nothing);
    deepEqual([inParis({}), inParis({ claims: ['data'] })], [2, 0]);
  });
});
