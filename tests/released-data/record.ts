// Records the data that a release stores: `node dist/tests/released-data/record.js VERSION…`. Run it once for each release.

import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openVolumeDirectory } from '../../actors/peer/host/adapters/storage-adapters.ts';
import { run } from '../e2e/cluster.ts';
import { releasedProgram, type ReleasedVersion } from '../e2e/released-build.ts';
import { insist, type SmallZone } from '../e2e/small-zone.ts';
import { eventually } from '../until.ts';
import {
  archiveOf,
  backupOf,
  CLAIM,
  createRecordedZone,
  directoryOf,
  hasVolumes,
  LAST_WRITE,
  LONE_PEER,
  OBJECTS,
  PASSPHRASE,
  passphraseFlag,
  removeDirectory,
  ROWS,
  rowsPath,
  volumesOf,
  ZONE_PEERS,
} from './recorded-zone.ts';

/** The certificates last nine years, which is less than those of the authority. */
const PEER_FLAGS = ['--stop-pods', '--membership-life=3285d'];

async function apply(zone: SmallZone, peer: string, manifest: string): Promise<void> {
  await insist(() => zone.skein(peer, ['apply', '-f', '-'], manifest));
}

async function deployObjects(zone: SmallZone, peer: string): Promise<void> {
  await apply(zone, peer, OBJECTS);
  await eventually(
    () => zone.at(peer).api.deployments('default').get('web'),
    ({ status }) => status?.readyReplicas === 1,
  );
}

async function recordLonePeer(version: ReleasedVersion, program: string): Promise<void> {
  const zone = createRecordedZone(version);
  zone.install(LONE_PEER, program);
  await zone.start(LONE_PEER, PEER_FLAGS);
  await deployObjects(zone, LONE_PEER);
  if (hasVolumes(version)) {
    await apply(zone, LONE_PEER, CLAIM);
    writeFileSync(await rowsPath(zone), ROWS);
    mkdirSync(backupOf(version));
    const backup = ['backup', join(backupOf(version), 'old.backup'), '--volumes'];
    const kubeconfig = `--kubeconfig=${join(zone.directoryOf(LONE_PEER), 'kubeconfig')}`;
    await insist(() =>
      run(process.execPath, [program, ...backup, kubeconfig, passphraseFlag(version)]),
    );
  }
  const { peer } = await zone.status(LONE_PEER);
  await zone.end();
  if (!hasVolumes(version)) return;
  mkdirSync(volumesOf(version));
  execFileSync('mv', [openVolumeDirectory(peer), volumesOf(version)]);
}

async function recordZone(version: ReleasedVersion, program: string): Promise<void> {
  const zone = createRecordedZone(version);
  for (const name of ZONE_PEERS) {
    zone.install(name, program);
    await zone.start(name, PEER_FLAGS);
  }
  await eventually(
    () => zone.status('eve'),
    ({ voters }) => voters.length === ZONE_PEERS.length,
  );
  await deployObjects(zone, 'ada');
  await zone.stop('eve');
  await apply(zone, 'ada', LAST_WRITE);
  await zone.end();
}

for (const version of process.argv.slice(2) as ReleasedVersion[]) {
  const program = await releasedProgram(version);
  const directory = directoryOf(version);
  removeDirectory(version);
  mkdirSync(directory);
  writeFileSync(join(directory, 'passphrase'), PASSPHRASE);
  await recordLonePeer(version, program);
  await recordZone(version, program);
  const peerLogs = [LONE_PEER, ...ZONE_PEERS].map((name) => `--exclude=./${name}.log`);
  execFileSync('tar', ['-czf', archiveOf(version), ...peerLogs, '-C', directory, '.']);
  removeDirectory(version);
}
