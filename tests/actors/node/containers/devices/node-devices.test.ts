// A pod gets its devices from their driver, over the driver's socket, and gives them back.

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ResourceClaim } from '../../../../../actors/kinds/resource/device-kinds.ts';
import { createMachineRecordsFile } from '../../../../../actors/node/containers/machine-records-file.ts';
import { createNodeDevices } from '../../../../../actors/node/containers/devices/node-devices.ts';
import type { NodeDevices } from '../../../../../actors/node/containers/devices/node-devices.ts';
import { openPluginDirectory } from '../../../../../actors/node/containers/devices/plugins/plugin-directory.ts';
import type { Objects } from '../../../../../actors/objects/objects.ts';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import { createSystemClock } from '../../../../../runtime/index.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';
import { valueOf } from '../driver-compliance.ts';
import { startFakeDriver, type FakeDriver } from './fake-driver.ts';
import { until } from '../../../../until.ts';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';

const NAME = 'gpu.example.com';

const claimOf = (name: string, device: string, podUid: string): ResourceClaim => ({
  metadata: { name, namespace: 'default', uid: `uid-${name}` },
  spec: { devices: {} },
  status: {
    allocation: {
      devices: { results: [{ request: 'gpu', driver: NAME, pool: 'n1', device }] },
    },
    reservedFor: [{ resource: 'pods', name: 'p', uid: podUid }],
  },
});

const podOf = (name: string, claim: string): Stored<'Pod'> => {
  // The published declarations are older.
  const entry = { name: 'gpu', resourceClaimName: claim };
  return {
    metadata: { name, namespace: 'default', uid: `uid-${name}` },
    spec: {
      nodeName: 'n1',
      containers: [
        { name: 'user', image: 'x', resources: { claims: [{ name: 'gpu' }] } },
        { name: 'other', image: 'x' },
      ],
      resourceClaims: [entry],
    },
  };
};

describe('the devices of a node', () => {
  let directory: string;
  let objects: Objects;
  let devices: NodeDevices;
  let driver: FakeDriver | undefined;

  const startDriver = async (): Promise<void> => {
    driver = await startFakeDriver({
      name: NAME,
      node: 'n1',
      devices: ['gpu-0', 'gpu-1'],
      registry: join(directory, 'registry'),
      cdi: join(directory, 'cdi'),
      publish: async (object) => {
        if (objects.view.list('ResourceSlice').length > 0) return;
        await objects.write([{ type: 'create', kind: 'ResourceSlice', object }]);
      },
      claim: async (namespace, name) => objects.view.get('ResourceClaim', namespace, name),
    });
  };
  const openDevices = (): NodeDevices => {
    const clock = createSystemClock();
    const log = createRingLogger(clock);
    return createNodeDevices({
      objects: objects.view,
      records: createMachineRecordsFile(join(directory, 'claims.json'), 'claims', log),
      plugins: openPluginDirectory(join(directory, 'registry'), clock, log),
      canGive: (pod) => pod.metadata?.labels?.['runs'] !== 'as-process',
    });
  };
  /** As the pod's actor does: again, until the driver is there. */
  const prepared = async (pod: Stored<'Pod'>): Promise<void> => {
    await until('the devices are prepared', async () => (await devices.prepare(pod)).ok);
  };
  const create = async (claim: ResourceClaim): Promise<void> => {
    const written = await objects.write([{ type: 'create', kind: 'ResourceClaim', object: claim }]);
    assert.ok(written.ok);
  };

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'skein-devices-'));
    objects = createObjects(createMemoryStore());
    devices = openDevices();
  });

  afterEach(async () => {
    devices.close();
    await driver?.stop();
    driver = undefined;
    await rm(directory, { recursive: true });
  });

  it('are passed by CDI name to the containers that claim them, once the driver is registered', async () => {
    await create(claimOf('one', 'gpu-0', 'uid-p'));
    const pod = podOf('p', 'one');
    const early = await devices.prepare(pod);
    assert.match(early.ok ? '' : early.error.message, /gpu\.example\.com is not registered/);
    assert.deepEqual(await devices.pods(), { ok: true, value: [] }, 'the pod may go at once');
    await startDriver();
    await prepared(pod);
    const [user, other] = pod.spec!.containers;
    assert.deepEqual(valueOf(await devices.editsFor(pod, user!)), [
      { devices: [`${NAME}/device=gpu-0`] },
    ]);
    assert.deepEqual(valueOf(await devices.editsFor(pod, other!)), []);
    assert.equal(objects.view.list('ResourceSlice')[0]?.spec?.devices?.length, 2);
    assert.ok((await devices.release('uid-p')).ok);
    assert.ok((await devices.release('uid-p')).ok);
    assert.deepEqual(driver?.calls, ['prepare one', 'unprepare one']);
  });

  it('are unprepared by a restarted peer, although the claim is gone', async () => {
    await startDriver();
    await create(claimOf('one', 'gpu-0', 'uid-p'));
    await prepared(podOf('p', 'one'));
    devices.close();
    const claim = objects.view.get('ResourceClaim', 'default', 'one')!;
    await objects.write([{ type: 'delete', kind: 'ResourceClaim', object: claim }]);
    devices = openDevices();
    assert.deepEqual(await devices.pods(), { ok: true, value: ['uid-p'] });
    await until('the devices are released', async () => (await devices.release('uid-p')).ok);
    assert.deepEqual(driver?.calls, ['prepare one', 'unprepare one']);
    assert.deepEqual(await devices.pods(), { ok: true, value: [] });
  });

  it('go to the next claim only after they were unprepared for the last one', async () => {
    await startDriver();
    await create(claimOf('one', 'gpu-0', 'uid-p'));
    await create(claimOf('two', 'gpu-0', 'uid-q'));
    await prepared(podOf('p', 'one'));
    const early = await devices.prepare(podOf('q', 'two'));
    assert.match(early.ok ? '' : early.error.message, /released from resourceclaim "one"/);
    await devices.release('uid-p');
    await prepared(podOf('q', 'two'));
    assert.deepEqual(driver?.calls, ['prepare one', 'unprepare one', 'prepare two']);
  });

  it('are refused to pods that run as processes', async () => {
    const pod = podOf('p', 'one');
    const labelled = { ...pod, metadata: { ...pod.metadata, labels: { runs: 'as-process' } } };
    const refused = await devices.prepare(labelled);
    assert.match(refused.ok ? '' : refused.error.message, /run as processes cannot use devices/);
  });
});
