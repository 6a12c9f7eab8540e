// Replicated volumes cloned from others, and snapshots: which machine copies what, and the reason if none can.

import assert from 'node:assert/strict';
import { bound } from '../../../../actors/objects/storage/volume-claims.ts';
import {
  volumeReplicasKey,
  encodeVolumeReplicas,
  soleSnapshotRefusal,
  readVolumeReplicas,
  type VolumeReplicas,
} from '../../../../actors/objects/storage/volume-replicas.ts';
import {
  getContent,
  getSnapshot,
  SNAPSHOT,
} from '../../../../actors/zone/storage/snapshots/snapshot-kinds.ts';
import { claimingPod, createStorageCluster, testClaim } from './storage-cluster.ts';
import type { StorageCluster } from './storage-cluster.ts';

const NODES = ['one', 'two', 'three'];
const GIBIBYTE = 2 ** 30;

const write = async (
  cluster: StorageCluster,
  name: string,
  copies: VolumeReplicas,
): Promise<void> => {
  let isDone = false;
  const put = {
    type: 'put',
    key: volumeReplicasKey(name),
    value: encodeVolumeReplicas(copies),
  } as const;
  void cluster
    .eye()
    .store.transact({ compare: [], success: [put] })
    .then(() => (isDone = true));
  await cluster.until('the log has it', () => isDone);
};

/**
 * The claim `data` has a volume with data on the first two machines. Only the second can copy files at one point in
 * time.
 */
async function createCopied(seed: number, canClone = true): Promise<StorageCluster> {
  const cluster = await createStorageCluster(seed, NODES);
  for (const name of NODES) {
    await cluster.change('Node', name, (node) => {
      const annotations = {
        ...node.metadata?.annotations,
        'skein.dev/copies-address': name,
        ...(canClone && name === 'two' && { 'skein.dev/copies-clone': 'true' }),
      };
      return { ...node, metadata: { ...node.metadata, annotations } };
    });
  }
  const claim = testClaim('data', '1Gi', { storageClassName: 'replicated' });
  const annotations = { 'pv.kubernetes.io/provisioned-by': 'skein.dev/replicated' };
  const volume = {
    metadata: { name: 'pv', uid: 'pv', annotations },
    spec: { local: { path: '/' }, storageClassName: 'replicated', capacity: { storage: '1Gi' } },
  };
  const both = bound(claim, volume, 0);
  await write(cluster, 'pv', {
    number: 0,
    sizeBytes: GIBIBYTE,
    secret: 'secret-of-a-test',
    isFormatted: true,
    copies: ['one', 'two'].map((node) => ({ node, id: node })),
    current: ['one', 'two'],
  });
  await cluster.create('PersistentVolume', both.volume);
  await cluster.create('PersistentVolumeClaim', both.claim);
  return cluster;
}

const copyOf = (storage: string) =>
  testClaim('copy', storage, {
    storageClassName: 'replicated',
    dataSource: { kind: 'PersistentVolumeClaim', name: 'data' },
  });

const recordOf = ({ eye }: StorageCluster, name: string) =>
  readVolumeReplicas(eye().store.view, name)?.replicas;

describe('clones of replicated volumes', () => {
  it('begin at a machine that has the data, and may be larger', async () => {
    const cluster = await createCopied(1);
    await cluster.create('PersistentVolumeClaim', copyOf('2Gi'));
    await cluster.create('Pod', claimingPod('user', 'copy'));
    const record = () => recordOf(cluster, 'pvc-claim-copy');
    await cluster.until('it is decided', () => record() !== undefined);
    const { source, current, isFormatted, sizeBytes, growsTo } = record()!;
    assert.deepEqual(
      [source, current, isFormatted, sizeBytes, growsTo],
      ['pv', ['two'], true, GIBIBYTE, 2 * GIBIBYTE],
    );
  });

  it('retain their source volume until they have its data', async () => {
    const cluster = await createCopied(4);
    await cluster.create('PersistentVolumeClaim', copyOf('1Gi'));
    await cluster.create('Pod', claimingPod('user', 'copy'));
    const record = () => recordOf(cluster, 'pvc-claim-copy');
    await cluster.until('it is decided', () => record() !== undefined);
    const volume = () => cluster.eye().objects.view.get('PersistentVolume', '', 'pv');
    await cluster.change('PersistentVolume', 'pv', (found) => ({
      ...found,
      metadata: { ...found.metadata, finalizers: ['skein.dev/copies'] },
      spec: { ...found.spec, persistentVolumeReclaimPolicy: 'Delete' },
    }));
    await cluster.erase('PersistentVolumeClaim', 'data');
    await cluster.until('it is released', () => volume()?.status?.phase === 'Released');
    await cluster.run(10_000);
    assert.notEqual(recordOf(cluster, 'pv'), undefined);
    const { source: _copied, ...filled } = record()!;
    await write(cluster, 'pvc-claim-copy', filled);
    await cluster.until('it goes', () => recordOf(cluster, 'pv') === undefined);
  });

  it('count as allocated storage, although no object says so', async () => {
    const cluster = await createCopied(5);
    const view = () => cluster.eye().objects.view;
    await cluster.until('the kinds are there', () => view().kinds().stored(SNAPSHOT) !== undefined);
    for (const [index, node] of ['one', 'three'].entries()) {
      await write(cluster, `snapshot-of-${node}`, {
        number: index + 1,
        sizeBytes: 10 * GIBIBYTE,
        secret: 'secret-of-a-test',
        isFormatted: true,
        copies: ['two', node].map((name) => ({ node: name, id: name })),
        current: ['two', node],
      });
    }
    await cluster.create(SNAPSHOT, {
      metadata: { name: 'monday', namespace: 'default', uid: 'monday' },
      spec: { source: { persistentVolumeClaimName: 'data' } },
    } as object);
    const said = () => getSnapshot(view(), 'default', 'monday')?.status?.error?.message;
    await cluster.until('it is refused', () => said() !== undefined);
    assert.match(said()!, /needs two machines.* not have enough free storage/);
  });

  it('say which file system they need', async () => {
    const cluster = await createCopied(2, false);
    await cluster.create('PersistentVolumeClaim', copyOf('1Gi'));
    await cluster.create('Pod', claimingPod('user', 'copy'));
    await cluster.until('the claim says so', () =>
      cluster.events().some((event) => /ProvisioningFailed: .* on XFS or Btrfs/.test(event)),
    );
  });

  it('that are snapshots get a third machine after a loss that lasts', async () => {
    const cluster = await createCopied(6);
    const view = () => cluster.eye().objects.view;
    await cluster.until('the kinds are there', () => view().kinds().stored(SNAPSHOT) !== undefined);
    await cluster.create(SNAPSHOT, {
      metadata: { name: 'monday', namespace: 'default', uid: 'monday' },
      spec: { source: { persistentVolumeClaimName: 'data' } },
    } as object);
    const name = () => `snapshot-${getContent(view(), 'snapcontent-monday')?.metadata?.uid}`;
    await cluster.until('it is decided', () => recordOf(cluster, name()) !== undefined);
    const nodes = () => recordOf(cluster, name())!.copies.map(({ node }) => node);
    const [kept, lost] = nodes() as [string, string];
    const { source: _copied, ...filled } = recordOf(cluster, name())!;
    await write(cluster, name(), { ...filled, current: [kept, lost] });
    const isReady = () => getSnapshot(view(), 'default', 'monday')?.status?.readyToUse === true;
    await cluster.until('it is ready', isReady);

    cluster.kill(lost);
    cluster.setLeader(kept);
    await cluster.run(9 * 60_000);
    assert.deepEqual(nodes(), [kept, lost], 'most machines come back');
    await cluster.until('another machine has a copy', () => !nodes().includes(lost), 180_000);
    assert.deepEqual(nodes(), [kept, NODES.find((node) => node !== kept && node !== lost)]);
    const whyStay = (node: string) => soleSnapshotRefusal(cluster.eye().store.view, node);
    assert.match(
      whyStay(kept) ?? '',
      new RegExp(`${kept} has the only current replica of ${name()}`),
    );
    assert.equal(whyStay(nodes()[1]!), undefined);
  });

  it('are what snapshots consist of', async () => {
    const cluster = await createCopied(3);
    const view = () => cluster.eye().objects.view;
    await cluster.until('the kinds are there', () => view().kinds().stored(SNAPSHOT) !== undefined);
    await cluster.create(SNAPSHOT, {
      metadata: { name: 'monday', namespace: 'default', uid: 'monday' },
      spec: { source: { persistentVolumeClaimName: 'data' } },
    } as object);
    const name = () => `snapshot-${getContent(view(), 'snapcontent-monday')?.metadata?.uid}`;
    await cluster.until('it is decided', () => recordOf(cluster, name()) !== undefined);
    const { source, ...filled } = recordOf(cluster, name())!;
    assert.equal(source, 'pv');
    const status = () => getSnapshot(view(), 'default', 'monday')?.status;
    assert.notEqual(status()?.readyToUse, true);
    // A machine has copied the data.
    await write(cluster, name(), filled);
    await cluster.until('it is ready', () => status()?.readyToUse === true);
    assert.equal(status()?.restoreSize, '1Gi');
    const kept = name();
    await cluster.change(SNAPSHOT, 'monday', (snapshot) => ({
      ...snapshot,
      metadata: { ...snapshot.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' },
    }));
    await cluster.until('nothing is left of it', () => {
      const isThere = getSnapshot(view(), 'default', 'monday') !== undefined;
      return !isThere && recordOf(cluster, kept) === undefined;
    });
  });
});
