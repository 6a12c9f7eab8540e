// Claims of the class `replicated` in a whole zone in virtual time: controllers, scheduler, and a replicas actor for
// each node.

import assert from 'node:assert/strict';
import { replicasActor } from '../../../../actors/node/storage/drbd/replicas-actor.ts';
import type { ReplicasMessage } from '../../../../actors/node/storage/drbd/replicas-actor.ts';
import type { ReplicaDevices } from '../../../../actors/node/storage/drbd/replica-devices.ts';
import type { DesiredAttachment } from '../../../../actors/node/storage/drbd/replica-state.ts';
import { findCondition } from '../../../../actors/kinds/meta/conditions.ts';
import {
  currentNodes,
  nodesWithReplicas,
  REPLICATED,
  REPLICATED_PROVISIONER,
} from '../../../../actors/objects/storage/replicated-volumes.ts';
import { allVolumeReplicas } from '../../../../actors/objects/storage/volume-replicas.ts';
import { planUndeletion } from '../../../../actors/resources/storage/undelete-request.ts';
import { createSeededRandom, failed, ok, SkeinError, unwrap } from '../../../../runtime/index.ts';
import type { ActorRef } from '../../../../runtime/index.ts';
import { createSimulatedCopies } from '../../../simulation/simulated-replicas.ts';
import type { SimulatedCopies } from '../../../simulation/simulated-replicas.ts';
import { claimingPod, createStorageCluster, testClaim } from './storage-cluster.ts';
import type { StorageCluster } from './storage-cluster.ts';

const MACHINE_LACKS = 'it lacks the package drbd-utils: apt-get install drbd-utils';

/** One volume at a time. */
function devicesOf(
  copies: SimulatedCopies,
  name: string,
  full: ReadonlySet<string>,
  missing?: string,
): Omit<ReplicaDevices, 'trash'> {
  const machine = copies.machine(name);
  let place = { volume: '', number: 0 };
  return {
    address: () => name,
    missing: () => Promise.resolve(missing),
    canClone: () => Promise.resolve(true),
    inspect: () => {
      copies.notice(machine);
      copies.meet();
      copies.catchUp();
      const device = copies.deviceOf(machine);
      const { id, disk, link, isMounted } = machine;
      return Promise.resolve(
        ok({
          files: disk === undefined ? [] : [{ ...place, id }],
          devices: new Map(device === undefined ? [] : [[place.number, device]]),
          connections: new Map(link?.to === undefined ? [] : [[place.number, link.to]]),
          mounted: new Set(isMounted ? [place.volume] : []),
        }),
      );
    },
    act: (where, step) => {
      place = { volume: where.volume, number: where.number };
      if (step.type === 'enlarge' && full.has(name)) {
        return Promise.resolve(failed(new SkeinError('too-large', 'the disk lacks 1024 MiB')));
      }
      copies.act(machine, step);
      return Promise.resolve(ok(undefined));
    },
  };
}

interface ReplicatedCluster extends StorageCluster {
  readonly copies: SimulatedCopies;
  /** The nodes whose disk has no room left. */
  readonly full: Set<string>;
  /** As a pod's start and end do. */
  readonly wanted: (node: string, wanted: DesiredAttachment) => Promise<void>;
  /** Its peer leaves the zone for good. */
  readonly leave: (node: string) => Promise<void>;
  readonly lose: (node: string) => void;
  readonly condition: () => string | undefined;
}

async function createReplicatedCluster(
  seed: number,
  names: readonly string[],
  lacking: readonly string[] = [],
): Promise<ReplicatedCluster> {
  const cluster = await createStorageCluster(seed, names);
  const copies = createSimulatedCopies(createSeededRandom(seed));
  const keepers = new Map<string, ActorRef<ReplicasMessage>>();
  const full = new Set<string>();
  for (const { name, system, store, objects } of cluster.peers) {
    const devices = devicesOf(
      copies,
      name,
      full,
      lacking.includes(name) ? MACHINE_LACKS : undefined,
    );
    const args = { node: name, store, objects, devices };
    keepers.set(name, system.spawn('copies', replicasActor, args));
  }
  return {
    ...cluster,
    copies,
    full,
    wanted: async (node, desired) => {
      const volume = cluster.volumeOf('data')!.metadata.name;
      let isDone = false;
      keepers.get(node)!.tell({
        type: 'set-desired',
        volume,
        desired,
        settle: (done) => {
          assert.ok(done.ok, done.ok ? '' : done.error.message);
          isDone = true;
        },
      });
      await cluster.until(`the volume is ${desired} on ${node}`, () => isDone);
    },
    leave: async (node) => {
      let isDone = false;
      keepers.get(node)!.tell({ type: 'leave', settle: () => (isDone = true) });
      await cluster.until(`${node} has left`, () => isDone);
    },
    lose: (node) => {
      copies.cutPower(copies.machine(node));
      cluster.kill(node);
      cluster.setLeader(names.find((name) => name !== node));
    },
    condition: () => findCondition(cluster.claim('data')?.status?.conditions, REPLICATED)?.message,
  };
}

const replicated = testClaim('data', '1Gi', { storageClassName: 'replicated' });

describe('a replicated volume', () => {
  it('comes back from the trash of one machine, waits for its claim, and gets a second replica', async () => {
    const cluster = await createReplicatedCluster(1, ['one', 'two', 'three']);
    const { objects, store } = cluster.eye();
    await cluster.run(10_000);
    const record = { volume: 'pvc-1', deletedMs: 0, keptMs: 0, leastBytes: 2 ** 30 };
    const entry = {
      ...record,
      id: '000000000a',
      provisioner: REPLICATED_PROVISIONER,
      directory: '',
      hasData: true,
    };
    const request = { node: 'two', entry, namespace: 'default', claim: 'data' };
    const volume = unwrap(planUndeletion(objects.view, store.view, request))!;
    await cluster.create('PersistentVolume', {
      ...volume,
      metadata: { ...volume.metadata, uid: 'pv' },
    });
    const replicas = () => [...allVolumeReplicas(store.view).values()][0]?.replicas;
    await cluster.until('both replicas are current', () => replicas()?.current.length === 2);
    assert.deepEqual([replicas()?.copies[0]?.node, replicas()?.isFormatted], ['two', true]);
    await cluster.create('PersistentVolumeClaim', replicated);
    await cluster.until('it is bound', () => cluster.claim('data')?.status?.phase === 'Bound');
    assert.equal(cluster.claim('data')?.spec?.volumeName, volume.metadata?.name);
  });

  it('fails over to its second machine without data loss, and gets a third one after ten minutes', async () => {
    const cluster = await createReplicatedCluster(1, ['one', 'two', 'three', 'four']);
    const { copies } = cluster;
    await cluster.create('PersistentVolumeClaim', replicated);
    await cluster.create('Pod', claimingPod('first', 'data'));
    await cluster.until('it is bound', () => cluster.claim('data')?.status?.phase === 'Bound');
    const first = cluster.pod('first')!.spec!.nodeName!;
    const nodes = nodesWithReplicas(cluster.volumeOf('data')!);
    const second = nodes.find((node) => node !== first)!;
    assert.ok(nodes.length === 2 && nodes.includes(first), nodes.join());
    await cluster.wanted(first, 'here');
    assert.equal(cluster.condition(), `the data is on ${nodes.join(' and ')}`);
    const write = (node: string): void => {
      for (let i = 0; i < 100; i++) copies.write(copies.machine(node));
    };
    write(first);

    cluster.lose(first);
    await cluster.until(
      'its machine counts as lost',
      () =>
        cluster
          .eye()
          .objects.view.get('Node', '', first)
          ?.status?.conditions?.some(
            ({ type, status }) => type === 'Ready' && status !== 'True',
          ) === true,
    );
    await cluster.wanted(second, 'here');
    assert.equal(copies.lostAt(copies.machine(second)), 0);
    write(second);
    const alone = `the only current replica is on ${second}: ${first} is lost`;
    await cluster.until('the claim says so', () => cluster.condition() === alone);
    assert.deepEqual(currentNodes(cluster.volumeOf('data')!), [second]);

    const third = () =>
      nodesWithReplicas(cluster.volumeOf('data')!).find((node) => node !== second);
    await cluster.run(9 * 60_000);
    assert.equal(third(), first, 'most machines come back');
    await cluster.until('another machine has a copy', () => third() !== first, 120_000);
    await cluster.until(
      'it has caught up',
      () => currentNodes(cluster.volumeOf('data')!).length === 2,
    );
    assert.equal(copies.lostAt(copies.machine(third()!)), 0);
  });

  it('has its replicas deleted with the claim', async () => {
    const cluster = await createReplicatedCluster(2, ['one', 'two', 'three']);
    await cluster.create('PersistentVolumeClaim', replicated);
    await cluster.create('Pod', claimingPod('user', 'data'));
    await cluster.until('it is bound', () => cluster.claim('data')?.status?.phase === 'Bound');
    const node = cluster.pod('user')!.spec!.nodeName!;
    await cluster.wanted(node, 'here');
    await cluster.wanted(node, 'away');
    await cluster.erase('Pod', 'user');
    await cluster.erase('PersistentVolumeClaim', 'data');
    const { view } = cluster.eye().store;
    await cluster.until('nothing is left of it', () => {
      const disks = cluster.peers.map(({ name }) => cluster.copies.machine(name).disk);
      const volumes = cluster.eye().objects.view.list('PersistentVolume');
      return (
        disks.every((disk) => disk === undefined) &&
        volumes.length + allVolumeReplicas(view).size === 0
      );
    });
  });

  it('grows with its claim, on both machines', async () => {
    const cluster = await createReplicatedCluster(4, ['one', 'two', 'three']);
    await cluster.create('PersistentVolumeClaim', replicated);
    await cluster.create('Pod', claimingPod('user', 'data'));
    await cluster.until('it is bound', () => cluster.claim('data')?.status?.phase === 'Bound');
    await cluster.wanted(cluster.pod('user')!.spec!.nodeName!, 'here');
    const ask = (storage: string): Promise<void> =>
      cluster.change('PersistentVolumeClaim', 'data', (claim) => ({
        ...claim,
        spec: { ...claim.spec, resources: { requests: { storage } } },
      }));
    const size = () => cluster.claim('data')?.status?.capacity?.['storage'];
    await ask('2Gi');
    await cluster.until('the claim has it', () => size() === '2Gi');
    const [read] = allVolumeReplicas(cluster.eye().store.view).values();
    assert.deepEqual([read!.replicas.sizeBytes, read!.replicas.growsTo], [2 * 2 ** 30, undefined]);
    assert.equal(findCondition(cluster.claim('data')?.status?.conditions, 'Resizing'), undefined);
    await ask('20Gi');
    await cluster.until('it says what is missing', () =>
      cluster
        .events()
        .some((event) => /VolumeResizeFailed: node \w+ does not have enough/.test(event)),
    );
    assert.equal(size(), '2Gi');
  });

  it('reports which disk is too full for an expansion, and expands once there is space', async () => {
    const cluster = await createReplicatedCluster(6, ['one', 'two', 'three']);
    await cluster.create('PersistentVolumeClaim', replicated);
    await cluster.create('Pod', claimingPod('user', 'data'));
    await cluster.until('it is bound', () => cluster.claim('data')?.status?.phase === 'Bound');
    const node = cluster.pod('user')!.spec!.nodeName!;
    await cluster.wanted(node, 'here');
    const other = nodesWithReplicas(cluster.volumeOf('data')!).find((name) => name !== node)!;
    cluster.full.add(other);
    await cluster.change('PersistentVolumeClaim', 'data', (claim) => ({
      ...claim,
      spec: { ...claim.spec, resources: { requests: { storage: '2Gi' } } },
    }));
    const why = `the disk of ${other} has no space for the larger volume: free some there, and the expansion continues`;
    await cluster.until('it says so', () =>
      cluster.events().includes(`VolumeResizeFailed: ${why}`),
    );
    const resizing = () => findCondition(cluster.claim('data')?.status?.conditions, 'Resizing');
    assert.deepEqual([resizing()?.status, resizing()?.message], ['False', why]);
    const revision = () => [...allVolumeReplicas(cluster.eye().store.view).values()][0]!.revision;
    await cluster.run(5_000);
    const told = revision();
    await cluster.run(30_000);
    assert.equal(revision(), told, 'the log hears it once');

    cluster.full.clear();
    const size = () => cluster.claim('data')?.status?.capacity?.['storage'];
    await cluster.until('the claim has it', () => size() === '2Gi');
    assert.equal(resizing(), undefined);
  });

  it('leaves nothing on a machine that leaves, once the other one has all data', async () => {
    const cluster = await createReplicatedCluster(5, ['one', 'two', 'three']);
    await cluster.create('PersistentVolumeClaim', replicated);
    await cluster.create('Pod', claimingPod('user', 'data'));
    await cluster.until('it is bound', () => cluster.claim('data')?.status?.phase === 'Bound');
    const node = cluster.pod('user')!.spec!.nodeName!;
    await cluster.wanted(node, 'here');
    const other = nodesWithReplicas(cluster.volumeOf('data')!).find((name) => name !== node)!;
    await cluster.leave(other);
    assert.equal(cluster.copies.machine(other).disk, undefined);
    const [read] = allVolumeReplicas(cluster.eye().store.view).values();
    assert.deepEqual(read!.replicas.current, [node]);
  });

  it('reports what each machine lacks for a second replica', async () => {
    const cluster = await createReplicatedCluster(3, ['one', 'two', 'three'], ['two', 'three']);
    await cluster.create('PersistentVolumeClaim', replicated);
    await cluster.create('Pod', claimingPod('user', 'data'));
    const missing = `the volume needs two machines, and only one can hold a replica. three: ${MACHINE_LACKS}; two: ${MACHINE_LACKS}`;
    await cluster.until('the claim says so', () =>
      cluster.events().includes(`ProvisioningFailed: ${missing}`),
    );
  });
});
