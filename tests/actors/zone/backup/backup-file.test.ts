// A backup opens with its passphrase and as a whole, or says what is wrong with it.

import assert from 'node:assert/strict';
import { lockFor, newPassphrase } from '../../../../actors/zone/backup/backup-cipher.ts';
import { openBackup, readLabel, writeBackup } from '../../../../actors/zone/backup/backup-file.ts';
import type { Disk } from '../../../../consensus/index.ts';
import { refusal } from '../../../consensus/log/log-fixture.ts';

const PATH = 'cluster.backup';
const label = {
  cluster: 'skein-1',
  zone: 'default',
  createdAt: '2026-01-02T03:04:05Z',
  revision: 7,
};
const manifest = { authority: 'the keys of the cluster' };
const state = ['first', 'second', 'second', 'x'.repeat(100_000)].map((text) => Buffer.from(text));

/** A disk with this one file. */
const holding = (bytes: Uint8Array): Disk =>
  ({
    open: (path: string) =>
      path === PATH
        ? Promise.resolve({
            read: (offset: number, length: number) =>
              Promise.resolve(bytes.subarray(offset, offset + length)),
            close: () => Promise.resolve(),
          })
        : Promise.reject(new Error('no such file')),
  }) as unknown as Disk;

async function readAll(bytes: Uint8Array, passphrase: string) {
  const opened = await openBackup<typeof manifest>(holding(bytes), PATH, passphrase);
  const chunks: string[] = [];
  for await (const chunk of opened.state) chunks.push(Buffer.from(chunk).toString());
  return { label: opened.label, manifest: opened.manifest, chunks };
}

describe('the file of a backup', () => {
  const passphrase = newPassphrase();
  let file: Buffer;

  before(async () => {
    const pieces: Uint8Array[] = [];
    const lock = await lockFor(passphrase);
    for await (const piece of writeBackup(label, lock, manifest, state)) pieces.push(piece);
    file = Buffer.concat(pieces);
  });

  it('gives back what was written, and shows only its label without the passphrase', async () => {
    const read = await readAll(file, passphrase);
    assert.deepEqual(read, { label, manifest, chunks: state.map(String) });
    assert.deepEqual(await readLabel(holding(file), PATH), label);
    assert.ok(!file.includes('first') && !file.includes('keys of the cluster'));
    assert.ok(file.length < 10_000, 'it is not compressed');
  });

  it('does not open with another passphrase', async () => {
    await assert.rejects(readAll(file, newPassphrase()), refusal('unauthorized', 'passphrase'));
  });

  it('refuses a passphrase that can be guessed', async () => {
    await assert.rejects(lockFor('secret'), refusal('invalid', 'at least 12'));
  });

  it('reports where it is damaged, truncated or has trailing data', async () => {
    const end = file.length;
    const changed = (at: number): Buffer => {
      const copy = Buffer.from(file);
      copy[at]! ^= 1;
      return copy;
    };
    const withoutThird = (): Buffer => {
      const starts = [16 + file.readUInt32LE(12)];
      for (let at = starts[0]!; at < end; starts.push(at)) at += 4 + file.readUInt32LE(at);
      return Buffer.concat([file.subarray(0, starts[2]), file.subarray(starts[3])]);
    };
    for (const [why, copy] of [
      ['is truncated', file.subarray(0, end - 1)],
      ['is truncated', file.subarray(0, end - 20)],
      ['failed its integrity check', changed(end - 1)],
      ['failed its integrity check', changed(end - 100)],
      // The label is readable, but cannot be changed.
      ['failed its integrity check', changed(file.indexOf('skein-1') + 6)],
      ['failed its integrity check', withoutThird()],
      ['data after the last chunk', Buffer.concat([file, Buffer.from('x')])],
      ['is truncated', file.subarray(0, 40)],
    ] as const) {
      await assert.rejects(readAll(copy, passphrase), refusal('corrupt', why, 'offset'), why);
    }
  });

  it('refuses a file that is not a backup, has a later version, or is missing', async () => {
    const later = Buffer.from(file);
    later.writeUInt32LE(4, 8);
    const read = (bytes: Uint8Array) => readLabel(holding(bytes), PATH);
    await assert.rejects(read(Buffer.from('apiVersion: v1')), refusal('invalid', 'not a backup'));
    await assert.rejects(read(later), refusal('unsupported', 'version 4', 'newer'));
    await assert.rejects(readLabel(holding(file), 'other'), refusal('not-found', 'other'));
  });
});
