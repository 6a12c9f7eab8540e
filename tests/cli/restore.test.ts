// `skein restore` against the real API.

import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.d.ts';
import { lockFor, readBackupLabel, sealVolume } from '../../actors/index.ts';
import type { Objects } from '../../actors/objects/objects.ts';
import type { ApiServer, Ran } from './api-server.ts';
import { endHolder, PASSPHRASE, startBackupServer } from './backup-server.ts';

/** With a pod of the Deployment, as its controllers would make it. */
const SHOP = `
{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: shop}, data: {colour: blue}}
---
apiVersion: v1
kind: Service
metadata: { name: web, namespace: shop }
spec: { type: NodePort, selector: { app: web }, ports: [{ port: 80, nodePort: 30080 }] }
---
apiVersion: batch/v1
kind: Job
metadata: { name: once, namespace: shop }
spec: { template: { spec: { restartPolicy: Never, containers: [{ name: main, image: none }] } } }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data, namespace: shop }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: web-1
  namespace: shop
  ownerReferences: [{ apiVersion: apps/v1, kind: ReplicaSet, name: web, uid: r, controller: true }]
spec: { containers: [{ name: main, image: none }] }
`;

describe('restores from the command line', () => {
  let api: ApiServer;
  let objects: Objects;

  before(async () => void ({ api, objects } = await startBackupServer()));
  after(() => api.close());

  it('bring back deleted objects, and leave existing ones alone', async () => {
    const skein = async (line: readonly string[], input = ''): Promise<string> => {
      const ran = await api.skein(line, input);
      assert.equal(ran.code, 0, ran.err);
      return ran.out;
    };
    const file = ['shop.backup', '--passphrase-file=passphrase'];
    const kinds = 'configmaps,services,jobs,pods';
    await skein(['apply', '-f', '-'], SHOP);
    await skein(['backup', '--no-volumes', ...file]);
    await skein(['delete', kinds, '--all', '-n', 'shop', '--wait=false']);
    const settings = 'data: {colour: red}';
    const changed = `{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, ${settings}}`;
    await skein(['apply', '-n', 'shop', '-f', '-'], changed);

    const restore = ['restore', ...file, '-n', 'shop'];
    const told = await skein([...restore, '--dry-run']);
    assert.match(told, /^service\/web restored \(dry run\)$/m);
    assert.equal(await skein(['get', 'services', '-n', 'shop', '-o', 'name']), '');
    const restored = await skein(restore);
    assert.deepEqual(restored.trim().split('\n').sort(), [
      'configmap/settings already exists, left unchanged',
      'job.batch/once restored',
      'namespace/shop already exists, left unchanged',
      'persistentvolumeclaim/data already exists, left unchanged',
      'service/web restored',
    ]);
    const colour = ['get', 'cm', 'settings', '-n', 'shop', '-o', 'jsonpath={.data.colour}'];
    assert.equal(await skein(colour), 'red');
    const one = await skein([...restore, 'configmap/settings', '--overwrite']);
    assert.equal(one, 'configmap/settings overwritten\n');
    assert.equal(await skein(colour), 'blue');
    const missing = await api.skein([...restore, 'configmap/settings', 'secret/none']);
    assert.match(missing.err, /does not have Secret none in namespace shop\. Nothing was changed/);
  });

  it('bring back objects that predate a validation rule, and report the violation', async () => {
    const containers = [{ name: 'main', image: 'none', restartPolicy: 'never' }];
    const ephemeralContainers = [{ name: 'look', image: 'none' }];
    const metadata = { name: 'old', namespace: 'earlier' };
    const pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata,
      spec: { containers, ephemeralContainers },
    };
    await api.skein(['create', 'namespace', 'earlier']);
    const skein = (...words: string[]): Promise<Ran> => api.skein([...words, '-n', 'earlier']);
    const object = { ...pod, metadata: { ...metadata, uid: 'old' } };
    assert.ok((await objects.write([{ type: 'create', kind: 'Pod', object }])).ok);
    const file = ['old.backup', '--passphrase-file=passphrase'];
    await api.skein(['backup', ...file]);
    await skein('delete', 'pod/old');

    const restored = await skein('restore', ...file, 'pod/old');
    assert.equal(restored.out, 'pod/old restored\n', restored.err);
    assert.match(
      restored.err,
      /accepted, although no longer valid: spec.containers\[0\].restartPolicy/,
    );
    const policy = await skein('get', 'pod/old', '-o=jsonpath={.spec.containers[0].restartPolicy}');
    assert.equal(policy.out, 'never');
  });

  it('let no pod start without its data', async () => {
    const restore = ['restore', 'shop.backup', '--passphrase-file=passphrase', '-n', 'shop'];
    const deleted = await api.skein(['delete', 'pvc,jobs', '--all', '-n', 'shop', '--wait=false']);
    assert.equal(deleted.code, 0, deleted.err);
    const claim = '/api/v1/namespaces/shop/persistentvolumeclaims/data';
    const read = async () => (await api.fixture.json('GET', claim)) as PersistentVolumeClaim;
    /** As controllers do once nobody uses it. */
    const free = async (): Promise<void> => {
      const { metadata, ...rest } = await read();
      await api.fixture.json('PUT', claim, { ...rest, metadata: { ...metadata, finalizers: [] } });
    };
    await free();
    mkdirSync(join(api.directory, 'shop.backup.volumes'));
    writeFileSync(join(api.directory, 'shop.backup.volumes', 'shop.data'), 'broken');
    const ran = await api.skein(restore);
    assert.equal(ran.code, 1, ran.err);
    assert.match(ran.err, /persistentvolumeclaim\/data did not get its data: .* is not a backup/);
    assert.match(ran.err, /Nothing after it was restored\. It was deleted again\./);
    assert.match(ran.err, /To restore without this data, move .*shop\.data away/);
    assert.notEqual((await read()).metadata?.deletionTimestamp, undefined);
    // A retry finds the claim still being deleted.
    assert.match(
      (await api.skein(restore)).err,
      /still being deleted.*\nNothing after it was restored/,
    );
    assert.equal((await api.skein(['get', 'jobs', '-n', 'shop', '-o', 'name'])).out, '');

    await free();
    const backup = join(api.directory, 'shop.backup');
    const seal = { label: await readBackupLabel(backup), lock: await lockFor(PASSPHRASE) };
    const sealed = sealVolume(seal, { namespace: 'shop', claim: 'data' }, Readable.from([]));
    await writeFile(join(`${backup}.volumes`, 'shop.data'), sealed);
    const again = api.skein(restore);
    // Where it goes, the volume is made, and those who use it must be able to follow.
    const { tolerations = [] } = (await endHolder(api)).spec ?? {};
    assert.deepEqual(
      tolerations.filter(({ key = '' }) => key === ''),
      [],
    );
    assert.equal((await again).code, 1);
  });
});
