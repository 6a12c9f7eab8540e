// Three simulated peers with a Deployment of six ready pods: a starting point for tests.

import { ok } from 'node:assert/strict';
import type { ObjectView } from '../../actors/objects/objects.ts';
import { call, type ApiCall } from './api-client.ts';
import { createCluster, type Cluster } from './cluster.ts';

const LIMIT_MS = 120_000;

export interface SettledCluster {
  readonly cluster: Cluster;
  readonly until: (what: string, holds: () => boolean) => Promise<void>;
  /** Fails when the answer is no success. */
  readonly ask: (asked: ApiCall) => Promise<void>;
  /** What the first peer that is up knows. */
  readonly view: () => ObjectView;
  /** Of all pods, sorted. */
  readonly uids: () => readonly string[];
  /** As many as their workloads want, and all of them ready. */
  readonly areAllReady: () => boolean;
}

export async function settledCluster(seed: number): Promise<SettledCluster> {
  const cluster = createCluster({ seed, size: 3 });
  const { simulation } = cluster;
  const until = async (what: string, holds: () => boolean): Promise<void> => {
    ok(await simulation.run({ until: holds, limitMs: LIMIT_MS }), `not ${what}`);
  };
  cluster.members().forEach(cluster.start);
  await until('three peers up', () => cluster.up().length === 3);
  const view = () => cluster.up()[0]!.life.peer.objects.view;
  await until('three nodes', () => view().list('Node').length === 3);
  const ask = async (asked: ApiCall): Promise<void> => {
    let status = 0;
    void call(cluster, cluster.up()[0]!, asked).then((answer) => (status = answer.status));
    await until(`an answer to ${asked.path}`, () => status !== 0);
    ok(status < 300, `${asked.path}: ${status}`);
  };
  await ask({
    method: 'POST',
    path: '/api/v1/namespaces',
    body: { metadata: { name: 'default' } },
  });
  const labels = { app: 'web' };
  const container = { name: 'main', image: 'none', command: ['simulate'] };
  await ask({
    method: 'POST',
    path: '/apis/apps/v1/namespaces/default/deployments',
    body: {
      metadata: { name: 'web' },
      spec: {
        replicas: 6,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers: [container] } },
      },
    },
  });
  const pods = () => view().list('Pod', 'default');
  const wanted = (): number =>
    [...view().list('Deployment', 'default'), ...view().list('StatefulSet', 'default')]
      .map(({ spec }) => spec?.replicas ?? 1)
      .reduce((sum, count) => sum + count, 0);
  const areAllReady = (): boolean =>
    pods().length === wanted() &&
    pods().every(
      ({ metadata, status }) =>
        metadata?.deletionTimestamp === undefined &&
        status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True'),
    );
  await until('six pods ready', areAllReady);
  const voters = () => cluster.up()[0]!.life.peer.store.status().voters;
  await until('three voters', () => voters().length === 3);
  const uids = () =>
    pods()
      .map(({ metadata }) => metadata?.uid ?? '')
      .sort();
  return { cluster, until, ask, view, uids, areAllReady };
}
