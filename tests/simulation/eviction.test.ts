// Eviction on a node that runs out of memory: pods above their request are evicted, pods within it stay, and new pods
// go elsewhere.

import { deepEqual, equal, match, ok } from 'node:assert/strict';
import type { Stored } from '../../actors/kinds/kinds.ts';
import { call } from './api-client.ts';
import { createCluster } from './cluster.ts';

const MINUTE_MS = 60_000;
const PODS = '/api/v1/namespaces/default/pods';

const container = (memoryMib: number, requestMib?: number) => ({
  name: 'main',
  image: 'none',
  command: ['simulate', `memory=${memoryMib}`],
  ...(requestMib !== undefined && {
    resources: { requests: { memory: `${requestMib}Mi` }, limits: { memory: `${requestMib}Mi` } },
  }),
});

describe('a simulated node without memory left', function () {
  it('evicts the pod that uses more than it asked for, and says so', async () => {
    const cluster = createCluster({ seed: 7, size: 3 });
    const { simulation } = cluster;
    const until = async (
      what: string,
      holds: () => boolean,
      limitMs = MINUTE_MS,
    ): Promise<void> => {
      ok(await simulation.run({ until: holds, limitMs }), `not ${what} within ${limitMs} ms`);
    };
    cluster.members().forEach(cluster.start);
    await until('three peers up', () => cluster.up().length === 3);
    const [first] = cluster.up();
    const { view } = first!.life.peer.objects;
    await until('three nodes', () => view.list('Node').length === 3);

    const create = async (path: string, body: unknown): Promise<void> => {
      let status = 0;
      void call(cluster, first!, { method: 'POST', path, body }).then((answer) => {
        status = answer.status;
      });
      await until(`an answer to ${path}`, () => status !== 0);
      equal(status, 201);
    };
    const pods = (name: string): readonly Stored<'Pod'>[] =>
      view.list('Pod', 'default').filter(({ metadata }) => metadata?.labels?.['app'] === name);
    await create('/api/v1/namespaces', { metadata: { name: 'default' } });
    const labels = { app: 'modest' };
    await create('/apis/apps/v1/namespaces/default/deployments', {
      metadata: { name: 'modest' },
      spec: {
        replicas: 3,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers: [container(300, 400)] } },
      },
    });
    await until(
      'modest pods running',
      () =>
        pods('modest').length === 3 &&
        pods('modest').every(({ status }) => status?.phase === 'Running'),
    );
    const settled = pods('modest').map(({ metadata }) => metadata?.uid);
    await create(PODS, {
      metadata: { name: 'greedy', labels: { app: 'greedy' } },
      spec: { containers: [container(1_800)] },
    });
    await until('greedy evicted', () => pods('greedy')[0]?.status?.phase === 'Failed');

    const [greedy] = pods('greedy');
    equal(greedy!.status?.reason, 'Evicted');
    match(greedy!.status?.message ?? '', /^The node was low on resource: memory\. Threshold/);
    const node = (): Stored<'Node'> => view.get('Node', '', greedy!.spec!.nodeName!)!;
    const isPressed = (): boolean =>
      node().status?.conditions?.find(({ type }) => type === 'MemoryPressure')?.status === 'True' &&
      node().spec?.taints?.some(({ key }) => key === 'node.kubernetes.io/memory-pressure') === true;
    await until('the node says so', isPressed);
    deepEqual(
      pods('modest').map(({ metadata }) => metadata?.uid),
      settled,
    );
    deepEqual(cluster.failures, []);
  });
});
