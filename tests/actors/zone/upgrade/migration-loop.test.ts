// Migrations on three Raft replicas in virtual time, also when the leader dies in the middle of one.

import assert from 'node:assert/strict';
import {
  hasMigrated,
  migrationMarker,
  type Migration,
} from '../../../../actors/objects/upgrade/migration.ts';
import { migrationLoop } from '../../../../actors/zone/upgrade/migration-loop.ts';
import {
  levelKey,
  NEWEST_LEVEL,
  OLDEST_LEVEL,
  prefixEnd,
  raiseLevel,
  type Operation,
  type StoreView,
} from '../../../../consensus/index.ts';
import { spawnLoop, unwrap } from '../../../../runtime/index.ts';
import { pass, settled, startAll, statusOf, until } from '../../../consensus/replica/zone-steps.ts';
import { createZone, type SimulatedZone } from '../../../consensus/replica/zone.ts';

const NAMES = ['a', 'b', 'c'];
const PREFIX = '/rows/';
const ROW_COUNT = 500;

const rowsIn = (view: StoreView) => view.range(PREFIX, prefixEnd(PREFIX)).kvs;

const appending = (name: string): Migration => ({
  name,
  description: name,
  plan: (view) =>
    rowsIn(view)
      .filter(({ value }) => !value.includes(name))
      .map(({ key, value }) => ({ type: 'put', key, value: `${value} ${name}` })),
});
const [FIRST, SECOND] = [appending('first'), appending('second')];

const leaderView = (zone: SimulatedZone): StoreView => zone.leader()!.zone.store.view;

async function write(zone: SimulatedZone, success: readonly Operation[]): Promise<void> {
  unwrap(await settled(zone, zone.leader()!.zone.store.transact({ compare: [], success })));
}

function runMigrations(zone: SimulatedZone, name: string): void {
  const { system, zone: log } = zone.members.get(name)!;
  spawnLoop(system.spawn, 'migrations', migrationLoop(log.store, [FIRST, SECOND]));
}

async function zoneBeforeFinish(seed: number): Promise<SimulatedZone> {
  const zone = createZone(seed);
  const foundingWrites = [{ type: 'put', key: levelKey, value: String(OLDEST_LEVEL) }] as const;
  await settled(zone, zone.start('a', true, { foundingWrites }));
  await startAll(zone, ['b', 'c']);
  await until(zone, () => NAMES.every((name) => statusOf(zone, name)?.voters.length === 3));
  for (let from = 0; from < ROW_COUNT; from += 100) {
    const keys = Array.from({ length: 100 }, (_, index) => `${PREFIX}${from + index}`);
    await write(
      zone,
      keys.map((key) => ({ type: 'put', key, value: 'old' })),
    );
  }
  for (const name of NAMES) runMigrations(zone, name);
  return zone;
}

const finish = (zone: SimulatedZone): Promise<void> =>
  write(zone, raiseLevel(leaderView(zone), NEWEST_LEVEL).success);

const valuesIn = (view: StoreView): readonly string[] =>
  [...new Set(rowsIn(view).map(({ value }) => value))].sort();

async function convertedViews(zone: SimulatedZone): Promise<readonly StoreView[]> {
  const views = [...zone.members.values()].map((member) => member.zone.store.view);
  await until(zone, () => views.every((view) => hasMigrated(view, SECOND)));
  return views;
}

describe('the migrations of a zone', () => {
  it('change nothing until the format level is raised, and then run once, in their order', async () => {
    const zone = await zoneBeforeFinish(1);
    await pass(zone, 10_000);
    assert.deepEqual(valuesIn(leaderView(zone)), ['old']);
    await finish(zone);
    for (const view of await convertedViews(zone)) {
      assert.deepEqual(valuesIn(view), ['old first second']);
      assert.deepEqual(migrationMarker.read(view), { completed: ['first', 'second'] });
    }
    await write(zone, [{ type: 'put', key: `${PREFIX}0`, value: 'new' }]);
    zone.crash(zone.leader()!.name);
    await pass(zone, 10_000);
    assert.equal(leaderView(zone).get(`${PREFIX}0`)?.value, 'new');
  });

  for (const seed of [2, 3, 4])
    it(`are completed by the next leader if the leader dies in the middle of one (seed ${seed})`, async () => {
      const zone = await zoneBeforeFinish(seed);
      await finish(zone);
      const killed = zone.leader()!.name;
      await until(zone, () => valuesIn(leaderView(zone)).length > 1);
      assert.deepEqual(valuesIn(leaderView(zone)), ['old', 'old first']);
      assert.equal(hasMigrated(leaderView(zone), FIRST), false);
      zone.crash(killed);
      await convertedViews(zone);
      await settled(zone, zone.start(killed));
      runMigrations(zone, killed);
      for (const view of await convertedViews(zone)) {
        assert.equal(rowsIn(view).length, ROW_COUNT);
        assert.deepEqual(valuesIn(view), ['old first second']);
      }
      assert.deepEqual(zone.failures, []);
    });

  it('overwrite no write that was made after their plan', async () => {
    const zone = await zoneBeforeFinish(5);
    await finish(zone);
    await until(zone, () => valuesIn(leaderView(zone)).length > 1);
    const { key } = rowsIn(leaderView(zone)).at(-1)!;
    await write(zone, [{ type: 'put', key, value: 'changed' }]);
    for (const view of await convertedViews(zone))
      assert.equal(view.get(key)?.value, 'changed first second');
  });
});
