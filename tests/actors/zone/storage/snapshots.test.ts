// Snapshots: a driver is asked for them, their status says how far it is, and they go with what the driver has.

import assert from 'node:assert/strict';
import type { KubernetesObject } from '../../../../actors/kinds/kinds.ts';
import {
  CONTENT,
  getContent,
  getSnapshot,
  SNAPSHOT,
  SNAPSHOT_CLASS,
  type SnapshotContent,
  type VolumeSnapshot,
} from '../../../../actors/zone/storage/snapshots/snapshot-kinds.ts';
import { bound } from '../../../../actors/objects/storage/volume-claims.ts';
import { createStorageCluster, testClaim, type StorageCluster } from './storage-cluster.ts';

const DRIVER = 'disks.example.com';
const FINALIZER = 'snapshot.storage.kubernetes.io/volumesnapshotcontent-bound-protection';

const snapshotOf = (name: string, claim: string): VolumeSnapshot => ({
  metadata: { name, namespace: 'default', uid: `uid-${name}` },
  spec: { source: { persistentVolumeClaimName: claim } },
});

async function createDisks(seed: number): Promise<StorageCluster> {
  const cluster = await createStorageCluster(seed, ['one', 'two', 'three']);
  await cluster.until(
    'the kinds are there',
    () => cluster.eye().objects.view.kinds().stored(SNAPSHOT) !== undefined,
  );
  const claim = testClaim('data', '1Gi', { storageClassName: 'disks' });
  const both = bound(
    claim,
    {
      metadata: { name: 'pv', uid: 'pv' },
      spec: { csi: { driver: DRIVER, volumeHandle: 'handle' }, storageClassName: 'disks' },
    },
    0,
  );
  await cluster.create('PersistentVolume', both.volume);
  await cluster.create('PersistentVolumeClaim', both.claim);
  return cluster;
}

const addClass = (cluster: StorageCluster, deletionPolicy: string): Promise<void> => {
  const annotations = { 'snapshot.storage.kubernetes.io/is-default-class': 'true' };
  const metadata = { name: 'usual', uid: 'class', annotations };
  const object = { metadata, driver: DRIVER, deletionPolicy };
  return cluster.create(SNAPSHOT_CLASS, object);
};

/** What csi-snapshotter does beside a driver. */
const snapshotter = {
  take: ({ eye }: StorageCluster, name: string): void => {
    const status = {
      snapshotHandle: 'kept-1',
      creationTime: 1_767_225_600_000_000_000,
      restoreSize: 2 ** 30,
      readyToUse: true,
    };
    const object = { ...getContent(eye().objects.view, name), status } as KubernetesObject;
    void eye().objects.write([{ type: 'update', kind: CONTENT, object }]);
  },
  isToDelete: (content: SnapshotContent | undefined): boolean =>
    content?.metadata?.deletionTimestamp !== undefined &&
    content.metadata.annotations?.[
      'snapshot.storage.kubernetes.io/volumesnapshot-being-deleted'
    ] === 'yes',
};

describe('volume snapshots', () => {
  it('are taken by the driver of the claim, and their status says so', async () => {
    const cluster = await createDisks(1);
    const view = () => cluster.eye().objects.view;
    await cluster.create(SNAPSHOT, snapshotOf('monday', 'data'));
    const status = () => getSnapshot(view(), 'default', 'monday')?.status;
    await cluster.until('it says what is missing', () => status()?.error !== undefined);
    assert.match(status()!.error!.message!, /no default VolumeSnapshotClass for the driver disks/);
    await addClass(cluster, 'Delete');
    const content = () => getContent(view(), 'snapcontent-uid-monday');
    await cluster.until('the driver is asked', () => content() !== undefined);
    assert.deepEqual(
      [content()!.spec.source, content()!.spec.driver, content()!.metadata?.finalizers],
      [{ volumeHandle: 'handle' }, DRIVER, [FINALIZER]],
    );
    snapshotter.take(cluster, 'snapcontent-uid-monday');
    await cluster.until('it is ready', () => status()?.readyToUse === true);
    assert.deepEqual(status(), {
      boundVolumeSnapshotContentName: 'snapcontent-uid-monday',
      readyToUse: true,
      creationTime: '2026-01-01T00:00:00Z',
      restoreSize: '1Gi',
    });

    // Deletion needs no class: it may have gone before.
    const [found] = view().list(SNAPSHOT_CLASS);
    void cluster.eye().objects.write([{ type: 'delete', kind: SNAPSHOT_CLASS, object: found! }]);
    await cluster.change(SNAPSHOT, 'monday', (snapshot) => ({
      ...snapshot,
      metadata: { ...snapshot.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' },
    }));
    await cluster.until('the driver is to delete it', () => snapshotter.isToDelete(content()));
    assert.ok(getSnapshot(view(), 'default', 'monday') !== undefined, 'it stays until then');
    const object = content() as unknown as KubernetesObject;
    void cluster.eye().objects.write([{ type: 'delete', kind: CONTENT, object }]);
    await cluster.until(
      'it has gone',
      () => getSnapshot(view(), 'default', 'monday') === undefined,
    );
  });

  it('leave their data behind under the policy Retain', async () => {
    const cluster = await createDisks(1);
    const { view } = cluster.eye().objects;
    const content = () => getContent(view, 'snapcontent-uid-monday');
    await addClass(cluster, 'Retain');
    await cluster.create(SNAPSHOT, snapshotOf('monday', 'data'));
    await cluster.until('the driver is asked', () => content() !== undefined);
    await cluster.change(SNAPSHOT, 'monday', (snapshot) => ({
      ...snapshot,
      metadata: { ...snapshot.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' },
    }));
    await cluster.until('it has gone', () => getSnapshot(view, 'default', 'monday') === undefined);
    assert.equal(content()!.metadata?.deletionTimestamp, undefined);
  });

  it('of volumes without a driver say why there are none', async () => {
    const cluster = await createDisks(2);
    await addClass(cluster, 'Retain');
    await cluster.create('PersistentVolumeClaim', testClaim('new'));
    await cluster.create(SNAPSHOT, snapshotOf('early', 'new'));
    const error = () =>
      getSnapshot(cluster.eye().objects.view, 'default', 'early')?.status?.error?.message;
    await cluster.until('it says why', () => error() !== undefined);
    assert.equal(error(), 'persistentvolumeclaim "new" is not bound to a volume');
  });
});
