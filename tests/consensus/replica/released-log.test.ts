// A log that the first release wrote: this program reads all of it, goes on with it, and raises its level.

import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { levelOf, nodeDisk, raiseLevel, recoverLog } from '../../../consensus/index.ts';
import { readStoredReplica, withLog } from '../../../consensus/recover/stored-replica.ts';
import { createSeededRandom } from '../../../runtime/index.ts';
import { createDriver } from '../store/commands.ts';

/** Written by 947c74e with segments of 64 KiB: a namespace, four objects and a lease. */
const WRITTEN = resolve('tests/consensus/replica/released-log-947c74e');

describe('a log of the first release', () => {
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'skein-released-'));
    cpSync(WRITTEN, directory, { recursive: true });
  });
  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  const read = () => withLog(nodeDisk(), directory, () => readStoredReplica(nodeDisk(), directory));

  it('is read to its last entry, and its zone is at the first level until that is raised', async () => {
    const { machine } = await read();
    const values = machine.view.range('/', '0').kvs.map(({ value }) => value);
    for (const text of ['"replicas":3', 'Grüß Gott 🦆', '"kind":"Secret"']) {
      assert.ok(
        values.some((value) => value.includes(text)),
        `${text} is missing`,
      );
    }
    assert.equal(machine.leases().length, 1);
    assert.equal(levelOf(machine.view), 1);
    const { answer } = createDriver(machine);
    answer({ type: 'transaction', transaction: raiseLevel(machine.view, 2) });
    assert.equal(levelOf(machine.view), 2);
  });

  it('can be recovered, and holds the same afterwards', async () => {
    const before = (await read()).machine.view.range('/registry/', '/registry0').kvs;
    await recoverLog(nodeDisk(), directory, createSeededRandom(1), 65_536);
    const after = (await read()).machine.view.range('/registry/', '/registry0').kvs;
    assert.deepEqual(after, before);
  });
});
