// Volumes of storage drivers in a zone: who makes them, where pods go, and what is attached to which node.

import assert from 'node:assert/strict';
import { MADE_BY_NODE } from '../../../../actors/objects/storage/volume-attachments.ts';
import type { PersistentVolume } from 'kubernetes-types/core/v1.d.ts';
import type { CSIDriverSpec } from 'kubernetes-types/storage/v1.d.ts';
import { claimingPod, createStorageCluster, testClaim } from './storage-cluster.ts';
import type { StorageCluster } from './storage-cluster.ts';

const NODES = ['one', 'two', 'three'];
const DRIVER = 'disks.example.com';
const MOUNTED_ON = 'skein.dev/mounted-on';

const volumeFor = (claim: string, change: object = {}): PersistentVolume => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: {
    name: `pvc-claim-${claim}`,
    uid: `volume-${claim}`,
    annotations: { 'pv.kubernetes.io/provisioned-by': DRIVER },
  },
  spec: {
    capacity: { storage: '1Gi' },
    accessModes: ['ReadWriteOnce'],
    persistentVolumeReclaimPolicy: 'Delete',
    storageClassName: 'disks',
    csi: { driver: DRIVER, volumeHandle: `handle-${claim}` },
    claimRef: { namespace: 'default', name: claim, uid: `claim-${claim}` },
    ...change,
  },
});

/** A zone with a driver on each node, which can have two volumes. */
async function createDisks(seed: number, spec: CSIDriverSpec = {}): Promise<StorageCluster> {
  const cluster = await createStorageCluster(seed, NODES);
  await cluster.create('CSIDriver', { metadata: { name: DRIVER, uid: 'driver' }, spec });
  await cluster.create('StorageClass', {
    metadata: { name: 'disks', uid: 'class' },
    provisioner: DRIVER,
    volumeBindingMode: 'WaitForFirstConsumer',
  });
  for (const name of NODES) {
    const drivers = [{ name: DRIVER, nodeID: `id-${name}`, allocatable: { count: 2 } }];
    await cluster.create('CSINode', { metadata: { name, uid: `csi-${name}` }, spec: { drivers } });
  }
  return cluster;
}

const claimOf = (name: string) => testClaim(name, '1Gi', { storageClassName: 'disks' });

const attachments = ({ eye }: StorageCluster) =>
  eye()
    .objects.view.list('VolumeAttachment')
    .map(({ spec }) => `${spec?.source.persistentVolumeName} ${spec?.nodeName}`);

/** What the node writes when it mounts and unmounts. */
const mountOn = (cluster: StorageCluster, volume: string, node: string | undefined) =>
  cluster.change('PersistentVolume', volume, (found) => {
    const { [MOUNTED_ON]: _before, ...others } = found.metadata?.annotations ?? {};
    const annotations = { ...others, ...(node !== undefined && { [MOUNTED_ON]: node }) };
    return { ...found, metadata: { ...found.metadata, annotations } };
  });

/** As the API deletes it by force. */
const forget = async (cluster: StorageCluster, name: string): Promise<void> => {
  await cluster.erase('Pod', name);
  await cluster.until('it has gone', () => cluster.pod(name) === undefined);
};

describe('volumes of storage drivers in a zone', () => {
  it('are made by the driver for a node that it may refuse, and the pod gets its node after that', async () => {
    const cluster = await createDisks(1);
    await cluster.create('PersistentVolumeClaim', claimOf('data'));
    await cluster.create('Pod', claimingPod('user', 'data'));
    const selected = () =>
      cluster.claim('data')?.metadata?.annotations?.['volume.kubernetes.io/selected-node'];
    const asked = () =>
      cluster.claim('data')?.metadata?.annotations?.['volume.kubernetes.io/storage-provisioner'];
    await cluster.until('the provisioner is asked', () => asked() === DRIVER);
    assert.ok(NODES.includes(selected()!));
    await cluster.run(3_000);
    assert.equal(cluster.pod('user')?.spec?.nodeName, undefined);
    const words = cluster.pod('user')?.status?.conditions?.[0]?.message ?? '';
    assert.match(words, /waiting for a volume to be created by the provisioner disks/);

    // The provisioner finds no room there, and lets the scheduler choose again.
    await cluster.change('PersistentVolumeClaim', 'data', (claim) => {
      const { 'volume.kubernetes.io/selected-node': _refused, ...annotations } =
        claim.metadata?.annotations ?? {};
      return { ...claim, metadata: { ...claim.metadata, annotations } };
    });
    await cluster.until('a node is chosen again', () => selected() !== undefined);
    await cluster.create('PersistentVolume', volumeFor('data'));
    await cluster.until('it has a node', () => cluster.pod('user')?.spec?.nodeName !== undefined);
    assert.equal(cluster.claim('data')?.status?.phase, 'Bound');

    await forget(cluster, 'user');
    await cluster.erase('PersistentVolumeClaim', 'data');
    const phase = () =>
      cluster.eye().objects.view.get('PersistentVolume', '', 'pvc-claim-data')?.status?.phase;
    await cluster.until('the provisioner may delete it', () => phase() === 'Released');
  });

  it('are attached to one node at a time, and to the next only when the last has unmounted them', async () => {
    const cluster = await createDisks(2);
    await cluster.create('PersistentVolumeClaim', claimOf('data'));
    await cluster.create('PersistentVolume', volumeFor('data'));
    await cluster.create('Pod', claimingPod('first', 'data'));
    await cluster.until('it is attached', () => attachments(cluster).length === 1);
    const node = cluster.pod('first')!.spec!.nodeName!;
    assert.deepEqual(attachments(cluster), [`pvc-claim-data ${node}`]);
    // A pod of a rolling update comes to the volume.
    await cluster.create('Pod', claimingPod('second', 'data'));
    await cluster.until('it has a node', () => cluster.pod('second')?.spec?.nodeName !== undefined);
    assert.equal(cluster.pod('second')?.spec?.nodeName, node);

    await mountOn(cluster, 'pvc-claim-data', node);
    await forget(cluster, 'first');
    await forget(cluster, 'second');
    const other = NODES.find((name) => name !== node)!;
    const third = claimingPod('third', 'data');
    third.spec!.nodeSelector = { 'kubernetes.io/hostname': other };
    await cluster.create('Pod', third);
    await cluster.until('somebody says why it waits', () =>
      cluster.events().some((event) => event.includes(`still mounted on node ${node}`)),
    );
    assert.deepEqual(attachments(cluster), [`pvc-claim-data ${node}`]);
    await mountOn(cluster, 'pvc-claim-data', undefined);
    await cluster.until('it moves', () => attachments(cluster)[0] === `pvc-claim-data ${other}`);
  });

  it('stay attached to a lost machine until an operator declares it off, however long that takes', async () => {
    const cluster = await createDisks(3);
    await cluster.create('PersistentVolumeClaim', claimOf('data'));
    await cluster.create('PersistentVolume', volumeFor('data'));
    const first = claimingPod('first', 'data');
    // The first peer leads, and the test reads its view.
    first.spec!.nodeSelector = { 'kubernetes.io/hostname': 'three' };
    await cluster.create('Pod', first);
    await cluster.until('it is attached', () => attachments(cluster).length === 1);
    await mountOn(cluster, 'pvc-claim-data', 'three');
    cluster.kill('three', 1_000);
    await cluster.until('its pod is given up', () => cluster.pod('first') === undefined, 600_000);
    await cluster.create('Pod', claimingPod('second', 'data'));
    await cluster.run(900_000);
    assert.deepEqual(attachments(cluster), ['pvc-claim-data three']);
    const taint = { key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' };
    await cluster.change('Node', 'three', (node) => ({
      ...node,
      spec: { ...node.spec, taints: [...(node.spec?.taints ?? []), taint] },
    }));
    const node = () => cluster.pod('second')?.spec?.nodeName;
    await cluster.until('it moves', () => attachments(cluster)[0] === `pvc-claim-data ${node()}`);
    assert.notEqual(node(), 'three');
    // What was said counts, though the Node may be deleted now.
    const { annotations = {} } = cluster.volumeOf('data')!.metadata;
    assert.equal(annotations[MOUNTED_ON], undefined);
  });

  it('leave no CSINode of a node that has gone, but one that a user has made', async () => {
    const cluster = await createDisks(6);
    const names = () =>
      cluster
        .eye()
        .objects.view.list('CSINode')
        .map(({ metadata }) => metadata?.name);
    const spec = { drivers: [] };
    await cluster.create('CSINode', { metadata: { name: 'by-hand', uid: 'by-hand' }, spec });
    await cluster.until('it is there', () => names().includes('by-hand'));
    const annotations = { [MADE_BY_NODE]: 'true' };
    await cluster.create('CSINode', { metadata: { name: 'gone', uid: 'gone', annotations }, spec });
    await cluster.run(3_000);
    assert.deepEqual(names(), ['by-hand', ...NODES.toSorted()]);
  });

  it('leave an attachment alone that a user has made', async () => {
    const cluster = await createDisks(7);
    const spec = { attacher: DRIVER, nodeName: 'one', source: { persistentVolumeName: 'none' } };
    await cluster.create('VolumeAttachment', {
      metadata: { name: 'by-hand', uid: 'by-hand' },
      spec,
    });
    await cluster.run(3_000);
    assert.deepEqual(attachments(cluster), ['none one']);
  });

  it('go only to nodes with their driver, and within its volume limit', async () => {
    const cluster = await createDisks(4);
    await cluster.change('CSINode', 'two', (node) => ({ ...node, spec: { drivers: [] } }));
    await cluster.change('CSINode', 'three', (node) => ({ ...node, spec: { drivers: [] } }));
    for (const name of ['a', 'b', 'c']) {
      await cluster.create('PersistentVolumeClaim', claimOf(name));
      await cluster.create('PersistentVolume', volumeFor(name));
      await cluster.create('Pod', claimingPod(`pod-${name}`, name));
    }
    const waiting = () => cluster.pods().filter(({ spec }) => spec?.nodeName === undefined);
    const words = () => waiting()[0]?.status?.conditions?.[0]?.message ?? '';
    await cluster.until('two have a node', () => waiting().length === 1 && words() !== '');
    assert.match(words(), /1 node\(s\) exceed max volume count/);
    assert.match(words(), /2 node\(s\) did not have the storage driver disks/);
  });

  it('are provisioned where their driver reports capacity', async () => {
    const cluster = await createDisks(5, { storageCapacity: true });
    for (const [name, capacity] of Object.entries({ one: '500Mi', two: '5Gi' })) {
      await cluster.create('CSIStorageCapacity', {
        metadata: { name: `room-${name}`, namespace: 'default', uid: `room-${name}` },
        storageClassName: 'disks',
        nodeTopology: { matchLabels: { 'kubernetes.io/hostname': name } },
        capacity,
      });
    }
    await cluster.create('PersistentVolumeClaim', claimOf('data'));
    await cluster.create('Pod', claimingPod('user', 'data'));
    const selected = () =>
      cluster.claim('data')?.metadata?.annotations?.['volume.kubernetes.io/selected-node'];
    await cluster.until('a node is chosen', () => selected() !== undefined);
    assert.equal(selected(), 'two');
  });
});
