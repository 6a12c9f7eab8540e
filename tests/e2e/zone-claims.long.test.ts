// Geo-replicated claims in three zones of whole peers: backup and restore elsewhere, a lost zone, and upgrades.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { whyNoBtrfs } from '../../actors/node/storage/btrfs/btrfs-program.ts';
import { PROGRAM } from '../program.ts';
import { skipBecause } from '../skip-because.ts';
import { eventually } from '../until.ts';
import { temporaryDirectory, type Ran } from './cluster.ts';
import { releasedProgram } from './released-build.ts';
import { createSmallZone, insist, type SmallZone } from './small-zone.ts';

const ZONES = ['a', 'b', 'c'];
const CONTAINERS = `terminationGracePeriodSeconds: 1
      containers:
        - { name: main, image: none, command: [sleep, "9999"], volumeMounts: [{ name: data, mountPath: /data }] }`;
const CLAIM = 'accessModes: [ReadWriteOnce], resources: { requests: { storage: 20Mi } }';

const DATABASE = `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      ${CONTAINERS}
  volumeClaimTemplates: [{ metadata: { name: data }, spec: { ${CLAIM} } }]
`;

const UNPROTECTED = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: files }
spec: { storageClassName: skein-local, ${CLAIM} }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: files }
spec:
  selector: { matchLabels: { app: files } }
  template:
    metadata: { labels: { app: files } }
    spec:
      volumes: [{ name: data, persistentVolumeClaim: { claimName: files } }]
      ${CONTAINERS}
`;

let peers: SmallZone;

const attempt = (zone: string, command: string, input?: string): Promise<Ran> =>
  peers.skein(zone, command.split(' '), input);
const skein = (zone: string, command: string, input?: string): Promise<Ran> =>
  insist(() => attempt(zone, command, input));
const inDatabase = async (zone: string, script: string, pod = 'db-0'): Promise<string> => {
  const words = ['exec', '-n', 'shop', pod, '--', 'sh', '-ec'];
  return (await insist(() => peers.skein(zone, [...words, `cd $SKEIN_ROOT/data; ${script}`]))).out;
};

async function federate(program?: string): Promise<void> {
  peers = createSmallZone();
  if (program !== undefined) for (const zone of ZONES) peers.install(zone, program);
  await peers.start('a', ['--zone=a']);
  for (const zone of ['b', 'c'])
    await peers.start(zone, [], (await skein('a', `token create --new-zone ${zone}`)).out.trim());
  await skein('a', 'create namespace shop');
}

async function upgrade(zone: string): Promise<void> {
  await peers.stop(zone);
  peers.install(zone, PROGRAM);
  await peers.start(zone, ['--stop-pods']);
}

describe('the claims of a namespace that is protected over the zones a, b and c', function () {
  this.bail(true);
  const { path: directory, remove } = temporaryDirectory();
  const backup = join(directory, 'backup');
  const passphrase = `--passphrase-file=${join(directory, 'passphrase')}`;

  before(async function () {
    skipBecause(this, 'Btrfs', await whyNoBtrfs());
    writeFileSync(join(directory, 'passphrase'), 'a passphrase for tests');
    await federate();
    await skein('a', 'protect shop --survive zone');
    await skein('a', 'apply -n shop -f -', DATABASE);
    await inDatabase('a', 'echo saved > file');
    await skein('a', 'protect shop');
  });
  after(async () => {
    await peers?.end();
    remove();
  });

  it('keep their automatic failover when a user asks for too small a loss', async () => {
    const { code, err } = await attempt('a', 'protect shop --survive zone --max-data-loss 5s');
    assert.equal(code, 2);
    assert.match(err, /at least 45s/);
    assert.equal((await attempt('a', 'protect shop')).code, 0);
  });

  it('are not vouched for by the machines of a zone that lacks them', async () => {
    const { out } = await attempt('c', 'protect shop --survive machine --dry-run');
    assert.doesNotMatch(out, /loses no data|is empty/);
  });

  it('are missing from the backup of a zone without access, which says so', async () => {
    const { code, err } = await attempt('c', `backup ${backup} ${passphrase}`);
    assert.equal(code, 1);
    assert.match(err, /Not included: .* claims: shop\/data-db-0/);
  });

  it('are saved, deleted and restored by a zone with access', async () => {
    await skein('a', 'zones allow c --admin');
    await eventually(
      () => attempt('c', `backup ${backup} --volumes ${passphrase}`),
      ({ err }) => err.includes('Saved the data of claim shop/data-db-0'),
    );
    await inDatabase('a', 'echo later > file');
    await skein('c', 'scale -n shop sts/db --replicas 0');
    await skein('a', 'wait -n shop pod/db-0 --for delete');
    await skein('c', 'delete -n shop pvc/data-db-0');
    await skein('c', `restore ${backup} -n shop pvc/data-db-0 ${passphrase}`);
    await skein('c', 'scale -n shop sts/db --replicas 1');
    assert.equal(await inDatabase('a', 'cat file'), 'saved\n');
    await skein('a', 'protect shop');
  });

  it('fail over when their zone is given up, and the doctor knows how to start an unprotected one', async () => {
    await skein('a', 'apply -n shop -f -', UNPROTECTED);
    await skein('a', 'rollout status -n shop deployment/files');
    await eventually(
      () => attempt('b', 'why zone/a'),
      ({ out }) => /LOSES ALL DATA.*\nclaim shop\/files .* --survive zone/.test(out),
    );
    await peers.stop('a');
    await eventually(
      () => attempt('b', 'zones lost a --yes'),
      ({ out }) => out.includes('a is removed'),
    );
    const { status } = JSON.parse((await skein('b', 'move shop -o json')).out) as {
      readonly status: { readonly primary: string };
    };
    assert.equal(await inDatabase(status.primary, 'cat file'), 'saved\n');
    const remedy = /skein (annotate pvc files [^\n]*-n shop)/;
    const { out } = await eventually(
      () => attempt('b', 'doctor'),
      (result) => remedy.test(result.out),
    );
    await skein('b', remedy.exec(out)![1]!);
    await skein('b', 'rollout status -n shop deployment/files');
  });
});

describe('a geo-replicated claim in zones of release 0.5.0', function () {
  this.bail(true);

  before(async function () {
    skipBecause(this, 'Btrfs', await whyNoBtrfs());
    await federate(await releasedProgram('0.5.0'));
    await skein('a', 'spread shop');
    const manifest = DATABASE.replace(
      'accessModes',
      'storageClassName: geo-replicated, accessModes',
    );
    await skein('a', 'apply -n shop -f -', manifest);
    await inDatabase('a', 'echo 1 > file');
  });
  after(() => peers?.end());

  it('moves to an upgraded zone and back, and loses nothing', async () => {
    await upgrade('b');
    await skein('b', 'move shop --to b');
    assert.equal(await inDatabase('b', 'echo 2 >> file; cat file'), '1\n2\n');
    await skein('b', 'move shop --to a');
    assert.equal(await inDatabase('a', 'echo 3 >> file; cat file'), '1\n2\n3\n');
  });

  it('is protected by zones of both releases, and after all have finished their upgrade', async () => {
    await skein('a', 'protect shop --survive zone');
    await skein('b', 'protect shop');
    for (const zone of ['c', 'a']) await upgrade(zone);
    for (const zone of ZONES) await skein(zone, 'upgrade finish');
    await skein('a', 'protect shop');
    assert.equal(await inDatabase('a', 'cat file'), '1\n2\n3\n');
  });
});
