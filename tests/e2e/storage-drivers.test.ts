// A real peer and a CSI driver: a claim gets its volume, a pod writes to it, and everything is cleaned up although the
// peer was killed meanwhile.

import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { PersistentVolume, PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.d.ts';
import type { VolumeAttachment } from 'kubernetes-types/storage/v1.d.ts';
import type { ApiList } from '../../cli/client/watch.ts';
import { mountsBelow } from '../../actors/node/containers/volumes/disk/mount-table.ts';
import { needsMounts } from '../actors/node/containers/volumes/disk-harness.ts';
import { createDriverStore } from '../storage-driver/driver-store.ts';
import { startDriver, type RunningDriver } from '../storage-driver/driver-server.ts';
import { startSidecars, type Sidecars } from '../storage-driver/sidecars.ts';
import { createSmallZone, type SmallZone } from './small-zone.ts';
import { eventually } from '../until.ts';

const DRIVER = 'test.skein.dev';
const CORE = '/api/v1/namespaces/default';
const STORAGE = '/apis/storage.k8s.io/v1';

describe('a storage driver at a real peer', function () {
  let zone: SmallZone;
  let directory: string;
  let driver: RunningDriver;
  let sidecars: Sidecars;

  before(async function () {
    needsMounts(this);
    directory = mkdtempSync(join(tmpdir(), 'skein-driver-'));
    // The users that pods run as must be able to traverse the directory.
    chmodSync(directory, 0o755);
    const registry = join(directory, 'plugins_registry');
    const store = createDriverStore(join(directory, 'store'));
    const machine = { name: DRIVER, store, nodeId: 'machine-1', nodeIds: ['machine-1'] };
    driver = await startDriver(machine, join(directory, 'csi.sock'), registry);
    sidecars = startSidecars(DRIVER, driver.socket);
    zone = createSmallZone();
    await zone.start('one', [`--device-drivers=${registry}`]);
  });
  after(async () => {
    await zone?.end();
    sidecars?.close();
    driver?.stop();
    if (directory === undefined) return;
    assert.deepEqual(await mountsBelow(directory), []);
    rmSync(directory, { recursive: true });
  });

  const get = <T>(path: string): Promise<T> => zone.at('one').json<T>({ path });
  /** Until it is done: a busy peer may not answer in time. */
  const insist = (act: () => Promise<unknown>, done: RegExp): Promise<boolean> =>
    eventually(
      () =>
        act().then(
          () => true,
          (error: Error) => done.test(error.message) || Promise.reject(error),
        ),
      (isDone) => isDone,
    );
  const post = (path: string, body: object): Promise<boolean> =>
    insist(() => zone.at('one').json({ method: 'POST', path, body }), /already exists/);
  const claim = () => get<PersistentVolumeClaim>(`${CORE}/persistentvolumeclaims/data`);

  it('gives a pod its volume, and gets it back', async () => {
    await post(`${STORAGE}/csidrivers`, { metadata: { name: DRIVER }, spec: {} });
    await post(`${STORAGE}/storageclasses`, {
      metadata: { name: 'disks' },
      provisioner: DRIVER,
      volumeBindingMode: 'WaitForFirstConsumer',
    });
    await post(`${CORE}/persistentvolumeclaims`, {
      metadata: { name: 'data' },
      spec: {
        accessModes: ['ReadWriteOnce'],
        storageClassName: 'disks',
        resources: { requests: { storage: '1Mi' } },
      },
    });
    const command = ['sh', '-c', 'echo kept > $SKEIN_ROOT/data/file; exec sleep 1000'];
    const volumeMounts = [{ name: 'data', mountPath: '/data' }];
    await post(`${CORE}/pods`, {
      metadata: { name: 'writer' },
      spec: {
        terminationGracePeriodSeconds: 1,
        containers: [{ name: 'main', image: 'none', command, volumeMounts }],
        volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
      },
    });

    const asked = 'volume.kubernetes.io/storage-provisioner';
    const open = await eventually(
      claim,
      ({ metadata }) => metadata?.annotations?.[asked] === DRIVER,
    );
    const volume = await sidecars.provision(open);
    await post('/api/v1/persistentvolumes', volume);

    const attachments = () => get<ApiList<VolumeAttachment>>(`${STORAGE}/volumeattachments`);
    const wanted = await eventually(attachments, ({ items }) => items.length === 1);
    const { status } = await sidecars.attach(wanted.items[0]!, volume, 'machine-1');
    const path = `${STORAGE}/volumeattachments/${wanted.items[0]!.metadata?.name}`;
    await insist(async () => {
      const body = { ...(await get<VolumeAttachment>(path)), status };
      await zone.at('one').json({ method: 'PUT', path: `${path}/status`, body });
    }, /^$/);
    const file = join(directory, 'store', 'volume-1', 'file');
    // The shell creates the file before it writes to it.
    await eventually(
      () => Promise.resolve(existsSync(file) ? readFileSync(file, 'utf8') : ''),
      (text) => text === 'kept\n',
    );
    const pod = await get<Pod>(`${CORE}/pods/writer`);
    assert.equal(pod.metadata?.annotations?.['skein.dev/single-writer'], 'true');

    await zone.kill('one');
    await zone.start('one', [`--device-drivers=${join(directory, 'plugins_registry')}`]);
    const end = { method: 'DELETE', path: `${CORE}/pods/writer` } as const;
    await insist(() => zone.at('one').json(end), /not found/);
    await eventually(attachments, ({ items }) => items.length === 0);
    const undone = driver.calls.filter((call) => call.startsWith('NodeUn'));
    assert.deepEqual(
      [...new Set(undone)],
      ['NodeUnpublishVolume volume-1', 'NodeUnstageVolume volume-1'],
    );
    await sidecars.detach(volume, 'machine-1');
    const { metadata } = await get<PersistentVolume>(
      `/api/v1/persistentvolumes/${volume.metadata?.name}`,
    );
    assert.equal(metadata?.annotations?.['skein.dev/mounted-on'], undefined);
  });
});
