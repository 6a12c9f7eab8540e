// A multi-zone Deployment as one zone runs it: its share of the replicas, and a status that covers all zones.

import { deepEqual, equal, ok } from 'node:assert/strict';
import { charterKey, ownZoneKey } from '../../../../actors/objects/federation/charter.ts';
import type { Charter } from '../../../../actors/objects/federation/charter.ts';
import {
  countsKey,
  countsOf,
  distributionKey,
  failoverStateKey,
  type ZoneCounts,
  type ReplicaDistribution,
  type FailoverState,
} from '../../../../actors/objects/federation/zone-records.ts';
import { createCluster, testDeployment, type Cluster } from './cluster.ts';

const web = { resource: 'deployments', namespace: 'default', name: 'web' } as const;
const entry = { cluster: 'c', membershipKey: '', apiAuthority: '', addresses: [] };
const charter: Charter = {
  epoch: 1,
  version: 1,
  voters: ['paris'],
  zones: { office: entry, paris: entry },
  namespaces: { default: { home: 'paris', term: 1 } },
};

const note = (cluster: Cluster, key: string, value: unknown) =>
  cluster.memory.transact({
    compare: [],
    success: [
      { type: 'put', key, value: typeof value === 'string' ? value : JSON.stringify(value) },
    ],
  });

/** The office runs four of six replicas, and is the failover target for the other two. */
async function openOffice(seed: number, spec: Spec = {}): Promise<Cluster> {
  const cluster = await createCluster(seed, ['one', 'two']);
  await note(cluster, charterKey, charter);
  await note(cluster, ownZoneKey, 'office');
  await cluster.create('Deployment', testDeployment('web', 6, spec));
  return cluster;
}

type Spec = Parameters<typeof testDeployment>[2];

/** Somebody changes the image. */
const renew = (cluster: Cluster, spec: Spec = {}): Promise<void> =>
  cluster.change('Deployment', 'web', (deployment) => ({
    ...deployment,
    metadata: { ...deployment.metadata, generation: 2 },
    spec: testDeployment('web', 6, spec, 'v2').spec!,
  }));

const shares: ReplicaDistribution = {
  generation: 1,
  copies: { office: 4, paris: 2 },
  standIns: { office: { paris: 4 }, paris: { office: 2 } },
};
const told = (count: number, generation = 1): ZoneCounts => ({
  generation,
  replicas: count,
  updated: count,
  ready: count,
  available: count,
});
const silent: FailoverState = { state: 'silent', sinceMs: 0, covered: 1, fellMs: [0] };

const statusOf = (cluster: Cluster) =>
  cluster.eye().objects.view.get('Deployment', 'default', 'web')?.status;
const reasonOf = (cluster: Cluster) =>
  statusOf(cluster)?.conditions?.find(({ type }) => type === 'Progressing')?.reason;

describe('a Deployment that zones share', () => {
  it('runs nothing before the home zone has distributed the replicas, then its share, and completes with all zones', async () => {
    const cluster = await openOffice(1);
    await cluster.run(5_000);
    equal(cluster.pods().length, 0);
    await note(cluster, distributionKey(web), shares);
    await cluster.until('its own copies are ready', () => cluster.readyPods().length === 4);
    await cluster.run(1_000);
    deepEqual(countsOf(cluster.memory.view, 'office', web), { ...told(4), wanted: 4 });
    equal(statusOf(cluster)?.observedGeneration, 0);
    equal(statusOf(cluster)?.unavailableReplicas, 2);
    await note(cluster, countsKey('paris', web), told(2));
    await cluster.until('all are', () => statusOf(cluster)?.availableReplicas === 6);
    equal(statusOf(cluster)?.observedGeneration, 1);
    equal(reasonOf(cluster), 'NewReplicaSetAvailable');
    // helm waits for these.
    const ready = () => cluster.eye().objects.view.list('ReplicaSet')[0]?.status?.readyReplicas;
    await cluster.until('its set counts all', () => ready() === 6);
    await cluster.run(1_000);
    const revision = cluster.memory.view.revision();
    await cluster.run(60_000);
    equal(cluster.memory.view.revision(), revision);
  });

  it('runs the replicas of an unreachable zone, and removes them when that zone runs them again', async () => {
    const cluster = await openOffice(2);
    await note(cluster, distributionKey(web), shares);
    await note(cluster, countsKey('paris', web), told(2));
    await cluster.until('all are ready', () => statusOf(cluster)?.availableReplicas === 6);
    await note(cluster, failoverStateKey('paris'), silent);
    await cluster.until('the status knows', () => statusOf(cluster)?.availableReplicas === 4);
    await cluster.until('all run here', () => cluster.readyPods().length === 6);
    await cluster.until('the status is whole', () => statusOf(cluster)?.availableReplicas === 6);

    await note(cluster, countsKey('paris', web), { ...told(2), ready: 1, available: 1 });
    await note(cluster, failoverStateKey('paris'), { ...silent, state: 'returning', covered: 0 });
    await cluster.until('one is given up', () => cluster.readyPods().length === 5);
    await cluster.run(60_000);
    equal(cluster.readyPods().length, 5);
    // Paris has two, but does not know yet that it has to keep them.
    await note(cluster, countsKey('paris', web), { ...told(2), wanted: 1 });
    await cluster.run(10_000);
    equal(cluster.readyPods().length, 5);
    await note(cluster, countsKey('paris', web), { ...told(2), wanted: 2 });
    await cluster.until('the other, too', () => cluster.readyPods().length === 4);
    equal(reasonOf(cluster), 'NewReplicaSetAvailable');
  });

  it('runs all of it again when no other zone has it any more', async () => {
    const cluster = await openOffice(7);
    await cluster.run(1_000);
    equal(cluster.pods().length, 0);
    await note(cluster, charterKey, { ...charter, namespaces: {} });
    await cluster.until('all run here', () => cluster.readyPods().length === 6);
    equal(countsOf(cluster.memory.view, 'office', web), undefined);
  });

  it('may lose as many pods as the budget allows in all zones together', async () => {
    const cluster = await openOffice(6);
    await cluster.create('PodDisruptionBudget', {
      metadata: { name: 'web', namespace: 'default' },
      spec: { minAvailable: 5, selector: { matchLabels: { app: 'web' } } },
    });
    await note(cluster, distributionKey(web), shares);
    await cluster.until('its own copies are ready', () => cluster.readyPods().length === 4);
    const budget = () =>
      cluster.eye().objects.view.get('PodDisruptionBudget', 'default', 'web')?.status;
    await cluster.until('these are too few', () => budget()?.currentHealthy === 4);
    equal(budget()?.disruptionsAllowed, 0);
    const report = { healthy: 2, pods: 2, scales: {} };
    await note(cluster, '/skein/zones/counts/paris/default/budgets/web', report);
    await cluster.until('one can go', () => budget()?.disruptionsAllowed === 1);
  });

  it('waits with Recreate until no zone has old pods', async () => {
    const cluster = await openOffice(4, { strategy: { type: 'Recreate' } });
    await note(cluster, distributionKey(web), shares);
    await note(cluster, countsKey('paris', web), told(2));
    await cluster.until('all are ready', () => statusOf(cluster)?.availableReplicas === 6);
    await renew(cluster, { strategy: { type: 'Recreate' } });
    await cluster.until('the old ones are gone here', () => cluster.pods().length === 0);
    await cluster.run(5_000);
    equal(cluster.pods().length, 0);
    await note(cluster, countsKey('paris', web), told(0, 2));
    await cluster.until('new ones start', () => cluster.readyPods().length === 4);
  });

  it('lets zones take turns when no surge is allowed, so that not all of them lack a pod', async () => {
    const strategy = { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } };
    const cluster = await openOffice(5, { strategy });
    const own: ReplicaDistribution = { ...shares, copies: { aws: 2, office: 4 }, standIns: {} };
    await note(cluster, charterKey, { ...charter, zones: { aws: entry, office: entry } });
    await note(cluster, distributionKey(web), own);
    await note(cluster, countsKey('aws', web), told(2));
    await cluster.until('all are ready', () => statusOf(cluster)?.availableReplicas === 6);
    await renew(cluster, { strategy });
    const isNew = () => cluster.pods().some(({ spec }) => spec?.containers[0]?.image === 'v2');
    await cluster.run(5_000);
    equal(isNew(), false);
    await note(cluster, countsKey('aws', web), told(2, 2));
    const counts = () => countsOf(cluster.memory.view, 'office', web);
    await cluster.until('it follows', () => counts()?.updated === 4 && counts()?.ready === 4);
  });

  it('is rolled out when the slowest zone has it', async () => {
    const cluster = await openOffice(3);
    await note(cluster, distributionKey(web), shares);
    await note(cluster, countsKey('paris', web), told(2));
    await cluster.until('all are ready', () => statusOf(cluster)?.availableReplicas === 6);
    await renew(cluster);
    const own = () => countsOf(cluster.memory.view, 'office', web);
    await cluster.until(
      'it is updated here',
      () => own()?.generation === 2 && own()?.updated === 4,
    );
    await cluster.until('no old ones are left', () => own()?.replicas === 4);
    equal(statusOf(cluster)?.observedGeneration, 1);
    await note(cluster, countsKey('paris', web), told(2, 2));
    await cluster.until('it is everywhere', () => statusOf(cluster)?.observedGeneration === 2);
    ok(cluster.readyPods().every(({ spec }) => spec?.containers[0]?.image === 'v2'));
  });
});
