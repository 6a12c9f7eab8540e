// The status that a node reports: pressures, taints and images, each listed once, whatever else overwrites it.

import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { NodeSystemInfo } from 'kubernetes-types/core/v1.d.ts';
import type { HeldImage, ImageStore } from '../../../../actors/objects/images/image-store.ts';
import {
  ENGINE_UNAVAILABLE_TAINT,
  reportedNode,
} from '../../../../actors/node/containers/node-status/node-report.ts';
import { nodeStatusActor } from '../../../../actors/node/containers/node-status/node-status-actor.ts';
import type { Pressure } from '../../../../actors/node/containers/pressure/signals.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { createActorSystem, failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { asStored } from '../../../stored-objects.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

const image = (id: number): HeldImage => ({
  id: `sha256:${id}`,
  tags: [`web:${id}`],
  digests: [`web@sha256:${id}`],
  sizeBytes: id,
  isPinned: false,
});

const short = new Set<Pressure>(['DiskPressure']);
const taint = { key: 'gpu', effect: 'NoSchedule' };

describe('the report of a node', () => {
  const node: Stored<'Node'> = asStored({
    metadata: { name: 'a' },
    spec: { taints: [taint] },
    status: {},
  });
  const report = (over: Stored<'Node'>, pressures: ReadonlySet<Pressure>, nowMs: number) =>
    reportedNode(over, { pressures, images: undefined }, nowMs);

  it('has a condition and a taint for each pressure, and removes only its own taints', () => {
    const pressed = report(node, short, 0);
    const statuses = pressed.status?.conditions?.map(({ type, status }) => `${type}=${status}`);
    assert.deepEqual(statuses, ['MemoryPressure=False', 'DiskPressure=True', 'PIDPressure=False']);
    assert.deepEqual(
      pressed.spec?.taints?.map(({ key }) => key),
      ['gpu', 'node.kubernetes.io/disk-pressure'],
    );
    assert.deepEqual(report(pressed, new Set(), 1_000).spec?.taints, [taint]);
  });

  it('stays the same while nothing changes, however much time passes', () => {
    const pressed = report(node, short, 0);
    assert.deepEqual(report(pressed, short, 9_999_999), pressed);
  });

  it('makes extended resources that were added to its capacity allocatable', () => {
    const amounts = (capacity: Record<string, string>, allocatable: Record<string, string>) => ({
      ...node,
      status: { capacity: { cpu: '2', ...capacity }, allocatable: { cpu: '1', ...allocatable } },
    });
    const offered = (over: Stored<'Node'>) => report(over, new Set(), 0).status?.allocatable;
    const gpus = { 'example.com/gpu': '4' };
    assert.deepEqual(offered(amounts(gpus, {})), { cpu: '1', ...gpus });
    assert.deepEqual(offered(amounts(gpus, { 'example.com/gpu': '1' })), { cpu: '1', ...gpus });
    assert.deepEqual(offered(amounts({}, gpus)), { cpu: '1' });
  });

  it('names the fifty largest images', () => {
    const images = Array.from({ length: 60 }, (_, i) => image(i));
    const { status } = reportedNode(node, { pressures: undefined, images }, 0);
    assert.equal(status?.images?.length, 50);
    assert.deepEqual(status.images[0], { names: ['web@sha256:59', 'web:59'], sizeBytes: 59 });
  });
});

describe('the status of a node', () => {
  it('is written when it changes, and again when it was overwritten', async () => {
    const simulation = createSimulation(1);
    const host = simulation.peer('a');
    const system = createActorSystem({
      peer: 'a',
      clock: host.clock,
      random: host.random,
      dispatcher: host.dispatcher,
      log: createRingLogger(host.clock, 10),
      onFailure: (path, error) => {
        throw new Error(`${path} failed`, { cause: error });
      },
    });
    const store = createMemoryStore();
    const objects = createObjects(store);
    let isAway = false;
    const held = [image(1)];
    const images = { list: async () => ok([...held]) } as unknown as ImageStore;
    const actor = system.spawn('node-status', nodeStatusActor, {
      name: 'a',
      objects,
      driver: {
        images,
        engine: async () =>
          isAway ? failed(new SkeinError('unavailable', 'no answer')) : ok('containerd://1.7.2'),
      },
    });
    const pass = (ms: number) => simulation.run({ untilMs: simulation.nowMs() + ms });
    const node = (): Stored<'Node'> => objects.view.get('Node', '', 'a')!;
    const diskPressure = (): string | undefined =>
      node().status?.conditions?.find(({ type }) => type === 'DiskPressure')?.status;

    actor.tell({ type: 'pressures', pressures: short });
    await pass(1_000);
    const nodeInfo = { containerRuntimeVersion: 'skein://1' } as NodeSystemInfo;
    const object = { metadata: { name: 'a' }, status: { nodeInfo } };
    await objects.write([{ type: 'create', kind: 'Node', object }]);
    await pass(1_000);
    assert.equal(diskPressure(), 'True');
    assert.equal(node().status?.images?.length, 1);
    assert.equal(node().status?.nodeInfo?.containerRuntimeVersion, 'containerd://1.7.2');

    const quietSince = store.view.revision();
    await pass(600_000);
    assert.equal(store.view.revision(), quietSince, 'ten quiet minutes write nothing');

    held.push(image(2));
    await pass(60_000);
    assert.equal(node().status?.images?.length, 2);

    const awayTaints = (): readonly string[] =>
      (node().spec?.taints ?? [])
        .map(({ key }) => key)
        .filter((key) => key === ENGINE_UNAVAILABLE_TAINT);
    isAway = true;
    await pass(20_000);
    assert.deepEqual(awayTaints(), [ENGINE_UNAVAILABLE_TAINT], 'new pods go elsewhere');
    const unasked = reportedNode(node(), { pressures: short, images: undefined }, 0);
    assert.deepEqual(
      unasked.spec,
      node().spec,
      'a peer that restarts leaves the taint until it has asked',
    );
    isAway = false;
    await pass(20_000);
    assert.deepEqual(awayTaints(), []);

    await objects.write([{ type: 'update', kind: 'Node', object: { ...node(), status: {} } }]);
    await pass(1_000);
    assert.equal(diskPressure(), 'True');
  });
});
