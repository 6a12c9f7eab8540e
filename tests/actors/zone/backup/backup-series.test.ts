// A restored cluster beside its original, in one destination.

import assert from 'node:assert/strict';
import { beginSeries } from '../../../../actors/peer/host/restore/new-series.ts';
import {
  createParentSearch,
  removeOutdated,
  scheduleMarker,
  siblingBackups,
} from '../../../../actors/zone/backup/backup-chains.ts';
import { backupProblemOf } from '../../../../actors/zone/backup/backup-findings.ts';
import {
  fileName,
  reportKey,
  scheduleKey,
  scheduleRecord,
} from '../../../../actors/zone/backup/backup-schedule.ts';
import { seriesNameOf, seriesRecord } from '../../../../actors/zone/backup/backup-series.ts';
import { backupPauseMigration } from '../../../../actors/zone/backup/pause-migration.ts';
import type { Operation, StoreView } from '../../../../consensus/index.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { recordsOf, viewOf } from '../../objects/view-of.ts';

const LABEL = { cluster: 'c', zone: 'z', createdAt: '1970-01-01T00:00:00Z', revision: 1 };
const SCHEDULE = {
  to: '/backups',
  everySeconds: 3_600,
  atSeconds: 0,
  keep: 1,
  lock: { publicKey: '', salt: 'salt' },
  setAtMs: 0,
  volumes: true,
};

const written = (operations: readonly Operation[]): StoreView =>
  recordsOf(
    Object.fromEntries(
      operations.flatMap((one) => (one.type === 'put' ? [[one.key, JSON.parse(one.value)]] : [])),
    ),
  );

const restore = (replacesOriginal: boolean): readonly Operation[] =>
  beginSeries(recordsOf({ [scheduleKey]: SCHEDULE }), LABEL, replacesOriginal, {
    nowMs: 0,
    random: createSeededRandom(1),
  });

const labelAfter = (replacesOriginal: boolean) => ({
  ...LABEL,
  series: seriesRecord.read(written(restore(replacesOriginal))),
});

describe('a restored cluster', () => {
  it('has a paused schedule, which the doctor reports, unless it replaces the original', () => {
    const remedies = (replaces: boolean): string =>
      String(
        backupProblemOf(viewOf([]), written(restore(replaces)), 0).others?.map((one) => one.remedy),
      );
    assert.match(remedies(false), /skein backup schedule --resume/);
    assert.equal(remedies(true), '');
  });

  it('does not complete a backup that the original had begun', () => {
    assert.ok(restore(true).some((one) => one.type === 'delete' && one.key === reportKey));
  });

  for (const replaces of [false, true])
    it(`and its original neither build on nor remove each other's backups${replaces ? ', even if it replaces that' : ''}`, async () => {
      const labels = [LABEL, labelAfter(replaces)];
      const [ofOriginal = [], ofRestored = []] = labels.map((label) =>
        [1, 2].map((hour) => fileName(seriesNameOf(label), hour * 3_600_000)),
      );
      assert.equal(new Set([...ofOriginal, ...ofRestored]).size, 4);
      for (const [own, others] of [
        [ofOriginal, ofRestored],
        [ofRestored, ofOriginal],
      ] as const) {
        const removed: string[] = [];
        const destination = {
          list: async (folder?: string) => (folder ? ['shop.db', 'marker'] : [...others, ...own]),
          remove: async (name: string) => void removed.push(name),
        };
        const parent = await createParentSearch(destination, own[1]!, 3_600)('shop.db');
        assert.equal(parent?.name, own[0]);
        assert.deepEqual(await siblingBackups(destination, own[1]!, 'marker'), []);
        await removeOutdated(destination, { keep: 1, claims: new Set(), latest: own[1]! });
        assert.deepEqual(removed, [own[0]]);
      }
    });

  it("counts as one of the schedule's zones only if it replaces the original", () => {
    assert.equal(scheduleMarker(SCHEDULE, labelAfter(true)), scheduleMarker(SCHEDULE, LABEL));
    assert.notEqual(scheduleMarker(SCHEDULE, labelAfter(false)), scheduleMarker(SCHEDULE, LABEL));
  });
});

describe('the migration of a schedule', () => {
  const plan = (changes: object): readonly Operation[] =>
    backupPauseMigration.plan(recordsOf({ [scheduleKey]: { ...SCHEDULE, ...changes } }));

  it('gives one with volumes the default pause, once', () => {
    assert.equal(scheduleRecord.read(written(plan({})))?.maxPauseSeconds, 5);
    assert.equal(scheduleRecord.read(written(plan({ freeze: true })))?.maxPauseSeconds, 15);
    assert.deepEqual(backupPauseMigration.plan(written(plan({}))), []);
  });

  it('leaves all others', () => {
    assert.deepEqual([...plan({ maxPauseSeconds: 0 }), ...plan({ volumes: undefined })], []);
    assert.deepEqual(backupPauseMigration.plan(recordsOf({})), []);
  });
});
