// Tests that this build opens the recorded data of a release.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { ConfigMap, Secret } from 'kubernetes-types/core/v1.d.ts';
import type { EndpointSlice } from 'kubernetes-types/discovery/v1.d.ts';
import { openVolumeDirectory } from '../../actors/peer/host/adapters/storage-adapters.ts';
import { NEWEST_LEVEL, nodeDisk, OLDEST_LEVEL, surveyLog } from '../../consensus/index.ts';
import type { ReleasedVersion } from '../e2e/released-build.ts';
import { insist, type SmallZone } from '../e2e/small-zone.ts';
import { oneAtATime } from '../one-at-a-time.ts';
import { eventually } from '../until.ts';
import {
  archiveOf,
  backupOf,
  createRecordedZone,
  directoryOf,
  hasVolumes,
  LONE_PEER,
  passphraseFlag,
  readObject,
  removeDirectory,
  ROWS,
  rowsPath,
  volumesOf,
  ZONE_PEERS,
} from './recorded-zone.ts';

const SLICES_PATH =
  '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices?labelSelector=kubernetes.io/service-name=web';

const isServedAsItIs = (version: ReleasedVersion): boolean => version === '0.5.0';

const removeVolumes = (peer: string): void =>
  rmSync(openVolumeDirectory(peer), { recursive: true, force: true });

function withRecordedData(
  version: ReleasedVersion,
  use: (zone: SmallZone) => Promise<void>,
): Promise<void> {
  return oneAtATime('released-data', async () => {
    removeDirectory(version);
    mkdirSync(directoryOf(version));
    execFileSync('tar', ['-xzf', archiveOf(version), '-C', directoryOf(version)]);
    const owners = hasVolumes(version) ? readdirSync(volumesOf(version)) : [];
    for (const peer of owners) {
      removeVolumes(peer);
      mkdirSync(dirname(openVolumeDirectory(peer)), { recursive: true });
      execFileSync('mv', [join(volumesOf(version), peer), openVolumeDirectory(peer)]);
    }
    const zone = createRecordedZone(version);
    try {
      await use(zone);
    } finally {
      await zone.end();
      owners.forEach(removeVolumes);
      removeDirectory(version);
    }
  });
}

async function assertLevel(zone: SmallZone, peer: string, level: number): Promise<void> {
  const { status } = await zone.at(peer).api.upgrades.get('self');
  assert.equal(status.level, level);
  if (level === NEWEST_LEVEL) assert.deepEqual(status.migrations, []);
}

/** Data that is served as it is can still go back to its release, until the upgrade is finished. */
async function assertMigrated(
  zone: SmallZone,
  peer: string,
  version: ReleasedVersion,
): Promise<void> {
  if (isServedAsItIs(version)) {
    await assertLevel(zone, peer, OLDEST_LEVEL);
    await insist(() => zone.skein(peer, ['upgrade', 'finish']));
  }
  await assertLevel(zone, peer, NEWEST_LEVEL);
}

async function assertObjectsWork(zone: SmallZone, peer: string): Promise<void> {
  const { data } = await eventually(() => readObject<Secret>(zone, peer, 'secrets/keys'), Boolean);
  assert.equal(Buffer.from(data!['key']!, 'base64').toString(), ROWS);
  await insist(() => zone.skein(peer, ['scale', 'deployment/web', '--replicas=2']));
  await eventually(
    () => zone.at(peer).json<{ readonly items: readonly EndpointSlice[] }>({ path: SLICES_PATH }),
    ({ items }) =>
      items.length === 1 &&
      items[0]!.endpoints.filter(({ conditions }) => conditions?.ready === true).length === 2,
  );
}

export function itOpensLonePeer(version: ReleasedVersion): void {
  it(`opens in the directory of a lone peer of ${version}`, () =>
    withRecordedData(version, async (zone) => {
      await zone.start(LONE_PEER);
      await assertMigrated(zone, LONE_PEER, version);
      await assertObjectsWork(zone, LONE_PEER);
      if (hasVolumes(version)) assert.equal(readFileSync(await rowsPath(zone), 'utf8'), ROWS);
    }));
}

export function itRestoresBackup(version: ReleasedVersion): void {
  it(`is restored from a backup of ${version}, and migrated before it is served`, () =>
    withRecordedData(version, async (zone) => {
      rmSync(zone.directoryOf(LONE_PEER), { recursive: true });
      const [backup, passphrase] = [backupOf(version), passphraseFlag(version)];
      await zone.start(LONE_PEER, [`--restore=${backup}`, passphrase, '--yes']);
      await assertLevel(zone, LONE_PEER, NEWEST_LEVEL);
      await insist(() => zone.skein(LONE_PEER, ['restore', backup, '--volumes', passphrase]));
      await assertObjectsWork(zone, LONE_PEER);
      assert.equal(readFileSync(await rowsPath(zone), 'utf8'), ROWS);
    }));
}

async function assertRefusedUnchanged(zone: SmallZone, peer: string): Promise<void> {
  const survey = async (): Promise<unknown> => {
    const { term, lastEntry } = await surveyLog(nodeDisk(), join(zone.directoryOf(peer), 'log'));
    return { term, lastEntry };
  };
  const before = await survey();
  await assert.rejects(zone.start(peer), /Skein 0\.5\.0[^]*--migrate/);
  assert.deepEqual(await survey(), before);
}

export function itOpensStoppedZone(version: ReleasedVersion): void {
  it(`opens in the directories of a stopped zone of ${version}, also if a peer comes late`, () =>
    withRecordedData(version, async (zone) => {
      const flags = isServedAsItIs(version) ? [] : ['--migrate'];
      if (!isServedAsItIs(version)) await assertRefusedUnchanged(zone, 'ada');
      // The log of eve lacks the last write.
      await Promise.all(['eve', 'bob'].map((name) => zone.start(name, flags)));
      await zone.start('ada', flags);
      await assertMigrated(zone, 'ada', version);
      for (const name of ZONE_PEERS) {
        const { data } = await readObject<ConfigMap>(zone, name, 'configmaps/last');
        assert.deepEqual(data, { key: 'kept' });
      }
      await assertObjectsWork(zone, 'eve');
    }));
}
