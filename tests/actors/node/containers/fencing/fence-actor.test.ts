// The lease of a node's single writers: none starts without it, and each stops before the zone can assume that it has.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { ContainerDriver } from '../../../../../actors/node/containers/driver/container-driver.ts';
import { fenceActor } from '../../../../../actors/node/containers/fencing/fence-actor.ts';
import { createFencedDriver } from '../../../../../actors/node/containers/fencing/fenced-driver.ts';
import {
  fenceKey,
  isMarkedSingleWriter,
  isUnfenced,
  SINGLE_WRITER,
} from '../../../../../actors/kinds/pod/single-writer.ts';
import type { Store } from '../../../../../consensus/index.ts';
import { failed, ok, SkeinError, type Result } from '../../../../../runtime/index.ts';
import { createSimulatedContainerHost } from '../../../../simulation/simulated-container-driver.ts';
import { createZone, type Zone, type ZonePeer } from '../../../zone/duties/zone.ts';
import { containerConfig, podConfig, valueOf } from '../driver-compliance.ts';

const node = 'one';

interface Stage {
  readonly zone: Zone;
  readonly peer: ZonePeer;
  readonly driver: ContainerDriver;
  /** What an earlier release of the peer did to it, this one has not heard of. */
  readonly engine: ContainerDriver;
  readonly sinceBootMs: () => number;
  readonly running: () => number;
  /** The machine sleeps while the next renewal is on its way: processes notice nothing, the boot clock does. */
  readonly sleepOnRenewal: (ms: number) => void;
  readonly sleep: (ms: number) => void;
  readonly write: (pod: Pod, type?: 'create' | 'delete') => Promise<void>;
  /** Asks for a container of this pod; the answer once there is one. */
  readonly start: (pod: Pod) => { readonly answer: () => Result<void> | undefined };
  readonly pod: (isWriter: boolean) => Pod;
}

function raise(peerId = node, engine: Partial<ContainerDriver> = {}): Stage {
  const zone = createZone(1, [node, 'two']);
  const [peer, other] = zone.peers as [ZonePeer, ZonePeer];
  const { simulation } = zone;
  const machine = simulation.peer('machine');
  const host = createSimulatedContainerHost({
    clock: machine.clock,
    random: simulation.random.fork('containers'),
  });
  let sleptMs = 0;
  let nextSleepMs = 0;
  const { objects, system, simulated } = peer;
  const store: Store = {
    ...peer.store,
    keepLease: async (...asked) => {
      const kept = await peer.store.keepLease(...asked);
      sleptMs += nextSleepMs;
      nextSleepMs = 0;
      return kept;
    },
  };
  const sinceBootMs = (): number => simulated.clock.monotonicMs() + sleptMs;
  const raw = { ...host.driver(sinceBootMs), ...engine };
  const args = { store, objects, driver: raw, node, peer: peerId, sinceBootMs };
  const fence = system.spawn('fence', fenceActor, args);
  const driver = createFencedDriver(
    raw,
    (uid) => new Promise((settle) => fence.tell({ type: 'guard', uid, settle })),
  );
  const write: Stage['write'] = async (object, type = 'create') => {
    const seen = type === 'create' ? object : objects.view.getByUid('Pod', object.metadata!.uid!)!;
    let isDone = false;
    void other.objects
      .write([{ type, kind: 'Pod', object: seen }])
      .then(valueOf)
      .then(() => (isDone = true));
    await zone.until('written', () => isDone);
  };
  return {
    zone,
    peer,
    driver,
    engine: raw,
    sinceBootMs,
    running: () => host.running().length,
    sleep: (ms) => void (sleptMs += ms),
    sleepOnRenewal: (ms) => void (nextSleepMs = ms),
    write,
    start: (pod) => {
      let answer: Result<void> | undefined;
      const config = podConfig({ uid: pod.metadata!.uid! });
      const token = isMarkedSingleWriter(pod) ? { fencingToken: '7' } : {};
      const begin = async (): Promise<void> => {
        valueOf(await driver.runPod(config));
        const container = containerConfig(config, ['simulate'], token);
        const id = valueOf(await driver.createContainer(container));
        answer = await driver.startContainer(id);
      };
      void begin();
      return { answer: () => answer };
    },
    pod: (isWriter) => {
      const { uid, name } = podConfig();
      const annotations = isWriter ? { [SINGLE_WRITER]: 'true' } : {};
      return {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name, namespace: 'default', uid, annotations },
        spec: { nodeName: node, containers: [{ name: 'main', command: ['simulate'] }] },
      };
    },
  };
}

describe('the lease of single writers', () => {
  it('is acquired only for single writers, and before they start', async () => {
    const { zone, start, write, pod, running } = raise();
    const [plain, writer] = [pod(false), pod(true)];
    await write(plain);
    const first = start(plain);
    await zone.until('the plain one runs', () => first.answer()?.ok === true);
    assert.equal(zone.memory.view.get(fenceKey(node)), undefined);
    await write(writer);
    const second = start(writer);
    await zone.until('the writer runs', () => second.answer()?.ok === true);
    assert.notEqual(zone.memory.view.get(fenceKey(node)), undefined);
    const revision = zone.memory.view.revision();
    await zone.run(60_000);
    assert.equal(running(), 2);
    assert.equal(zone.memory.view.revision(), revision, 'renewals are no writes');
  });

  it('outlasts the pods of a partitioned peer, which stop before it expires', async () => {
    const { zone, peer, start, write, pod, running } = raise();
    const writer = pod(true);
    await write(writer);
    const started = start(writer);
    await zone.until('it runs', () => started.answer()?.ok === true);
    await zone.run(3_210);
    peer.cut(true);
    await zone.until('it has ended', () => running() === 0, 12_000);
    assert.notEqual(zone.memory.view.get(fenceKey(node)), undefined);
    await zone.until('so does the lease', () => zone.memory.view.get(fenceKey(node)) === undefined);
    const next = pod(true);
    await write(next);
    const refused = start(next);
    await zone.until('a start gives up', () => refused.answer()?.ok === false, 20_000);
    assert.equal(running(), 0);
    peer.cut(false);
    const again = start(next);
    await zone.until('another does not', () => again.answer()?.ok === true);
  });

  it('is timed from before the request, on a clock that runs while the machine is suspended', async () => {
    const deadlinesMs: number[] = [];
    const setDeadline: ContainerDriver['setDeadline'] = async (_uid, killAtMs) => {
      deadlinesMs.push(killAtMs! - sinceBootMs());
      return ok(undefined);
    };
    const { zone, start, write, pod, sleepOnRenewal, sinceBootMs } = raise(node, { setDeadline });
    const writer = pod(true);
    await write(writer);
    const started = start(writer);
    await zone.until('it starts', () => started.answer()?.ok === true);
    assert.ok(deadlinesMs.every((ms) => ms > 15_600 && ms < 15_700));
    sleepOnRenewal(2_500);
    const before = deadlinesMs.length;
    await zone.until('it was renewed', () => deadlinesMs.length > before);
    assert.ok(deadlinesMs.at(-1)! < 13_200, 'what was slept is gone from the lease');
    sleepOnRenewal(12_000);
    const after = deadlinesMs.length;
    await zone.until('it was renewed twice', () => deadlinesMs.length > after);
    assert.ok(deadlinesMs.at(-1)! > 15_600, 'an answer that came too late is worth nothing');
  });

  it('gives a slow engine each deadline once', async () => {
    let calls = 0;
    const setDeadline = async (): Promise<Result<void>> => {
      assert.ok(++calls < 100, 'the call is repeated without end');
      sleep(60);
      return ok(undefined);
    };
    const { zone, start, write, pod, sleep } = raise(node, { setDeadline });
    const writer = pod(true);
    await write(writer);
    const started = start(writer);
    await zone.until('it is answered', () => started.answer() !== undefined);
    assert.deepEqual(started.answer(), ok(undefined));
  });

  it('refuses a start, and does not leave it waiting, if the engine throws', async () => {
    const setDeadline = (): Promise<Result<void>> => Promise.reject(new Error('ENOSPC'));
    const { zone, start, write, pod, running } = raise(node, { setDeadline });
    const writer = pod(true);
    await write(writer);
    const started = start(writer);
    await zone.until('it is refused', () => started.answer()?.ok === false);
    assert.equal(running(), 0);
  });

  it('of another peer with the same name must expire first', async () => {
    const { zone, start, write, pod } = raise('one-anew');
    const { memory } = zone;
    const lease = valueOf(await memory.grantLease(5_000));
    const value = JSON.stringify({ peer: 'one', leaseId: lease.id });
    memory.apply({
      compare: [],
      success: [{ type: 'put', key: fenceKey(node), value, lease: lease.id }],
    });
    const writer = pod(true);
    await write(writer);
    const started = start(writer);
    await zone.run(2_000);
    assert.equal(started.answer(), undefined);
    memory.expireLease(lease.id);
    await zone.until('it starts', () => started.answer()?.ok === true);
  });

  it('does not let a pod start that is no longer assigned to the node', async () => {
    for (const hasOther of [true, false]) {
      const { zone, start, write, pod, running } = raise();
      const writer = pod(true);
      await write(writer);
      if (hasOther) await write(pod(true));
      await write(writer, 'delete');
      const started = start(writer);
      await zone.until('it is refused', () => started.answer()?.ok === false);
      assert.equal(running(), 0);
    }
  });

  it('covers a container that an earlier release started, if its pod is marked in the store', async () => {
    const { zone, peer, engine, write, pod, running } = raise();
    const writer = pod(true);
    await write(writer);
    const config = podConfig({ uid: writer.metadata!.uid! });
    valueOf(await engine.runPod(config));
    const id = valueOf(await engine.createContainer(containerConfig(config, ['simulate'])));
    void engine.startContainer(id);
    await zone.until('it runs', () => running() === 1);
    await zone.run(30_000);
    assert.equal(running(), 1, 'it goes on');
    peer.cut(true);
    await zone.until('it has ended', () => running() === 0, 12_000);
  });

  it('lets no container from an earlier run start until it is created again', async () => {
    const { zone, driver, engine, write, pod, running, start } = raise();
    const writer = pod(true);
    await write(writer);
    const config = podConfig({ uid: writer.metadata!.uid! });
    valueOf(await engine.runPod(config));
    const id = valueOf(await engine.createContainer(containerConfig(config, ['simulate'])));
    const refused = await driver.startContainer(id);
    assert.ok(!refused.ok && /must be created again/.test(refused.error.message));
    assert.equal(running(), 0);
    const started = start(writer);
    await zone.until('it starts', () => started.answer()?.ok === true);
    assert.deepEqual([running(), zone.memory.view.get(fenceKey(node)) !== undefined], [1, true]);
  });

  it('marks a pod that its engine cannot fence, before it starts', async () => {
    const why = 'this engine has no deadlines';
    const setDeadline = (): Promise<Result<void>> =>
      Promise.resolve(failed(new SkeinError('unsupported', why)));
    const { zone, peer, start, write, pod, running } = raise(node, { setDeadline });
    const writer = pod(true);
    await write(writer);
    const started = start(writer);
    const seen = (): boolean =>
      isUnfenced(peer.objects.view.getByUid('Pod', writer.metadata!.uid!)!);
    await zone.until('the zone knows', seen);
    await zone.until('it runs', () => started.answer()?.ok === true);
    assert.equal(running(), 1);
  });
});
