// Which backups a restore uses, in a directory to which an original and restored clusters have written.

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { lockFor, seriesNameOf, type SeriesOwner } from '../../../actors/index.ts';
import { writeBackup } from '../../../actors/zone/backup/backup-file.ts';
import { fileName } from '../../../actors/zone/backup/backup-schedule.ts';
import { nextSeries } from '../../../actors/zone/backup/backup-series.ts';
import { chooseCopies } from '../../../cli/backups/backup-choice.ts';
import { openFolder } from '../../../cli/backups/backup-folder.ts';
import { findBackup, type BackupCriteria } from '../../../cli/backups/opened-backup.ts';
import type { Terminal } from '../../../cli/shell/terminal.ts';
import { createSeededRandom } from '../../../runtime/index.ts';

const HOUR_MS = 3_600_000;
const random = createSeededRandom(1);
const restored = (from: SeriesOwner, hour: number, replaces: boolean): SeriesOwner => ({
  cluster: from.cluster,
  series: nextSeries(from, replaces, hour * HOUR_MS, random),
});

const ORIGINAL = { cluster: 'paris' };
const REHEARSAL = restored(ORIGINAL, 2, false);
const SUCCESSOR = restored(ORIGINAL, 2, true);

describe('the series of backups in a folder', () => {
  let directory: string;
  let lock: Awaited<ReturnType<typeof lockFor>>;
  before(async () => void (lock = await lockFor('a passphrase for tests')));
  beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'skein-series-'))));
  afterEach(() => rmSync(directory, { recursive: true }));

  async function save(
    owner: SeriesOwner,
    hour: number,
    { name = fileName(seriesNameOf(owner), hour * HOUR_MS), files = ['shop.db'] } = {},
  ): Promise<string> {
    const createdAt = new Date(hour * HOUR_MS).toISOString();
    const label = { ...owner, zone: owner.cluster, createdAt, revision: 1 };
    const bytes = await buffer(writeBackup(label, lock, {}, []));
    writeFileSync(join(directory, name), bytes);
    mkdirSync(join(directory, `${name}.volumes`));
    for (const file of [...files, 'schedule+1', 'done+'])
      writeFileSync(join(directory, `${name}.volumes`, file), '');
    return name;
  }

  /** The backups with the objects and with the claim's data. */
  async function choice(criteria: BackupCriteria = {}, given = '.'): Promise<readonly unknown[]> {
    const terminal = { directory, environment: {}, interrupted: new AbortController().signal };
    const found = await findBackup(await openFolder(terminal as Terminal, given), criteria);
    const copies = chooseCopies({ ...found, isNamed: given !== '.', spread: ['shop'] });
    return [found.chosen.name, copies.get('shop.db')?.backup];
  }

  it('gives each running cluster its own, whoever has written last', async () => {
    const ofOriginal = await save(ORIGINAL, 3);
    await save(REHEARSAL, 3);
    const manual = await save(REHEARSAL, 4, { name: 'manual.backup' });
    assert.deepEqual(await choice({ running: ORIGINAL }), [ofOriginal, ofOriginal]);
    await save(ORIGINAL, 5);
    assert.deepEqual(await choice({ running: REHEARSAL }), [manual, manual]);
  });

  it('gives a restored cluster what it lacks from before the restore', async () => {
    const before = await save(ORIGINAL, 1);
    assert.deepEqual(await choice({ running: REHEARSAL }), [before, before]);
    const unfilled = await save(REHEARSAL, 3, { files: [] });
    await save(ORIGINAL, 4);
    assert.deepEqual(await choice({ running: REHEARSAL }), [unfilled, before]);
    assert.deepEqual(await choice({ running: restored(REHEARSAL, 5, true) }), [unfilled, before]);
  });

  it('is not guessed without a cluster if one may be a rehearsal, but can be named', async () => {
    await save(ORIGINAL, 1);
    const ofRehearsal = await save(REHEARSAL, 3);
    for (const criteria of [
      {},
      { zone: 'paris' },
      { isAnyZone: true },
      { running: { cluster: 'new' } },
    ])
      await assert.rejects(choice(criteria), /several series of backups of cluster paris/);
    assert.deepEqual(await choice({}, ofRehearsal), [ofRehearsal, ofRehearsal]);
  });

  it('is that of the replacement, unless the original has gone on', async () => {
    const before = await save(ORIGINAL, 1);
    const after = await save(SUCCESSOR, 4);
    assert.deepEqual(await choice(), [after, after]);
    assert.deepEqual(await choice({ untilMs: 3 * HOUR_MS }), [before, before]);
    await save(ORIGINAL, 3);
    await assert.rejects(choice(), /several series/);
  });

  it("is never a rehearsal's for the original, or for another zone", async () => {
    await save(REHEARSAL, 4);
    await assert.rejects(choice({ running: ORIGINAL }), /no backup of this cluster/);
    const ofOriginal = await save(ORIGINAL, 3);
    const london = { cluster: 'london' };
    const ofLondon = await save(london, 3, { files: [] });
    assert.deepEqual(await choice({ running: london }), [ofLondon, ofOriginal]);
  });
});
