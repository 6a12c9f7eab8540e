// The pure decisions of `jobs: anywhere`: the choice of a zone, the newest assignment, votes, and the format level.

import assert from 'node:assert/strict';
import { withJobPodScope } from '../../../../../actors/api/all-zones/job-pod-scope.ts';
import { scopeOf } from '../../../../../actors/api/all-zones/zone-scope.ts';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { podRequests } from '../../../../../actors/kinds/pod/pod-requests.ts';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import {
  assignmentKey,
  assignmentOf,
  ORIGINAL_UID,
  runsJobsAnywhere,
} from '../../../../../actors/objects/federation/job-assignments.ts';
import { kindsReport } from '../../../../../actors/objects/federation/optional-kinds.ts';
import type { ObjectView } from '../../../../../actors/objects/objects.ts';
import { storeKey } from '../../../../../actors/objects/store/object-keys.ts';
import { forget } from '../../../../../actors/zone/federation/jobs/assignment-controller.ts';
import { lossOfAssigned } from '../../../../../actors/zone/federation/jobs/job-explanation.ts';
import { countVotes, voteFor } from '../../../../../actors/zone/federation/jobs/schedule-votes.ts';
import type { ScheduleVote } from '../../../../../actors/zone/federation/jobs/schedule-votes.ts';
import {
  chooseZone,
  podsAtOnce,
  pricedTemplate,
} from '../../../../../actors/zone/federation/jobs/zone-choice.ts';
import { jobsCondition } from '../../../../../actors/zone/federation/mirroring/placement-conditions.ts';
import type { StoreView } from '../../../../../consensus/index.ts';
import { asStored } from '../../../../stored-objects.ts';
import { testCharter } from '../../../objects/stored-values.ts';

const ZONES = ['aws', 'office', 'paris'];

/** The store of the zone paris, in a federation whose namespace `shop` has the home zone aws. */
function recordsWith(entries: Readonly<Record<string, unknown>>, voters = ZONES): StoreView {
  const zones = Object.fromEntries(ZONES.map((zone) => [zone, {}]));
  const charter = testCharter({ voters, zones, namespaces: { shop: { home: 'aws' } } });
  const all: Record<string, unknown> = { [charterKey]: charter, [ownZoneKey]: 'paris', ...entries };
  const get = (key: string) => {
    const value = typeof all[key] === 'string' ? all[key] : JSON.stringify(all[key]);
    return all[key] === undefined ? undefined : { key, value, modRevision: 1, createRevision: 1 };
  };
  return { get } as StoreView;
}

describe('the zone for a Job', () => {
  const choose = (
    fits: Readonly<Record<string, readonly [number, number]>>,
    ignoresPrices = false,
  ) => {
    const offers = new Map(
      Object.entries(fits).map(([zone, [count, price]]) => [
        zone,
        { fits: [{ count, price }], runs: [], isPriced: true },
      ]),
    );
    return chooseZone({ zones: ZONES, offers, count: 4, ignoresPrices });
  };

  it('is the cheapest in which all its parallel pods fit', () => {
    assert.equal(choose({ aws: [4, 3], office: [4, 2], paris: [3, 1] }), 'office');
  });

  it('is the earlier one at equal prices, or if the order counts', () => {
    assert.equal(choose({ office: [4, 1], paris: [4, 1] }), 'office');
    assert.equal(choose({ aws: [4, 3], paris: [4, 1] }, true), 'aws');
  });

  it('fits most of its pods if none fits all, and is unknown if none fits any', () => {
    assert.equal(choose({ aws: [2, 3], paris: [1, 1] }), 'aws');
    assert.equal(choose({ aws: [0, 3] }), undefined);
  });

  it('has a price even if its pods request nothing', () => {
    const template = { spec: { containers: [{ name: 'main' }] } };
    assert.equal(podRequests(pricedTemplate(asStored({ spec: { template } }))).cpuMillis, 1);
  });

  it('needs no capacity for more pods than completions', () => {
    assert.equal(
      podsAtOnce(asStored({ spec: { parallelism: 9, completions: 2, template: {} } })),
      2,
    );
  });
});

describe('the assignment of a Job', () => {
  const at = (zone: string): string => assignmentKey(zone, 'Job', 'shop', 'sum');
  const metadata = { namespace: 'shop', name: 'sum', uid: 'u1' };
  const toParis = { id: 'u1', attempt: 1, zone: 'paris' };

  it('is the highest attempt, without invalid records and those of an earlier Job', () => {
    const zoneWith = (record: unknown) =>
      assignmentOf(recordsWith({ [at('aws')]: toParis, [at('office')]: record }), 'Job', {
        metadata,
      })?.zone;
    assert.equal(zoneWith({ id: 'u1', attempt: 3, zone: 'aws' }), 'aws');
    assert.equal(zoneWith({ id: 'u0', attempt: 3, zone: 'aws' }), 'paris');
    assert.equal(zoneWith('{'), 'paris');
  });

  it('still applies after a replay has given the Job another uid', () => {
    const replayed = {
      metadata: { ...metadata, uid: 'u2', annotations: { [ORIGINAL_UID]: 'u1' } },
    };
    assert.deepEqual(assignmentOf(recordsWith({ [at('aws')]: toParis }), 'Job', replayed), toParis);
  });

  it('is forgotten only after the zone that made it has forgotten it', () => {
    const own = { [at('paris')]: { ...toParis, state: 'started' } };
    const deletions = (entries: Record<string, unknown>) =>
      forget(recordsWith(entries), 'Job', 'shop', 'sum').also?.success ?? [];
    assert.deepEqual(deletions({ ...own, [at('aws')]: toParis }), []);
    assert.deepEqual(deletions(own), [{ type: 'delete', key: at('paris') }]);
  });
});

describe('a read of pods', () => {
  const selector = { matchLabels: { 'batch.kubernetes.io/controller-uid': 'u1' } };
  const job = { metadata: { namespace: 'shop', name: 'sum', uid: 'u1' }, spec: { selector } };
  const view = { get: () => undefined, list: () => [job] } as unknown as ObjectView;
  const records = recordsWith({
    [assignmentKey('aws', 'Job', 'shop', 'sum')]: { id: 'u1', attempt: 1, zone: 'office' },
  });
  const scopeFor = (target: string, agent = 'kubectl/v1.34.0') => {
    const { pathname: path, searchParams: query } = new URL(
      `https://peer/api/v1/namespaces/shop/${target}`,
    );
    const request = {
      method: 'GET',
      path,
      query,
      headers: { 'user-agent': agent },
      body: Buffer.of(),
    };
    return scopeOf(withJobPodScope(view, records, request));
  };

  it('covers other zones only if kubectl asks for the pods of an assigned Job', () => {
    assert.equal(scopeFor('pods?labelSelector=batch.kubernetes.io/controller-uid%3Du1'), 'spread');
    assert.equal(scopeFor('pods/sum-x7k2p/log'), 'spread');
    assert.equal(scopeFor('pods/sum-x7k2p/log', 'operator/v1'), undefined);
    assert.equal(scopeFor('pods/summary'), undefined);
    assert.equal(scopeFor('pods'), undefined);
  });
});

describe('the votes for a scheduled time', () => {
  const ask = (term: number, dueMs: number) => ({ namespace: 'shop', term, dueMs });

  it('go to one home zone in any order, and to its successor only for later times', () => {
    const first = voteFor(voteFor(undefined, ask(1, 200)), ask(1, 100));
    assert.deepEqual(first, { term: 1, latestMs: 200, earlierMs: 0 });
    assert.equal(voteFor(first, ask(2, 200)), undefined);
    const second = voteFor(first, ask(2, 300));
    assert.equal(voteFor(second, ask(2, 200)), undefined);
    assert.deepEqual(voteFor(second, ask(2, 250)), second);
  });

  it('need a majority, and no zone that knows the time as taken', () => {
    const count = (...votes: readonly ScheduleVote[]) =>
      countVotes(recordsWith({}), new Map(votes.map((vote, i) => [ZONES[i]!, vote])));
    assert.deepEqual(count('granted', 'later'), { outcome: 'later', missing: ['office', 'paris'] });
    assert.equal(count('granted', 'granted').outcome, 'granted');
    assert.equal(count('granted', 'granted', 'taken').outcome, 'taken');
  });

  it('make a CronJob stop with the only voting zone', () => {
    const cronJob = { metadata: { namespace: 'shop', name: 'tick', creationTimestamp: 't' } };
    const entries = {
      [assignmentKey('aws', 'CronJob', 'shop', 'tick')]: { id: 't', attempt: 1, zone: '*' },
    };
    const loss = (voters: string[]) =>
      lossOfAssigned(recordsWith(entries, voters), 'CronJob', cronJob, 'office');
    assert.equal(loss(ZONES), 'nothing');
    assert.equal(typeof loss(['office']), 'object');
  });
});

describe('jobs: anywhere', () => {
  const placement = {
    metadata: { namespace: 'shop' },
    spec: { jobs: 'anywhere' },
  } as Stored<'Placement'>;
  const reported = {
    [storeKey({ kind: 'Placement', namespace: 'shop', name: 'placement' })]: placement,
    [kindsReport.key('aws', 'shop')]: [],
    [kindsReport.key('office', 'shop')]: [],
  };

  it('is active once all zones have reported', () => {
    assert.equal(runsJobsAnywhere(recordsWith(reported), 'shop'), true);
    assert.equal(jobsCondition(recordsWith(reported), placement), undefined);
  });

  it('is inactive, and says so, while a zone has not reported', () => {
    const records = recordsWith({ ...reported, [kindsReport.key('office', 'shop')]: undefined });
    assert.equal(runsJobsAnywhere(records, 'shop'), false);
    assert.match(jobsCondition(records, placement)!.message, /from office:/);
  });
});
