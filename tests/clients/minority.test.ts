// What clients see at a peer whose zone has lost its quorum: reads carry a warning, and writes are refused with an
// explanation.

import assert from 'node:assert/strict';
import { CoreV1Api, type ApiException } from '@kubernetes/client-node';
import { PEER_NAMES } from '../../cli/machines/demo/demo-cluster.ts';
import { run, type Ran } from '../e2e/cluster.ts';
import { clientsOrSkip, type ClientRelease } from './clients.ts';
import { accessWords, configAt, useSharedCluster } from './shared-cluster.ts';
import { eventually } from '../until.ts';

describe('without a quorum', function () {
  const shared = useSharedCluster();
  const programs = new Map<ClientRelease, string>();

  before(async function () {
    for (const release of ['1.36', '1.20'] as const) {
      programs.set(release, (await clientsOrSkip(this, release)).kubectl);
    }
    const { cluster, follower } = shared();
    await cluster.kill(PEER_NAMES.filter((name) => name !== follower));
  });
  after(async () => {
    await shared().cluster.flock.restartDead();
  });

  for (const release of ['1.36', '1.20'] as const) {
    const kubectl = (...words: string[]): Promise<Ran> =>
      run(programs.get(release)!, [...accessWords(shared()), ...words]);

    it(`kubectl ${release} reads, and is told how old it may be`, async () => {
      const { code, out, err } = await kubectl('get', 'nodes', '-o', 'name');
      assert.equal(code, 0, err);
      assert.equal(out, PEER_NAMES.map((name) => `node/${name}\n`).join(''));
      assert.match(err, /^Warning: .*quorum/m);
    });

    it(`kubectl ${release} is refused a change, and told why`, async () => {
      // A peer that stalled meanwhile does not know the write's outcome.
      const { code } = await eventually(
        () => kubectl('create', 'configmap', 'refused', '--from-literal=a=1'),
        ({ err }) => /quorum|leader/.test(err),
      );
      assert.equal(code, 1);
    });
  }

  it('client-node reads, and gets 503 for a change', async () => {
    const { cluster, follower } = shared();
    const api = configAt(cluster, follower).makeApiClient(CoreV1Api);
    const namespace = 'default';
    const { items } = await api.listNamespacedConfigMap({ namespace });
    assert.ok(items.length > 0);
    const body = { metadata: { name: 'refused' } };
    const write = (): Promise<ApiException<string>> =>
      api.createNamespacedConfigMap({ namespace, body }).then(
        () => assert.fail('it was created'),
        (error: ApiException<string>) => error,
      );
    // A peer that stalled meanwhile does not know the write's outcome, and answers 504.
    await eventually(write, ({ code }) => code === 503);
  });
});
