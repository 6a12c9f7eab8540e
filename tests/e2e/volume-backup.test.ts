// Backups with volumes on machines with containerd, in a namespace with Pod Security `restricted` and a quota.

import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isCopy } from '../../actors/index.ts';
import { machinesOrSkip } from '../containerd/machine.ts';
import { temporaryDirectory } from './cluster.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { insist } from './small-zone.ts';
import { eventually } from '../until.ts';

const TAINTED = JSON.stringify({ spec: { taints: [{ key: 'busy', effect: 'NoSchedule' }] } });

/** The pod notes whether it ever started without its data. */
const manifest = (image: string): string => `
apiVersion: v1
kind: Namespace
metadata: { name: shop, labels: { pod-security.kubernetes.io/enforce: restricted } }
---
apiVersion: v1
kind: ResourceQuota
metadata: { name: all, namespace: shop }
spec: { hard: { limits.memory: 64Mi } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db, namespace: shop }
spec:
  replicas: 2
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      terminationGracePeriodSeconds: 0
      securityContext: { runAsNonRoot: true, runAsUser: 1234, runAsGroup: 4321, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: main
          image: ${image}
          command: [sh, -c, "test -e /data/rows || touch /data/was-empty; exec sleep 1000"]
          resources: { limits: { memory: 32Mi } }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
`;

describe('a backup with volumes on containerd', function () {
  let zone: MachineZone | undefined;
  const { path: directory, remove } = temporaryDirectory();
  const scheduled = join(directory, 'scheduled');
  const passphrase = `--passphrase-file=${join(directory, 'passphrase')}`;

  const skein = (...words: readonly string[]) => zone!.skein('peer-1', words);
  const inPod = async (script: string): Promise<string> =>
    (await insist(() => skein('exec', '-n', 'shop', 'db-0', '--', 'sh', '-c', script))).out;

  before(function () {
    return machinesOrSkip(this);
  });
  before(async () => {
    writeFileSync(join(directory, 'passphrase'), 'a passphrase for tests');
    mkdirSync(scheduled);
    zone = await startMachineZone(2, { hasPodNetwork: false });
    // The data is on another node than the peer that makes the backups.
    await insist(() => skein('patch', 'node/peer-1', '-p', TAINTED));
    const applied = manifest(zone.machineOf('peer-2').image('busybox:1'));
    await insist(() => zone!.skein('peer-1', ['apply', '-f', '-'], applied));
    await insist(() => skein('exec', '-n', 'shop', 'db-1', '--', 'true'));
    // No pod uses the second claim any more.
    await insist(() => skein('scale', '-n', 'shop', 'statefulset/db', '--replicas', '1'));
    await inPod('cd /data; rm -f was-empty; echo kept > rows; chmod 640 rows');
  });
  after(async () => {
    await zone?.end();
    remove();
  });

  it('saves used and unused claims, and thaws the pods that it froze', async () => {
    const file = join(directory, 'cluster.backup');
    const { code, err } = await skein('backup', file, '--volumes', '--freeze', passphrase);
    assert.equal(code, 0, err);
    assert.deepEqual(readdirSync(`${file}.volumes`), ['shop.data-db-0', 'shop.data-db-1']);
    assert.equal(await inPod('cat /data/rows'), 'kept\n');
  });

  it('saves them by schedule', async () => {
    await insist(() => skein('backup', 'schedule', scheduled, '--volumes', '--freeze', passphrase));
    await eventually(
      () => skein('backup', 'schedule'),
      ({ out }) => out.includes('Last: '),
    );
    const [, folder] = readdirSync(scheduled);
    assert.deepEqual(readdirSync(join(scheduled, folder!)).filter(isCopy), [
      'shop.data-db-0',
      'shop.data-db-1',
    ]);
  });

  it('reports a torn copy everywhere, and keeps the good one', async () => {
    const writer = 'echo $$ >/data/writer; while :; do echo row >/data/busy; usleep 20000; done';
    await inPod(`head -c 8000000 /dev/urandom >/data/large; sh -c '${writer}' >/dev/null 2>&1 &`);
    const file = join(directory, 'cluster.backup');
    const manual = await skein('backup', file, '--volumes', '--max-pause=0', passphrase);
    assert.equal(manual.code, 1, manual.err);
    assert.match(manual.err, /shop\/data-db-0 is torn.*last-good\+shop\.data-db-0/);

    const busy = join(directory, 'busy');
    cpSync(scheduled, busy, { recursive: true });
    const [good] = readdirSync(busy);
    await insist(() =>
      skein('backup', 'schedule', busy, '--freeze=false', '--keep=1', '--max-pause=0', passphrase),
    );
    const status = await eventually(
      () => skein('backup', 'schedule'),
      ({ out }) => out.includes('Last: '),
    );
    assert.match(status.out, /torn copy of claim shop\/data-db-0.*\nFailed at /);
    assert.ok(status.out.includes(`${good} has the last good copy`), status.out);
    assert.match((await skein('doctor')).out, /^fault {2}the last scheduled backup has a torn/m);
    assert.match((await skein('volumes')).out, /data-db-0 .* ago \(latest: torn\)$/m);
    const torn = join(busy, readdirSync(busy)[2]!);
    const dryRun = ['restore', torn, 'pvc/data-db-1', '-n', 'shop', '--dry-run', '--overwrite'];
    writeFileSync(join(`${torn}.volumes`, 'torn+shop.data-db-1'), '');
    assert.match((await skein(...dryRun, passphrase)).err, /is torn.* has the last good copy/);
  });

  it('freezes a writer, and runs its hook', async () => {
    const file = join(directory, 'frozen.backup');
    const backUp = () => skein('backup', file, '--volumes', passphrase);
    const annotate = (value: string) =>
      insist(() =>
        skein(
          'annotate',
          '--overwrite',
          '-n',
          'shop',
          'pod/db-0',
          `pre.hook.backup.velero.io/command=${value}`,
        ),
      );
    await annotate('["sh", "-c", "echo no room >&2; exit 3"]');
    const failed = await backUp();
    assert.equal(failed.code, 1);
    assert.match(
      failed.err,
      /data-db-0: the pre-backup hook of pod db-0 failed: exit code 3: no room/,
    );
    await annotate('["cp", "/data/rows", "/data/dump"]');
    assert.match((await backUp()).err, /data-db-0: its pods were frozen for .*; it has the dump/);
    assert.equal(await inPod('cd /data; kill $(cat writer); cat dump'), 'kept\n');
  });

  it('names the claims of a removed machine', async () => {
    assert.match((await skein('peers', 'remove', 'peer-2')).err, /claim shop\/data-db-0 was on it/);
    const { out } = await skein('doctor');
    assert.match(
      out,
      /^fault {2}the data of claim shop\/data-db-0 was on peer-2, which was removed/m,
    );
  });

  it('starts no pod on an empty volume after all disks were lost', async () => {
    const image = zone!.machineOf('peer-2').image('busybox:1');
    await zone!.end();
    zone = undefined;
    const file = join(scheduled, readdirSync(scheduled)[0]!);
    zone = await startMachineZone(1, { hasPodNetwork: false }, [
      `--restore=${file}`,
      passphrase,
      '--yes',
    ]);
    assert.equal(zone.machineOf('peer-1').image('busybox:1'), image);
    await eventually(
      () => skein('get', 'events', '-n', 'shop'),
      ({ out }) => out.includes('claim "data-db-0" has not been restored yet'),
    );
    const { code, err } = await skein('restore', file, '--volumes', passphrase);
    assert.equal(code, 0, err);
    const found = await inPod('cd /data; ls; cat rows; stat -c "%u:%g %a" rows');
    assert.equal(found, 'rows\nkept\n1234:4321 640\n');
  });
});
