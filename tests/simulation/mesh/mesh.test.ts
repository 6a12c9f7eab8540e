// The mesh alone under all faults: goals are met, a seed determines its run, and the checkers find planted bugs.

import { equal, notEqual, ok } from 'node:assert/strict';
import { askedSeed } from '../../seeds.ts';
import { failedMeshSeeds } from './failed-mesh-seeds.ts';
import { plantedMeshBugs } from './planted-bugs.ts';
import { runMesh, type MeshReport, type MeshRunOptions } from './run.ts';
import { meshScenarios } from './scenarios/index.ts';

/** Any large seed will do. Small seeds are reserved for past failures and planted bugs. */
const usualSeed = 1_208_070;
// Real time depends on the machine, so the run is bounded by virtual time.
const patienceMs = 3_600_000;

const namesOf = (isLong: boolean): readonly string[] =>
  meshScenarios.filter((scenario) => (scenario.isLong === true) === isLong).map(({ name }) => name);

async function weather(options: MeshRunOptions): Promise<MeshReport> {
  const report = await runMesh(options);
  const { seed, peers } = options;
  const said = report.wrongs.map(({ check, sentence }) => `${check}: ${sentence}`).join('\n');
  const replay = `npm run simulate -- --mesh --seed ${seed} --peers ${peers} --scenario ${options.scenarios.join(',')}${options.isWan === true ? ' --wan' : ''}`;
  equal(report.wrongs.length, 0, `${said}\n${replay}`);
  return report;
}

describe('a world of meshes', function () {
  this.timeout(patienceMs);

  const base = askedSeed ?? usualSeed;
  const worlds: readonly (readonly [number, readonly string[], boolean])[] = [
    [3, namesOf(false), false],
    [10, namesOf(false), false],
    [30, namesOf(false), true],
    [
      100,
      ['idle', 'join', 'kill', 'freeze', 'cut', 'urgent-fact', 'any-fact', 'partition-half'],
      false,
    ],
    [10, namesOf(true), false],
  ];
  worlds.forEach(([peers, scenarios, isWan], at) => {
    const network = isWan ? 'WAN' : 'LAN';
    const through = scenarios.length > 8 ? `${scenarios.length} scenarios` : scenarios.join(', ');
    it(`of ${peers} on a ${network} keeps its promises through ${through}, seed ${base + at}`, async () => {
      const report = await weather({ seed: base + at, peers, scenarios, isWan });
      equal(report.rows.length, scenarios.length + 1);
    });
  });

  for (const { found, ...run } of failedMeshSeeds) {
    it(`weathers seed ${run.seed}, which once found: ${found}`, async () => {
      await weather(run);
    });
  }

  it('replays a seed to the last event, and differs for another seed', async () => {
    const run = { peers: 10, scenarios: ['kill', 'urgent-fact'] };
    const first = await runMesh({ ...run, seed: 5 });
    equal((await runMesh({ ...run, seed: 5 })).digest, first.digest);
    notEqual((await runMesh({ ...run, seed: 6 })).digest, first.digest);
  });
});

describe('the checkers of a world of meshes find one that', function () {
  this.timeout(patienceMs);

  for (const { name, flaw, peers, scenarios, finds } of plantedMeshBugs) {
    it(name, async function () {
      const { wrongs } = await runMesh({ seed: 1, peers, scenarios, flaw });
      const [wrong] = wrongs;
      ok(wrong !== undefined, 'nothing was found wrong');
      ok(finds.includes(wrong.check), `${wrong.check}: ${wrong.sentence}`);
      this.test!.title += ` (${wrong.check})`;
    });
  }
});
