// Scheduled backups of a namespace on containerd come back as an isolated copy, are verified, and replace a claim.

import assert from 'node:assert/strict';
import { mkdirSync, renameSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { machinesOrSkip } from '../containerd/machine.ts';
import { eventually } from '../until.ts';
import { temporaryDirectory, type Ran } from './cluster.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { insist } from './small-zone.ts';

const manifest = (image: string): string => `
apiVersion: v1
kind: Namespace
metadata: { name: shop }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data, namespace: shop }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: db, namespace: shop }
spec:
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - { name: main, image: ${image}, command: [sleep, '1000'], volumeMounts: [{ name: data, mountPath: /data }] }
      volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]
---
apiVersion: v1
kind: Pod
metadata: { name: mail }
spec:
  terminationGracePeriodSeconds: 0
  containers: [{ name: main, image: ${image}, command: [nc, -ll, -p, '25', -e, echo, hello] }]
`;

describe('the scheduled backups of a namespace', function () {
  let zone: MachineZone | undefined;
  const { path: directory, remove } = temporaryDirectory();
  const folder = join(directory, 'backups');
  const passphrase = `--passphrase-file=${join(directory, 'passphrase')}`;
  const backups: { readonly name: string; readonly time: string }[] = [];

  const skein = (...words: readonly string[]): Promise<Ran> => zone!.skein('peer-1', words);
  const succeed = async (...words: readonly string[]): Promise<string> => {
    const { code, out, err } = await skein(...words);
    assert.equal(code, 0, err);
    return out;
  };
  const exec = (namespace: string, script: string): Promise<Ran> =>
    skein('exec', '-n', namespace, 'deploy/db', '--', 'sh', '-c', script);
  const inShop = async (script: string): Promise<string> =>
    (await insist(() => exec('shop', script))).out;
  const claimFile = (index: number): string =>
    join(folder, `${backups[index]!.name}.volumes`, 'shop.data');

  async function untilBackup(): Promise<void> {
    const status = await eventually(
      () => succeed('backup', 'schedule'),
      (text) => text.includes('Last: '),
    );
    const [, name = '', time = ''] = /^Last: (\S+) at (\S+),/m.exec(status)!;
    backups.push({ name, time });
  }

  before(function () {
    return machinesOrSkip(this);
  });
  before(async () => {
    writeFileSync(join(directory, 'passphrase'), 'a passphrase for tests');
    mkdirSync(folder);
    zone = await startMachineZone(1);
    await insist(() =>
      zone!.skein(
        'peer-1',
        ['apply', '-f', '-'],
        manifest(zone!.machineOf('peer-1').image('busybox:1')),
      ),
    );
    await inShop('head -c 2000000 /dev/urandom > /data/large; echo first > /data/rows');
  });
  after(async () => {
    await zone?.end();
    remove();
  });

  it('store only what has changed, and are listed', async () => {
    await succeed('backup', 'schedule', folder, '--volumes', passphrase);
    // It waits for the first backup.
    await succeed('backup', 'verify', passphrase);
    await untilBackup();
    // Backups are named after their second. The same schedule, written again, starts the next one.
    await inShop('echo second > /data/rows; sleep 1');
    const schedule = await succeed('get', 'backupschedule', 'zone', '-o', 'json');
    await insist(() => zone!.skein('peer-1', ['create', '-f', '-'], schedule));
    await untilBackup();
    const [first = 0, second = 0] = [0, 1].map((index) => statSync(claimFile(index)).size);
    const isNewWeek =
      new Date(backups[0]!.time).getUTCDay() < new Date(backups[1]!.time).getUTCDay();
    assert.ok(second < first / 100 || isNewWeek, `${first} and then ${second} bytes`);
    assert.equal((await succeed('restore', folder, '--list')).match(/ shop\/data$/gm)?.length, 2);
  });

  it('start a copy of an earlier time, which reaches nothing outside', async () => {
    await succeed(
      'restore',
      folder,
      '-n',
      'shop',
      '--into',
      'copy',
      '--at',
      backups[0]!.time,
      passphrase,
    );
    assert.equal((await exec('copy', 'cat /data/rows')).out, 'first\n');
    const mail = `nc -w 2 ${await succeed('get', 'pod/mail', '-o', 'jsonpath={.status.podIP}')} 25`;
    assert.equal(await inShop(mail), 'hello\n');
    assert.equal((await exec('copy', mail)).out, '');
    const taken = await skein('restore', folder, '-n', 'shop', '--into', 'default', passphrase);
    assert.match(taken.err, /default exists, and is not a copy/);
  });

  it('put a claim back, and keep its old volume', async () => {
    await inShop('rm /data/rows; touch /data/later');
    await succeed('restore', folder, 'pvc/data', '-n', 'shop', '--replace', passphrase);
    assert.equal(await inShop('ls /data; cat /data/rows'), 'large\nrows\nsecond\n');
    assert.match(await succeed('volumes', '-n', 'shop'), /data-old-/);
  });

  it('are verified, until a file is damaged', async () => {
    await succeed(
      'backup',
      'verify',
      '-n',
      'shop',
      passphrase,
      '--in',
      'db',
      '--',
      'grep',
      'second',
      '/data/rows',
    );
    assert.doesNotMatch(
      (await succeed('get', 'namespaces')) + (await succeed('volumes', 'trash')),
      /verify/,
    );
    renameSync(folder, `${folder}-elsewhere`);
    const unmounted = await skein('backup', 'verify', passphrase);
    renameSync(`${folder}-elsewhere`, folder);
    assert.equal(unmounted.code, 1);
    assert.match(unmounted.err, /this computer does not have/);
    assert.doesNotMatch((await skein('doctor')).out, /verification/);
    truncateSync(claimFile(1), statSync(claimFile(1)).size - 1);
    const { code, err } = await skein('backup', 'verify', passphrase);
    assert.equal(code, 1);
    assert.match(err, /truncated/);
    assert.match(
      (await skein('doctor')).out,
      /^fault .*verification of the backup of shop failed/m,
    );
  });
});
