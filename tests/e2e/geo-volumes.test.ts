// A geo-replicated volume on containerd: it outlives its peer, grows, and is restored from a chain of backups.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { lockFor } from '../../actors/index.ts';
import { whyNoBtrfs } from '../../actors/node/storage/btrfs/btrfs-program.ts';
import { machinesOrSkip } from '../containerd/machine.ts';
import { skipBecause } from '../skip-because.ts';
import { eventually } from '../until.ts';
import { backUpNow } from './backup-chain.ts';
import { temporaryDirectory } from './cluster.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { insist } from './small-zone.ts';

const PASSPHRASE = 'a passphrase for tests';
const BTRFS_MAGIC = '9123683e';

const TAINTED = JSON.stringify({ spec: { taints: [{ key: 'busy', effect: 'NoSchedule' }] } });

const manifest = (image: string): string => `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { storageClassName: geo-replicated, accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: db }
spec:
  terminationGracePeriodSeconds: 0
  securityContext: { runAsUser: 1234, runAsGroup: 4321 }
  containers: [{ name: main, image: ${image}, command: [sleep, "1000"], volumeMounts: [{ name: data, mountPath: /data }] }]
  volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]
`;

describe('a geo-replicated volume on containerd', function () {
  let zone: MachineZone | undefined;
  const { path: directory, remove } = temporaryDirectory();
  const passphrase = `--passphrase-file=${join(directory, 'passphrase')}`;
  const skein = (...words: readonly string[]) => zone!.skein('peer-1', words);
  const inPod = async (script: string): Promise<string> =>
    (await insist(() => skein('exec', 'db', '--', 'sh', '-ec', `cd /data; ${script}`))).out;
  const restore = async (file: string) => {
    await insist(() => skein('delete', 'pod/db', 'pvc/data', '--ignore-not-found'));
    return skein('restore', file, 'pvc/data', 'pod/db', passphrase);
  };

  before(async function () {
    skipBecause(this, 'Btrfs', await whyNoBtrfs());
    await machinesOrSkip(this);
    writeFileSync(join(directory, 'passphrase'), PASSPHRASE);
    zone = await startMachineZone(2, { hasPodNetwork: false });
    // The data is on another node than the peer that makes the backups.
    await insist(() => skein('patch', 'node/peer-1', '-p', TAINTED));
    const applied = manifest(zone.machineOf('peer-2').image('busybox:1'));
    await insist(() => zone!.skein('peer-1', ['apply', '-f', '-'], applied));
  });
  after(async () => {
    const peer = zone?.directoryOf('peer-2');
    await zone?.end();
    remove();
    assert.ok(peer === undefined || !execFileSync('losetup').includes(peer));
  });

  it('stays mounted while its peer is killed, and grows', async () => {
    await inPod('head -c 3000000 /dev/urandom > table; echo 1 > rows; chmod 640 rows');
    await zone!.kill('peer-2');
    await zone!.start('peer-2');
    const larger = { spec: { resources: { requests: { storage: '64Mi' } } } };
    await insist(() => skein('patch', 'pvc/data', '-p', JSON.stringify(larger)));
    await eventually(
      () => inPod('stat -f -c "%t %b" .'),
      (out) => out === `${BTRFS_MAGIC} ${(64 + 256) * 256}\n`,
    );
  });

  it('is restored from a chain of scheduled backups, which stays whole', async () => {
    const [to, lock] = [join(directory, 'scheduled'), await lockFor(PASSPHRASE)];
    mkdirSync(to);
    const full = await backUpNow(zone!.at('peer-1'), to, lock);
    const state = 'md5sum *; stat -c "%u:%g %a" rows';
    const expected = await inPod(`echo 2 >> rows; ${state}`);
    const last = await backUpNow(zone!.at('peer-1'), to, lock);
    assert.ok(statSync(`${last}.volumes/default.data`).size < 10_000);

    renameSync(`${full}.volumes`, `${full}.away`);
    assert.match((await restore(last)).err, /is incremental and needs/);
    renameSync(`${full}.away`, `${full}.volumes`);
    const { code, err } = await restore(last);
    assert.equal(code, 0, err);
    assert.equal(await inPod(state), expected);
  });

  it('is read from a snapshot by a single backup', async () => {
    const file = join(directory, 'once.backup');
    const { code, err } = await skein('backup', file, '--volumes', passphrase);
    assert.equal(code, 0, err);
    assert.match(err, /claim default\/data: as it was at one moment/);
    assert.equal((await restore(file)).code, 0);
    assert.equal(await inPod('cat rows'), '1\n2\n');
  });
});
