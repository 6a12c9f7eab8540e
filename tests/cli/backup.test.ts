// `skein backup` against the real API, and the inputs that `skein up --restore` refuses.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.d.ts';
import { lockFor, readBackupLabel, sealVolume } from '../../actors/index.ts';
import type { Objects } from '../../actors/objects/objects.ts';
import { createObjects } from '../../actors/objects/store/object-store.ts';
import { backups } from '../../actors/resources/backup/backup-resource.ts';
import { clientOf } from '../../cli/machines/demo/demo-cluster.ts';
import { readKubeconfig } from '../../cli/client/kubeconfig/kubeconfig.ts';
import { encodeCommand } from '../../consensus/store/command.ts';
import { createStateMachine, type StateMachine } from '../../consensus/store/state-machine.ts';
import { createRingLogger, createSystemClock } from '../../runtime/index.ts';
import { as } from '../actors/api/api-fixture.ts';
import { createMemoryStore, type MemoryStore } from '../actors/objects/memory-store.ts';
import { runAs, startApiServer, type ApiServer, type Person, type Ran } from './api-server.ts';
import { until } from '../until.ts';

const PASSPHRASE = 'a passphrase for tests';
const authority = { membershipSeed: Buffer.alloc(32, 1), api: { certificate: 'c', key: 'k' } };
const member = {
  peer: 'here',
  name: 'old',
  zone: 'z',
  sealingKey: '',
  admittedAtMs: 0,
  addresses: ['192.0.2.1:7460'],
};
const cluster = { name: 'skein-1', membershipKey: '', apiAuthority: 'c' };

/** A replica's state with what the store in memory has. */
function stateOf({ view }: MemoryStore): StateMachine {
  const machine = createStateMachine();
  for (const { key, value } of view.range('/', '0').kvs) {
    const transaction = { compare: [], success: [{ type: 'put', key, value }] } as const;
    machine.apply(machine.appliedIndex() + 1, encodeCommand({ type: 'transaction', transaction }));
  }
  return machine;
}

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

describe('backups from the command line', () => {
  let api: ApiServer;
  let objects: Objects;
  let holds = true;
  let breaksOff = false;
  let isEndless = false;
  /** The timers of those who wait for a reader. */
  const unread = new Set<() => void>();

  before(async () => {
    const store = createMemoryStore();
    objects = createObjects(store);
    const put = (key: string, value: object) =>
      ({ type: 'put', key, value: JSON.stringify(value) }) as const;
    const success = [put('/skein/cluster', cluster), put('/skein/peers/here', member)];
    store.apply({ compare: [], success });
    const snapshot = function* () {
      yield* stateOf(store).snapshot();
      while (isEndless) yield randomBytes(1 << 20);
      if (breaksOff) throw new Error('the peer ends');
    };
    const source = {
      parts: {
        store,
        objects,
        zoneLog: { snapshot } as never,
        mesh: { member: () => undefined } as never,
        secretKeys: undefined,
      },
      zone: 'default',
      authority: () => (holds ? authority : undefined),
      clock: {
        ...createSystemClock(),
        setTimer: (_delayMs: number, fire: () => void) => {
          unread.add(fire);
          return { cancel: () => void unread.delete(fire) };
        },
      },
      log: createRingLogger(createSystemClock(), 10),
      // The same peer, which has it from now on.
      holderApi: () => {
        holds = true;
        return api.server;
      },
    };
    api = await startApiServer({ store, extras: [backups(source)] });
    writeFileSync(join(api.directory, 'passphrase'), PASSPHRASE);
  });
  after(() => api.close());

  const up = (person: Person, ...words: readonly string[]): Promise<Ran> =>
    runAs({ directory: api.directory, ...person }, ['up', '--data=data', ...words]);

  it('prints a new passphrase, which opens the file', async () => {
    const ran = await api.skein(['backup', 'new.backup']);
    assert.equal(ran.code, 0, ran.err);
    assert.match(ran.out, /^\w{5}(-\w{5}){3}\n$/);
    assert.match(ran.err, /It is not stored anywhere.*new\.backup holds cluster skein-1 as of /s);
    assert.equal(statSync(join(api.directory, 'new.backup')).mode & 0o777, 0o600);
    const environment = { SKEIN_BACKUP_PASSPHRASE: ran.out.trim() };
    const asked = await up({ environment }, '--restore=new.backup');
    assert.match(asked.err, /without a terminal: add --yes if the old machines are gone/);
  });

  it('keep the earlier file if the new passphrase cannot be printed', async () => {
    const path = join(api.directory, 'cluster.backup');
    await api.skein(['backup', 'cluster.backup', '--passphrase-file=passphrase']);
    const earlier = readFileSync(path);
    const environment = { SKEIN_KUBECONFIG: join(api.directory, 'kubeconfig') };
    const person = { directory: api.directory, environment, hasBrokenOutput: true };
    for (const words of [['cluster.backup'], ['schedule', '/var/backups']]) {
      const { code, err } = await runAs(person, ['backup', ...words]);
      assert.equal(code, 1);
      assert.match(
        err,
        /Cannot print the new passphrase \(no space left\), so nothing was changed/,
      );
    }
    assert.deepEqual(readFileSync(path), earlier);
  });

  it('come from a peer that holds the keys, if the one that was asked does not', async () => {
    holds = false;
    const ran = await api.skein(['backup', 'cluster.backup', '--passphrase-file=passphrase']);
    assert.deepEqual([ran.code, ran.out], [0, ''], ran.err);
    assert.ok(holds);
  });

  it('replace an older one as a whole, and never another file', async () => {
    const line = ['backup', 'cluster.backup', '--passphrase-file=passphrase'];
    const path = join(api.directory, 'cluster.backup');
    const earlier = readFileSync(path);
    breaksOff = true;
    const broken = await api.skein(line);
    breaksOff = false;
    assert.equal(broken.code, 3);
    assert.match(
      broken.err,
      /closed the connection before the backup was complete, .*: nothing was written/,
    );
    assert.deepEqual(readFileSync(path), earlier);
    assert.equal((await api.skein(line)).code, 0);
    assert.notDeepEqual(readFileSync(path), earlier);
    const wrong = await api.skein(['backup', 'passphrase']);
    assert.match(wrong.err, /passphrase exists and is not a backup, so it was not overwritten/);
    assert.equal(readFileSync(join(api.directory, 'passphrase'), 'utf8'), PASSPHRASE);
    assert.deepEqual(
      readdirSync(api.directory).filter((name) => name.endsWith('.part')),
      [],
    );
  });

  it('are aborted when the client stops reading, which frees their slot', async () => {
    const [access] = readKubeconfig(join(api.directory, 'kubeconfig')).peers;
    const client = clientOf(access!);
    const body = { spec: { lock: await lockFor(PASSPHRASE) } };
    const ask = () => client.stream({ method: 'POST', path: '/apis/skein.dev/v1/backups', body });
    isEndless = true;
    const stalled = [await ask(), await ask()];
    await assert.rejects(ask(), /this peer is already sending 2 backups: try again later/);
    // Both wait for their readers, who have not taken a byte.
    await until('both backups wait for their readers', () => unread.size >= 2);
    for (const fire of unread) fire();
    isEndless = false;
    for (const answer of stalled) {
      await assert.rejects(once(answer.resume(), 'end'), { code: 'ECONNRESET' });
    }
    (await ask()).destroy();
    client.close();
  });

  it('restore deleted objects, and leave existing ones alone', async () => {
    const skein = async (line: readonly string[], input = ''): Promise<string> => {
      const ran = await api.skein(line, input);
      assert.equal(ran.code, 0, ran.err);
      return ran.out;
    };
    const file = ['shop.backup', '--passphrase-file=passphrase'];
    const kinds = 'configmaps,services,jobs,pods';
    await skein(['apply', '-f', '-'], SHOP);
    await skein(['backup', ...file]);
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

  it('restore objects that predate a validation rule, and report the violation', async () => {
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

  /** The pod that has a claim for the command, which then ends. */
  const endHolder = async (): Promise<Pod> => {
    const pods = '/api/v1/namespaces/shop/pods';
    for (;;) {
      const { items } = (await api.fixture.json('GET', pods)) as { readonly items: Pod[] };
      const holder = items.find(
        ({ metadata }) => metadata?.name?.startsWith('skein-holds-') && !metadata.deletionTimestamp,
      );
      if (holder !== undefined) {
        await api.fixture.json('DELETE', `${pods}/${holder.metadata?.name}`);
        return holder;
      }
      await delay(20);
    }
  };

  it('read a claim on the machine where it is in use', async () => {
    const manifest = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: used, namespace: shop }
spec: { accessModes: [ReadWriteOnce], volumeName: disk, resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: user, namespace: shop }
spec:
  nodeName: one
  containers: [{ name: main, image: none }]
  volumes: [{ name: data, persistentVolumeClaim: { claimName: used } }]
`;
    const applied = await api.skein(['apply', '-f', '-'], manifest);
    assert.equal(applied.code, 0, applied.err);
    const status = { phase: 'Running' };
    const path = '/api/v1/namespaces/shop/pods/user';
    const pod = await api.fixture.json('GET', path);
    await api.fixture.json('PUT', `${path}/status`, { ...pod, status });
    const saving = api.skein(['backup', 'used', '--volumes', '--passphrase-file=passphrase']);
    assert.equal((await endHolder()).spec?.nodeName, 'one');
    assert.match((await saving).err, /Failed to save claim shop\/used/);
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
    const { tolerations = [] } = (await endHolder()).spec ?? {};
    assert.deepEqual(
      tolerations.filter(({ key = '' }) => key === ''),
      [],
    );
    assert.equal((await again).code, 1);
  });

  it('are for administrators, whatever a role says of this resource', async () => {
    const rbac = '/apis/rbac.authorization.k8s.io/v1';
    const grant = async (name: string, group: string, resource: string): Promise<void> => {
      const metadata = { name };
      const rules = [{ apiGroups: [group], resources: [resource], verbs: ['*'] }];
      await api.fixture.json('POST', `${rbac}/clusterroles`, { metadata, rules });
      await api.fixture.json('POST', `${rbac}/clusterrolebindings`, {
        metadata,
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name },
        subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: 'bob' }],
      });
    };
    const ask = (path = 'backups'): Promise<{ readonly status: number }> =>
      api.fixture.ask('POST', `/apis/skein.dev/v1/${path}`, {}, as('bob'));
    await grant('saver', 'skein.dev', '*');
    assert.equal((await ask()).status, 403);
    // It writes as root.
    assert.equal((await ask('namespaces/shop/volumedata')).status, 403);
    await grant('everything', '*', '*');
    // The lock is missing.
    assert.equal((await ask()).status, 400);
  });

  it('are refused for a restoration with a wrong passphrase, when damaged, and over a member', async () => {
    const file = ['--restore=cluster.backup', '--passphrase-file=passphrase', '--yes'];
    const environment = { SKEIN_BACKUP_PASSPHRASE: 'another passphrase' };
    const wrong = await up({ environment }, '--restore=cluster.backup', '--yes');
    assert.match(wrong.err, /wrong passphrase for this backup/);
    const path = join(api.directory, 'cluster.backup');
    const whole = readFileSync(path);
    writeFileSync(path, whole.subarray(0, -30));
    const damaged = await up({}, ...file);
    assert.match(damaged.err, /is damaged at offset \d+: the file is truncated/);
    writeFileSync(path, whole);
    const joining = await up({}, ...file, '--join=127.0.0.1:1', '--token=t');
    assert.match(joining.err, /omit --join/);
    const no = await up({ isInteractive: true, input: 'no\n' }, ...file.slice(0, 2));
    assert.match(
      no.err,
      /Cluster skein-1 will be restored.*old 192\.0\.2\.1:7460.*Are all of them permanently gone.*Nothing was changed/s,
    );
    for (const { code } of [wrong, damaged, joining, no]) assert.notEqual(code, 0);
    assert.ok(!existsSync(join(api.directory, 'data')));
  });
});
