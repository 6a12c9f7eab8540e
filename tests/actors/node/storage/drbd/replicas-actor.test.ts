// The actor for a machine's volume replicas, next to peers of a later release, and on a full disk.

import assert from 'node:assert/strict';
import { replicasActor } from '../../../../../actors/node/storage/drbd/replicas-actor.ts';
import type { ReplicaDevices } from '../../../../../actors/node/storage/drbd/replica-devices.ts';
import type { Device } from '../../../../../actors/node/storage/drbd/device.ts';
import {
  volumeReplicasKey,
  encodeVolumeReplicas,
} from '../../../../../actors/objects/storage/volume-replicas.ts';
import { createActorSystem, failed, ok, SkeinError } from '../../../../../runtime/index.ts';
import type { ActorSystem, Result } from '../../../../../runtime/index.ts';
import { createStoredObjects } from '../../containers/stored-objects.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';
import type { SimulatedPeer } from '../../../../runtime/simulator/simulated-peer.ts';

const systemOf = ({ clock, random, dispatcher }: SimulatedPeer): ActorSystem => {
  const log = createRingLogger(clock);
  const onFailure = (path: string, error: Error): never => {
    throw new Error(`${path} failed`, { cause: error });
  };
  return createActorSystem({ peer: 'peer', clock, random, log, dispatcher, onFailure });
};

describe('the volume replica actor', () => {
  it('removes data only if its volume is gone from the store, and not if it cannot read the record', async () => {
    const simulation = createSimulation('copies');
    const peer = simulation.peer('peer');
    const objects = createStoredObjects();
    const { store } = objects;
    await objects.put('Node', { metadata: { name: 'a' } });
    const key = volumeReplicasKey('pvc-1');
    store.apply({ compare: [], success: [{ type: 'put', key, value: '{"later":true}' }] });
    const steps: string[] = [];
    const devices: Omit<ReplicaDevices, 'trash'> = {
      address: () => '10.0.0.1',
      missing: () => Promise.resolve(undefined),
      canClone: () => Promise.resolve(false),
      inspect: () => {
        const files = steps.length > 0 ? [] : [{ volume: 'pvc-1', number: 0, id: '1' }];
        const none = { devices: new Map(), connections: new Map(), mounted: new Set<string>() };
        return Promise.resolve(ok({ files, ...none }));
      },
      act: (_place, { type }) => {
        steps.push(type);
        return Promise.resolve(ok(undefined));
      },
    };
    const system = systemOf(peer);
    system.spawn('copies', replicasActor, { node: 'a', store, objects, devices });
    const pass = () => simulation.run({ untilMs: simulation.nowMs() + 10_000 });
    await pass();
    assert.deepEqual(steps, []);
    store.apply({ compare: [], success: [{ type: 'delete', key }] });
    await pass();
    assert.deepEqual(steps, ['remove']);
    const stopped = system.stop();
    await pass();
    await stopped;
    objects.close();
  });

  it('lets pods come and go although the volume cannot grow', async () => {
    const simulation = createSimulation('growth');
    const peer = simulation.peer('peer');
    const objects = createStoredObjects();
    const { store } = objects;
    for (const name of ['a', 'b']) {
      const annotations = { 'skein.dev/copies-address': name };
      await objects.put('Node', { metadata: { name, annotations } });
    }
    const value = encodeVolumeReplicas({
      number: 0,
      sizeBytes: 1,
      growsTo: 2,
      secret: 'secret-of-a-test',
      isFormatted: true,
      copies: ['a', 'b'].map((node) => ({ node, id: node })),
      current: ['a', 'b'],
      writer: 'a',
    });
    store.apply({
      compare: [],
      success: [{ type: 'put', key: volumeReplicasKey('pvc-1'), value }],
    });
    const mounted = new Set<string>();
    let role: Device['role'] = 'Primary';
    const [connection, disk] = ['Connected', 'UpToDate'];
    const device = { connection, otherRole: 'Secondary', disk, otherDisk: disk, isFrozen: false };
    const devices: Omit<ReplicaDevices, 'trash'> = {
      address: () => 'a',
      missing: () => Promise.resolve(undefined),
      canClone: () => Promise.resolve(false),
      inspect: () =>
        Promise.resolve(
          ok({
            files: [{ volume: 'pvc-1', number: 0, id: 'a' }],
            devices: new Map([[0, { ...device, role } as Device]]),
            connections: new Map([[0, 'b']]),
            mounted: new Set(mounted),
          }),
        ),
      act: ({ volume }, { type }) => {
        if (type === 'enlarge') {
          return Promise.resolve(failed(new SkeinError('unavailable', 'the disk is full')));
        }
        if (type === 'mount') mounted.add(volume);
        if (type === 'unmount') mounted.delete(volume);
        if (type === 'demote') role = 'Secondary';
        return Promise.resolve(ok(undefined));
      },
    };
    const system = systemOf(peer);
    const keeper = system.spawn('copies', replicasActor, { node: 'a', store, objects, devices });
    const pass = () => simulation.run({ untilMs: simulation.nowMs() + 60_000 });
    await pass();
    for (const desired of ['here', 'away'] as const) {
      let outcome: Result<void> | undefined;
      const settle = (done: Result<void>): void => void (outcome = done);
      keeper.tell({ type: 'set-desired', volume: 'pvc-1', desired, settle });
      await pass();
      assert.deepEqual([desired, outcome], [desired, ok(undefined)]);
      assert.equal(mounted.size, desired === 'here' ? 1 : 0);
    }
    const stopped = system.stop();
    await pass();
    await stopped;
    objects.close();
  });
});
