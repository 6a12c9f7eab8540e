// Rotates the cluster's certificate authority in a simulated zone whose leader dies at each step.

import assert from 'node:assert/strict';
import { holdAuthority, type AuthorityHolder } from '../../actors/zone/pki/authority-holders.ts';
import { authorityPurpose, encodeAuthority } from '../../actors/zone/pki/certificate-authority.ts';
import {
  clusterKey,
  clusterRecord,
  peerKey,
  rotationKey,
  sealedAuthorityKey,
} from '../../actors/zone/pki/records.ts';
import type { ClusterRecord, RotationAction } from '../../actors/zone/pki/records.ts';
import { createAuthority, prolongAuthority } from '../../actors/zone/pki/new-authority.ts';
import type { NewAuthority } from '../../actors/zone/pki/new-authority.ts';
import { rotationLeader } from '../../actors/zone/pki/rotation/rotation-leader.ts';
import { rotationFollower } from '../../actors/zone/pki/rotation/rotation-follower.ts';
import { keysOf, signersOf } from '../../actors/zone/pki/rotation/rotation.ts';
import {
  createApiAuthority,
  isSameAuthority,
  periodOf,
} from '../../actors/zone/pki/x509-authority.ts';
import { generateSealingKey, seal } from '../../mesh/index.ts';
import { spawnLoop } from '../../runtime/index.ts';
import { peerText } from '../actors/objects/stored-values.ts';
import { createCluster, type Cluster, type UpMember } from './cluster.ts';

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');

const leaderIn = (cluster: Cluster): UpMember | undefined =>
  cluster.up().find(({ life }) => life.peer.store.status().role === 'leader');

interface Zone {
  readonly seed: number;
  readonly size: number;
  readonly given?: NewAuthority;
}

/** Peers that drive and follow the rotation. The voters hold the CA. */
async function zone({ seed, size, given }: Zone) {
  const cluster = createCluster({ seed, size });
  const names = cluster.members().map(({ name }) => name);
  const { simulation } = cluster;
  const first = given ?? (await createAuthority('test', 0));
  // Created in advance, because generating keys takes real time.
  const second = await createAuthority('test', 0, 1);
  const later = await prolongAuthority(first.keys, simulation.peer('calendar').clock.wallMs());
  const sealing = new Map(names.map((name) => [name, generateSealingKey()]));
  const holding = new Map<string, AuthorityHolder>();
  /** The last cluster record that each peer applied. */
  const taken = new Map<string, ClusterRecord>();
  cluster.onUp(({ name }, { store, objects, mesh, system }) => {
    const { clock } = cluster.up().find((member) => member.name === name)!.life.host;
    const parts = { store, objects, clock, log: cluster.log };
    const keeping = holdAuthority({ ...parts, self: name, sealingKey: sealing.get(name)! });
    holding.set(name, keeping);
    const isAlive = (peer: string): boolean =>
      peer === name || mesh.member(peer)?.status === 'alive';
    spawnLoop(
      system.spawn,
      'rotation-leader',
      rotationLeader({
        ...parts,
        authority: keeping.current,
        create: () => Promise.resolve(second),
        prolong: () => Promise.resolve(later),
        isAlive,
      }),
    );
    const take = (): Promise<boolean> => {
      taken.set(name, clusterRecord.read(store.view)!);
      return Promise.resolve(true);
    };
    spawnLoop(system.spawn, 'rotation-follower', rotationFollower({ store, self: name, take }));
  });
  for (const member of cluster.members()) cluster.start(member);
  const until = async (holds: () => boolean): Promise<void> => {
    assert.ok(await simulation.run({ until: holds, limitMs: 300_000 }), holds.toString());
  };
  const voters = size < 5 ? 3 : 5;
  await until(() => cluster.up().length === size && leaderIn(cluster) !== undefined);
  await until(() => leaderIn(cluster)?.life.peer.store.status().voters.length === voters);
  const record = { name: 'test', ...first.shown };
  const put = (key: string, value: string) => ({ type: 'put', key, value }) as const;
  const boxes = names.map((peer) => {
    const { publicKey } = sealing.get(peer)!;
    const member = { peer, name: peer, zone: 'z', addresses: [], sealingKey: text(publicKey) };
    const box = text(seal(publicKey, authorityPurpose, encodeAuthority(first.keys)));
    return [put(peerKey(peer), peerText(member)), put(sealedAuthorityKey(peer), box)];
  });
  /** Writes through the leader, and retries until a write succeeds. */
  const write = async (...success: ReturnType<typeof put>[]): Promise<void> => {
    let isDone = false;
    for (let attempt = 0; attempt < 20 && !isDone; attempt++) {
      await until(() => leaderIn(cluster) !== undefined);
      const { store } = leaderIn(cluster)!.life.peer;
      let isAnswered = false;
      void store
        .transact({ compare: [], success }, { onBehalfOf: '{"type":"leader"}' })
        .then((outcome) => {
          isAnswered = true;
          isDone = outcome.ok;
        });
      await until(() => isAnswered);
    }
    assert.ok(isDone);
  };
  await write(put(clusterKey, JSON.stringify(record)), ...boxes.flat());
  const clusterAt = ({ life }: UpMember) => clusterRecord.read(life.peer.store.view)!;
  return {
    cluster,
    first,
    until,
    clusterAt,
    heldBy: ({ name: peer }: UpMember) => holding.get(peer)!.current(),
    takenBy: ({ name: peer }: UpMember) => taken.get(peer),
    wish: (wish: RotationAction) => write(put(rotationKey, JSON.stringify({ wish }))),
  };
}

/** A peer that has just come back may have to read the log first. */
const knowsCluster = ({ life }: UpMember): boolean =>
  life.peer.store.view.get(clusterKey) !== undefined;

describe('a new authority in a simulated zone', () => {
  it('is taken up by all, though the leader dies at each step', async () => {
    const { cluster, first, until, clusterAt, heldBy, wish } = await zone({ seed: 11, size: 3 });
    const steps = new Set<string>();
    /** Kills the leader once it has applied the step, and restarts it. */
    const untilDeadAt = async (step: string): Promise<void> => {
      const stepAt = (member: UpMember) => clusterAt(member).next?.step ?? 'none';
      await until(() => {
        const leader = leaderIn(cluster);
        return leader !== undefined && stepAt(leader) === step;
      });
      steps.add(step);
      const leader = leaderIn(cluster)!;
      cluster.crash(leader);
      await until(() => leaderIn(cluster) !== undefined);
      cluster.start(leader);
    };
    await wish('begin');
    await untilDeadAt('trusted');
    await untilDeadAt('signing');
    // Every holder can sign for users with the new keys, and for APIs with the old ones.
    await until(() =>
      cluster.up().every((member) => {
        const { users, apis } = signersOf(clusterAt(member));
        const held = heldBy(member);
        return (
          users !== apis && keysOf(held, users) !== undefined && keysOf(held, apis) !== undefined
        );
      }),
    );
    await until(() => cluster.up().length === 3);
    await wish('finish');
    await untilDeadAt('serving');
    await until(
      () =>
        cluster.up().length === 3 &&
        cluster
          .up()
          .every((member) => knowsCluster(member) && clusterAt(member).next === undefined),
    );
    assert.deepEqual([...steps], ['trusted', 'signing', 'serving']);
    for (const member of cluster.up()) {
      const { apiAuthority, membershipKey } = clusterAt(member);
      assert.notEqual(membershipKey, first.shown.membershipKey);
      assert.equal(heldBy(member)?.api.certificate, apiAuthority);
      assert.equal(heldBy(member)?.next, undefined, 'nobody keeps the old keys');
    }
  });

  it('is taken up by a peer that was off from before its beginning until after its end', async () => {
    const { cluster, first, until, clusterAt, heldBy, takenBy, wish } = await zone({
      seed: 13,
      size: 6,
    });
    const { voters } = leaderIn(cluster)!.life.peer.store.status();
    const absent = cluster
      .up()
      .find((member) => member !== leaderIn(cluster) && voters.includes(member.name))!;
    cluster.crash(absent);
    await wish('begin');
    await until(() =>
      cluster
        .up()
        .every((member) => knowsCluster(member) && clusterAt(member).next?.step === 'signing'),
    );
    await wish('finish');
    await until(() =>
      cluster.up().every((member) => knowsCluster(member) && clusterAt(member).next === undefined),
    );
    assert.equal(cluster.up().length, 5);

    cluster.start(absent);
    const isNew = (record: ClusterRecord | undefined): boolean =>
      record?.next === undefined && record?.membershipKey !== first.shown.membershipKey;
    await until(
      () =>
        cluster.up().length === 6 &&
        cluster
          .up()
          .every(
            (member) => knowsCluster(member) && isNew(clusterAt(member)) && isNew(takenBy(member)),
          ),
    );
    for (const member of cluster.up()) {
      const held = heldBy(member);
      assert.equal(held?.next, undefined, 'nobody keeps the old keys');
      assert.notEqual(held?.api.certificate, first.shown.apiAuthority);
    }
  });
});

describe('the authority of a cluster that was founded in 1973, by the clock of its machine', () => {
  it('gets a certificate that holds, with its old keys, at every holder', async () => {
    const notBeforeMs = Date.UTC(1973, 0, 1);
    const period = { notBeforeMs, notAfterMs: Date.UTC(1983, 0, 1) };
    const { keys, shown } = await createAuthority('test', 0);
    const api = await createApiAuthority('test', period);
    const expired = {
      keys: { ...keys, api },
      shown: { ...shown, apiAuthority: api.certificate },
    };
    const { cluster, until, clusterAt, heldBy } = await zone({ seed: 12, size: 3, given: expired });
    await until(() =>
      cluster
        .up()
        .every(
          (member) => knowsCluster(member) && clusterAt(member).apiAuthority !== api.certificate,
        ),
    );
    for (const member of cluster.up()) {
      const { apiAuthority, next } = clusterAt(member);
      const { notAfterMs } = periodOf(apiAuthority);
      assert.ok(isSameAuthority(apiAuthority, api.certificate) && next === undefined);
      assert.ok(notAfterMs > Date.UTC(2035, 0, 1), new Date(notAfterMs).toISOString());
      assert.equal(heldBy(member)?.api.certificate, apiAuthority);
    }
  });
});
