// `jobs: anywhere` with whole peers in three zones. Each test ends with the verdict of the checker in job-zones.ts.

import assert from 'node:assert/strict';
import { stoppingWith } from '../../../actors/zone/federation/distribution/stopping-workloads.ts';
import { explainRemoteJob } from '../../../actors/zone/federation/jobs/job-explanation.ts';
import { prefixEnd } from '../../../consensus/index.ts';
import { runJobStorm } from '../jobs/job-storm.ts';
import { CRON_JOBS, cronJob, jobSpec, openJobZones, type JobZones } from '../jobs/job-zones.ts';
import { CLAIMS, claimSpec, JOBS, PLACEMENTS } from '../zones/shop.ts';
import { ZONES } from '../zones/three-zones.ts';
import { ALL_COUNTS_PREFIX } from '../../../actors/objects/federation/record-prefixes.ts';

describe('Jobs in a storm', () => {
  it('start once and in one zone, with the faults of seed 1', async () => {
    const { violations, started } = await runJobStorm(1, 40);
    assert.deepEqual(violations, []);
    assert.ok(Object.values(started).every((count) => count > 0));
  });
});

describe('Jobs that run in any zone', () => {
  let world: JobZones;
  afterEach(() => assert.deepEqual(world.violations, []));

  const submit = (name: string, spec: object, zone?: string) =>
    world.send('POST', JOBS, { metadata: { name }, spec }, zone);
  const started = async (name: string): Promise<readonly string[]> => {
    await world.until(`${name} starts`, () => world.starts.has(name));
    return world.starts.get(name)!;
  };
  const setPlacement = (spec: object, zone?: string) =>
    world.send('PATCH', `${PLACEMENTS}/placement`, { spec }, zone);
  const fires = (name: string, count: number) => {
    const wanted = world.runsOf(name).length + count;
    return world.until(`${name} fires`, () => world.runsOf(name).length >= wanted, 300_000);
  };
  const hasEvent = (zone: string, reason: string): boolean =>
    world
      .view(zone)
      .list('Event', 'shop')
      .some((event) => event.reason === reason);

  it('run in the cheapest zone, show their status everywhere, and expire without a trace', async () => {
    world = await openJobZones(1);
    const { warnings } = await submit(
      'sum',
      jobSpec(5_000, { ttlSecondsAfterFinished: 10 }),
      'office',
    );
    assert.deepEqual(warnings, []);
    assert.deepEqual(await started('sum'), ['paris']);
    await world.until('all show it complete', () => world.isComplete('sum'));
    for (const zone of ZONES)
      assert.equal(world.job(zone, 'sum')?.metadata?.annotations?.['skein.dev/runs-in'], 'paris');
    const isClean = (zone: string): boolean =>
      world.job(zone, 'sum') === undefined &&
      world.view(zone).list('Pod', 'shop').length === 0 &&
      !world
        .peer(zone)
        .store.view.range(ALL_COUNTS_PREFIX, prefixEnd(ALL_COUNTS_PREFIX))
        .kvs.some(({ key }) => key.endsWith('/sum'));
    await world.until('nothing is left', () => ZONES.every(isClean));
  });

  it('move while no pod is scheduled, avoid an evacuated zone, and stay with their claims', async () => {
    world = await openJobZones(2);
    await submit('picky', jobSpec(1_000, {}, { nodeSelector: { disk: 'fast' } }));
    await world.until(
      'it waits in the home zone',
      () => world.view('aws').list('Pod', 'shop').length === 1,
    );
    const labels = { disk: 'fast' };
    await world.send('PATCH', '/api/v1/nodes/office-p01', { metadata: { labels } }, 'office');
    assert.deepEqual(await started('picky'), ['office']);
    await world.until('it completes', () => world.isComplete('picky'));
    assert.equal(world.job('aws', 'picky')?.status?.failed, undefined);
    assert.deepEqual(world.view('aws').list('Pod', 'shop'), []);

    await world.evacuate('paris');
    await submit('second', jobSpec(1_000));
    assert.deepEqual(await started('second'), ['office']);

    const metadata = { name: 'data', annotations: { 'skein.dev/zones': 'paris' } };
    await world.send('POST', CLAIMS, { metadata, spec: claimSpec });
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
    await submit('reader', jobSpec(1_000, {}, { volumes }));
    assert.deepEqual(await started('reader'), ['paris']);
  });

  it('are assigned when resumed, and stay in that zone when suspended later', async () => {
    world = await openJobZones(3);
    const suspend = (value: boolean) =>
      world.send('PATCH', `${JOBS}/nap`, { spec: { suspend: value } }, 'office');
    await submit('nap', jobSpec(20_000, { suspend: true }));
    await world.zones.pass(5_000);
    await suspend(false);
    assert.deepEqual(await started('nap'), ['paris']);
    world.interrupted.add('nap');
    await suspend(true);
    const cordon = (unschedulable: boolean) =>
      world.send('PATCH', '/api/v1/nodes/paris-p01', { spec: { unschedulable } }, 'paris');
    await cordon(true);
    await world.zones.pass(5_000);
    await suspend(false);
    await world.zones.pass(40_000);
    await cordon(false);
    await world.until('it completes', () => world.isComplete('nap'));
    assert.deepEqual(world.starts.get('nap'), ['paris', 'paris']);
  });

  it('wait for a lost zone and say so, and hold back a CronJob with Forbid but not with Replace', async () => {
    world = await openJobZones(4);
    for (const policy of ['Forbid', 'Replace'])
      await world.send(
        'POST',
        CRON_JOBS,
        cronJob(policy.toLowerCase(), 3_600_000, { concurrencyPolicy: policy }),
      );
    await fires('forbid', 1);
    await submit('long', jobSpec(200_000));
    await started('long');
    world.isolate('paris');
    await fires('replace', 2);
    const records = world.peer('office').store.view;
    const job = world.view('office').get('Job', 'shop', 'long')!;
    assert.ok(job.status?.conditions?.some(({ type }) => type === 'ZoneUnreachable'));
    assert.match(explainRemoteJob(records, job)!, /waits for zone paris/);
    const [blocking] = world.runsOf('forbid');
    const stops = (zone: string) =>
      stoppingWith(world.view('office'), records, zone).map(({ name }) => name);
    assert.deepEqual([stops('paris'), stops('aws')], [[blocking, 'long'], []]);
    assert.ok(hasEvent('aws', 'BlockedByLostZone'));
    await world.send('DELETE', `${JOBS}/${blocking}?propagationPolicy=Background`);
    await world.until('it fires again', () => world.runsOf('forbid').length === 2);
    world.zones.heal();
    await world.until('it completes', () => world.isComplete('long'));
  });

  it('are fired by the next home zone, which keeps the history limit and takes manual runs', async () => {
    world = await openJobZones(5);
    await world.send('POST', CRON_JOBS, cronJob('tick', 1_000, { successfulJobsHistoryLimit: 2 }));
    await fires('tick', 2);
    world.isolate('aws');
    await submit('offline', jobSpec(1_000));
    await fires('tick', 3);
    assert.ok(hasEvent('aws', 'NoMajority'));
    world.zones.heal();
    await world.until('the Job of the former home zone is replayed', () =>
      world.isComplete('offline'),
    );
    await fires('tick', 1);
    const minutes = world.runsOf('tick').map((name) => Number(name.slice(5)));
    assert.equal(minutes.at(-1)! - minutes[0]!, minutes.length - 1, 'no run is missed');
    const kept = [...world.runsOf('tick').slice(-2), 'offline'].sort().join();
    const namesIn = (zone: string): string =>
      world
        .view(zone)
        .list('Job', 'shop')
        .map(({ metadata }) => metadata?.name ?? '')
        .sort()
        .join();
    await world.until('two runs are kept', () => ZONES.every((zone) => namesIn(zone) === kept));

    const { uid } = world.view('aws').get('CronJob', 'shop', 'tick')!.metadata;
    const ownerReferences = [
      { apiVersion: 'batch/v1', kind: 'CronJob', name: 'tick', uid, controller: true },
    ];
    await world.send('POST', JOBS, {
      metadata: { name: 'manual', ownerReferences },
      spec: jobSpec(1_000),
    });
    assert.deepEqual(await started('manual'), ['paris']);
    await world.until('it completes', () => world.isComplete('manual'));
    await world.send('DELETE', `${CRON_JOBS}/tick`);
    await world.until('its Jobs are gone', () =>
      ZONES.every((zone) => namesIn(zone) === 'offline'),
    );
  });

  it('do not fire again a run that the lost home zone had not mirrored', async () => {
    world = await openJobZones(8);
    await world.send('POST', CRON_JOBS, cronJob('rare', 1_000, { schedule: '*/2 * * * *' }));
    await world.zones.until('it fires', () => world.view('aws').list('Job').length > 0, 120_000);
    world.powerOff('aws');
    await world.zones.pass(50_000);
    world.powerOn('aws');
    await world.zones.pass(10_000);
    await world.until('the run is replayed', () =>
      world.runsOf('rare').some((name) => world.isComplete(name)),
    );
    await world.zones.pass(10_000);
    assert.ok(hasEvent(world.homeIn('office')!, 'MissSchedule'), 'the run was not skipped');
  });

  it('count the runs of the former home zone for Forbid', async () => {
    world = await openJobZones(9);
    await world.send(
      'POST',
      CRON_JOBS,
      cronJob('slow', 3_600_000, { concurrencyPolicy: 'Forbid' }),
    );
    await fires('slow', 1);
    world.powerOff('aws');
    await world.zones.pass(70_000);
    assert.notEqual(world.homeIn('office'), 'aws');
    assert.equal(world.runsOf('slow').length, 1, 'Forbid was ignored');
  });

  it('expire only in the home zone, so that their result survives a partition', async () => {
    world = await openJobZones(10);
    await submit('brief', jobSpec(15_000, { ttlSecondsAfterFinished: 0 }));
    await started('brief');
    world.isolate('paris');
    await world.zones.pass(20_000);
    assert.ok(world.job('paris', 'brief') !== undefined, 'the result is gone');
    world.zones.heal();
    await world.until('it expires', () => ZONES.every((zone) => !world.job(zone, 'brief')));
  });

  /** The Job `orphan` runs in paris, and the new home zone office has never received it. */
  async function orphanJob(): Promise<void> {
    world = await openJobZones(11);
    world.isolate('office');
    await world.until('the link is down', () =>
      world
        .peer('office')
        .federation.zones()
        .every(({ isReachable }) => !isReachable),
    );
    await submit('orphan', jobSpec(600_000));
    assert.deepEqual(await started('orphan'), ['paris']);
    // An evacuated zone does not become the home zone, although it has mirrored furthest.
    await world.evacuate('paris');
    await world.zones.pass(1_000);
    world.zones.heal();
    world.isolate('aws');
    await world.until('the home zone moves', () => world.homeIn('paris') === 'office');
    await world.zones.pass(10_000);
    assert.equal(world.job('paris', 'orphan')?.status?.active, 1);
  }

  it('keep running, and start only once, when the next home zone never knew them', async () => {
    await orphanJob();
    world.zones.heal();
    await world.until('all zones show it running', () =>
      ZONES.every((zone) => world.job(zone, 'orphan')?.status?.active === 1),
    );
    assert.deepEqual(await started('orphan'), ['paris']);
  });

  it('fail instead of starting again when a user has accepted that the home zone lacks them', async () => {
    await orphanJob();
    const acceptance = {
      apiVersion: 'skein.dev/v1',
      kind: 'Acceptance',
      metadata: { name: 'shop' },
    };
    await world.send('POST', '/apis/skein.dev/v1/acceptances', acceptance, 'paris');
    await world.until('paris deletes it', () => world.job('paris', 'orphan') === undefined);
    world.zones.heal();
    await world.until('it fails', () =>
      ZONES.every(
        (zone) => world.job(zone, 'orphan')?.status?.conditions?.[1]?.reason === 'RunLost',
      ),
    );
  });

  it('leave a CronJob in its zone until that zone has seen the setting', async () => {
    world = await openJobZones(6, 'home');
    await world.send('POST', CRON_JOBS, cronJob('tick', 1_000));
    world.isolate('aws');
    await world.until('the home zone moves', () => world.homeIn('office') !== 'aws');
    await world.zones.pass(5_000);
    await setPlacement({ jobs: 'anywhere' }, 'office');
    await fires('tick', 2);
    assert.deepEqual(new Set([...world.starts.values()].flat()), new Set(['aws']));
    world.zones.heal();
    await fires('tick', 2);
    assert.deepEqual([...world.starts.values()].at(-1), ['paris']);
  });

  for (const end of ['finishes', 'is deleted']) {
    it(`keep a leaving zone in the spread until the last one ${end}`, async () => {
      world = await openJobZones(7);
      await submit('long', jobSpec(60_000));
      await started('long');
      await world.send('DELETE', `${PLACEMENTS}/placement`);
      await world.zones.pass(30_000);
      assert.equal(world.job('paris', 'long')?.status?.active, 1);
      if (end === 'is deleted') await world.send('DELETE', `${JOBS}/long`);
      await world.until('the spread ends', () => world.homeIn('aws') === undefined);
      assert.equal(world.isComplete('long', ['aws']), end === 'finishes');
    });
  }

  it('are not run again by a former home zone that is removed from the federation', async () => {
    world = await openJobZones(7);
    await submit('long', jobSpec(600_000));
    await started('long');
    world.powerOff('aws');
    await world.until('the home zone moves', () => world.homeIn('office') !== 'aws');
    world.powerOn('aws');
    await world.zones.pass(30_000);
    const removal = { spec: { remove: 'aws' } };
    await world.send('POST', '/apis/skein.dev/v1/zonechanges', removal, 'office');
    await world.until('it has left the spread', () => world.homeIn('aws') === undefined);
    await world.zones.pass(30_000);
    assert.notEqual(world.job('aws', 'long'), undefined);
    assert.deepEqual(world.starts.get('long'), ['paris']);
  });

  it('are not run again by a former home zone that lost the namespace while it was away', async () => {
    world = await openJobZones(7);
    await world.send('POST', CRON_JOBS, cronJob('tick', 1_000));
    await submit('long', jobSpec(300_000));
    await started('long');
    world.powerOff('aws');
    await world.until('the home zone moves', () => world.homeIn('office') !== 'aws');
    await world.zones.pass(5_000);
    await setPlacement({ zones: ['office', 'paris'] }, 'office');
    await world.zones.pass(10_000);
    world.powerOn('aws');
    await fires('tick', 2);
    assert.equal(world.homeIn('aws'), undefined);
  });
});
