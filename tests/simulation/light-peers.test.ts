// Whole peers change between full and light, and light peers outlive their full peers, without harm to any pod.

import assert from 'node:assert/strict';
import { isPodReady } from '../../actors/kinds/pod/pod-status.ts';
import type { ObjectView } from '../../actors/objects/objects.ts';
import { signWrite } from '../../actors/light-peers/signed-writes.ts';
import { inNameOf } from '../../actors/objects/store/object-store.ts';
import { peerKey } from '../../actors/zone/pki/records.ts';
import { peerText } from '../actors/objects/stored-values.ts';
import { call } from './api-client.ts';
import { watchLines } from './checkers.ts';
import type { ClusterOptions, UpMember } from './cluster.ts';
import { createSimulatedSigner } from './simulated-signer.ts';
import { createWriters } from './single-writers.ts';
import { checkSlices, setFullPeers } from './slice-checker.ts';
import { raiseStage, type Stage } from './stage.ts';
import { createDeployment } from './steady-workloads.ts';

interface Zone extends Stage {
  readonly view: () => ObjectView;
  readonly untilRoles: (full: number, light: number) => Promise<number>;
  readonly settled: <T>(member: UpMember, begin: () => Promise<T>) => Promise<T>;
  /** Violations, errors in the peer log, and containers that have stopped. */
  readonly wrongs: string[];
}

async function raiseZone(options: Omit<ClusterOptions, 'seed'>): Promise<Zone> {
  const wrongs: string[] = [];
  const stage = await raiseStage({ seed: 1, ...options }, (cluster) => {
    checkSlices(cluster, (what) => wrongs.push(what));
    watchLines(cluster, (what) => wrongs.push(what));
    cluster.onContainer(
      (machine, { exit }, { name }) => void (exit && wrongs.push(`${name} stopped on ${machine}`)),
    );
  });
  const { cluster, create, until } = stage;
  const view = (): ObjectView => cluster.up()[0]!.life.peer.objects.view;
  for (const { path, body } of [createDeployment('web', options.size), createWriters])
    await create(path, body);
  const isBusy = ({ name }: UpMember): boolean => view().podsOnNode(name).some(isPodReady);
  const isSteady = (): boolean =>
    view()
      .list('StatefulSet')
      .every(({ spec, status }) => status?.readyReplicas === spec?.replicas);
  await until('pods everywhere', () => cluster.up().every(isBusy) && isSteady(), 120_000);
  const hasLeader = ({ life }: UpMember): boolean => life.peer.store.status().leader !== undefined;
  return {
    ...stage,
    view,
    wrongs,
    untilRoles: (full, light) =>
      until(
        `${full} full and ${light} light peers`,
        () =>
          cluster.up().filter(hasLeader).length === full &&
          cluster.lightPeers().filter(hasLeader).length === light,
        240_000,
      ),
    settled: async <T>({ life }: UpMember, begin: () => Promise<T>) => {
      const results: T[] = [];
      life.host.schedule(0, () => void begin().then((result) => results.push(result)));
      await until('a result', () => results.length > 0, 30_000);
      return results[0]!;
    },
  };
}

async function withLightPeers(size = 5): Promise<Zone> {
  const zone = await raiseZone({ size });
  await setCount(zone, 3);
  await zone.untilRoles(3, size - 3);
  return zone;
}

const setCount = ({ create }: Zone, count: number | undefined): Promise<void> =>
  create(setFullPeers(count).path, setFullPeers(count).body);

describe('light peers in a simulated zone', () => {
  it('become light and full again while their pods run on, single writers too', async () => {
    const zone = await withLightPeers();
    await zone.pass(40_000);
    const [light] = zone.cluster.lightPeers();
    const held = light!.life.peer.objects.view.list('Pod').map(({ spec }) => spec?.nodeName);
    assert.deepEqual(new Set(held), new Set([light!.name]));
    await setCount(zone, undefined);
    await zone.untilRoles(5, 0);
    await zone.pass(40_000);
    assert.equal(zone.cluster.up()[0]!.life.peer.store.status().voters.length, 5);
    assert.deepEqual(zone.wrongs, []);
  });

  it('stay light if they are ephemeral, although the zone lacks full peers', async () => {
    const zone = await raiseZone({ size: 2 });
    const [first] = zone.cluster.up();
    const member = zone.cluster.add();
    const value = peerText({ peer: member.name, name: member.name, isEphemeral: true });
    const written = await zone.settled(first!, () =>
      first!.life.peer.store.transact(
        { compare: [], success: [{ type: 'put', key: peerKey(member.name), value }] },
        inNameOf({ type: 'leader' }),
      ),
    );
    assert.ok(written.ok, JSON.stringify(written));
    zone.cluster.start(member);
    await zone.untilRoles(2, 1);
    await zone.pass(120_000);
    assert.deepEqual(
      zone.cluster.lightPeers().map(({ name }) => name),
      [member.name],
    );
  });

  it('join as light peers, run pods, answer the API, and leave', async () => {
    const zone = await withLightPeers(4);
    const { cluster, view } = zone;
    const member = cluster.add();
    cluster.start(member);
    await zone.untilRoles(3, 2);
    await zone.until('its Node', () => view().get('Node', '', member.name) !== undefined, 20_000);
    const light = cluster.lightPeers().at(-1)!;
    const body = {
      metadata: { name: 'pinned' },
      spec: {
        nodeName: member.name,
        containers: [{ name: 'main', image: 'none', command: ['simulate'] }],
      },
    };
    const created = await zone.settled(light, () =>
      call(cluster, light, { method: 'POST', path: '/api/v1/namespaces/default/pods', body }),
    );
    assert.equal(created.status, 201);
    await zone.until(
      'the pod is ready',
      () => isPodReady(view().get('Pod', 'default', 'pinned') ?? {}),
      20_000,
    );
    cluster.leave(member);
    await zone.until('it has left', () => member.standing === 'gone', 100_000);
    assert.deepEqual(zone.wrongs, [`pinned stopped on ${member.name}`]);
  });

  for (const how of ['process', 'power'] as const) {
    it(`find another full peer within two seconds after theirs has lost its ${how}`, async () => {
      const { cluster, until, pass } = await withLightPeers(7);
      await pass(15_000);
      const fullPeerOf = ({ life }: UpMember): string | undefined => life.peer.fullPeer!.peer();
      const lost = cluster.up().find(({ name }) => name === fullPeerOf(cluster.lightPeers()[0]!))!;
      cluster.crash(lost, how);
      await until(
        'others',
        () => cluster.lightPeers().every((one) => (fullPeerOf(one) ?? lost.name) !== lost.name),
        2_000,
      );
    });
  }

  it('stay with a full peer that is suspect only for a moment', async () => {
    const { cluster, until, pass } = await withLightPeers();
    await pass(15_000);
    const { fullPeer, mesh } = cluster.lightPeers()[0]!.life.peer;
    const busy = cluster.up().find(({ name }) => name === fullPeer!.peer())!;
    cluster.freeze(busy);
    await until('a suspicion', () => mesh.member(busy.name)?.status === 'suspect', 5_000);
    cluster.resume(busy);
    await pass(5_000);
    assert.equal(fullPeer!.peer(), busy.name);
  });

  it('leave the leader alone', async () => {
    const { cluster, pass } = await withLightPeers(8);
    for (const member of cluster.up()) {
      member.life.host.schedule(0, member.life.peer.zoneLog.handLeadershipOver);
      await pass(3_000);
      const { leader } = member.life.peer.store.status();
      assert.ok(
        cluster.lightPeers().every(({ life }) => (life.peer.fullPeer!.peer() ?? leader) !== leader),
      );
    }
  });

  it('restart without any full peer from their stored slice, and stop no pod for that', async () => {
    const zone = await withLightPeers(4);
    const { cluster } = zone;
    const light = cluster.lightPeers()[0]!;
    const names = (): unknown =>
      light.life.peer.objects.view.list('Pod').map(({ metadata }) => metadata?.name);
    const before = names();
    await zone.pass(1_000);
    for (const member of [...cluster.up(), light]) cluster.crash(member);
    cluster.start(light);
    await zone.until('it is up', () => cluster.lightPeers().length === 1, 5_000);
    assert.deepEqual(names(), before);
    const ask = (path: string) =>
      zone.settled(light, () => call(cluster, light, { method: 'GET', path }));
    const own = await ask(`/api/v1/namespaces/default/pods/${(before as string[])[0]}`);
    assert.deepEqual([own.status, own.warnings.length], [200, 1]);
    cluster.members().forEach(cluster.start);
    await zone.untilRoles(3, 1);
    assert.deepEqual(zone.wrongs, []);
  });

  it('serve the discovery of pods without any full peer, and know the age of their data', async () => {
    const zone = await withLightPeers(4);
    const { cluster } = zone;
    const light = cluster.lightPeers()[0]!;
    await zone.pass(60_000);
    for (const member of cluster.up()) cluster.crash(member);
    await zone.pass(10_000);
    const ask = (path: string) =>
      zone.settled(light, () => call(cluster, light, { method: 'GET', path }));
    const [own] = light.life.peer.objects.view.podsOnNode(light.name);
    const { warnings } = await ask(`/api/v1/namespaces/default/pods/${own?.metadata?.name}`);
    assert.match(warnings.join(), /may be 1\ds old/);
    assert.deepEqual([(await ask('/api')).status, (await ask('/apis')).status], [200, 503]);
  });

  it('replace a full peer that stays dead', async () => {
    const zone = await withLightPeers(4);
    zone.cluster.crash(zone.cluster.up()[2]!, 'power');
    assert.ok((await zone.untilRoles(3, 0)) > 120_000);
  });

  it('take over from a full peer that is too small for the state, which then no longer limits the zone', async () => {
    const zone = await raiseZone({
      size: 4,
      memoryBytes: ({ name }) => (name === 'p01' ? 40 * 2 ** 20 : undefined),
    });
    const { cluster } = zone;
    for (let i = 0; i < 20; i++) {
      const body = { metadata: { name: `large-${i}` }, data: { text: 'x'.repeat(1_000_000) } };
      const member = cluster.up().at(-1)!;
      const path = '/api/v1/namespaces/default/configmaps';
      assert.equal(
        (await zone.settled(member, () => call(cluster, member, { method: 'POST', path, body })))
          .status,
        201,
      );
      await zone.pass(1_500);
    }
    await zone.untilRoles(3, 1);
    assert.equal(cluster.lightPeers()[0]!.name, 'p01');
    assert.deepEqual(zone.wrongs, []);
  });

  it('write as themselves: a full peer cannot write in the name of one', async () => {
    const zone = await withLightPeers(4);
    const [[full], [light]] = [zone.cluster.up(), zone.cluster.lightPeers()];
    const { key, value, modRevision } = full!.life.peer.store.view.get(
      `/registry/nodes/${light!.name}`,
    )!;
    const transaction = {
      compare: [{ target: 'mod', key, is: '=', to: modRevision }],
      success: [{ type: 'put', key, value }],
    } as const;
    const signedBy = (signer: string) => {
      const onBehalfOf = signWrite(
        createSimulatedSigner(signer),
        light!.name,
        transaction,
        undefined,
      );
      return zone.settled(full!, () => full!.life.peer.store.transact(transaction, { onBehalfOf }));
    };
    const forged = await signedBy(full!.name);
    assert.equal(!forged.ok && forged.error.code, 'forbidden');
    assert.ok((await signedBy(light!.name)).ok);
  });
});
