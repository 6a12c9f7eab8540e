// Volumes of a driver at one node: registered, attached, staged once, published to each pod, and all of it undone.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { PersistentVolumeClaim, Volume } from 'kubernetes-types/core/v1.d.ts';
import type { CSIDriverSpec } from 'kubernetes-types/storage/v1.d.ts';
import { openCsiDirectory } from '../../../../../actors/node/storage/csi/csi-directory.ts';
import { createCsiNode } from '../../../../../actors/node/storage/csi/csi-node.ts';
import { createCsiVolumes } from '../../../../../actors/node/storage/csi/csi-volumes.ts';
import { createMachineRecordsFile } from '../../../../../actors/node/containers/machine-records-file.ts';
import {
  createAttachedVolumes,
  type AttachmentRecord,
  type AttachedVolumes,
} from '../../../../../actors/node/containers/volumes/attached-volumes.ts';
import { mountsBelow } from '../../../../../actors/node/containers/volumes/disk/mount-table.ts';
import { createVolumeHolding } from '../../../../../actors/node/containers/volumes/volume-holding.ts';
import { planVolume } from '../../../../../actors/node/containers/volumes/volume-plan.ts';
import type { KindName, ObjectTypes, Stored } from '../../../../../actors/kinds/kinds.ts';
import type { Objects } from '../../../../../actors/objects/objects.ts';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import { attachmentName } from '../../../../../actors/objects/storage/volume-attachments.ts';
import { bound } from '../../../../../actors/objects/storage/volume-claims.ts';
import {
  createSystemClock,
  createSystemRandom,
  ok,
  type Result,
} from '../../../../../runtime/index.ts';
import { createDriverStore, type DriverStore } from '../../../../storage-driver/driver-store.ts';
import { startDriver, type RunningDriver } from '../../../../storage-driver/driver-server.ts';
import { startSidecars, type Sidecars } from '../../../../storage-driver/sidecars.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';
import { valueOf } from '../../containers/driver-compliance.ts';
import { needsMounts } from '../../containers/volumes/disk-harness.ts';
import { skipBecause } from '../../../../skip-because.ts';
import { until } from '../../../../until.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';

const DRIVER = 'test.skein.dev';
const NODE = 'n1';

const podOf = (name: string, source: Partial<Volume>): Stored<'Pod'> => ({
  metadata: { name, namespace: 'default', uid: `uid-${name}` },
  spec: { nodeName: NODE, containers: [], volumes: [{ name: 'data', ...source }] },
});
const claiming = (name: string, claimName = 'data'): Stored<'Pod'> =>
  podOf(name, { persistentVolumeClaim: { claimName } });

describe('volumes of storage drivers', () => {
  let directory: string;
  let registry: string;
  let objects: Objects;
  let store: DriverStore;
  let driver: RunningDriver;
  let sidecars: Sidecars;
  let brought: AttachedVolumes;

  const create = async <K extends KindName>(kind: K, object: ObjectTypes[K]): Promise<void> => {
    const written = await objects.write([{ type: 'create', kind, object } as never]);
    assert.ok(written.ok, written.ok ? '' : written.error.message);
  };
  const change = async <K extends KindName>(kind: K, object: ObjectTypes[K]): Promise<void> => {
    const written = await objects.write([{ type: 'update', kind, object } as never]);
    assert.ok(written.ok, written.ok ? '' : written.error.message);
  };
  const begin = async (): Promise<void> => {
    const machine = {
      name: DRIVER,
      store,
      nodeId: 'machine-1',
      nodeIds: ['machine-1', 'machine-2'],
      volumeLimit: 7,
      topology: { 'example.com/rack': 'r1' },
    };
    driver = await startDriver(machine, join(directory, 'plugins', DRIVER, 'csi.sock'), registry);
    sidecars = startSidecars(DRIVER, driver.socket);
  };
  const open = (): AttachedVolumes => {
    const [clock, random] = [createSystemClock(), createSystemRandom()];
    const log = createRingLogger(clock);
    const found = openCsiDirectory(registry, clock, log);
    const register = createCsiNode({ nodeName: NODE, objects, clock, random });
    const bringer = createCsiVolumes({
      nodeName: NODE,
      objects,
      drivers: found.open(register),
      directories: found.directories,
      holding: createVolumeHolding({ nodeName: NODE, objects, clock }),
      tokensFor: (_pod, desiredItems) =>
        Promise.resolve(ok(desiredItems.map((one) => one.audience).join())),
    });
    const records = createMachineRecordsFile<AttachmentRecord>(
      join(directory, 'kept.json'),
      'volumes',
      log,
    );
    return createAttachedVolumes([bringer], records);
  };
  const describeDriver = (spec: CSIDriverSpec): Promise<void> =>
    create('CSIDriver', { metadata: { name: DRIVER }, spec });
  /** A claim with a volume of the driver, bound as the zone does it. */
  const claimed = async (change: Partial<PersistentVolumeClaim['spec']> = {}): Promise<void> => {
    const claim: PersistentVolumeClaim = {
      metadata: { name: 'data', namespace: 'default', uid: 'claim' },
      spec: {
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: '1Mi' } },
        ...change,
      },
    };
    const both = bound(claim, await sidecars.provision(claim), 0);
    await create('PersistentVolumeClaim', both.claim);
    await create('PersistentVolume', both.volume);
  };
  const volume = () => objects.view.get('PersistentVolume', '', 'pvc-claim')!;
  const attached = async (): Promise<void> => {
    const name = attachmentName(volume(), NODE);
    const source = { persistentVolumeName: 'pvc-claim' };
    const spec = { attacher: DRIVER, nodeName: NODE, source };
    const made = { metadata: { name, uid: 'first' }, spec };
    await create('VolumeAttachment', await sidecars.attach(made, volume(), 'machine-1'));
  };
  const use = async (pod: Stored<'Pod'>): Promise<Result<string>> => {
    const sources = { objects: objects.view, nodeName: NODE, attached: brought };
    const plan = planVolume(pod, pod.spec!.volumes![0]!, sources);
    if (!plan.ok) return plan;
    assert.equal(plan.value.type, 'brought');
    const place = plan.value.type === 'brought' && (await brought.open(plan.value));
    return place !== false && place.ok ? ok(place.value.path) : (place as Result<string>);
  };
  const refusal = async (pod: Stored<'Pod'>): Promise<string> => {
    const used = await use(pod);
    return used.ok ? 'none' : used.error.message;
  };
  const registered = async (): Promise<void> => {
    // The node looks for drivers each second.
    await until('the driver is registered', () => driver.registrations.length > 0);
  };

  before(function () {
    needsMounts(this);
  });
  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'skein-csi-'));
    registry = join(directory, 'plugins_registry');
    objects = createObjects(createMemoryStore());
    store = createDriverStore(join(directory, 'store'));
    await create('Node', {
      metadata: { name: NODE },
      status: { conditions: [{ type: 'Ready', status: 'True' }] },
    });
    await begin();
    brought = open();
  });
  afterEach(async () => {
    brought.close();
    sidecars.close();
    driver.stop();
    assert.deepEqual(await mountsBelow(directory), []);
    rmSync(directory, { recursive: true });
  });

  it('are staged once, published to each pod, and leave nothing behind', async () => {
    await registered();
    assert.deepEqual(driver.registrations, [{ pluginRegistered: true, error: '' }]);
    const [told] = objects.view.get('CSINode', '', NODE)!.spec.drivers;
    assert.deepEqual(
      [told!.name, told!.nodeID, told!.topologyKeys, told!.allocatable],
      [DRIVER, 'machine-1', ['example.com/rack'], { count: 7 }],
    );
    assert.equal(objects.view.get('Node', '', NODE)!.metadata.labels!['example.com/rack'], 'r1');

    await claimed();
    assert.match(await refusal(claiming('a')), /not attached to node n1 yet/);
    await attached();
    const [one, two] = [await use(claiming('a')), await use(claiming('b'))].map(valueOf);
    writeFileSync(join(one!, 'file'), 'shared');
    assert.equal(readFileSync(join(two!, 'file'), 'utf8'), 'shared');
    assert.equal(volume().metadata.annotations!['skein.dev/mounted-on'], NODE);
    const { publishContext } = driver.requests.get('NodePublishVolume') as {
      readonly publishContext: object;
    };
    assert.deepEqual({ ...publishContext }, { attachedTo: 'machine-1' });
    valueOf(await brought.release('uid-a'));
    assert.equal(readFileSync(join(two!, 'file'), 'utf8'), 'shared', 'the other keeps its mount');
    valueOf(await brought.release('uid-b'));
    assert.deepEqual(
      driver.calls.filter((call) => call.startsWith('Node')).map((call) => call.split(' ')[0]),
      [
        'NodeStageVolume',
        'NodePublishVolume',
        'NodePublishVolume',
        'NodeUnpublishVolume',
        'NodeUnpublishVolume',
        'NodeUnstageVolume',
      ],
    );
    assert.equal(volume().metadata.annotations!['skein.dev/mounted-on'], undefined);
    // A driver has these mounted, and would not see others in their place.
    for (const place of ['pods', 'plugins/kubernetes.io/csi']) {
      assert.deepEqual(readdirSync(join(directory, place)), []);
    }
    assert.equal(readFileSync(join(store.volumes.get('volume-1')!.path, 'file'), 'utf8'), 'shared');
  });

  it('are there although another driver never answers', async () => {
    brought.close();
    driver.stop();
    sidecars.close();
    rmSync(registry, { recursive: true });
    mkdirSync(registry);
    const silent = createServer();
    silent.listen(join(registry, 'silent.sock'));
    const asked = once(silent, 'connection') as Promise<[Socket]>;
    brought = open();
    const [question] = await asked;
    let isGivenUp = false;
    question.on('close', () => (isGivenUp = true)).resume();
    await begin();
    await registered();
    assert.ok(!isGivenUp);
    silent.close();
    question.destroy();
  });

  it('are undone by the next run of the peer, whatever failed in the last one', async () => {
    await describeDriver({ attachRequired: false });
    await claimed();
    await registered();
    driver.broken.add('NodePublishVolume');
    assert.match(await refusal(claiming('a')), /NodePublishVolume is broken/);
    brought.close();
    // The driver was replaced meanwhile, too.
    sidecars.close();
    driver.stop();
    await begin();
    brought = open();
    assert.deepEqual(valueOf(await brought.pods()), ['uid-a']);
    await registered();
    await until('the volume is released', async () => (await brought.release('uid-a')).ok);
    assert.deepEqual(driver.calls, ['NodeUnpublishVolume volume-1', 'NodeUnstageVolume volume-1']);
  });

  it('wait for a lost node until a user declares its machine off', async () => {
    await describeDriver({ attachRequired: false });
    await claimed();
    await registered();
    const annotations = { ...volume().metadata.annotations, 'skein.dev/mounted-on': 'n2' };
    await change('PersistentVolume', {
      ...volume(),
      metadata: { ...volume().metadata, annotations },
    });
    const lost = { conditions: [{ type: 'Ready', status: 'Unknown' }] };
    await create('Node', { metadata: { name: 'n2' }, status: lost });
    assert.match(
      await refusal(claiming('a')),
      /still mounted on node n2, which is unreachable.*kubectl taint nodes n2 node.kubernetes.io\/out-of-service/,
    );
    assert.deepEqual(
      driver.calls.filter((call) => call.startsWith('Node')),
      [],
    );
    const node = objects.view.get('Node', '', 'n2')!;
    const taints = [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }];
    await change('Node', { ...node, spec: { taints } });
    valueOf(await use(claiming('a')));
    assert.equal(volume().metadata.annotations!['skein.dev/mounted-on'], NODE);
    valueOf(await brought.release('uid-a'));
  });

  it('grow while pods use them, and the claim says so', async () => {
    await describeDriver({ attachRequired: false });
    await claimed();
    await registered();
    const pod = claiming('a');
    valueOf(await use(pod));
    const claim = objects.view.get('PersistentVolumeClaim', 'default', 'data')!;
    const resources = { requests: { storage: '3Mi' } };
    const larger = await sidecars.expand(volume(), {
      ...claim,
      spec: { ...claim.spec, resources },
    });
    await change('PersistentVolume', larger.volume);
    await change('PersistentVolumeClaim', larger.claim);
    const sources = { objects: objects.view, nodeName: NODE, attached: brought };
    const plan = valueOf(planVolume(pod, pod.spec!.volumes![0]!, sources));
    for (let twice = 0; twice < 2; twice++) {
      valueOf(await brought.refresh(plan as Parameters<AttachedVolumes['refresh']>[0]));
    }
    assert.deepEqual(
      driver.calls.filter((call) => call.startsWith('NodeExpand')),
      ['NodeExpandVolume volume-1'],
    );
    const { status } = objects.view.get('PersistentVolumeClaim', 'default', 'data')!;
    assert.deepEqual([status?.capacity, status?.conditions], [{ storage: '3Mi' }, []]);
    valueOf(await brought.release('uid-a'));
  });

  it('are devices for pods that ask for them', async function () {
    await describeDriver({ attachRequired: false });
    await claimed({ volumeMode: 'Block' });
    await registered();
    const used = await use(claiming('a'));
    const isWithout = !used.ok && /losetup/.test(used.error.message);
    skipBecause(this, 'loop device', isWithout ? used.error.message : undefined);
    const path = valueOf(used);
    writeFileSync(path, 'raw', { flag: 'r+' });
    valueOf(await brought.release('uid-a'));
    const image = readFileSync(store.volumes.get('volume-1')!.path);
    assert.equal(image.subarray(0, 3).toString(), 'raw');
  });

  it('can be ephemeral for a single pod, and their driver gets the pod’s information', async () => {
    const source = { csi: { driver: DRIVER, volumeAttributes: { size: 's' } } };
    assert.match(await refusal(podOf('a', source)), /does not support ephemeral inline volumes/);
    await describeDriver({
      podInfoOnMount: true,
      volumeLifecycleModes: ['Ephemeral'],
      tokenRequests: [{ audience: 'vault' }],
    });
    await create('Secret', {
      metadata: { name: 'key', namespace: 'default' },
      data: { word: Buffer.from('open').toString('base64') },
    });
    await registered();
    const nodePublishSecretRef = { name: 'key' };
    const pod = podOf('a', { csi: { ...source.csi, nodePublishSecretRef } });
    writeFileSync(join(valueOf(await use(pod)), 'file'), '');
    const { volumeContext, secrets } = driver.requests.get('NodePublishVolume') as {
      readonly volumeContext: Readonly<Record<string, string>>;
      readonly secrets: object;
    };
    assert.deepEqual(
      { ...volumeContext },
      {
        size: 's',
        'csi.storage.k8s.io/pod.name': 'a',
        'csi.storage.k8s.io/pod.namespace': 'default',
        'csi.storage.k8s.io/pod.uid': 'uid-a',
        'csi.storage.k8s.io/serviceAccount.name': '',
        'csi.storage.k8s.io/ephemeral': 'true',
        'csi.storage.k8s.io/serviceAccount.tokens': 'vault',
      },
    );
    assert.deepEqual({ ...secrets }, { word: 'open' });
    assert.ok(!readFileSync(join(directory, 'kept.json'), 'utf8').includes('open'));
    valueOf(await brought.release('uid-a'));
    assert.equal(store.volumes.size, 0);
  });
});
