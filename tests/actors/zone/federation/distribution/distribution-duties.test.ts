// The duties that distribute replicas, record unreachable zones and count serving pods, in a home zone with one other
// zone.

import { deepEqual, equal } from 'node:assert/strict';
import { answerOffers } from '../../../../../actors/zone/federation/distribution/offer-cache.ts';
import { distributionDuties } from '../../../../../actors/zone/federation/distribution/distribution-duties.ts';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import type { Charter } from '../../../../../actors/objects/federation/charter.ts';
import {
  countsOf,
  distributionOf,
  failoverStateOf,
} from '../../../../../actors/objects/federation/zone-records.ts';
import type { OfferRequest } from '../../../../../actors/objects/federation/capacity-offers.ts';
import { createTiedZones } from '../../../../mesh/federation/memory-federation.ts';
import { createCluster, testDeployment, testService } from '../../replication/cluster.ts';

const web = { resource: 'deployments', namespace: 'default', name: 'web' } as const;
const entry = { cluster: 'c', membershipKey: '', apiAuthority: '', addresses: [] };
const charter: Charter = {
  epoch: 1,
  version: 1,
  voters: ['paris'],
  zones: { office: entry, paris: entry },
  namespaces: { default: { home: 'paris', term: 1 } },
};

/** Paris, which may or may not reach the office. */
async function openParis(seed: number) {
  const cluster = await createCluster(seed, ['one', 'two']);
  const office = { isReachable: true, sinceMs: 0 };
  const listeners = new Set<() => void>();
  const tied = createTiedZones(['office', 'paris']);
  const offerHere = ({ count }: OfferRequest) => ({
    fits: [{ count, price: 0 }],
    runs: [],
    isPriced: false,
  });
  answerOffers({ offerHere, federation: tied.of('office') });
  const federation = {
    ...tied.of('paris'),
    zones: () => [{ name: 'office', report: undefined, roundTripMs: 1, ...office }],
    onZones: (changed: () => void) => {
      listeners.add(changed);
      return () => listeners.delete(changed);
    },
  };
  for (const peer of cluster.peers)
    peer.sit(distributionDuties({ ...peer, federation, clock: peer.simulated.clock, offerHere }));
  const hear = (isReachable: boolean): void => {
    Object.assign(office, { isReachable, sinceMs: cluster.eye().simulated.clock.monotonicMs() });
    listeners.forEach((changed) => changed());
  };
  const tie = () =>
    cluster.memory.transact({
      compare: [],
      success: [
        { type: 'put', key: charterKey, value: JSON.stringify(charter) },
        { type: 'put', key: ownZoneKey, value: 'paris' },
      ],
    });
  const { view } = cluster.memory;
  return { ...cluster, hear, tie, view, copies: () => distributionOf(view, web)?.copies };
}

describe('the duties of a zone that distributes replicas', () => {
  it('leave running replicas in place when a namespace is spread, and distribute new ones', async () => {
    const paris = await openParis(1);
    await paris.create('Deployment', testDeployment('web', 3));
    await paris.until('all run here', () => paris.readyPods().length === 3);
    await paris.tie();
    await paris.until('it is shared', () => paris.copies() !== undefined);
    deepEqual(paris.copies(), { office: 1, paris: 2 });
    await paris.change('Deployment', 'web', (old) => ({
      ...old,
      spec: { ...old.spec!, replicas: 6 },
    }));
    await paris.until('it has grown', () => paris.copies()?.['office'] === 3);
    await paris.run(10_000);
    equal(paris.readyPods().length, 3);
  });

  it('fail over the replicas of a zone 30 s after it became unreachable, and write nothing after that', async () => {
    const paris = await openParis(2);
    await paris.tie();
    await paris.create('Deployment', testDeployment('web', 4));
    await paris.until('two run here', () => paris.readyPods().length === 2);
    paris.hear(false);
    await paris.run(29_000);
    equal(failoverStateOf(paris.view, 'office'), undefined);
    equal(paris.readyPods().length, 2);
    await paris.until('all run here', () => paris.readyPods().length === 4, 15_000);
    deepEqual(paris.copies(), { office: 2, paris: 2 });
    await paris.run(10_000);
    const revision = paris.view.revision();
    await paris.run(3_600_000);
    equal(paris.view.revision(), revision);
  });

  it('start the replicas of a lost zone in stages, by priority', async () => {
    const paris = await openParis(4);
    await paris.tie();
    const priority = { metadata: { name: 'high' }, value: 1_000 };
    await paris.create('PriorityClass', priority);
    const { template } = testDeployment('web', 1).spec!;
    const urgent = { ...template.spec!, priorityClassName: 'high' };
    await paris.create('Deployment', testDeployment('early', 30));
    await paris.create(
      'Deployment',
      testDeployment('web', 30, { template: { ...template, spec: urgent } }),
    );
    const readyOf = (name: string): number =>
      paris.readyPods().filter(({ metadata }) => metadata?.labels?.['app'] === name).length;
    await paris.until('half of each runs here', () => readyOf('web') + readyOf('early') === 30);
    paris.hear(false);
    await paris.until('a wave begins', () => readyOf('web') > 15, 40_000);
    equal(readyOf('early'), 15);
    await paris.until('all run here', () => readyOf('web') + readyOf('early') === 60, 15_000);
    equal(failoverStateOf(paris.view, 'office')?.wave, undefined);
  });

  it('count the pods that serve, for the other zones', async () => {
    const paris = await openParis(3);
    await paris.tie();
    await paris.create('Service', testService('web'));
    const counts = () => countsOf(paris.view, 'paris', { ...web, resource: 'services' });
    await paris.until('nobody serves', () => counts()?.ready === 0);
    await paris.create('Deployment', testDeployment('web', 4));
    await paris.until('two serve', () => counts()?.ready === 2);
  });
});
