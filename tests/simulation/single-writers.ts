// A StatefulSet under faults: clients that delete its pods and change its template, and a checker that no pod runs
// twice.

import { pick, type SeededRandom } from '../../runtime/index.ts';
import { call } from './api-client.ts';
import type { Cluster } from './cluster.ts';

/** No other pod of a simulation has a name that begins so. */
export const writerSet = 'writer';
export const writerCount = 2;
const setsPath = '/apis/apps/v1/namespaces/default/statefulsets';

export const writerManifest = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: writerSet },
  spec: {
    replicas: writerCount,
    serviceName: writerSet,
    podManagementPolicy: 'Parallel',
    selector: { matchLabels: { app: writerSet } },
    template: {
      metadata: { labels: { app: writerSet } },
      spec: {
        terminationGracePeriodSeconds: 5,
        containers: [
          {
            name: 'main',
            image: 'hello',
            command: ['serve'],
            resources: { requests: { cpu: '50m', memory: '64Mi' } },
          },
        ],
      },
    },
  },
};

export const createWriters = { method: 'POST', path: setsPath, body: writerManifest } as const;

/** Never two live containers for one name, on whatever machines, at any moment of true time. */
export function judgeWriters(cluster: Cluster, wrong: (what: string) => void): void {
  const live = new Map<string, Set<string>>();
  cluster.onContainer((machine, { id, state }, { name }) => {
    if (!name.startsWith(`${writerSet}-`)) return;
    const copies = live.get(name) ?? new Set();
    live.set(name, copies);
    const copy = `${id} on ${machine}`;
    if (state !== 'running') copies.delete(copy);
    else {
      const [other] = copies;
      if (other !== undefined) wrong(`single writer ${name} lives twice: ${other}, ${copy}`);
      copies.add(copy);
    }
  });
}

/** Deletes pods and rolls out the StatefulSet, gently, through any peer. Returns a function that stops it. */
export function disturbWriters(cluster: Cluster, random: SeededRandom): () => void {
  let isStopped = false;
  let version = 0;
  const act = (): void => {
    if (isStopped) return;
    cluster.simulation.schedule(3_000 + random.integer(12_000), act);
    const member = pick(random, cluster.up());
    if (member === undefined) return;
    const template = { metadata: { annotations: { version: `v${++version}` } } };
    const ordinal = random.integer(writerCount);
    const isDeletion = random.float() < 0.6;
    if (isDeletion) cluster.deletedByUser.add(`default/${writerSet}-${ordinal}`);
    void (isDeletion
      ? call(cluster, member, {
          method: 'DELETE',
          path: `/api/v1/namespaces/default/pods/${writerSet}-${ordinal}`,
        })
      : call(cluster, member, {
          method: 'PATCH',
          path: `${setsPath}/${writerSet}`,
          body: { spec: { template } },
        }));
  };
  cluster.simulation.schedule(random.integer(5_000), act);
  return () => void (isStopped = true);
}
