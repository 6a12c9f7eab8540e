// The three-peer demo cluster with real processes, which are killed, stopped and restarted.

import assert from 'node:assert/strict';
import { responsesOf, frontendOf } from '../../cli/machines/demo/service-check.ts';
import { PEER_NAMES } from '../../cli/machines/demo/demo-cluster.ts';
import { CommandFailure } from '../../cli/shell/failure.ts';
import type { ApiList } from '../../cli/client/watch.ts';
import type { Cluster, PeerName } from './cluster.ts';
import {
  createNamespace,
  EXAMPLE,
  leaderOf,
  nodeOf,
  PODS_PATH,
  startCluster,
  threeReady,
  untilPods,
} from './cluster.ts';
import { HANG_MS } from '../timeouts.ts';
import { untilWritten } from './small-zone.ts';
import { pressSteadily } from './steady-requests.ts';
import { eventually } from '../until.ts';

const never = new AbortController().signal;
const check = { timeoutMs: HANG_MS, interrupted: never };

const others = (name: PeerName): readonly PeerName[] => PEER_NAMES.filter((one) => one !== name);

interface ListedPeer {
  readonly status: { readonly state: string };
}

/** An error from the API itself, not a client timeout. */
const isRefusal = (error: unknown): boolean =>
  error instanceof CommandFailure && error.status !== undefined && error.message.length >= 20;

describe('three peers on one machine', function () {
  let cluster: Cluster;

  before(async () => {
    cluster = await startCluster();
  });
  after(() => cluster.end());

  const allWell = async (): Promise<void> => {
    const pods = await untilPods(
      cluster.at('peer-1'),
      (all) => all.length === 3 && threeReady()(all),
    );
    assert.equal(pods.length, 3);
  };

  it('serves the example from three pods through each peer', async () => {
    const applied = await cluster.skein('peer-2', ['apply', '-f', EXAMPLE]);
    assert.equal(applied.code, 0, applied.err);
    assert.equal(applied.out, 'deployment.apps/hello created\nservice/hello created\n');
    const pods = await untilPods(cluster.at('peer-1'), threeReady());
    assert.deepEqual(pods.map(nodeOf).sort(), [...PEER_NAMES], 'one pod for each failure domain');
    for (const name of PEER_NAMES) {
      const front = await frontendOf(cluster.at(name), 'hello', 3, check);
      const answers = await responsesOf(front.address, 3, check);
      assert.deepEqual(
        answers,
        pods.map((pod) => `Hello from ${pod.metadata?.name} on ${nodeOf(pod)}`).sort(),
      );
    }
  });

  it('shows the same pods at each peer', async () => {
    const shown = await Promise.all(
      PEER_NAMES.map((name) => cluster.skein(name, ['get', 'pods', '-o', 'name'])),
    );
    assert.deepEqual(
      shown.map(({ code }) => code),
      [0, 0, 0],
    );
    assert.equal(new Set(shown.map(({ out }) => out)).size, 1);
    assert.equal(shown[0]!.out.trim().split('\n').length, 3);
  });

  /** Kills one peer. At another peer, writes and replicas soon recover, and the Service keeps answering throughout. */
  const survive = async (victim: PeerName): Promise<void> => {
    await allWell();
    const [asked] = others(victim);
    const client = cluster.at(asked!);
    const front = await frontendOf(client, 'hello', 3, check);
    await cluster.kill([victim]);
    await eventually(
      () => client.json<ListedPeer>({ path: `/apis/skein.dev/v1/peers/${victim}` }),
      ({ status }) => status.state !== 'alive',
    );
    // Starts once the peer's death is known.
    const requests = pressSteadily([front.address]);
    await untilWritten(() => client);
    await untilPods(client, threeReady([victim]));
    assert.deepEqual((await requests.stop()).failures, []);
  };

  /** Restarts the dead peers. Afterwards there are three pods, each with exactly one process. */
  const comeBack = async (): Promise<void> => {
    const names = cluster.flock.dead();
    await cluster.flock.restartDead();
    await allWell();
    for (const name of names) {
      const { role } = await eventually(
        () => cluster.status(name as PeerName),
        ({ staleMs }) => staleMs !== null && staleMs < 2_000,
      );
      assert.ok(['leader', 'follower', 'learner'].includes(role), role);
      const front = await frontendOf(cluster.at(name as PeerName), 'hello', 3, check);
      assert.equal((await responsesOf(front.address, 3, check)).length, 3);
    }
    const { items } = await cluster.at('peer-1').json<ApiList>({ path: '/api/v1/nodes' });
    assert.equal(items.length, PEER_NAMES.length, 'a peer came back as another node');
  };

  it('survives the death of a peer that does not lead, and takes it back', async () => {
    const [victim] = others(await leaderOf(cluster, 'peer-1'));
    await survive(victim!);
    await comeBack();
  });

  it('survives the death of the leader, and takes it back', async () => {
    await survive(await leaderOf(cluster, 'peer-1'));
    await comeBack();
  });

  it('answers reads with an age and refuses writes when cut off from the others', async () => {
    await allWell();
    for (const name of others('peer-1')) cluster.signal(name, 'SIGSTOP');
    try {
      await assert.rejects(createNamespace(cluster.at('peer-1'), 'cut-off'), isRefusal);
      const write = await cluster.skein('peer-1', ['label', 'ns', 'default', 'cut=off']);
      assert.equal(write.code, 1);
      assert.match(write.err, /skein: .{20,}/);
      const read = await cluster.skein('peer-1', ['get', 'pods', '-o', 'name']);
      assert.equal(read.code, 0, read.err);
      assert.equal(read.out.trim().split('\n').length, 3);
      assert.match(read.err, /Warning: .*\d+s old/);
    } finally {
      for (const name of others('peer-1')) cluster.signal(name, 'SIGCONT');
    }
    assert.equal((await cluster.status('peer-2')).name, 'peer-2');
    await untilWritten(() => cluster.at('peer-1'));
  });

  it('keeps every acknowledged object when all peers are killed in the middle of writes', async () => {
    await untilWritten(() => cluster.at('peer-1'));
    const acknowledged: string[] = [];
    let gone: Promise<void> | undefined;
    const writers = PEER_NAMES.map(async (name) => {
      for (let count = 0; gone === undefined && count < 5_000; count++) {
        const object = `kept-${name}-${count}`;
        await createNamespace(cluster.at(name), object)
          .then(() => acknowledged.push(object))
          .catch(() => undefined);
        if (acknowledged.length > 150) gone ??= cluster.kill(PEER_NAMES);
      }
    });
    await Promise.all(writers);
    await gone;
    assert.ok(acknowledged.length > 150);
    await cluster.flock.restartDead();
    const { items } = await cluster.at('peer-1').json<ApiList>({ path: '/api/v1/namespaces' });
    const names = new Set(items.map(({ metadata }) => metadata?.name));
    assert.deepEqual(
      acknowledged.filter((name) => !names.has(name)),
      [],
    );
    await allWell();
    const pods = await cluster.at('peer-1').json<ApiList>({ path: PODS_PATH });
    assert.equal(pods.items.length, 3);
  });
});
