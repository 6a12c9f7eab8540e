// Device plugins register over real sockets, and their devices go to one container at a time, also across a restart.

import assert from 'node:assert/strict';
import { existsSync, lstatSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Container } from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import {
  createPluginDevices,
  type PluginDevices,
} from '../../../../../actors/node/containers/devices/extended/plugin-devices.ts';
import { registrationServer } from '../../../../../actors/node/containers/devices/extended/registration-server.ts';
import { createMachineRecordsFile } from '../../../../../actors/node/containers/machine-records-file.ts';
import { reportedNode } from '../../../../../actors/node/containers/node-status/node-report.ts';
import { createSystemClock } from '../../../../../runtime/index.ts';
import { asStored } from '../../../../stored-objects.ts';
import { eventually } from '../../../../until.ts';
import { valueOf } from '../driver-compliance.ts';
import { RESOURCE, startFakePlugin, type FakePlugin } from './fake-plugin.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';

const asking = (name: string, count: number, more: Partial<Container> = {}): Container => ({
  name,
  resources: { limits: { [RESOURCE]: String(count) } },
  ...more,
});
const podOf = (
  uid: string,
  containers: Container[],
  initContainers: Container[] = [],
): Stored<'Pod'> =>
  asStored({ metadata: { name: uid, uid }, spec: { containers, initContainers } });

describe('the devices of a device plugin', () => {
  const clock = createSystemClock();
  let directory: string;
  let devices: PluginDevices;
  let plugin: FakePlugin;
  let log = createRingLogger(clock);

  const open = (): PluginDevices =>
    createPluginDevices({
      openPlugins: registrationServer(directory, log),
      records: createMachineRecordsFile(join(directory, 'records.json'), 'resources', log),
      canGive: ({ metadata }) => metadata.name !== 'process',
      clock,
    });
  const untilSocket = (isThere: boolean): Promise<unknown> =>
    eventually(
      async () => existsSync(join(directory, 'kubelet.sock')),
      (found) => found === isThere,
    );
  const untilOffered = (capacity: number, allocatable: number): Promise<unknown> =>
    eventually(
      async () =>
        reportedNode(
          asStored({}),
          { pressures: undefined, images: undefined, devices: devices.counts() },
          0,
        ) as Stored<'Node'>,
      ({ status }) =>
        status?.capacity?.[RESOURCE] === String(capacity) &&
        status.allocatable?.[RESOURCE] === String(allocatable),
    );
  const startPlugin = async (): Promise<void> => {
    await untilSocket(true);
    plugin = await startFakePlugin(directory);
    await untilOffered(3, 3);
  };
  const cardsOf = async (pod: Stored<'Pod'>, name: string): Promise<string | undefined> =>
    valueOf(await devices.editsFor(pod, { name }))[0]?.environment?.['CARDS'];
  const refusalOf = async (pod: Stored<'Pod'>): Promise<string> => {
    const prepared = await devices.prepare(pod);
    return prepared.ok ? '' : prepared.error.message;
  };

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'skein-plugins-'));
    log = createRingLogger(clock);
    devices = open();
    await startPlugin();
  });
  afterEach(() => {
    devices.close();
    plugin.stop();
    rmSync(directory, { recursive: true, force: true });
  });

  it("go to one pod at a time, by the plugin's preference, and only while they are healthy", async () => {
    const [first, second] = [
      podOf('first', [asking('main', 1), { name: 'other' }]),
      podOf('second', [asking('main', 2)]),
    ];
    valueOf(await devices.prepare(first));
    assert.deepEqual(
      [await cardsOf(first, 'main'), await cardsOf(first, 'other'), plugin.starts],
      ['c', undefined, ['c']],
    );
    plugin.setHealth('a', 'Unhealthy');
    await untilOffered(3, 2);
    assert.match(await refusalOf(second), /needs 2, but 1 are healthy and free/);
    valueOf(await devices.release('first'));
    valueOf(await devices.prepare(second));
    assert.equal(await cardsOf(second, 'main'), 'b,c');
    assert.match(await refusalOf(podOf('process', [asking('main', 1)])), /run as processes/);
  });

  it('pass from an init container to the next, but not from a sidecar', async () => {
    const pod = podOf(
      'app',
      [asking('main', 2)],
      [asking('init', 3), asking('side', 1, { restartPolicy: 'Always' })],
    );
    valueOf(await devices.prepare(pod));
    assert.deepEqual(
      await Promise.all(['init', 'side', 'main'].map((name) => cardsOf(pod, name))),
      ['a,b,c', 'a', 'b,c'],
    );
  });

  it('stay with their pod through a restart, and no new pod starts until the plugin is back', async () => {
    const [first, second] = [
      podOf('first', [asking('main', 1)]),
      podOf('second', [asking('main', 1)]),
    ];
    valueOf(await devices.prepare(first));
    plugin.stop();
    await untilOffered(0, 0);
    devices.close();
    await untilSocket(false);
    devices = open();
    valueOf(await devices.prepare(first, true));
    assert.equal(await cardsOf(first, 'main'), 'c');
    assert.match(await refusalOf(second), /plugin is not registered/);
    await startPlugin();
    valueOf(await devices.prepare(second));
    assert.equal(await cardsOf(second, 'main'), 'b');
  });

  it('are replaced in a new sandbox if they have become unhealthy', async () => {
    const pod = podOf('app', [asking('main', 1)]);
    valueOf(await devices.prepare(pod));
    plugin.setHealth('c', 'Unhealthy');
    await untilOffered(3, 2);
    valueOf(await devices.prepare(pod, true));
    assert.equal(await cardsOf(pod, 'main'), 'c');
    valueOf(await devices.prepare(pod));
    assert.equal(await cardsOf(pod, 'main'), 'b');
  });

  it('are not registered under a name of Kubernetes, another version, or a path', async () => {
    plugin.stop();
    for (const over of [
      { resourceName: 'memory' },
      { resourceName: 'kubernetes.io/gpu' },
      { version: 'v1alpha' },
      { endpoint: '../other.sock' },
    ]) {
      await assert.rejects(startFakePlugin(directory, over), new RegExp(Object.values(over)[0]!));
    }
  });

  it('stay with a kubelet, even one that is stopped', async () => {
    devices.close();
    await untilSocket(false);
    const path = join(directory, 'kubelet.sock');
    rmSync(path);
    writeFileSync(path, '');
    devices = open();
    await eventually(
      async () => JSON.stringify(log.lines()),
      (text) => text.includes('belongs to a kubelet'),
    );
    assert.ok(lstatSync(path).isFile());
  });

  it('stay with the peer that already serves the directory', async () => {
    const second = open();
    await eventually(
      async () => JSON.stringify(log.lines()),
      (text) => text.includes('another peer serves'),
    );
    second.close();
    assert.ok(existsSync(join(directory, 'card.sock')));
  });
});
