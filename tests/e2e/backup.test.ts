// A cluster loses all its disks, and is restored from a backup on new machines.

import assert from 'node:assert/strict';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { ApiObject } from '../../cli/client/watch.ts';
import { startBucketServer } from '../actors/zone/backup/bucket-server.ts';
import type { Ran } from './cluster.ts';
import { EXAMPLE, isReady, skein, temporaryDirectory, threeReady, untilPods } from './cluster.ts';
import { createSmallZone, insist, type SmallZone } from './small-zone.ts';
import { eventually } from '../until.ts';

const OLD = ['ada', 'bob', 'cyd'] as const;
const PASSPHRASE = 'a passphrase for tests';

/** A pod that no controller would recreate, and a pod with a claim that must never run twice. */
const OTHERS = `
apiVersion: v1
kind: Pod
metadata: { name: alone }
spec: { containers: [{ name: main, image: none, command: [sleep, "1000"] }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  serviceName: db
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      containers:
        - name: main
          image: none
          command: [sleep, "1000"]
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Secret
metadata: { name: door }
stringData: { code: sesame }
`;

const readSecret = ['get', 'secret', 'door', '-o', 'jsonpath={.data.code}'] as const;
const CODE = Buffer.from('sesame').toString('base64');

const areBack = (pods: readonly ApiObject[]): boolean =>
  pods.filter(isReady).length === 5 &&
  threeReady(OLD)(pods.filter(({ metadata }) => metadata?.name?.startsWith('hello')));

const backupsIn = (folder: string): readonly string[] =>
  readdirSync(folder).filter((name) => name.endsWith('.backup'));

describe('a backup', function () {
  let zone: SmallZone;
  const { path: directory, remove } = temporaryDirectory();
  const file = join(directory, 'cluster.backup');
  const passphrase = join(directory, 'passphrase');
  const kubeconfig = join(directory, 'kubeconfig');

  const restore = (...flags: readonly string[]): readonly string[] => [
    `--restore=${file}`,
    `--passphrase-file=${passphrase}`,
    ...flags,
  ];

  before(async () => {
    writeFileSync(passphrase, `${PASSPHRASE}\n`);
    zone = createSmallZone();
    for (const name of OLD) await zone.start(name);
    await eventually(
      () => zone.status('ada'),
      ({ voters }) => voters.length === 3,
    );
  });
  after(async () => {
    await zone.end();
    remove();
  });

  it('is written by any peer, names what is not in it, and opens with its passphrase', async () => {
    await insist(() => zone.skein('ada', ['apply', '-f', EXAMPLE, '-f', '-'], OTHERS));
    await untilPods(zone.at('ada'), (pods) => pods.filter(isReady).length === 5);
    const words = ['backup', file, '--no-volumes', `--passphrase-file=${passphrase}`];
    const ran = await insist(() => zone.skein('bob', words));
    assert.match(ran.err, /holds cluster skein-\w+ as of .*, revision \d+/);
    assert.match(
      ran.err,
      /Not included: images, logs, and a usable copy of these claims: default\/data-db-0/,
    );
    assert.doesNotMatch(readFileSync(file, 'latin1'), /hello|PRIVATE KEY/);
  });

  it('goes to a bucket on schedule, from another peer if its maker dies', async () => {
    const bucket = await startBucketServer('secret');
    const skeinAt = (name: string, ...words: readonly string[]): Promise<Ran> =>
      insist(() => zone.skein(name, words));
    const maker = async (name: string): Promise<string | undefined> => {
      const path = '/apis/skein.dev/v1/backupschedules/zone';
      return (await zone.at(name).json<{ status: { by?: string } }>({ path })).status.by;
    };
    const secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'bucket' },
      stringData: {
        AWS_ACCESS_KEY_ID: 'me',
        AWS_SECRET_ACCESS_KEY: 'secret',
        AWS_ENDPOINT_URL: bucket.endpoint,
      },
    };
    await insist(() => zone.skein('ada', ['apply', '-f', '-'], JSON.stringify(secret)));
    const isUnderWay = bucket.ignoreNext('PUT');
    await skeinAt(
      'ada',
      'backup',
      'schedule',
      's3://cellar/skein',
      '--secret=default/bucket',
      '--no-volumes',
    );
    await isUnderWay;
    const first = (await eventually(
      () => maker('ada'),
      (by) => by !== undefined,
    ))!;
    const other = OLD.find((name) => name !== first)!;
    await zone.kill(first);
    await eventually(
      () => maker(other),
      (by) => by !== first && bucket.objects.size > 0,
    );
    await skeinAt(other, 'backup', 'schedule', '--off');
    assert.match([...bucket.objects.keys()].join(), /^cellar\/skein\/skein-\w+-\w+\.backup$/);
    await zone.start(first);
    await bucket.close();
  });

  it('founds the cluster again after all disks were lost, on other addresses', async () => {
    writeFileSync(kubeconfig, readFileSync(join(zone.directoryOf('ada'), 'kubeconfig')));
    // Their pods are stopped too: here they would outlive the peers, unlike on a lost machine.
    await Promise.all(OLD.map((name) => zone.stop(name)));
    for (const name of OLD) rmSync(zone.directoryOf(name), { recursive: true });
    await zone.start('new', restore('--yes', '--replaces-original'));
    await untilPods(zone.at('new'), areBack);
    const old = (...line: readonly string[]): Promise<Ran> =>
      skein([...line, '--kubeconfig', kubeconfig, '--peer', zone.apiOf('new')]);
    const nodes = await old('get', 'nodes', '-o', 'name');
    assert.equal(nodes.out, 'node/new\n', nodes.err);
    assert.equal((await old(...readSecret)).out.trim(), CODE, 'Secrets open on the new machine');
    // On a busy machine the doctor may report problems for a while.
    await insist(() => old('doctor'));
  });

  it('lets others join, and is not restored again when its peer comes back', async () => {
    await zone.start('next');
    const namespace = '{apiVersion: v1, kind: Namespace, metadata: {name: later}}';
    await insist(() => zone.skein('next', ['apply', '-f', '-'], namespace));
    await zone.stop('new');
    await zone.start('new', restore());
    await insist(() => zone.skein('new', ['get', 'namespace', 'later']));
  });

  it('gives back a Secret that somebody deleted', async () => {
    await insist(() => zone.skein('new', ['delete', 'secret', 'door', '--ignore-not-found']));
    const words = ['restore', file, 'secret/door', `--passphrase-file=${passphrase}`];
    await insist(() => zone.skein('new', words));
    assert.equal((await zone.skein('new', readSecret)).out.trim(), CODE);
  });
});

describe('a backup with volumes', function () {
  let zone: SmallZone;
  const { path: directory, remove } = temporaryDirectory();
  const file = join(directory, 'cluster.backup');
  const words = ['--passphrase-file', join(directory, 'passphrase')];

  before(async () => {
    writeFileSync(join(directory, 'passphrase'), PASSPHRASE);
    zone = createSmallZone();
    await zone.start('solo');
  });
  after(async () => {
    await zone.end();
    remove();
  });

  const run = (line: readonly string[], input?: string): Promise<Ran> =>
    insist(() => zone.skein('solo', line, input));
  const pathOfData = async (): Promise<string> => {
    const claim = await run(['get', 'pvc', 'data', '-o', 'jsonpath={.spec.volumeName}']);
    return (await run(['get', 'pv', claim.out, '-o', 'jsonpath={.spec.local.path}'])).out;
  };

  it('gives the files of a claim back, before pods find it empty', async () => {
    const manifest = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: writer }
spec:
  terminationGracePeriodSeconds: 0
  containers:
    - name: main
      image: none
      command: [sh, -c, "umask 077; echo kept > $SKEIN_ROOT/data/file; exec sleep 1000"]
      volumeMounts: [{ name: data, mountPath: /data }]
  volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]
`;
    await run(['apply', '-f', '-'], manifest);
    await untilPods(zone.at('solo'), (pods) => pods.length === 1 && isReady(pods[0]!));
    const written = join(await pathOfData(), 'file');
    await eventually(
      () => Promise.resolve(existsSync(written) && readFileSync(written, 'utf8')),
      (text) => text === 'kept\n',
    );
    const { uid, mode } = statSync(written);
    const saved = await run(['backup', file, '--volumes', ...words]);
    assert.match(saved.err, /Saved the data of claim default\/data: nothing changed/);
    assert.match(saved.err, /Not included: images of registries, logs\.\n/);

    await run(['delete', 'pod/writer', 'pvc/data', '--ignore-not-found']);
    await eventually(
      () => zone.skein('solo', ['get', 'pvc', 'data']),
      ({ code }) => code !== 0,
    );
    const restored = await run(['restore', file, 'pvc/data', '--overwrite', ...words]);
    assert.match(restored.out, /persistentvolumeclaim\/data has its data as of \d{4}-/);
    const back = join(await pathOfData(), 'file');
    assert.notEqual(back, written);
    assert.equal(readFileSync(back, 'utf8'), 'kept\n');
    assert.deepEqual([statSync(back).uid, statSync(back).mode], [uid, mode]);
    const pods = await run(['get', 'pods', '-o', 'name']);
    assert.equal(pods.out, '');
    // Files that are not in the backup stay, and keep their owner.
    const other = join(await pathOfData(), 'other');
    writeFileSync(other, '');
    const owner = statSync(other).uid;
    await run(['restore', file, 'pvc/data', '--overwrite', ...words]);
    assert.equal(statSync(other).uid, owner);
  });
});

describe('a cluster that is restored for a rehearsal', function () {
  let production: SmallZone;
  let rehearsal: SmallZone;
  const { path: directory, remove } = temporaryDirectory();
  const cellar = join(directory, 'cellar');
  const passphrase = `--passphrase-file=${join(directory, 'passphrase')}`;

  const inProduction = (...words: readonly string[]): Promise<Ran> =>
    insist(() => production.skein('live', words));
  const inRehearsal = (...words: readonly string[]): Promise<Ran> =>
    insist(() => rehearsal.skein('copy', words));
  const lastBackup = async (run: typeof inProduction): Promise<string> => {
    const last = async (): Promise<string | undefined> =>
      /^Last: (\S+)/m.exec((await run('backup', 'schedule')).out)?.[1];
    return (await eventually(last, (name) => name !== undefined))!;
  };
  const ownerIn = async (run: typeof inProduction): Promise<string> => {
    await run('delete', 'configmap', 'owner', '--ignore-not-found');
    await run('restore', cellar, 'configmap/owner', passphrase);
    return (await run('get', 'configmap', 'owner', '-o', 'jsonpath={.data.name}')).out.trim();
  };

  before(async () => {
    writeFileSync(join(directory, 'passphrase'), PASSPHRASE);
    mkdirSync(cellar);
    production = createSmallZone();
    rehearsal = createSmallZone();
    await production.start('live');
    await inProduction('create', 'configmap', 'owner', '--from-literal=name=production');
    await inProduction('backup', 'schedule', cellar, '--keep=1', passphrase);
    await lastBackup(inProduction);
    // Here it cannot be out of the rehearsal's reach in another way.
    await production.stop('live');
    await rehearsal.start('copy', [`--restore=${cellar}`, passphrase, '--yes']);
  });
  after(async () => {
    await Promise.all([production.end(), rehearsal.end()]);
    remove();
  });

  it("has a paused schedule, as the doctor says, and finds the original's backups", async () => {
    await eventually(
      () => rehearsal.skein('copy', ['doctor']),
      ({ code, out }) => code === 1 && /schedule is paused[^]*--resume/.test(out),
    );
    assert.equal(await ownerIn(inRehearsal), 'production');
    assert.match((await inRehearsal('backup', 'schedule')).out, /^Paused[^]*^No backup has been/m);
    assert.equal(backupsIn(cellar).length, 1);
  });

  it('writes its own series once it is resumed, which the original does not use', async () => {
    const before = backupsIn(cellar);
    await inRehearsal('patch', 'configmap', 'owner', '-p', '{"data":{"name":"rehearsal"}}');
    await inRehearsal('backup', 'schedule', '--resume');
    const own = await lastBackup(inRehearsal);
    assert.deepEqual(backupsIn(cellar).toSorted(), [...before, own].sort());
    assert.equal(await ownerIn(inRehearsal), 'rehearsal');
    await rehearsal.stop('copy');
    await production.start('live');
    assert.equal(await ownerIn(inProduction), 'production');
    const words = ['up', `--data=${join(directory, 'third')}`, `--restore=${cellar}`, passphrase];
    assert.match((await skein(words)).err, /several series of backups/);
  });
});

describe('the schedule of backups', function () {
  let zone: SmallZone;
  const { path: directory, remove } = temporaryDirectory();
  const cellar = join(directory, 'cellar');

  before(async () => {
    zone = createSmallZone();
    await zone.start('solo');
  });
  after(async () => {
    await zone.end();
    remove();
  });

  const schedule = async (...words: readonly string[]): Promise<string> =>
    (await insist(() => zone.skein('solo', ['backup', 'schedule', ...words]))).out;
  const doctor = (): Promise<Ran> => zone.skein('solo', ['doctor']);

  it('makes the first at once, and tells the doctor what fails', async () => {
    assert.match(await schedule(cellar, '--keep=2'), /^\w{5}(-\w{5}){3}\n$/);
    await eventually(
      doctor,
      ({ code, out }) => code === 1 && /the directory .* does not exist/.test(out),
    );
    mkdirSync(cellar);
    await eventually(
      () => zone.skein('solo', ['backup', 'schedule']),
      ({ out }) => /^Last: skein-.*\.backup at .*, by solo\.$/m.test(out),
    );
    const [name, ...others] = backupsIn(cellar);
    assert.match(name!, /^skein-\w+-\d{8}T\d{6}Z\.backup$/);
    assert.deepEqual(others, []);
    await eventually(doctor, ({ out }) => !/the backup failed/.test(out));
    assert.match(await schedule('--off'), /^The schedule was removed/);
    assert.equal(await schedule(), 'No backups are scheduled.\n');
  });
});
