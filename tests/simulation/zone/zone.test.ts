// Zones of whole replicas survive seeded storms, a seed determines its run, and the checkers find planted bugs.

import { equal, notEqual, ok } from 'node:assert/strict';
import { askedSeed } from '../../seeds.ts';
import { failedZoneSeeds } from './failed-zone-seeds.ts';
import { plantedBugs } from './planted-bugs/index.ts';
import { formatZoneFailure } from './report.ts';
import { runZone, type ZoneReport } from './scenario.ts';

const storms = 200;
/** Any large seed will do. Small seeds are reserved for past failures and planted bugs. */
const usualSeed = 5_161_400;
/** A planted bug must be found within so many seeds. */
const searchedSeeds = 1_000;
// Real time depends on the machine, so the run is bounded by virtual time.

async function weather(seed: number, hasObservers = false): Promise<ZoneReport> {
  const report = await runZone({ seed, hasObservers });
  equal(report.wrongs.length, 0, formatZoneFailure(report));
  return report;
}

describe('a simulated zone', function () {
  const base = askedSeed ?? usualSeed;
  it(`keeps its promises through ${storms} storms, seeds ${base} and on`, async function () {
    let acknowledged = 0;
    let terms = 0;
    for (let seed = base; seed < base + storms; seed++) {
      const report = await weather(seed);
      acknowledged += report.clients.acknowledged;
      terms += report.terms;
    }
    // A simulation in which nothing happens proves nothing.
    ok(acknowledged > 30 * storms, `only ${acknowledged} operations were acknowledged`);
    this.test!.title += ` (${acknowledged} operations acknowledged, ${terms} terms)`;
  });

  it(`keeps them with observers through ${storms / 2} storms, seeds ${base} and on`, async () => {
    for (let seed = base; seed < base + storms / 2; seed++) await weather(seed, true);
  });

  for (const { seed, found } of failedZoneSeeds) {
    it(`weathers seed ${seed}, which once found: ${found}`, async () => {
      await weather(seed);
    });
  }

  it('replays a seed to the last event, and differs for another seed', async () => {
    const first = await runZone({ seed: 5 });
    equal((await runZone({ seed: 5 })).digest, first.digest);
    notEqual((await runZone({ seed: 6 })).digest, first.digest);
  });
});

describe('the checkers of a simulated zone find one that', function () {
  for (const { name, flaw, firstSeed } of plantedBugs) {
    it(name, async function () {
      for (let seed = firstSeed; seed < firstSeed + searchedSeeds; seed++) {
        const [wrong] = (await runZone({ seed, flaw })).wrongs;
        if (wrong === undefined) continue;
        this.test!.title += ` (${wrong.check}, seed ${seed})`;
        return;
      }
      ok(false, `not within ${searchedSeeds} seeds from ${firstSeed} on`);
    });
  }
});
