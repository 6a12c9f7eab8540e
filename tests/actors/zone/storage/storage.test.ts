// Claims from their making to the removal of their data: one place for data, and the pods go there.

import assert from 'node:assert/strict';
import type { PersistentVolume } from 'kubernetes-types/core/v1.d.ts';
import { claimingPod, createStorageCluster, testClaim } from './storage-cluster.ts';
import type { StorageCluster } from './storage-cluster.ts';

const NODES = ['one', 'two', 'three'];

const isBound = (cluster: StorageCluster, claim: string): boolean =>
  cluster.claim(claim)?.status?.phase === 'Bound';

const preMade = (name: string, node: string, change: object = {}): PersistentVolume => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name, uid: `volume-${name}` },
  spec: {
    capacity: { storage: '5Gi' },
    accessModes: ['ReadWriteOnce'],
    persistentVolumeReclaimPolicy: 'Retain',
    storageClassName: 'skein-local',
    local: { path: `/srv/${name}` },
    nodeAffinity: {
      required: {
        nodeSelectorTerms: [
          {
            matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }],
          },
        ],
      },
    },
    ...change,
  },
});

describe('storage', () => {
  it('makes the volume of a pod that names its node there', async () => {
    const cluster = await createStorageCluster(1, NODES);
    await cluster.create('PersistentVolumeClaim', testClaim('data'));
    const pod = claimingPod('pinned', 'data');
    await cluster.create('Pod', { ...pod, spec: { ...pod.spec!, nodeName: 'two' } });
    await cluster.until('it is bound', () => isBound(cluster, 'data'));
    assert.deepEqual(cluster.host('two').claims(), [cluster.volumeOf('data')!.metadata?.name]);
  });

  it('gives a claim the default class, waits for its first pod, and makes the volume where that goes', async () => {
    const cluster = await createStorageCluster(1, NODES);
    await cluster.create('PersistentVolumeClaim', testClaim('data'));
    await cluster.until('it says what it waits for', () =>
      cluster
        .events()
        .includes('WaitForFirstConsumer: waiting for first consumer to be created before binding'),
    );
    assert.equal(cluster.claim('data')?.spec?.storageClassName, 'skein-local');
    await cluster.create('Pod', claimingPod('first', 'data'));
    await cluster.until('it is bound', () => isBound(cluster, 'data'), 1_000);
    const node = cluster.pod('first')!.spec!.nodeName!;
    const volume = cluster.volumeOf('data')!;
    assert.deepEqual(cluster.host(node).claims(), [volume.metadata?.name]);
    assert.equal(volume.status?.phase, 'Bound');
    assert.equal(cluster.claim('data')?.status?.capacity?.['storage'], '1Gi');
    assert.ok(cluster.events().some((event) => event.startsWith('ProvisioningSucceeded')));

    await cluster.erase('Pod', 'first');
    await cluster.until('it has gone', () => cluster.pod('first') === undefined);
    for (const name of ['second', 'third', 'fourth']) {
      await cluster.create('Pod', claimingPod(name, 'data'));
      await cluster.until('it has a node', () => cluster.pod(name)?.spec?.nodeName !== undefined);
      assert.equal(cluster.pod(name)?.spec?.nodeName, node, 'a pod stays with its data');
    }
  });

  it('keeps a claim while a pod uses it, and removes the data when nobody does', async () => {
    const cluster = await createStorageCluster(2, NODES);
    await cluster.create('PersistentVolumeClaim', testClaim('data'));
    await cluster.create('Pod', claimingPod('user', 'data'));
    await cluster.until('it is bound', () => isBound(cluster, 'data'));
    const { nodeName = '' } = cluster.pod('user')!.spec!;
    const host = cluster.host(nodeName);
    const volume = cluster.volumeOf('data')!.metadata.name;
    // The node has it open, and hears of its end only after the zone.
    await cluster.volumes(nodeName).prepare(cluster.pod('user')!);
    await cluster.erase('PersistentVolume', volume);
    await cluster.erase('PersistentVolumeClaim', 'data');
    await cluster.run(5_000);
    assert.ok(cluster.claim('data') !== undefined, 'a pod uses it');
    await cluster.erase('Pod', 'user');
    await cluster.until('the claim has gone', () => cluster.claim('data') === undefined);
    await cluster.run(5_000);
    assert.deepEqual(host.claims(), [volume], 'its processes may still write');
    await cluster.volumes(nodeName).release('pod-user');
    await cluster.until('the data has gone', () => host.claims().length === 0);
    const volumes = () => cluster.eye().objects.view.list('PersistentVolume');
    await cluster.until('and so has the volume', () => volumes().length === 0);
  });

  it('never gives an empty volume to a claim that asks for the data of a snapshot', async () => {
    const cluster = await createStorageCluster(9, NODES);
    const dataSource = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'old' };
    await cluster.create('PersistentVolume', preMade('free', 'one'));
    await cluster.create('PersistentVolumeClaim', testClaim('restored', '1Gi', { dataSource }));
    await cluster.create('Pod', claimingPod('user', 'restored'));
    const refusal =
      'class "skein-local" provisions only empty volumes, but the claim asks for the data of VolumeSnapshot "old"';
    await cluster.until('the claim says why', () =>
      cluster.events().includes(`ProvisioningFailed: ${refusal}`),
    );
    await cluster.until('and so does the pod', () =>
      cluster.events().some((event) => /^FailedScheduling: .*VolumeSnapshot "old"/.test(event)),
    );
    assert.equal(cluster.claim('restored')?.status?.phase, 'Pending');

    // Somebody restores it by hand into a volume that is reserved for the claim.
    const claimRef = { namespace: 'default', name: 'restored' };
    await cluster.create('PersistentVolume', preMade('made', 'two', { claimRef }));
    await cluster.until('it is bound', () => isBound(cluster, 'restored'));
    assert.equal(cluster.claim('restored')?.spec?.volumeName, 'made');
  });

  it('binds a volume that is there before it makes one: the smallest that fits, on a node that takes the pod', async () => {
    const cluster = await createStorageCluster(3, NODES);
    await cluster.create(
      'PersistentVolume',
      preMade('large', 'one', { capacity: { storage: '9Gi' } }),
    );
    await cluster.create(
      'PersistentVolume',
      preMade('small', 'one', { capacity: { storage: '500Mi' } }),
    );
    await cluster.create('PersistentVolume', preMade('right', 'one'));
    const pod = claimingPod('user', 'data');
    pod.spec!.nodeSelector = { 'kubernetes.io/hostname': 'one' };
    await cluster.create('PersistentVolumeClaim', testClaim('data'));
    await cluster.create('Pod', pod);
    await cluster.until('it is bound', () => isBound(cluster, 'data'));
    assert.equal(cluster.claim('data')?.spec?.volumeName, 'right');
    assert.equal(cluster.volumeOf('data')?.status?.phase, 'Bound');
    await cluster.erase('Pod', 'user');
    await cluster.erase('PersistentVolumeClaim', 'data');
    const phase = () =>
      cluster.eye().objects.view.get('PersistentVolume', '', 'right')?.status?.phase;
    await cluster.until('it is kept for whoever made it', () => phase() === 'Released');
    assert.equal(cluster.claim('data'), undefined);
  });

  it('checks selector, modes and class, and binds at once where no class says to wait', async () => {
    const cluster = await createStorageCluster(4, NODES);
    const fast = { labels: { speed: 'fast' } };
    const none = { storageClassName: '' };
    for (const [name, volume] of [
      ['slow', preMade('slow', 'one', none)],
      ['many', preMade('many', 'one', { ...none, accessModes: ['ReadWriteMany'] })],
      ['fast', preMade('fast', 'two', { ...none, volumeAttributesClassName: 'gold' })],
    ] as const) {
      const metadata = { ...volume.metadata, ...(name === 'fast' ? fast : {}) };
      await cluster.create('PersistentVolume', { ...volume, metadata });
    }
    const selector = { matchLabels: { speed: 'fast' } };
    await cluster.create('PersistentVolumeClaim', testClaim('quick', '1Gi', { ...none, selector }));
    const shared = testClaim('shared', '1Gi', { ...none, accessModes: ['ReadWriteMany'] });
    await cluster.create('PersistentVolumeClaim', shared);
    await cluster.until(
      'both are bound',
      () => isBound(cluster, 'quick') && isBound(cluster, 'shared'),
    );
    assert.equal(cluster.claim('quick')?.spec?.volumeName, 'fast');
    assert.equal(cluster.claim('quick')?.status?.currentVolumeAttributesClassName, 'gold');
    assert.equal(cluster.claim('shared')?.spec?.volumeName, 'many');
    await cluster.create('PersistentVolumeClaim', testClaim('huge', '1Ti', none));
    const said =
      'FailedBinding: no persistent volumes available for this claim and no storage class is set';
    await cluster.until('it says why', () => cluster.events().includes(said));
    await cluster.create('Pod', claimingPod('user', 'quick'));
    await cluster.until('it has a node', () => cluster.pod('user')?.spec?.nodeName !== undefined);
    assert.equal(cluster.pod('user')?.spec?.nodeName, 'two');
  });

  it('allocates no more storage than a node has, and says so', async () => {
    const cluster = await createStorageCluster(5, NODES, { storage: '3Gi' });
    for (const name of ['a', 'b', 'c', 'd']) {
      await cluster.create('PersistentVolumeClaim', testClaim(name, '2Gi'));
      await cluster.create('Pod', claimingPod(`pod-${name}`, name));
    }
    const unplaced = () => cluster.pods().filter(({ spec }) => spec?.nodeName === undefined);
    await cluster.until('three fit', () => unplaced().length === 1);
    await cluster.run(3_000);
    const [left] = unplaced();
    const message = '0/3 nodes are available: 3 node(s) did not have enough free storage.';
    assert.equal(left?.status?.conditions?.[0]?.message, message);
    assert.equal(new Set(cluster.pods().map(({ spec }) => spec?.nodeName)).size, 4);
    // Room that becomes free is used.
    const gone = cluster.pods().find(({ spec }) => spec?.nodeName !== undefined)!.metadata!.name!;
    await cluster.erase('Pod', gone);
    await cluster.erase('PersistentVolumeClaim', gone.slice('pod-'.length));
    await cluster.until('the last one fits', () => unplaced().length === 0, 30_000);
  });

  it('expands a volume if its class allows it and its node has space, and otherwise says why not', async () => {
    const cluster = await createStorageCluster(6, NODES);
    await cluster.create('PersistentVolumeClaim', testClaim('data'));
    await cluster.create('Pod', claimingPod('user', 'data'));
    await cluster.until('it is bound', () => isBound(cluster, 'data'));
    const ask = (storage: string) =>
      cluster.change('PersistentVolumeClaim', 'data', (claim) => ({
        ...claim,
        spec: { ...claim.spec, resources: { requests: { storage } } },
      }));
    const capacity = () => cluster.claim('data')?.status?.capacity?.['storage'];
    await ask('4Gi');
    await cluster.until('it has grown', () => capacity() === '4Gi');
    assert.equal(cluster.volumeOf('data')?.spec?.capacity?.['storage'], '4Gi');
    await ask('40Gi');
    await cluster.until('it says why', () =>
      cluster
        .events()
        .some((event) => /^VolumeResizeFailed: node \w+ does not have enough/.test(event)),
    );
    assert.equal(capacity(), '4Gi');
  });

  it('says what a pod with claims waits for, as Kubernetes does', async () => {
    const cluster = await createStorageCluster(7, ['one']);
    const saysOf = async (claim: string, expected: string): Promise<void> => {
      await cluster.create('Pod', claimingPod(`for-${claim}`, claim));
      const message = () => cluster.pod(`for-${claim}`)?.status?.conditions?.[0]?.message;
      await cluster.until(expected, () => message() === `0/1 nodes are available: 1 ${expected}.`);
    };
    await saysOf('none', 'persistentvolumeclaim "none" not found');
    await cluster.create(
      'PersistentVolumeClaim',
      testClaim('open', '1Gi', { storageClassName: '' }),
    );
    await saysOf('open', 'pod has unbound immediate PersistentVolumeClaims');
    await cluster.create('PersistentVolume', preMade('away', 'nowhere', { storageClassName: '' }));
    await cluster.until('it is bound', () => isBound(cluster, 'open'));
    await saysOf('open-2', 'persistentvolumeclaim "open-2" not found');
    const why = '0/1 nodes are available: 1 node(s) had volume node affinity conflict.';
    await cluster.until('it knows better', () =>
      cluster.pods().some(({ status }) => status?.conditions?.[0]?.message === why),
    );
  });

  it('makes a claim for a pod from its template, and collects it with the pod', async () => {
    const cluster = await createStorageCluster(8, NODES);
    const pod = claimingPod('web');
    const { spec } = testClaim('any', '2Gi');
    pod.spec!.volumes = [{ name: 'cache', ephemeral: { volumeClaimTemplate: { spec: spec! } } }];
    await cluster.create('Pod', pod);
    await cluster.until('it is bound', () => isBound(cluster, 'web-cache'));
    assert.equal(cluster.claim('web-cache')?.metadata?.ownerReferences?.[0]?.uid, 'pod-web');
    await cluster.erase('Pod', 'web');
    await cluster.until('the claim has gone', () => cluster.claim('web-cache') === undefined);
    const left = () => NODES.flatMap((node) => cluster.host(node).claims());
    await cluster.until('and its data', () => left().length === 0);
  });

  it('gives a ReadWriteOncePod claim to one pod, until that pod has ended', async () => {
    const cluster = await createStorageCluster(10, NODES);
    const own = testClaim('own', '1Gi', { accessModes: ['ReadWriteOncePod'] });
    const pods = ['a', 'b'].map((name) => claimingPod(name, 'own'));
    // Together, so that one batch has both.
    void cluster
      .eye()
      .objects.write([
        { type: 'create', kind: 'PersistentVolumeClaim', object: own },
        ...pods.map((object) => ({ type: 'create', kind: 'Pod', object }) as const),
      ]);
    const placed = () => cluster.pods().filter(({ spec }) => spec?.nodeName !== undefined);
    await cluster.until('one has it', () => placed().length > 0);
    await cluster.run(3_000);
    assert.equal(placed().length, 1);
    const [first] = placed();
    await cluster.erase('Pod', first!.metadata!.name!);
    const isNext = () => placed().some(({ metadata }) => metadata?.uid !== first!.metadata?.uid);
    await cluster.until('the other has it', isNext, 15_000);
  });

  it('creates its class once, and leaves it deleted if a user deletes it', async () => {
    const cluster = await createStorageCluster(9, NODES);
    const { view } = cluster.eye().objects;
    const object = view.get('StorageClass', '', 'skein-local')!;
    assert.equal(object.provisioner, 'skein.dev/local');
    void cluster.eye().objects.write([{ type: 'delete', kind: 'StorageClass', object }]);
    const find = () => cluster.eye().objects.view.get('StorageClass', '', 'skein-local');
    await cluster.until('it has gone', () => find() === undefined);
    cluster.kill('one', 500);
    await cluster.run(30_000);
    assert.equal(find(), undefined);
  });
});
