// Rebalancing after a machine returns empty: pods move to it one at a time, within their disruption budget, until no
// move is an improvement.

import { deepEqual, equal, ok } from 'node:assert/strict';
import { isPodReady, isPodTerminating } from '../../actors/kinds/pod/pod-status.ts';
import type { ObjectView } from '../../actors/objects/objects.ts';
import { call, type ApiAnswer, type ApiCall } from './api-client.ts';
import { raiseStage } from './stage.ts';

const REBALANCES = '/apis/skein.dev/v1/rebalances';
const REPLICAS = 6;
const LEAST = 5;

describe('a simulated cluster that is rebalanced', function () {
  it('fills a machine that came back, keeps the budget, says why, and comes to rest', async () => {
    let fewest = REPLICAS;
    let isWatched = false;
    const stage = await raiseStage({ seed: 1 }, (cluster) =>
      cluster.onUp((_member, { objects: { view } }) => {
        view.watch(['Pod'], () => {
          if (isWatched) fewest = Math.min(fewest, readyIn(view));
        });
      }),
    );
    const { cluster, create, until, pass, isWhole } = stage;
    const view = (): ObjectView => cluster.up()[0]!.life.peer.objects.view;
    const readyIn = (one: ObjectView): number =>
      one.list('Pod').filter((pod) => isPodReady(pod) && !isPodTerminating(pod)).length;
    const ask = async (asked: ApiCall): Promise<ApiAnswer> => {
      let answer: ApiAnswer | undefined;
      void call(cluster, cluster.up()[0]!, asked).then((found) => (answer = found));
      await until(`an answer to ${asked.path}`, () => answer !== undefined, 20_000);
      ok(answer!.status > 0 && answer!.status < 300, JSON.stringify(answer!.body));
      return answer!;
    };
    const spread = (): readonly number[] =>
      ['p01', 'p02', 'p03'].map((node) => view().podsOnNode(node).length).sort((a, b) => a - b);
    const evictions = (): number =>
      view()
        .list('Event')
        .filter(
          ({ reason, involvedObject }) => reason === 'Rebalanced' && involvedObject?.kind === 'Pod',
        ).length;

    await create('/apis/policy/v1/namespaces/default/poddisruptionbudgets', {
      metadata: { name: 'web' },
      spec: { minAvailable: LEAST, selector: { matchLabels: { app: 'web' } } },
    });
    const node = { method: 'PATCH', path: '/api/v1/nodes/p03' } as const;
    await ask({ ...node, body: { spec: { unschedulable: true } } });
    const labels = { app: 'web' };
    const resources = { requests: { cpu: '100m' } };
    const container = { name: 'main', image: 'none', command: ['simulate'], resources };
    await create('/apis/apps/v1/namespaces/default/deployments', {
      metadata: { name: 'web' },
      spec: {
        replicas: REPLICAS,
        selector: { matchLabels: labels },
        template: {
          metadata: { labels },
          spec: { terminationGracePeriodSeconds: 1, containers: [container] },
        },
      },
    });
    await until('all run on two machines', () => readyIn(view()) === REPLICAS, 30_000);
    await ask({ ...node, body: { spec: { unschedulable: null } } });
    await pass(65_000);
    deepEqual(spread(), [0, 3, 3], 'nobody moves while it is off');
    const { planned } = (await ask({ method: 'GET', path: `${REBALANCES}/zone` })).body.status;
    deepEqual(
      planned.map(({ to }: { to: string }) => to),
      ['p03', 'p03'],
    );

    isWatched = true;
    const body = { spec: { enabled: true } };
    await ask({ method: 'POST', path: REBALANCES, body });
    await until('one pod has left', () => evictions() === 1, 30_000);
    const isDone = (): boolean => spread().join() === '2,2,2' && readyIn(view()) === REPLICAS;
    await until('all have the same', isDone, 600_000);
    equal(isWhole(), true);
    await pass(90_000);
    deepEqual([evictions(), isDone()], [2, true]);
    ok(fewest >= LEAST, `only ${fewest} were ready`);
    const told = view()
      .list('Event')
      .filter(({ reason }) => reason === 'Rebalanced')
      .map(({ involvedObject, message }) => `${involvedObject?.kind}: ${message}`);
    ok(told.some((line) => /^Pod: Moved from node p0[12] to p03: p0[12] runs more/.test(line)));
    ok(told.some((line) => /^Deployment: Pod web-.* Moved from node/.test(line)));
  });
});
