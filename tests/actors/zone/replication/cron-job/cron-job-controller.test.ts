// CronJobs: one Job per scheduled time, with Kubernetes' rules for missed and overlapping runs.

import assert from 'node:assert/strict';
import type { CronJob, CronJobSpec, Job } from 'kubernetes-types/batch/v1.d.ts';
import { timestamp } from '../../../../../actors/kinds/meta/meta.ts';
import { controllerReference } from '../../../../../actors/kinds/meta/owner-reference.ts';
import { prepareCreate, prepareUpdate } from '../../../../../actors/kinds/write-preparation.ts';
import type { ObjectChange } from '../../../../../actors/objects/objects.ts';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import { cronJobController } from '../../../../../actors/zone/replication/cron-job/cron-job-controller.ts';
import { createSeededRandom } from '../../../../../runtime/index.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';

const START_MS = Date.UTC(2026, 0, 1, 0, 0, 30);
const jobTemplate = {
  metadata: { labels: { app: 'report' } },
  spec: {
    template: { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'x' }] } },
  },
};

/** A CronJob that was created at half past midnight and a minute, by its own clock. */
async function createWorld(spec: Partial<CronJobSpec> = {}) {
  const objects = createObjects(createMemoryStore());
  const random = createSeededRandom(1);
  const events: string[] = [];
  let nowMs = START_MS;
  let checkInMs: number | undefined;
  const given = {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name: 'report', namespace: 'default' },
    spec: { schedule: '*/10 * * * *', jobTemplate, ...spec },
  };
  const prepared = prepareCreate('CronJob', given, { nowMs, uid: 'cron-1' });
  assert.ok(prepared.ok);
  await objects.write([{ type: 'create', kind: 'CronJob', object: prepared.object }]);
  const cronJob = () => objects.view.get('CronJob', 'default', 'report')!;
  const jobs = () => objects.view.list('Job');
  /** Reconciles this key, and then the CronJob until nothing is left to do now. */
  const settle = async (key = 'default/report'): Promise<void> => {
    for (let round = 0; round < 20; round++) {
      const asked = round === 0 ? key : 'default/report';
      const plan = cronJobController.reconcile(objects.view, asked, { nowMs, random });
      events.push(...(plan.notes ?? []).map(({ reason }) => reason));
      checkInMs = plan.requeueAfterMs;
      if (plan.writes.length === 0) return;
      const result = await objects.write(plan.writes);
      if (!result.ok) throw result.error;
    }
    throw new Error('it does not come to rest');
  };
  const at = async (minutes: number): Promise<void> => {
    nowMs = START_MS - 30_000 + minutes * 60_000;
    await settle();
  };
  const end = async (name: string, type: 'Complete' | 'Failed'): Promise<void> => {
    const job = objects.view.get('Job', 'default', name)!;
    const ended = timestamp(nowMs);
    const status: NonNullable<Job['status']> = {
      conditions: [{ type, status: 'True', lastTransitionTime: ended }],
      startTime: job.metadata?.creationTimestamp ?? '',
      ...(type === 'Complete' && { completionTime: ended }),
    };
    await objects.write([{ type: 'update', kind: 'Job', object: { ...job, status } }]);
    await settle();
  };
  const change = async (edit: (spec: CronJobSpec) => CronJobSpec): Promise<void> => {
    const changes: ObjectChange[] = [];
    const stop = objects.view.watch(['CronJob'], (told) => changes.push(told));
    const object: CronJob = { ...cronJob(), spec: edit(cronJob().spec!) };
    assert.ok((await objects.write([{ type: 'update', kind: 'CronJob', object }])).ok);
    stop();
    for (const key of cronJobController.keysOf(changes[0]!, objects.view)) await settle(key);
  };
  /** Replaces the CronJob as the API does, without annotations. The controller sees no change, as after a failover. */
  const replace = async (edit: Partial<CronJobSpec>): Promise<void> => {
    const next = { ...given, spec: { ...given.spec, ...edit } };
    const updated = prepareUpdate('CronJob', cronJob(), next, undefined, 'Strict', nowMs);
    assert.ok(updated.ok);
    assert.ok(
      (await objects.write([{ type: 'update', kind: 'CronJob', object: updated.object }])).ok,
    );
    await settle();
  };
  await settle();
  return {
    replace,
    objects,
    events,
    cronJob,
    jobs,
    at,
    end,
    change,
    recheckInMs: () => checkInMs,
    active: () => (cronJob().status?.active ?? []).map(({ name }) => name),
  };
}

/** The name of the Job for a minute of that day. */
const run = (minute: number): string => `report-${Date.UTC(2026, 0, 1) / 60_000 + minute}`;
const namesOf = (jobs: readonly Job[]): readonly string[] =>
  jobs.map(({ metadata }) => metadata?.name ?? '').sort();

describe('replication/cron-job/cron-job-controller', () => {
  it('creates a Job when it is due, named after the scheduled time', async () => {
    const world = await createWorld({ timeZone: 'Asia/Kolkata' });
    assert.deepEqual(world.jobs(), []);
    assert.equal(world.recheckInMs(), 60_000, 'the clock may step meanwhile');
    await world.at(9.5);
    assert.equal(world.recheckInMs(), 30_100);
    await world.at(10);
    const [job] = world.jobs();
    assert.equal(job!.metadata?.name, run(10));
    assert.equal(job!.metadata?.labels?.['app'], 'report');
    assert.deepEqual(job!.metadata?.annotations, {
      'batch.kubernetes.io/cronjob-scheduled-timestamp': '2026-01-01T05:40:00+05:30',
    });
    assert.ok(job!.spec?.selector !== undefined);
    assert.deepEqual(world.active(), [run(10)]);
    assert.equal(world.cronJob().status?.lastScheduleTime, '2026-01-01T00:10:00Z');
    assert.equal(world.recheckInMs(), 60_000);
  });

  it('runs only the last of several missed scheduled times', async () => {
    const world = await createWorld();
    await world.at(47);
    assert.deepEqual(namesOf(world.jobs()), [run(40)]);
  });

  it('does not start a Job that is later than its deadline', async () => {
    const world = await createWorld({ startingDeadlineSeconds: 60 });
    await world.at(12);
    assert.deepEqual([namesOf(world.jobs()), world.events], [[], ['MissSchedule']]);
    await world.at(21);
    assert.deepEqual(namesOf(world.jobs()), [run(20)]);
  });

  it('starts Jobs beside each other, unless its policy says otherwise', async () => {
    for (const [concurrencyPolicy, jobs] of [
      ['Allow', [run(10), run(20)]],
      ['Forbid', [run(10)]],
      ['Replace', [run(20)]],
    ] as const) {
      const world = await createWorld({ concurrencyPolicy });
      await world.at(10);
      await world.at(20);
      assert.deepEqual([namesOf(world.jobs()), world.active()], [jobs, jobs], concurrencyPolicy);
    }
  });

  it('replaces a run that cannot start, unless one of its containers has run', async () => {
    for (const [reason, restartCount, jobs] of [
      ['ImagePullBackOff', 0, [run(20)]],
      ['ImagePullBackOff', 1, [run(10)]],
      ['ContainerCreating', 0, [run(10)]],
    ] as const) {
      const world = await createWorld({ concurrencyPolicy: 'Forbid' });
      await world.at(10);
      const ownerReferences = [controllerReference('Job', world.jobs()[0]!)];
      const metadata = { name: 'pod', namespace: 'default', uid: 'pod', ownerReferences };
      const container = { name: 'main', image: 'x', imageID: '', ready: false, restartCount };
      const status = { containerStatuses: [{ ...container, state: { waiting: { reason } } }] };
      await world.objects.write([{ type: 'create', kind: 'Pod', object: { metadata, status } }]);
      await world.at(20);
      assert.deepEqual([namesOf(world.jobs()), world.active()], [jobs, jobs], reason);
    }
  });

  it('applies the concurrency policy to a Job that was started by hand', async () => {
    for (const [concurrencyPolicy, jobs] of [
      ['Allow', ['by-hand', run(10)]],
      ['Forbid', ['by-hand']],
      ['Replace', [run(10)]],
    ] as const) {
      const world = await createWorld({ concurrencyPolicy });
      const ownerReferences = [controllerReference('CronJob', world.cronJob())];
      const metadata = { name: 'by-hand', namespace: 'default', uid: 'manual', ownerReferences };
      await world.objects.write([{ type: 'create', kind: 'Job', object: { metadata } }]);
      await world.at(10);
      assert.deepEqual([namesOf(world.jobs()), world.active()], [jobs, jobs], concurrencyPolicy);
    }
  });

  it('starts the one that had to wait as soon as the other has ended', async () => {
    const world = await createWorld({ concurrencyPolicy: 'Forbid' });
    await world.at(10);
    await world.at(23);
    await world.end(run(10), 'Complete');
    assert.deepEqual(world.active(), [run(20)]);
    assert.equal(world.cronJob().status?.lastSuccessfulTime, '2026-01-01T00:23:00Z');
  });

  it('keeps three Jobs that succeeded and one that failed', async () => {
    const world = await createWorld();
    for (let minute = 10; minute <= 80; minute += 10) {
      await world.at(minute);
      await world.end(run(minute), minute % 20 === 0 ? 'Complete' : 'Failed');
    }
    assert.deepEqual(namesOf(world.jobs()), [40, 60, 70, 80].map(run));
  });

  it('creates no Jobs while it is suspended, and runs the last missed time afterwards', async () => {
    const world = await createWorld({ suspend: true });
    await world.at(25);
    assert.deepEqual([world.jobs().length, world.recheckInMs()], [0, undefined]);
    await world.change((spec) => ({ ...spec, suspend: false }));
    assert.deepEqual(namesOf(world.jobs()), [run(20)]);
  });

  it('does not run at once for what a new schedule would have done before', async () => {
    const world = await createWorld({ schedule: '0 0 * * *' });
    await world.at(35);
    await world.change((spec) => ({ ...spec, schedule: '0,30 * * * *' }));
    assert.deepEqual([world.jobs().length, world.recheckInMs()], [0, 60_000]);
    await world.at(36);
    assert.deepEqual(world.jobs(), []);
  });

  for (const [what, edit, nextMinute] of [
    ['schedule', { schedule: '30 * * * *' }, 90],
    ['time zone', { timeZone: 'Asia/Kolkata' }, 90],
  ] as const) {
    for (const suspend of [false, true]) {
      it(`never starts a past run of a new ${what}${suspend ? ' set while suspended' : ''}`, async () => {
        const world = await createWorld({ schedule: '0 * * * *', suspend });
        await world.at(35);
        await world.replace(edit);
        await world.at(40);
        await world.replace({ ...edit, suspend: false });
        assert.deepEqual([world.jobs(), world.cronJob().status?.lastScheduleTime], [[], undefined]);
        await world.at(nextMinute);
        assert.deepEqual(namesOf(world.jobs()), [run(nextMinute)]);
      });
    }
  }

  it('does not start a past run of a new schedule when the forbidding Job ends', async () => {
    const world = await createWorld({ schedule: '10 * * * *', concurrencyPolicy: 'Forbid' });
    await world.at(10);
    await world.at(35);
    await world.replace({ schedule: '20 * * * *' });
    await world.end(run(10), 'Complete');
    assert.deepEqual(namesOf(world.jobs()), [run(10)]);
  });

  it('does not start a missed run when the deadline is extended', async () => {
    const world = await createWorld({ startingDeadlineSeconds: 60 });
    await world.at(12);
    await world.replace({ startingDeadlineSeconds: 3_600 });
    assert.deepEqual(world.jobs(), []);
    await world.at(25);
    assert.deepEqual(namesOf(world.jobs()), [run(20)]);
  });

  it('skips a scheduled time whose Job name is already taken', async () => {
    const world = await createWorld();
    const object: Job = { metadata: { name: run(10), namespace: 'default', uid: 'other' } };
    await world.objects.write([{ type: 'create', kind: 'Job', object }]);
    await world.at(10);
    assert.deepEqual([world.jobs().length, world.active()], [1, []]);
    assert.equal(world.cronJob().status?.lastScheduleTime, '2026-01-01T00:10:00Z');
  });
});
