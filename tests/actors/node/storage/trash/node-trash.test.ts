// A node empties its trash after the period, or oldest first before its disk is short, and at no other time.

import assert from 'node:assert/strict';
import { startNodeTrash } from '../../../../../actors/node/storage/trash/node-trash.ts';
import { trashSettingsRecord } from '../../../../../actors/objects/storage/trash-settings.ts';
import { undeletedVolumeName } from '../../../../../actors/objects/storage/volume-trash.ts';
import { createActorSystem } from '../../../../../runtime/index.ts';
import type { Clock } from '../../../../../runtime/index.ts';
import { createSimulatedTrash } from '../../../../simulation/simulated-trash.ts';
import { createStoredObjects } from '../../containers/stored-objects.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

const GIB = 2 ** 30;
const HOUR_MS = 3_600_000;

async function createMachine() {
  const simulation = createSimulation('trash');
  const objects = createStoredObjects();
  await objects.put('Node', { metadata: { name: 'a', uid: 'node-a' } });
  const trash = createSimulatedTrash<true>('skein.dev/local', '/claims', 'a');
  trash.disk.entryBytes = 10 * GIB;
  const observed = { timers: 0, wallShiftMs: 0 };
  const peer = simulation.peer('a');
  const clock: Clock = {
    ...peer.clock,
    wallMs: () => peer.clock.wallMs() + observed.wallShiftMs,
    setTimer: (delayMs, fire) => {
      observed.timers++;
      return peer.clock.setTimer(delayMs, fire);
    },
  };
  const { random, dispatcher } = peer;
  const shared = { clock, random, log: createRingLogger(clock) };
  const start = () => {
    const onFailure = (path: string, error: Error): never => assert.fail(`${path}: ${error.stack}`);
    const system = createActorSystem({ ...shared, peer: 'a', dispatcher, onFailure });
    const deps = { ...shared, nodeName: 'a', trashes: [trash.port], store: objects.store, objects };
    startNodeTrash(deps, system.spawn);
    return system;
  };
  const pass = (ms: number) => simulation.run({ untilMs: simulation.nowMs() + ms });
  let system = start();
  return {
    trash,
    objects,
    observed,
    pass,
    restart: async () => {
      await Promise.all([system.stop(), pass(1_000)]);
      system = start();
    },
    keep: (keepSeconds: number) =>
      objects.store.apply({ compare: [], success: [trashSettingsRecord.put({ keepSeconds })] }),
    remove: async (...volumes: readonly string[]) => {
      for (const volume of volumes) {
        trash.put(volume, true);
        await pass(10_000);
      }
    },
    volumes: () => trash.entries().map(({ volume }) => volume),
    reasons: () => objects.view.list('Event').map(({ reason }) => reason),
  };
}

describe("a node's trash", () => {
  it('keeps a volume for its period, whatever the wall clock does, and counts across restarts', async () => {
    const machine = await createMachine();
    machine.keep(2 * 3_600);
    await machine.remove('old');
    machine.observed.wallShiftMs = 1_000 * HOUR_MS;
    await machine.pass(HOUR_MS);
    await machine.restart();
    await machine.pass(0.9 * HOUR_MS);
    assert.deepEqual(machine.volumes(), ['old']);
    await machine.pass(0.3 * HOUR_MS);
    assert.deepEqual([machine.volumes(), machine.reasons()], [[], ['TrashExpired']]);
  });

  it('keeps nothing when it is turned off, and has no timer while it is empty', async () => {
    const machine = await createMachine();
    await machine.remove('before');
    machine.keep(0);
    await machine.remove('after');
    assert.deepEqual(machine.volumes(), []);
    const { timers } = machine.observed;
    await machine.pass(HOUR_MS);
    assert.equal(machine.observed.timers, timers);
  });

  it('erases the oldest volumes, with an Event, until a fifth of the disk is free', async () => {
    const machine = await createMachine();
    await machine.remove('first', 'second', 'third');
    machine.trash.disk.otherBytes = 50 * GIB;
    await machine.pass(10_000);
    assert.deepEqual(machine.volumes(), ['first', 'second', 'third']);
    machine.trash.disk.otherBytes = 51 * GIB;
    await machine.pass(10_000);
    assert.deepEqual(
      [machine.volumes(), machine.reasons()],
      [['second', 'third'], ['TrashEmptied']],
    );
  });

  it('makes space for a new volume, unless that volume cannot fit anyway', async () => {
    const machine = await createMachine();
    await machine.remove('first', 'second', 'third');
    await Promise.all([machine.trash.makeSpace(101 * GIB), machine.pass(1)]);
    assert.deepEqual(machine.volumes(), ['first', 'second', 'third']);
    await Promise.all([machine.trash.makeSpace(70 * GIB), machine.pass(1)]);
    assert.deepEqual(machine.volumes(), ['third']);
  });

  it('never erases a volume whose undeletion has begun', async () => {
    const machine = await createMachine();
    await machine.remove('wanted', 'other');
    const name = undeletedVolumeName(machine.trash.entries()[0]!.id);
    await machine.objects.put('PersistentVolume', { metadata: { name } });
    machine.trash.disk.otherBytes = 80 * GIB;
    machine.keep(0);
    await machine.pass(10_000);
    assert.deepEqual(machine.volumes(), ['wanted']);
  });
});
