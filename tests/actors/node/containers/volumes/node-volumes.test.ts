// A pod's volumes over their whole life: made from the store, kept as it says, renewed, and gone.

import assert from 'node:assert/strict';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Container, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import {
  createAttachedVolumes,
  type AttachmentRecord,
  type AttachedVolumes,
} from '../../../../../actors/node/containers/volumes/attached-volumes.ts';
import { createNodeVolumes } from '../../../../../actors/node/containers/volumes/node-volumes.ts';
import type { NodeVolumes } from '../../../../../actors/node/containers/volumes/node-volumes.ts';
import type { Mount } from '../../../../../actors/node/containers/driver/container-config.ts';
import type { PodSandbox } from '../../../../../actors/node/containers/driver/container-driver.ts';
import type { AccountClaims } from '../../../../../actors/objects/pki/account-claims.ts';
import type { VolumeDisk } from '../../../../../actors/node/containers/volumes/volume-disk.ts';
import type { VolumeAttacher } from '../../../../../actors/objects/storage/volume-attacher.ts';
import { failed, ok, SkeinError } from '../../../../../runtime/index.ts';
import type { Result } from '../../../../../runtime/index.ts';
import { valueOf } from '../driver-compliance.ts';
import { createStoredObjects, type StoredObjects } from '../stored-objects.ts';
import { makeDiskHarness, type DiskHarness } from './disk-harness.ts';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation, type Simulation } from '../../../../runtime/simulator/simulation.ts';
import type { SimulatedPeer } from '../../../../runtime/simulator/simulated-peer.ts';

const sandbox: PodSandbox = {
  config: {
    uid: 'uid-web',
    name: 'web',
    namespace: 'default',
    hostname: 'web',
    ports: [],
    graceMs: 0,
  },
  state: 'ready',
  address: '127.70.3.9',
  ports: [],
  createdAtMs: 0,
};

/** A server with one directory for pods, which the test lets fail. */
function createServer({ isRenewed = false } = {}) {
  let kept: readonly AttachmentRecord[] = [];
  const server = {
    isUp: true,
    /** Answers come after it. */
    silence: Promise.resolve(),
    /** What it was asked for. */
    asked: [] as string[],
    refreshes: 0,
    isMounted: () => kept.length > 0,
    open: (): AttachedVolumes =>
      createAttachedVolumes([bringer], {
        read: () => Promise.resolve(ok(kept)),
        write: (records) => {
          kept = structuredClone(records);
          return Promise.resolve(ok(undefined));
        },
      }),
  };
  const answer = async <T>(call: string, value: T): Promise<Result<T>> => {
    server.asked.push(call);
    await server.silence;
    return server.isUp ? ok(value) : failed(new SkeinError('timeout', 'no answer'));
  };
  const bringer: VolumeAttacher = {
    name: 'nfs',
    volumeFor: ({ source }) =>
      source.nfs === undefined ? undefined : ok({ id: 'a', details: {} }),
    attach: () => answer('bring', { path: '/a', isOwned: false }),
    takeAway: () => answer('take away', undefined),
    ...(isRenewed && {
      perPod: {
        open: () => Promise.resolve(ok({ path: '/a', isOwned: false, isRenewed })),
        close: () => Promise.resolve(ok(undefined)),
        refresh: () => Promise.resolve(ok(void server.refreshes++)),
      },
    }),
  };
  return server;
}

const share = { name: 'share', nfs: { server: 'files.example', path: '/' } };

describe('the volumes of a node', () => {
  let harness: DiskHarness;
  let objects: StoredObjects;
  let simulation: Simulation;
  let peer: SimulatedPeer;
  let volumes: NodeVolumes;
  const signed: AccountClaims[] = [];
  /** Tokens of an authority that is being replaced. */
  const ageing = new Set<string>();

  const open = (disk: VolumeDisk, attached?: AttachedVolumes): NodeVolumes =>
    createNodeVolumes({
      ...(attached !== undefined && { attached }),
      nodeName: 'node-a',
      hostIP: () => '127.70.3.1',
      objects: objects.view,
      disk,
      signToken: (claims) => {
        signed.push(claims);
        return Promise.resolve(ok(`token ${signed.length}`));
      },
      isAgeing: (token) => ageing.has(token),
      clock: peer.clock,
      random: peer.random,
      log: createRingLogger(peer.clock),
    });
  beforeEach(async () => {
    harness = makeDiskHarness();
    objects = createStoredObjects();
    simulation = createSimulation('volumes');
    peer = simulation.peer('peer');
    signed.length = 0;
    ageing.clear();
    volumes = open(harness.disk);
    await objects.put('ConfigMap', { metadata: { name: 'settings' }, data: { colour: 'red' } });
    await objects.put('ServiceAccount', { metadata: { name: 'default' } });
  });
  afterEach(async () => {
    await volumes.close();
    objects.close();
    await harness.close();
  });

  /** A pod bound here with these volumes, each mounted at its own name. */
  const bind = async (wanted: PodSpec['volumes'], change: Partial<Container> = {}) => {
    const volumeMounts = (wanted ?? []).map(({ name }) => ({ name, mountPath: `/${name}` }));
    const main: Container = { name: 'main', volumeMounts, ...change };
    await objects.put('Pod', {
      metadata: { name: 'web', labels: { tier: 'front' } },
      spec: { nodeName: 'node-a', containers: [main], volumes: wanted ?? [] },
    });
    return objects.view.get('Pod', 'default', 'web')!;
  };
  const mountsOf = async (pod: Stored<'Pod'>): Promise<readonly Mount[]> => {
    valueOf(await volumes.prepare(pod));
    return valueOf(await volumes.mountsOf(pod, pod.spec!.containers[0]!, sandbox));
  };
  /** Files are written in real time, so the condition is checked again on every turn. */
  const until = async (holds: () => boolean): Promise<void> => {
    while (!holds()) await new Promise(setImmediate);
  };

  it('propagates changes of a ConfigMap and of labels to a running pod, and keeps the files of a deleted source', async () => {
    const items = [{ path: 'labels', fieldRef: { fieldPath: 'metadata.labels' } }];
    const pod = await bind([
      { name: 'config', configMap: { name: 'settings' } },
      { name: 'self', downwardAPI: { items } },
    ]);
    const [config, self] = await mountsOf(pod);
    assert.deepEqual([config!.isReadOnly, config!.isOwned], [true, true]);
    const [colour, labels] = [join(config!.hostPath, 'colour'), join(self!.hostPath, 'labels')];
    assert.equal(readFileSync(colour, 'utf8'), 'red');
    await objects.put('ConfigMap', { metadata: { name: 'settings' }, data: { colour: 'blue' } });
    await until(() => readFileSync(colour, 'utf8') === 'blue');
    await objects.put('Pod', { ...pod, metadata: { ...pod.metadata, labels: { tier: 'back' } } });
    await until(() => readFileSync(labels, 'utf8') === 'tier="back"');
    await objects.remove('ConfigMap', 'settings');
    valueOf(await volumes.prepare(pod));
    assert.equal(readFileSync(colour, 'utf8'), 'blue');
  });

  it('keeps updating them after the peer has restarted', async () => {
    const pod = await bind([{ name: 'config', configMap: { name: 'settings' } }]);
    const [config] = await mountsOf(pod);
    await volumes.close();
    await objects.put('ConfigMap', { metadata: { name: 'settings' }, data: { colour: 'blue' } });
    volumes = open(harness.reopen());
    const colour = join(config!.hostPath, 'colour');
    await until(() => readFileSync(colour, 'utf8') === 'blue');
    await objects.put('ConfigMap', { metadata: { name: 'settings' }, data: { colour: 'green' } });
    await until(() => readFileSync(colour, 'utf8') === 'green');
  });

  it('waits for a missing ConfigMap and takes it once it is there', async () => {
    const pod = await bind([{ name: 'config', configMap: { name: 'later' } }]);
    const refused = await volumes.prepare(pod);
    assert.ok(!refused.ok);
    assert.equal(
      refused.error.message,
      'MountVolume.SetUp failed for volume "config" : configmap "later" not found',
    );
    await objects.put('ConfigMap', { metadata: { name: 'later' }, data: { a: '1' } });
    const [config] = await mountsOf(pod);
    assert.equal(readFileSync(join(config!.hostPath, 'a'), 'utf8'), '1');
  });

  it('gets new tokens after the signing keys are rotated', async () => {
    const sources = [{ serviceAccountToken: { path: 'token' } }];
    const [mount] = await mountsOf(await bind([{ name: 'access', projected: { sources } }]));
    const file = join(mount!.hostPath, 'token');
    assert.equal(readFileSync(file, 'utf8'), 'token 1');
    ageing.add('token 1');
    await objects.put('ConfigMap', { metadata: { name: 'kube-root-ca.crt' }, data: {} });
    await until(() => readFileSync(file, 'utf8') === 'token 2');
  });

  it('does not treat a Secret that this peer cannot decrypt yet as empty', async () => {
    const closed = { metadata: { name: 'door' }, sealed: 'key.text' };
    await objects.put('Secret', closed);
    const secret = { secretName: 'door', optional: true };
    const prepared = await volumes.prepare(await bind([{ name: 'door', secret }]));
    assert.equal(!prepared.ok && prepared.error.code, 'unavailable');
  });

  it('renews a token well before it ends', async () => {
    const sources = [{ serviceAccountToken: { path: 'token', expirationSeconds: 1_000 } }];
    const pod = await bind([{ name: 'account', projected: { sources } }]);
    const [account] = await mountsOf(pod);
    const token = join(account!.hostPath, 'token');
    assert.equal(readFileSync(token, 'utf8'), 'token 1');
    assert.deepEqual(signed[0]!['kubernetes.io'].pod, { name: 'web', uid: 'uid-web' });
    await simulation.run({ untilMs: simulation.nowMs() + 799_000 });
    assert.equal(signed.length, 1);
    await simulation.run({ untilMs: simulation.nowMs() + 2_000 });
    await until(() => readFileSync(token, 'utf8') === 'token 2');
    assert.ok(signed[1]!.iat < signed[0]!.exp - 190);
  });

  it('expands subPathExpr, and refuses an unknown variable', async () => {
    const mount = (subPathExpr: string): Partial<Container> => ({
      env: [{ name: 'POD', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }],
      volumeMounts: [{ name: 'data', mountPath: '/data', subPathExpr }],
    });
    const pod = await bind([{ name: 'data', emptyDir: {} }], mount('logs/$(POD)'));
    const [data] = await mountsOf(pod);
    writeFileSync(join(data!.hostPath, 'x'), '');
    assert.ok(existsSync(join(harness.directory, 'pods/uid-web/data/logs/web/x')));
    for (const [expression, why] of [
      ['$(NOBODY)', /uses \$\(NOBODY\), which is not a variable/],
      ['../$(POD)', /points outside its volume/],
    ] as const) {
      const container = { name: 'main', ...mount(expression) };
      const refused = await volumes.mountsOf(pod, container, sandbox);
      assert.ok(!refused.ok);
      assert.match(refused.error.message, why);
    }
  });

  it('reports the usage of a pod’s volumes, and leaves nothing of them', async () => {
    const pod = await bind([
      { name: 'data', emptyDir: { sizeLimit: '1Mi' } },
      { name: 'config', configMap: { name: 'settings' } },
    ]);
    const [data] = await mountsOf(pod);
    assert.equal(data!.isReadOnly, false);
    writeFileSync(join(data!.hostPath, 'x'), Buffer.alloc(50_000, 1));
    const [used, ...others] = valueOf(await volumes.usage(pod));
    assert.deepEqual([used?.name, used?.sizeLimitBytes, others], ['data', 2 ** 20, []]);
    assert.ok(used!.bytes >= 50_000);
    assert.deepEqual(valueOf(await volumes.pods()), ['uid-web']);
    valueOf(await volumes.release('uid-web'));
    assert.ok(!existsSync(data!.hostPath));
    assert.deepEqual(valueOf(await volumes.pods()), []);
  });

  it('leaves nothing of a pod that has ended, though its object stays', async () => {
    const pod = await bind([{ name: 'config', configMap: { name: 'settings' } }]);
    const [config] = await mountsOf(pod);
    await objects.put('Pod', { ...pod, status: { phase: 'Succeeded' } });
    await until(() => !existsSync(config!.hostPath));
  });

  it('keeps the volumes of a failed pod while one of its containers runs', async () => {
    await volumes.close();
    const disk = harness.reopen();
    const removed: string[] = [];
    const remove: VolumeDisk['remove'] = (uid) => {
      removed.push(uid);
      return disk.remove(uid);
    };
    volumes = open({ ...disk, remove });
    const pod = await bind([{ name: 'config', configMap: { name: 'settings' } }]);
    valueOf(await volumes.prepare(pod));
    const main = { name: 'main', image: '', imageID: '', ready: false, restartCount: 0 };
    const containerStatuses = [{ ...main, state: { running: {} } }];
    await objects.put('Pod', { ...pod, status: { phase: 'Failed', containerStatuses } });
    // The calls for one pod take turns, so a release would have begun by the end of this one.
    await mountsOf(pod);
    assert.deepEqual(removed, []);
  });

  it('retries until the volume of a terminated pod is detached', async () => {
    const server = createServer();
    await volumes.close();
    volumes = open(harness.reopen(), server.open());
    const pod = await bind([share]);
    valueOf(await volumes.prepare(pod));
    server.isUp = false;
    await objects.put('Pod', { ...pod, status: { phase: 'Succeeded' } });
    await until(() => server.asked.includes('take away'));
    await new Promise(setImmediate);
    server.isUp = true;
    await simulation.run({ untilMs: simulation.nowMs() + 20_000 });
    await until(() => !server.isMounted());
  });

  it('detaches the volume of a pod that terminated while the peer was down, and does not attach it again', async () => {
    const server = createServer();
    await volumes.close();
    volumes = open(harness.reopen(), server.open());
    const pod = await bind([share]);
    valueOf(await volumes.prepare(pod));
    await volumes.close();
    await objects.put('Pod', { ...pod, status: { phase: 'Succeeded' } });
    volumes = open(harness.reopen(), server.open());
    await until(() => server.asked.length > 1);
    assert.deepEqual(server.asked, ['bring', 'take away']);
    await until(() => !server.isMounted());
  });

  it('lets its peer stop while a server does not answer', async () => {
    const server = createServer();
    await volumes.close();
    volumes = open(harness.reopen(), server.open());
    let speak = (): void => undefined;
    server.silence = new Promise((resolve) => (speak = resolve));
    const prepared = volumes.prepare(await bind([share]));
    await until(() => server.asked.length > 0);
    let isClosed = false;
    const closed = volumes.close().then(() => (isClosed = true));
    await simulation.run({ untilMs: simulation.nowMs() + 10_000 });
    try {
      await until(() => isClosed);
    } finally {
      speak();
      await Promise.all([prepared, closed]);
    }
  });

  it('lists the claims of a running pod after the peer has restarted', async () => {
    const sources = { local: { hostPath: { path: harness.outside } }, remote: { nfs: share.nfs } };
    for (const [name, source] of Object.entries(sources)) {
      const [metadata, claimRef] = [{ name }, { namespace: 'default', name }];
      const status = { phase: 'Bound' };
      await objects.put('PersistentVolumeClaim', { metadata, spec: { volumeName: name }, status });
      await objects.put('PersistentVolume', { metadata, spec: { ...source, claimRef } });
    }
    const server = createServer();
    await volumes.close();
    volumes = open(harness.reopen(), server.open());
    const claims = Object.keys(sources).map((name) => ({
      name,
      persistentVolumeClaim: { claimName: name },
    }));
    valueOf(await volumes.prepare(await bind(claims)));
    const before = volumes.claimsInUse();
    assert.equal(before.length, 2);
    await volumes.close();
    volumes = open(harness.reopen(), server.open());
    await until(() => server.asked.length > 1);
    await new Promise(setImmediate);
    assert.deepEqual(volumes.claimsInUse(), before);
  });

  for (const [files, others] of [
    ['has no files', []],
    ['has files', [{ name: 'scratch', emptyDir: {} }]],
  ] as const)
    it(`finds the claim of a pod that ${files}, and is reported as running while its peer restarts`, async () => {
      const [metadata, claimRef] = [{ name: 'data' }, { namespace: 'default', name: 'data' }];
      const status = { phase: 'Bound' };
      await objects.put('PersistentVolumeClaim', {
        metadata,
        spec: { volumeName: 'data' },
        status,
      });
      const spec = { hostPath: { path: harness.outside }, claimRef };
      await objects.put('PersistentVolume', { metadata, spec });
      const pod = await bind([
        { name: 'data', persistentVolumeClaim: { claimName: 'data' } },
        ...others,
      ]);
      valueOf(await volumes.prepare(pod));
      await volumes.close();
      const disk = harness.reopen();
      const reported = objects.put('Pod', { ...pod, status: { phase: 'Running' } });
      volumes = open({ ...disk, pods: () => reported.then(disk.pods) });
      await reported;
      await volumes.isClaimUsed('default', 'data');
      assert.equal(await volumes.findPath(pod.metadata.uid, 'data'), harness.outside);
    });

  it('keeps republishing a volume whose driver requires it after the peer has restarted', async () => {
    const server = createServer({ isRenewed: true });
    await volumes.close();
    volumes = open(harness.reopen(), server.open());
    valueOf(await volumes.prepare(await bind([share])));
    await volumes.close();
    volumes = open(harness.reopen(), server.open());
    await until(() => server.refreshes === 1);
    await new Promise(setImmediate);
    await simulation.run({ untilMs: simulation.nowMs() + 61_000 });
    await new Promise(setImmediate);
    assert.equal(server.refreshes, 2);
  });

  it('knows which claims may be in use, also by pods that are no longer in the store', async () => {
    const spec = { volumeName: 'disk' };
    await objects.put('PersistentVolumeClaim', {
      metadata: { name: 'data' },
      spec,
      status: { phase: 'Bound' },
    });
    await objects.put('PersistentVolume', {
      metadata: { name: 'disk' },
      spec: {
        hostPath: { path: harness.outside },
        claimRef: { namespace: 'default', name: 'data' },
      },
    });
    const volumeNamed = (name: string) => ({
      metadata: { name, namespace: '', uid: name },
      spec: { claimRef: { namespace: 'default', name: 'data' } },
    });
    const pod = await bind([{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]);
    assert.equal(await volumes.isClaimUsed('default', 'data'), true);
    assert.equal(await volumes.isVolumeMounted(volumeNamed('disk')), false);
    const [data] = await mountsOf(pod);
    assert.ok(statSync(data!.hostPath).isDirectory());
    assert.equal(await volumes.isVolumeMounted(volumeNamed('of-an-earlier-claim')), false);
    await objects.remove('Pod', 'web');
    assert.equal(await volumes.isVolumeMounted(volumeNamed('disk')), true);
    assert.equal(await volumes.isClaimUsed('default', 'data'), true);
    await volumes.close();
    volumes = open(harness.reopen());
    assert.equal(await volumes.isClaimUsed('default', 'data'), true);
    assert.equal(await volumes.isVolumeMounted(volumeNamed('disk')), true);
    valueOf(await volumes.release('uid-web'));
    assert.equal(await volumes.isClaimUsed('default', 'data'), false);
  });
});
