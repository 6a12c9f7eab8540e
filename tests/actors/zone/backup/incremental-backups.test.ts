// Chains of incremental backups in a directory and in a bucket: where a chain begins, and when it is removed.

import { deepEqual } from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { removeOutdated } from '../../../../actors/zone/backup/backup-chains.ts';
import type { BackupDestination } from '../../../../actors/zone/backup/backup-destination.ts';
import { backupsOf, fileName } from '../../../../actors/zone/backup/backup-schedule.ts';
import { openBackupDestination } from '../../../../actors/zone/backup/destinations/open-destination.ts';
import { saveVolumes, type VolumeBackup } from '../../../../actors/zone/backup/volume-backups.ts';
import { ok } from '../../../../runtime/index.ts';
import { startBucketServer } from './bucket-server.ts';

const { signal } = new AbortController();
const lock = { publicKey: Buffer.alloc(32, 9).toString('base64'), salt: '' };
const claims: readonly object[] = ['db', 'standby'].map((name) => ({
  metadata: { namespace: 'shop', name },
  status: { phase: 'Bound' },
}));
/** The first of June 2026 is a Monday. */
const nameOf = (day: number): string => fileName('c', Date.UTC(2026, 5, day, 3));

async function check(destination: BackupDestination): Promise<void> {
  let held: string | undefined;
  /** Returns the files of the day's backup, and the days whose backups are left. */
  const backUp = async (day: number) => {
    const name = nameOf(day);
    await destination.write(name, Readable.from([Buffer.from('state')]));
    await saveVolumes({
      name,
      label: { cluster: 'c', zone: 'z', createdAt: '', revision: 1 },
      schedule: { lock, everySeconds: 86_400 },
      destination,
      claims: claims.map((claim) => ({ claim })) as VolumeBackup['claims'],
      readClaim: async function* () {},
      snapshotsOf: (claim) => async (request, save) => {
        if (claim.metadata?.name === 'standby') return;
        await save(
          Readable.from([Buffer.from('delta')]),
          held !== undefined && held === request.parent,
        );
        held = request.name;
      },
      images: [],
      readBlob: async function* () {},
      newStreamId: () => '',
      write: () => Promise.resolve(ok(undefined)),
      signal,
    });
    await removeOutdated(destination, { keep: 2, claims: new Set(['shop.db']), latest: name });
    const left = backupsOf(await destination.list(), 'c').map((one) => Number(one.slice(8, 10)));
    const files = await destination.list(`${name}.volumes`);
    return [files.filter((file) => !/^(done|schedule)\+/.test(file)).toSorted(), left];
  };
  const after = (day: number) => [`after+${nameOf(day)}`, 'shop.db'];
  deepEqual(await backUp(5), [['shop.db'], [5]]);
  deepEqual(await backUp(6), [after(5), [5, 6]]);
  deepEqual(await backUp(7), [after(6), [5, 6, 7]]);
  deepEqual(await backUp(8), [['shop.db'], [5, 6, 7, 8]]);
  deepEqual(await backUp(9), [after(8), [8, 9]]);
  // The volume has lost its snapshot.
  held = undefined;
  deepEqual(await backUp(10), [['shop.db'], [8, 9, 10]]);
}

describe('a chain of incremental backups', () => {
  it('begins each week, leaves out standbys, and is removed as a whole, in a directory', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'skein-chain-'));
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
