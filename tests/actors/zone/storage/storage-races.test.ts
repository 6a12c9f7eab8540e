// Claims under races and failures: however two schedulers interleave and whenever a peer dies, the data is in one
// place.

import assert from 'node:assert/strict';
import {
  nodeOfLocalVolume,
  SELECTED_NODE,
  storageBytes,
} from '../../../../actors/objects/storage/volume-claims.ts';
import type { Objects } from '../../../../actors/objects/objects.ts';
import { schedulingDuties } from '../../../../actors/zone/scheduling/scheduler-actor.ts';
import { createSeededRandom, pick } from '../../../../runtime/index.ts';
import { claimingPod, createStorageCluster, testClaim } from './storage-cluster.ts';
import type { StorageCluster } from './storage-cluster.ts';

const NODES = ['one', 'two', 'three'];
const ROOM_BYTES = 3 * 2 ** 30;

/** Whatever the interleaving: one volume a claim, one directory a volume, pods beside it, no node over its room. */
function assertWhole(cluster: StorageCluster): void {
  const { view } = cluster.eye().objects;
  const volumes = view.list('PersistentVolume');
  for (const node of NODES) {
    const own = volumes.filter((volume) => nodeOfLocalVolume(volume) === node);
    const names = own.map(({ metadata }) => metadata?.name ?? '');
    assert.deepEqual(
      [...cluster.host(node).claims()].sort(),
      names.sort(),
      `directories of ${node}`,
    );
    const bytes = own.reduce((sum, { spec }) => sum + storageBytes(spec?.capacity), 0);
    assert.ok(bytes <= ROOM_BYTES, `${node} has promised ${bytes}`);
  }
  for (const claim of view.list('PersistentVolumeClaim')) {
    const mine = volumes.filter(({ spec }) => spec?.claimRef?.uid === claim.metadata?.uid);
    assert.equal(mine.length, 1, `volumes of ${claim.metadata?.name}`);
    assert.equal(claim.spec?.volumeName, mine[0]!.metadata?.name);
    for (const pod of cluster.pods()) {
      const uses = pod.spec?.volumes?.some(({ name }) => name === claim.metadata?.name);
      if (uses) assert.equal(pod.spec?.nodeName, nodeOfLocalVolume(mine[0]!));
    }
  }
}

describe('storage under races', () => {
  for (let seed = 1; seed <= 8; seed++) {
    it(`keeps every claim in one place though two schedulers place its pods (seed ${seed})`, async () => {
      const cluster = await createStorageCluster(seed, NODES, {
        storage: '3Gi',
        // Long enough for the next pod to be placed while the volume is made.
        disk: (_node, disk, { simulated }) => ({
          ...disk,
          makeClaim: async (name) => {
            await new Promise<void>((made) => simulated.schedule(300, made));
            return disk.makeClaim(name);
          },
        }),
      });
      for (const peer of cluster.peers) {
        // The rival has its own lock and writes under its own name, so both schedulers are active at once.
        const rival = { type: 'duty', duty: 'rival' } as const;
        const { view, write } = peer.objects;
        const objects: Objects = { view, write: (writes, also) => write(writes, also, rival) };
        const [scheduler] = schedulingDuties(peer.store, objects, peer.mesh);
        peer.sit([{ ...scheduler!, name: rival.duty }]);
      }
      await cluster.run(2_000);
      const names = ['a', 'b', 'c', 'd', 'e', 'f'];
      for (const name of names) {
        await cluster.create('PersistentVolumeClaim', testClaim(name));
        for (const copy of [1, 2])
          await cluster.create('Pod', claimingPod(`${name}-${copy}`, name));
      }
      const isDone = () =>
        cluster.pods().every(({ spec }) => spec?.nodeName !== undefined) &&
        names.every((name) => cluster.claim(name)?.status?.phase === 'Bound');
      await cluster.until('all have a place', isDone, 30_000);
      assertWhole(cluster);
    });
  }

  it('leaves no directory where a claim was while its volume was made', async () => {
    let goOn: (() => void) | undefined;
    const cluster = await createStorageCluster(30, NODES, {
      disk: (node, disk) => ({
        ...disk,
        makeClaim: async (name) => {
          const made = await disk.makeClaim(name);
          if (node === 'one') await new Promise<void>((resolve) => (goOn = resolve));
          return made;
        },
      }),
    });
    const claim = testClaim('data', '1Gi', { storageClassName: 'skein-local' });
    const at = (node: string) => ({ annotations: { [SELECTED_NODE]: node } });
    await cluster.create('PersistentVolumeClaim', {
      ...claim,
      metadata: { ...claim.metadata, ...at('one') },
    });
    await cluster.until('its directory is made', () => goOn !== undefined);
    await cluster.run(1_000);
    const waiting = cluster.claim('data')!;
    const object = { ...waiting, metadata: { ...waiting.metadata, ...at('two') } };
    void cluster.eye().objects.write([{ type: 'update', kind: 'PersistentVolumeClaim', object }]);
    await cluster.until('it is bound', () => cluster.claim('data')?.status?.phase === 'Bound');
    goOn!();
    await cluster.until('the directory has gone', () => cluster.host('one').claims().length === 0);
    assertWhole(cluster);
  });

  for (const step of ['makeClaim', 'removeClaim'] as const) {
    it(`resumes when its peer died right after ${step}`, async () => {
      const dead: string[] = [];
      const cluster = await createStorageCluster(20, NODES, {
        disk: (node, disk, peer) => ({
          ...disk,
          [step]: async (name: string) => {
            const done = await disk[step](name);
            dead.push(node);
            peer.simulated.crash();
            return done;
          },
        }),
      });
      await cluster.create('PersistentVolumeClaim', testClaim('data'));
      await cluster.create('Pod', claimingPod('user', 'data'));
      const settled = async (): Promise<void> => {
        await cluster.until('its peer dies', () => dead.length === 1, 30_000);
        const heir = cluster.peers.find(({ simulated }) => simulated.status() === 'running')!;
        cluster.takeOver(dead[0]!, heir);
      };
      if (step === 'makeClaim') await settled();
      const isBound = () => cluster.claim('data')?.status?.phase === 'Bound';
      await cluster.until('it is bound', isBound, 30_000);
      assertWhole(cluster);
      if (step === 'makeClaim') return;
      await cluster.erase('Pod', 'user');
      await cluster.erase('PersistentVolumeClaim', 'data');
      await settled();
      const volumes = () => cluster.eye().objects.view.list('PersistentVolume');
      await cluster.until('the volume has gone', () => volumes().length === 0, 30_000);
      assertWhole(cluster);
    });
  }

  for (let seed = 1; seed <= 8; seed++) {
    it(`leaves nothing half done when peers die at any moment (seed ${seed})`, async () => {
      const cluster = await createStorageCluster(100 + seed, NODES);
      const random = createSeededRandom(seed);
      const names = ['a', 'b', 'c', 'd'];
      const [victim, heir] = ['two', 'three'].map((name) =>
        cluster.peers.find((peer) => peer.name === name)!,
      );
      cluster.simulation.schedule(random.integer(60), () => victim!.simulated.crash());
      for (const name of names) {
        await cluster.create('PersistentVolumeClaim', testClaim(name));
        await cluster.create('Pod', claimingPod(`pod-${name}`, name));
      }
      await cluster.run(random.integer(500));
      cluster.takeOver('two', heir!);
      const isDone = () => names.every((name) => cluster.claim(name)?.status?.phase === 'Bound');
      await cluster.until('all are bound', isDone, 60_000);
      assertWhole(cluster);
      const gone = pick(random, names)!;
      await cluster.erase('PersistentVolumeClaim', gone);
      assert.ok(cluster.claim(gone) !== undefined);
    });
  }
});
