// Under seeded faults, zones agree on one charter and one home zone per namespace, and every protocol rule is
// necessary.

import { deepEqual, equal, notEqual, ok } from 'node:assert/strict';
import { askedSeed } from '../../seeds.ts';
import { plantedBugs } from './planted-bugs.ts';
import { runCharter } from './scenario.ts';

const STORMS = 30;
/** Any large seed will do. Small seeds are reserved for planted bugs. */
const usualSeed = 7_460_000;

describe('a simulated charter', () => {
  const base = askedSeed ?? usualSeed;
  it(`is one for all through ${STORMS} storms, seeds ${base} and on`, function () {
    const sum = { changes: 0, moves: 0, recoveries: 0 };
    for (let seed = base; seed < base + STORMS; seed++) {
      const { wrongs, changes, moves, recoveries } = runCharter(seed);
      deepEqual(wrongs, [], `npm run simulate -- --charter --seed ${seed}`);
      sum.changes += changes;
      sum.moves += moves;
      sum.recoveries += recoveries;
    }
    // A simulation in which nothing happens proves nothing.
    ok(sum.changes > 10 * STORMS && sum.moves > STORMS && sum.recoveries > 0);
    this.test!.title += ` (${sum.changes} charters, ${sum.moves} homes moved)`;
  });

  it('replays a seed', () => {
    deepEqual(runCharter(5), runCharter(5));
    notEqual(JSON.stringify(runCharter(6)), JSON.stringify({ ...runCharter(5), seed: 6 }));
  });

  for (const { rule, says, flaw, plan = {}, seed } of plantedBugs) {
    it(`needs the rule ${rule}: ${says}`, () => {
      equal(runCharter(seed, { flaw, plan }).wrongs.length, 1);
      deepEqual(runCharter(seed, { plan }).wrongs, []);
    });
  }
});
