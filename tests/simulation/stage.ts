// Simulated peers that are up, three by default, for tests that let one thing happen at a time.

import { ok } from 'node:assert/strict';
import { call, type ApiCall } from './api-client.ts';
import { createCluster, type Cluster, type ClusterOptions } from './cluster.ts';

export interface Stage {
  readonly cluster: Cluster;
  /** Waits for the condition and returns the virtual ms that it took. Fails on timeout. */
  readonly until: (what: string, holds: () => boolean, limitMs: number) => Promise<number>;
  readonly pass: (ms: number) => Promise<void>;
  /** Asks any peer to create it, and waits until that is done. */
  readonly create: (path: string, body: unknown) => Promise<void>;
  readonly isWhole: () => boolean;
}

/** The namespace `default` is there. `prepare` sees the cluster before it starts. */
export async function raiseStage(
  { size = 3, ...options }: Omit<ClusterOptions, 'size'> & { readonly size?: number },
  prepare: (cluster: Cluster) => void = () => undefined,
): Promise<Stage> {
  const cluster = createCluster({ ...options, size });
  const { simulation } = cluster;
  prepare(cluster);
  const until: Stage['until'] = async (what, holds, limitMs) => {
    const fromMs = simulation.nowMs();
    ok(await simulation.run({ until: holds, limitMs }), `not within ${limitMs} ms: ${what}`);
    return simulation.nowMs() - fromMs;
  };
  const create: Stage['create'] = async (path, body) => {
    const asked: ApiCall = { method: 'POST', path, body };
    let status = 0;
    void call(cluster, cluster.up()[0]!, asked).then((answer) => (status = answer.status));
    await until(path, () => status === 201, 10_000);
  };
  for (const member of cluster.members()) cluster.start(member);
  const nodes = (): number => cluster.up()[0]?.life.peer.objects.view.list('Node').length ?? 0;
  const isWhole = (): boolean => cluster.up().length === size;
  await until('all are up', () => isWhole() && nodes() === size, 30_000);
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'default' } };
  await create('/api/v1/namespaces', namespace);
  return {
    cluster,
    until,
    pass: async (ms) => void (await simulation.run({ untilMs: simulation.nowMs() + ms })),
    create,
    isWhole,
  };
}
