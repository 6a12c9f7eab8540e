// Where scheduled backups are kept: a directory or a bucket, both with whole files only.

import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { BackupDestination } from '../../../../actors/zone/backup/backup-destination.ts';
import { openBackupDestination } from '../../../../actors/zone/backup/destinations/open-destination.ts';
import { startBucketServer, type BucketServer } from './bucket-server.ts';

const { signal } = new AbortController();
const MEBIBYTE = 1 << 20;

async function* pieces(count: number, error?: Error): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < count; at++) yield Buffer.alloc(MEBIBYTE, at);
  if (error !== undefined) throw error;
}

const broken = new Error('the state breaks off');

describe('a directory for backups', () => {
  const directory = mkdtempSync(join(tmpdir(), 'skein-place-'));
  after(() => rmSync(directory, { recursive: true, force: true }));

  it('holds only complete files, and must exist', async () => {
    const place = openBackupDestination(directory, {}, signal);
    await place.write('one', pieces(2));
    await assert.rejects(place.write('two', pieces(1, broken)), broken);
    assert.deepEqual(readdirSync(directory), ['one']);
    assert.equal(readFileSync(join(directory, 'one')).length, 2 * MEBIBYTE);
    await place.remove('one');
    writeFileSync(join(directory, 'one.part'), 'whose writer died');
    await place.clear('one');
    await place.clear('one');
    assert.deepEqual(await place.list(), []);
    const missing = openBackupDestination(join(directory, 'not-mounted'), {}, signal);
    const isMissing = /the directory .*not-mounted does not exist/;
    await assert.rejects(missing.write('one', pieces(1)), isMissing);
    await assert.rejects(missing.list(), isMissing);
  });
});

describe('a bucket for backups', () => {
  let server: BucketServer;
  const open = (keys: object = {}, to = 's3://cellar/skein/'): BackupDestination => {
    const access = { AWS_ACCESS_KEY_ID: 'me', AWS_SECRET_ACCESS_KEY: 'secret' };
    const all = { ...access, AWS_ENDPOINT_URL: server.endpoint, ...keys };
    return openBackupDestination(to, all, signal);
  };
  before(async () => void (server = await startBucketServer('secret')));
  after(() => server.close());

  it('uploads small files at once and large ones in parts, and aborts interrupted uploads', async () => {
    const place = open();
    await place.write('short', pieces(1));
    await place.write('long', pieces(20));
    assert.deepEqual([...server.objects.keys()], ['cellar/skein/short', 'cellar/skein/long']);
    const long = server.objects.get('cellar/skein/long')!;
    assert.deepEqual([long.length, long[0], long.at(-1)], [20 * MEBIBYTE, 0, 19]);
    await assert.rejects(place.write('broken', pieces(12, broken)), broken);
    assert.deepEqual([...server.uploads.keys()], []);
    assert.deepEqual(await place.list(), ['long', 'short']);
    server.uploads.set('upload of cellar/skein/left', []);
    server.uploads.set('upload of cellar/other', []);
    await place.clear('left');
    assert.deepEqual([...server.uploads.keys()], ['upload of cellar/other']);
    await place.remove('short');
    assert.deepEqual(await place.list(), ['long']);
  });

  it('gets equal parts whatever the chunks are, and a failed part again', async () => {
    for (const sizes of [
      [3_000_001, 20_000_003, 7, 2_500_000],
      [8 * MEBIBYTE, 8 * MEBIBYTE],
    ]) {
      const chunks = sizes.map((size, at) => Buffer.alloc(size, at));
      server.refuseNext('PUT', 1);
      await open().write('uneven', Readable.from(chunks));
      assert.ok(server.objects.get('cellar/skein/uneven')!.equals(Buffer.concat(chunks)));
    }
  });

  it('takes its prefix literally', async () => {
    const prefix = 'my cluster/é+50%#1?';
    const place = open({}, `s3://cellar/${prefix}`);
    await place.write('one', pieces(1));
    assert.ok(server.objects.has(`cellar/${prefix}/one`));
    assert.deepEqual(await place.list(), ['one']);
  });

  it('says why it refuses, or that it cannot be reached', async () => {
    server.refuseNext('PUT', 5);
    await assert.rejects(
      open().write('a', pieces(1)),
      /refused to PUT in cellar: 503 Slow & steady/,
    );
    const wrong = open({ AWS_SECRET_ACCESS_KEY: 'other' });
    await assert.rejects(wrong.list(), /403 The signature does not match/);
    const away = open({ AWS_ENDPOINT_URL: 'http://127.0.0.1:1' });
    await assert.rejects(away.list(), /127\.0\.0\.1:1 cannot be reached/);
    assert.throws(() => open({ AWS_ACCESS_KEY_ID: undefined }), /lacks AWS_ACCESS_KEY_ID/);
  });
});
