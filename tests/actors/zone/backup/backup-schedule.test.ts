// When a backup is due, which old ones go, and what a person is told.

import assert from 'node:assert/strict';
import { withExpected, type BackupGap } from '../../../../actors/zone/backup/backup-gaps.ts';
import { VERIFICATION } from '../../../../actors/index.ts';
import { viewOf } from '../../objects/view-of.ts';
import { backupProblemOf } from '../../../../actors/zone/backup/backup-findings.ts';
import {
  fileName,
  reportKey,
  scheduleKey,
  backupsOf,
  waitMs,
} from '../../../../actors/zone/backup/backup-schedule.ts';

const HOUR_MS = 3_600_000;
const at = (text: string): number => Date.parse(`2026-03-${text}:00Z`);
const nightly = { everySeconds: 86_400, atSeconds: 3 * 3_600 };
const made = (atMs: number) => ({ madeAtMs: atMs, by: 'one' });

describe('the schedule of backups', () => {
  it('makes a backup due at once when there is none, and then once per period', () => {
    assert.equal(waitMs(nightly, undefined, at('05T14:00')), 0);
    const first = made(at('05T14:00'));
    assert.equal(waitMs(nightly, first, at('05T14:01')), 13 * HOUR_MS - 60_000);
    assert.equal(waitMs(nightly, first, at('06T02:59')), 60_000);
    assert.equal(waitMs(nightly, first, at('06T03:00')), 0);
    // One that was late does not move the next.
    assert.equal(waitMs(nightly, made(at('06T09:00')), at('07T03:00')), 0);
  });

  it('sorts its backups by age, and leaves files alone that are not its own', () => {
    const names = [5, 6, 7].map((day) => fileName('skein-1', at(`0${day}T03:00`)));
    assert.equal(names[0], 'skein-1-20260305T030000Z.backup');
    const others = ['skein-1-mine.backup', 'skein-10-20260101T000000Z.backup', 'notes'];
    assert.deepEqual(backupsOf([...others, ...names.toReversed()], 'skein-1'), names);
  });

  it('reports a problem when the last backup failed, is too old or has gaps', () => {
    const setAtMs = at('05T00:00');
    const lock = {
      publicKey: Buffer.alloc(32).toString('base64'),
      salt: Buffer.alloc(16).toString('base64'),
    };
    const told = (report: object | undefined, nowMs: number) => {
      const values: Record<string, unknown> = { [reportKey]: report };
      values[scheduleKey] = { ...nightly, to: '/b', keep: 1, lock, setAtMs };
      const get = (key: string) => {
        const value = values[key];
        return value === undefined ? undefined : ({ value: JSON.stringify(value) } as never);
      };
      const {
        gaps = [],
        others: _others,
        ...problem
      } = backupProblemOf({ get: () => undefined, list: () => [] }, { get }, nowMs);
      return { ...problem, ...(gaps.length > 0 && { gaps }) };
    };
    assert.deepEqual(told(undefined, at('05T00:10')), {});
    assert.deepEqual(told(undefined, at('06T02:00')), { lateHours: 26 });
    assert.deepEqual(told(made(at('05T03:00')), at('06T03:30')), {});
    assert.deepEqual(told(made(at('05T03:00')), at('06T04:30')), { lateHours: 25 });
    const failed = { ...made(at('05T03:00')), failedAtMs: at('05T04:00'), why: 'no room' };
    assert.deepEqual(told(failed, at('05T04:01')), { failure: { by: 'one', why: 'no room' } });

    const moved = { claim: 'shop/db', reason: 'other-zone' } as const;
    const faultsOf = (gaps: readonly BackupGap[]) =>
      told({ ...made(at('05T03:00')), gaps }, at('05T04:00'))?.gaps?.map(({ isFault }) => isFault);
    const fromTheStart = withExpected([moved], undefined);
    assert.deepEqual(faultsOf(withExpected([moved], [])), [true]);
    assert.deepEqual(faultsOf(withExpected([moved], fromTheStart)), [false]);
    assert.deepEqual(faultsOf(withExpected([{ ...moved, reason: 'torn' }], undefined)), [true]);
    assert.equal(faultsOf([{ ...moved, reason: 'unbound' }]), undefined);
    assert.equal(faultsOf([{ ...moved, isCovered: true }]), undefined);
  });

  it('reports a verification that has failed, or is overdue once it has an interval', () => {
    const faultsOf = (result: object, nowMs: number): readonly boolean[] | undefined => {
      const annotations = {
        [VERIFICATION]: JSON.stringify({ at: new Date(0).toISOString(), seconds: 9, ...result }),
      };
      const view = viewOf([
        { kind: 'Namespace', object: { metadata: { name: 'shop', annotations } } },
      ]);
      return backupProblemOf(view, { get: () => undefined }, nowMs).others?.map(
        ({ isFault }) => isFault,
      );
    };
    const hourMs = 3_600_000;
    assert.deepEqual(faultsOf({}, 1_000 * hourMs), []);
    assert.deepEqual(faultsOf({ failure: 'the check exited with 1' }, 0), [true]);
    assert.deepEqual(faultsOf({ everySeconds: 86_400 }, 25 * hourMs), []);
    assert.deepEqual(faultsOf({ everySeconds: 86_400 }, 26 * hourMs), [true]);
  });
});
