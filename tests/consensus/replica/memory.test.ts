// A zone near a peer's memory limit: it stops growing, can be cleaned up, and reopens.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { nodeDisk, type Operation } from '../../../consensus/index.ts';
import { assertHeld, sharesOf } from '../../../consensus/replica/memory.ts';
import { openLoneZone, untilItLeads, type LoneZone } from '../lone-zone.ts';

const mebibyte = 1 << 20;
const memory = { bytes: 64 * mebibyte, remedy: 'buy a goose' };
const may = sharesOf(memory).stateBytes;

describe('a zone in little memory', () => {
  let directory: string;
  let zone: LoneZone;

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'skein-memory-'));
    zone = await openLoneZone(directory, { memory, judge: () => undefined });
    await untilItLeads(zone);
  });
  afterEach(async () => {
    await zone.close();
    rmSync(directory, { recursive: true });
  });

  const write = (one: Operation) => zone.store.transact({ compare: [], success: [one] });
  const put = (key: string, length = mebibyte) =>
    write({ type: 'put', key, value: 'x'.repeat(length) });

  it('refuses what grows, takes changes and deletions, and then grows again', async () => {
    let count = 0;
    let last = await put('a/0');
    while (last.ok) last = await put(`a/${++count}`);
    assert.equal(last.error.code, 'overloaded');
    assert.match(last.error.message, /a has memory for \d+ MB: delete what is not needed/);
    assert.ok(count * mebibyte <= may && (count + 2) * mebibyte > may, `${count}`);
    assert.ok((await put('a/0', 10)).ok);
    assert.ok((await write({ type: 'delete', key: 'a/1' })).ok);
    assert.ok((await put('b')).ok);
  });

  it('refuses to load a state that does not fit, with a remedy', async () => {
    const disk = nodeDisk();
    await assertHeld(disk, directory, memory);
    const large = { ...disk, sizeBytes: () => Promise.resolve(60 * mebibyte) };
    await assert.rejects(
      assertHeld(large, directory, memory),
      /state takes 60 MB, and this peer has 64 MB of memory for it: buy a goose/,
    );
  });

  it('can be reopened with the memory in which it was filled, however little', () => {
    for (let bytes = 0; bytes < 4_096 * mebibyte; bytes += 16 * mebibyte) {
      const { stateBytes, snapshotBytes } = sharesOf({ bytes, remedy: '' });
      assert.ok(snapshotBytes >= Math.min(stateBytes * 1.125, 2_048 * mebibyte), `${bytes}`);
    }
  });
});
