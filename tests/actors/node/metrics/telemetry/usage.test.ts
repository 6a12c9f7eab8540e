// Resource usage of nodes and pods: rates from two samples, sampling only as often as needed, and requests only on
// demand.

import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { MachineState } from '../../../../../actors/objects/containers/machine-state.ts';
import {
  usageActor,
  usageProtocol,
} from '../../../../../actors/node/metrics/telemetry/usage-actor.ts';
import { createUsageCollection } from '../../../../../actors/node/metrics/telemetry/usage-collection.ts';
import { usageBetween } from '../../../../../actors/node/metrics/telemetry/usage-report.ts';
import type { UsageSample } from '../../../../../actors/node/metrics/telemetry/usage-report.ts';
import type { Member } from '../../../../../mesh/index.ts';
import { createActorSystem } from '../../../../../runtime/index.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

const MIB = 1024 ** 2;

const container = (name: string, cpuMs: number): UsageSample['containers'][number] => ({
  podUid: 'u1',
  name,
  cpuMs,
  memoryBytes: MIB,
});

describe('usage between two samples', () => {
  const inspect = (atMs: number, cpuMs: number, containers: UsageSample['containers']) => ({
    atMs,
    machine: { cpuMs, memoryBytes: 5 * MIB },
    containers,
  });

  it('is a rate for the node and each container, also for one that began or restarted meanwhile', () => {
    const first = inspect(1_000, 4_000, [container('steady', 500), container('restarted', 9_000)]);
    const second = inspect(11_000, 19_000, [
      container('steady', 1_500),
      container('restarted', 2_000),
      container('new', 5_000),
    ]);
    const { windowMs, node, containers } = usageBetween(first, second);
    assert.equal(windowMs, 10_000);
    assert.deepEqual(node, { cpuNanoCores: 1.5e9, memoryBytes: 5 * MIB });
    assert.deepEqual(
      containers.map(({ name, cpuNanoCores }) => [name, cpuNanoCores]),
      [
        ['steady', 1e8],
        ['restarted', 2e8],
        ['new', 5e8],
      ],
    );
  });
});

/** A peer with one container that uses half a core, and whoever asks it. */
function world() {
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
  let looks = 0;
  const cpuMs = (): number => host.clock.monotonicMs() / 2;
  system.spawn(usageProtocol.path, usageActor, {
    readMachine: async () => {
      looks++;
      return {
        cpuMs: cpuMs(),
        memoryBytes: 8 * MIB,
        memoryAvailableBytes: 3 * MIB,
      } as MachineState;
    },
    readContainers: async () => [container('main', cpuMs())],
  });
  const member = { peer: 'a', status: 'alive' } as Member;
  const mesh = { memberNamed: (name: string) => (name === 'node-a' ? member : undefined) };
  const collection = createUsageCollection({ system, mesh, clock: host.clock });
  return {
    collection,
    looks: () => looks,
    pass: (ms: number) => simulation.run({ untilMs: simulation.nowMs() + ms }),
  };
}

describe('usage of nodes', () => {
  it('is sampled rarely while there are no requests', async () => {
    const { looks, pass } = world();
    await pass(600_000);
    assert.ok(looks() >= 20 && looks() <= 22, `${looks()} looks in ten minutes`);
  });

  it('is never older than a few seconds on request, and one sample serves many requests', async () => {
    const { collection, looks, pass } = world();
    await pass(20_000);
    const before = looks();
    const asked = Promise.all([collection.of(['node-a', 'gone']), collection.of(['node-a'])]);
    await pass(1_000);
    const [first, second] = await asked;
    assert.equal(looks(), before + 1);
    assert.deepEqual([...first.keys()], ['node-a']);
    assert.deepEqual(first, second);
    const usage = first.get('node-a')!;
    assert.deepEqual(usage.node, { cpuNanoCores: 5e8, memoryBytes: 5 * MIB });
    assert.equal(usage.pods.get('u1')![0]!.cpuNanoCores, 5e8);

    await collection.of(['node-a']);
    assert.equal(looks(), before + 1, 'what is fresh is not looked at again');
    await pass(6_000);
    const again = collection.of(['node-a']);
    await pass(1_000);
    await again;
    assert.equal(looks(), before + 2);
  });

  it('is left out for a peer that does not answer', async () => {
    const simulation = createSimulation(1);
    const { clock } = simulation.peer('b');
    const member = { peer: 'a', status: 'alive' } as Member;
    const silent = { ask: () => Promise.resolve({ ok: false }), ref: () => ({}) };
    const collection = createUsageCollection({
      system: silent as unknown as Parameters<typeof createUsageCollection>[0]['system'],
      mesh: { memberNamed: () => member },
      clock,
    });
    assert.equal((await collection.of(['node-a'])).size, 0);
  });
});
