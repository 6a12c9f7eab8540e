// A machine under growing resource pressure: unused data is removed before any pod, and pods are evicted one at a time.

import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { ContainerStatus } from '../../../../../actors/node/containers/driver/container-driver.ts';
import type { HeldImage } from '../../../../../actors/objects/images/image-store.ts';
import { pressureActor } from '../../../../../actors/node/containers/pressure/pressure-actor.ts';
import type { Victim } from '../../../../../actors/node/containers/pressure/reclaim.ts';
import type { PodDisk } from '../../../../../actors/node/containers/pressure/storage-limits.ts';
import type { MachineState } from '../../../../../actors/objects/containers/machine-state.ts';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { createActorSystem, ok } from '../../../../../runtime/index.ts';
import { asStored } from '../../../../stored-objects.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

const GIB = 1024 ** 3;

const pod = (uid: string, phase = 'Running', sizeLimit?: string): Stored<'Pod'> =>
  asStored({
    metadata: { name: uid, uid },
    spec: {
      containers: [{ name: 'main', image: uid }],
      volumes: [{ name: 'cache', emptyDir: sizeLimit === undefined ? {} : { sizeLimit } }],
    },
    status: { phase },
  });

const image = (id: string): HeldImage => ({
  id,
  tags: [id],
  digests: [],
  sizeBytes: GIB,
  isPinned: false,
});

/** A machine whose disk fills with images, exits and the caches of pods; every removal is noted. */
function world(
  pods: readonly Stored<'Pod'>[],
  caches: Readonly<Record<string, number>>,
  shrinkLogs: () => Promise<number> = async () => 0,
) {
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
  const done: string[] = [];
  const gone = new Set<string>();
  const left = (): readonly Stored<'Pod'>[] =>
    pods.filter(({ metadata }) => !gone.has(metadata.uid));
  const machine = { availableBytes: 100 * GIB, imageBytes: 100 * GIB, hasOwnImageDisk: false };
  const images = [image('web'), image('unused')];
  const containers = (uid?: string): readonly ContainerStatus[] =>
    left()
      .filter(({ metadata }) => uid === undefined || metadata.uid === uid)
      .map(({ metadata, status }) => ({
        id: `${metadata.uid}/main_0`,
        podUid: metadata.uid,
        name: 'main',
        attempt: 0,
        state: status!.phase === 'Running' ? 'running' : 'exited',
        startedAtMs: 0,
        logPath: '',
      }));
  const readMachine = async (): Promise<MachineState> => {
    const { availableBytes, imageBytes, hasOwnImageDisk } = machine;
    const disk = { capacityBytes: 200 * GIB, inodes: 1e7, inodesFree: 9e6, availableBytes };
    const imageDisk = hasOwnImageDisk ? { ...disk, availableBytes: imageBytes } : disk;
    const memory = { memoryBytes: 8 * GIB, memoryAvailableBytes: 4 * GIB };
    const disks = { disk, imageDisk, hasOwnImageDisk };
    return { cpuMs: 0, ...memory, ...disks, pids: 1, pidsMost: 30_000 };
  };
  system.spawn('pressure', pressureActor, {
    nodeName: 'a',
    view: { podsOnNode: () => pods },
    driver: {
      containers: async (uid) => ok(containers(uid)),
      usage: async () => [],
      removeContainer: async () => ok(undefined),
      removePod: async (uid) => {
        done.push(`removed ${uid}`);
        gone.add(uid);
        return ok(undefined);
      },
      images: {
        find: async (name) => ok(images.find(({ id }) => id === name)),
        pull: async () => ok(image('web')),
        list: async () => ok([...images]),
        remove: async (id) => {
          done.push(`removed image ${id}`);
          images.splice(
            images.findIndex((one) => one.id === id),
            1,
          );
          return ok(undefined);
        },
        usage: async () => ok({ path: '/', usedBytes: 0 }),
      },
    },
    readMachine,
    shrinkLogs,
    readDisk: async ({ metadata, spec }): Promise<PodDisk> => {
      const limit = spec?.volumes?.[0]?.emptyDir?.sizeLimit;
      const bytes = caches[metadata.uid] ?? 0;
      const cache = { name: 'cache', bytes, sizeLimitBytes: limit === undefined ? undefined : GIB };
      return { volumes: [cache], otherBytes: 0 };
    },
    evict: ({ uid, message }: Victim) => {
      done.push(`evicted ${uid}: ${message}`);
      gone.add(uid);
    },
    report: (pressures) => void done.push(`short: ${[...pressures].join()}`),
  });
  return {
    done,
    machine,
    pass: (ms: number) => simulation.run({ untilMs: simulation.nowMs() + ms }),
  };
}

describe('a machine that runs short of disk', () => {
  it('removes ended pods and unused images first, then evicts the largest pod, one at a time', async () => {
    const pods = [pod('web'), pod('big'), pod('over', 'Succeeded')];
    const { done, machine, pass } = world(pods, { web: GIB, big: 9 * GIB });
    await pass(5 * 60_000);
    assert.deepEqual(done, ['short: ']);
    machine.availableBytes = GIB;
    for (let ms = 0; ms < 10_500 && done.length < 2; ms += 100) await pass(100);
    assert.deepEqual(done.slice(1), [
      'short: DiskPressure',
      'removed over',
      'removed image unused',
    ]);
    await pass(1_000);
    assert.equal(done.length, 5);
    assert.match(done[4]!, /^evicted big: The node was low on resource: ephemeral-storage/);
    machine.availableBytes = 50 * GIB;
    await pass(60_000);
    assert.equal(done.length, 5, 'with room again nobody else goes');
  });
});

describe('a separate image disk that runs short', () => {
  it('causes no log deletion, because logs are on another disk', async () => {
    let asked = 0;
    const { done, machine, pass } = world([pod('web')], { web: GIB }, async () => ++asked);
    machine.hasOwnImageDisk = true;
    machine.imageBytes = GIB;
    await pass(30_000);
    assert.ok(done.some((what) => what.startsWith('evicted web')));
    assert.equal(asked, 0);
  });
});

describe('a pod that fills its emptyDir', () => {
  it('is evicted within a minute when there is a limit', async () => {
    const { done, pass } = world([pod('a', 'Running', '1Gi'), pod('b')], {
      a: 2 * GIB,
      b: 2 * GIB,
    });
    await pass(61_000);
    assert.deepEqual(done.slice(1), [
      'evicted a: Usage of EmptyDir volume "cache" exceeds the limit "1Gi". ',
    ]);
  });
});
