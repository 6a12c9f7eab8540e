// The volumes of scheduled backups in a directory and in a bucket: retries, and removal with their backup.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { isCopy, lockFor, withPendingRestore } from '../../../../actors/index.ts';
import { headerFrame, summaryFrame } from '../../../../actors/objects/storage/change-stream.ts';
import type { BackupDestination } from '../../../../actors/zone/backup/backup-destination.ts';
import { openBackupDestination } from '../../../../actors/zone/backup/destinations/open-destination.ts';
import {
  saveVolumes,
  type SavedVolumes,
  type VolumeBackup,
} from '../../../../actors/zone/backup/volume-backups.ts';
import { ok } from '../../../../runtime/index.ts';
import { startBucketServer } from './bucket-server.ts';

const { signal } = new AbortController();
const claim = (name: string, phase = 'Bound') => ({
  metadata: { namespace: 'shop', name },
  status: { phase },
});

async function check(destination: BackupDestination): Promise<void> {
  const read: string[] = [];
  const schedule = { lock: await lockFor('a passphrase for tests'), everySeconds: 3_600 };
  const save = (claims: readonly object[], broken = ''): Promise<SavedVolumes> =>
    saveVolumes({
      name: 'one.backup',
      label: { cluster: 'c', zone: 'z', createdAt: '', revision: 1 },
      schedule,
      destination,
      claims: claims.map((one) => ({ claim: one })) as VolumeBackup['claims'],
      readClaim: async function* ({ claim: { metadata }, maxPauseSeconds }) {
        assert.equal(maxPauseSeconds, 5, 'a schedule that is not migrated has the default');
        read.push(metadata.name);
        yield headerFrame({ id: 'id', usedBytes: 0 });
        if (metadata?.name === broken) throw new Error('its node is down');
        yield summaryFrame({ consistency: metadata.name === 'busy' ? 'torn' : 'unchanged' });
      },
      snapshotsOf: () => undefined,
      images: [],
      readBlob: async function* () {},
      newStreamId: () => '',
      write: () => Promise.resolve(ok(undefined)),
      signal,
    });
  const copies = async (): Promise<readonly string[]> =>
    (await destination.list('one.backup.volumes')).filter(isCopy);
  await destination.write('one.backup', Readable.from([Buffer.from('state')]));
  const claims = [claim('a'), claim('b'), claim('unbound', 'Pending')];
  await assert.rejects(save(claims, 'a'), /lacks the data of shop\/a: its node is down$/);
  assert.deepEqual(await copies(), ['shop.b']);
  await save(claims);
  assert.deepEqual(read, ['a', 'b', 'a']);
  assert.deepEqual(await copies(), ['shop.a', 'shop.b']);
  await assert.rejects(save([withPendingRestore(claim('c'))]), /shop\/c: the claim is waiting/);
  assert.deepEqual((await save([...claims, claim('busy'), claim('gone', 'Lost')])).gaps, [
    { claim: 'shop/unbound', reason: 'unbound' },
    { claim: 'shop/busy', reason: 'torn' },
    { claim: 'shop/gone', reason: 'lost' },
  ]);
  await destination.remove('one.backup');
  assert.deepEqual(await destination.list(), []);
}

describe('the volumes of a scheduled backup', () => {
  it('are completed by the next attempt, and removed with it, in a directory', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'skein-place-'));
    await check(openBackupDestination(directory, {}, signal)).finally(() =>
      rmSync(directory, { recursive: true }),
    );
  });

  it('and in a bucket', async () => {
    const server = await startBucketServer('secret');
    const keys = { AWS_ACCESS_KEY_ID: 'me', AWS_SECRET_ACCESS_KEY: 'secret' };
    const access = { ...keys, AWS_ENDPOINT_URL: server.endpoint };
    try {
      await check(openBackupDestination('s3://cellar/skein', access, signal));
    } finally {
      await server.close();
    }
  });
});
