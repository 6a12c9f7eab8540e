// Volumes of the class geo-replicated in one simulated zone: placement, provisioning, growth, standbys and deletion.

import { deepEqual, equal, match } from 'node:assert/strict';
import { SINGLE_WRITER } from '../../actors/kinds/pod/single-writer.ts';
import {
  sendScheduledSnapshot,
  STREAM_TYPE,
} from '../../actors/node/storage/geo/backup-snapshots.ts';
import { promote } from '../../actors/node/storage/geo/geo-access.ts';
import { GEO_CLASS, geoVolume, reservedBytes } from '../../actors/objects/storage/geo-volumes.ts';
import type { StoredVolume } from '../../actors/objects/storage/snapshot-store.ts';
import type { SkeinError } from '../../runtime/index.ts';
import { collect } from '../actors/node/storage/snapshot-store-contract.ts';
import { call, type ApiCall } from './api-client.ts';
import { raiseStage } from './stage.ts';
import { asStored } from '../stored-objects.ts';

const CORE = '/api/v1/namespaces/default';
const GIB = 1024 ** 3;
const accessModes = ['ReadWriteOnce'];

const claim = (name: string, storage = '1Gi') => ({
  metadata: { name },
  spec: { accessModes, storageClassName: GEO_CLASS, resources: { requests: { storage } } },
});

const pod = (name: string) => ({
  metadata: { name },
  spec: {
    terminationGracePeriodSeconds: 1,
    containers: [{ name: 'main', image: 'hello', command: ['serve'] }],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: name } }],
  },
});

/** Two machines, of which only the second supports the class. */
async function raise() {
  const stage = await raiseStage({ seed: 1, size: 2, geoVolumes: true }, (cluster) => {
    cluster.members()[0]!.machine.snapshots.faults.unsupported = 'install btrfs-progs';
  });
  const { cluster, create } = stage;
  const view = () => cluster.up()[0]!.life.peer.objects.view;
  const until = (holds: () => boolean) => stage.until(String(holds), holds, 60_000);
  await until(() => view().get('StorageClass', '', GEO_CLASS) !== undefined);
  const member = cluster.members()[1]!;
  const { snapshots } = member.machine;
  const settle = async <T>(promise: Promise<T>): Promise<T> => {
    let isDone = false;
    void promise.finally(() => (isDone = true));
    await until(() => isDone);
    return promise;
  };
  const store = () => snapshots.store(member.life!.host.clock);
  return {
    ...stage,
    view,
    until,
    member,
    snapshots,
    store,
    settle,
    ask: (asked: ApiCall) => settle(call(cluster, cluster.up()[0]!, asked)),
    inspect: async (id: string): Promise<StoredVolume | undefined> => {
      const stored = await settle(store().inspect(id));
      return stored.ok ? stored.value : undefined;
    },
    start: async (name: string, storage?: string): Promise<void> => {
      await create(`${CORE}/persistentvolumeclaims`, claim(name, storage));
      await create(`${CORE}/pods`, pod(name));
    },
    isRunning: (name: string) => view().get('Pod', 'default', name)?.status?.phase === 'Running',
    events: (reason: string): string =>
      view()
        .list('Event')
        .flatMap((event) => (event.reason === reason ? [event.message] : []))
        .join('\n'),
  };
}

describe('geo-replicated volumes in a simulated zone', () => {
  it('are made on a capable node with room for their spare space, grow, and go with their claim', async () => {
    const { view, until, member, snapshots, start, isRunning, events, ask, inspect, pass } =
      await raise();
    await start('db', '4Gi');
    await until(() => isRunning('db'));
    const { spec, metadata } = view().get('Pod', 'default', 'db')!;
    deepEqual([spec?.nodeName, metadata?.annotations?.[SINGLE_WRITER]], [member.name, 'true']);
    const [id = ''] = snapshots.volumes();
    deepEqual((await inspect(id))?.terms, [0]);

    await start('other', '3Gi');
    await until(() => events('FailedScheduling').includes('enough free storage'));
    match(events('FailedScheduling'), /cannot hold geo-replicated volumes \(install btrfs-progs\)/);

    const path = `${CORE}/persistentvolumeclaims/db`;
    const resize = (storage: string) => {
      const known = view().get('PersistentVolumeClaim', 'default', 'db')!;
      const body = { ...known, spec: { ...known.spec, resources: { requests: { storage } } } };
      return ask({ method: 'PUT', path, body });
    };
    await resize('6Gi');
    await pass(1_000);
    equal((await inspect(id))?.sizeBytes, reservedBytes(6 * GIB));
    await resize('7Gi');
    await until(() => events('VolumeResizeFailed') !== '');

    await ask({ method: 'DELETE', path: `${CORE}/pods/db` });
    await ask({ method: 'DELETE', path });
    await until(() => isRunning('other') && !snapshots.volumes().includes(id));
  });

  it('get a file but no tree as a standby, wait for their claim, and never start a pod empty', async () => {
    const stage = await raise();
    const { view, until, member, snapshots, create, start, events, ask, inspect, pass } = stage;
    for (const [id, reclaimPolicy] of [
      ['db', 'Delete'],
      ['spare', 'Retain'],
    ] as const) {
      const fields = { id, node: member.name, storage: '1Gi', className: GEO_CLASS, accessModes };
      const claimRef = { namespace: 'default', name: id };
      await create('/api/v1/persistentvolumes', geoVolume({ ...fields, reclaimPolicy, claimRef }));
    }
    await pass(10_000);
    deepEqual(snapshots.volumes(), ['db', 'spare']);
    await ask({ method: 'DELETE', path: '/api/v1/persistentvolumes/spare' });
    await until(() => view().list('PersistentVolume').length === 1);

    await start('db');
    await until(() => events('FailedMount').includes('no writable data'));
    deepEqual([snapshots.volumes(), (await inspect('db'))?.terms], [['db'], []]);
    await stage.settle(stage.store().createLive('db', 7));
    await until(() => stage.isRunning('db'));
  });

  it('lose their snapshots when a pod runs low on space, those of backups first, but not when unused', async () => {
    const { until, snapshots, store, settle, start, isRunning, events, ask, inspect, pass, view } =
      await raise();
    await start('db');
    await until(() => isRunning('db'));
    const [id = ''] = snapshots.volumes();
    const take = async (): Promise<void> => {
      for (const name of ['b-at-1', 'r-1']) await settle(store().takeSnapshot(id, 0, name));
    };
    const leftAfter = async (fraction: number) => {
      snapshots.write(store().livePath(id, 0), 1, { bytes: fraction * reservedBytes(GIB) });
      await pass(2_000);
      return (await inspect(id))?.snapshots;
    };
    await take();
    deepEqual(await leftAfter(0.8), ['b-at-1', 'r-1']);
    deepEqual(await leftAfter(0.07), ['r-1']);
    deepEqual(await leftAfter(0.07), []);
    match(events('SnapshotsDeleted'), /r-1/);
    await ask({ method: 'DELETE', path: `${CORE}/pods/db` });
    await until(() => view().list('Pod').length === 0);
    await take();
    deepEqual(await leftAfter(0.01), ['b-at-1', 'r-1']);
  });

  it('are skipped by a backup as a standby, but fail it if they have lost their data', async () => {
    const { store, settle } = await raise();
    const geo = { snapshots: store(), writableTerm: () => promote(store(), 'db', undefined) };
    const backUp = () =>
      settle(
        collect(
          sendScheduledSnapshot(geo, asStored({ metadata: { name: 'db' } }), 'b-at-2', 'b-at-1'),
        ).then(
          ([type]) => type,
          ({ code }: SkeinError) => code,
        ),
      );
    await settle(store().create('db', GIB));
    equal(await backUp(), 'not-found');
    await settle(store().createLive('db', 0));
    equal(await backUp(), STREAM_TYPE.full);
    await settle(store().takeSnapshot('db', 0, 'r-1'));
    await settle(store().removeLive('db', 0));
    equal(await backUp(), STREAM_TYPE.standby);
  });
});
