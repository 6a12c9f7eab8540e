// The top-level `jobs` of a Compose file.

import assert from 'node:assert/strict';
import type { CronJob } from 'kubernetes-types/batch/v1.d.ts';
import { IDLE } from './compose-api.ts';
import { useComposeProject } from './compose-project.ts';

describe('a Compose job', () => {
  const { write, compose, attempt, view } = useComposeProject();
  const defineJobs = (jobs: object, web: object = IDLE): void =>
    write('compose.yaml', { name: 'shop', services: { web }, jobs });
  const specs = (): readonly unknown[] =>
    (view().list('CronJob') as readonly CronJob[]).map(({ metadata, spec }) => [
      metadata!.name,
      spec!.schedule,
      spec!.timeZone,
      spec!.suspend,
    ]);
  const nightly = {
    image: 'db:1',
    environment: ['A=1'],
    depends_on: ['web'],
    triggers: { schedule: ['0 3 * * *', { cron: '@hourly', timezone: 'Europe/Paris' }] },
  };

  it('is a CronJob for each schedule, through changes, a stop, a rollback and its removal', async () => {
    defineJobs({
      nightly,
      seed: { extends: 'nightly', triggers: { manual: true } },
      import: { image: 'db:1', triggers: { manual: true } },
    });
    assert.deepEqual(
      Object.keys(JSON.parse((await compose('config --format json')).out).jobs).sort(),
      ['import', 'nightly', 'seed'],
    );
    defineJobs({ nightly, import: { image: 'db:1', triggers: { manual: true } } });
    assert.match(
      (await compose('up')).out,
      /^nightly +scheduled +0 3 \* \* \* +@hourly\nimport +manual/m,
    );
    const first = specs();
    assert.deepEqual(first, [
      ['import', '@yearly', undefined, true],
      ['nightly', '0 3 * * *', undefined, false],
      ['nightly-2', '@hourly', 'Europe/Paris', false],
    ]);
    assert.match((await compose('up --force-recreate nightly')).out, /^no changes/);
    await compose('stop');
    assert.deepEqual(
      view()
        .list('CronJob')
        .map(({ spec }) => spec?.suspend),
      [true, true, true],
    );
    await compose('up');
    assert.deepEqual(specs(), first);
    defineJobs({ nightly: { ...nightly, triggers: { schedule: ['0 4 * * *'] } } });
    assert.match((await compose('up')).out, /^update +nightly: schedule\nremove +import/);
    assert.equal(specs().length, 1);
    await compose('rollback');
    assert.deepEqual(specs(), first);
    await compose('down');
    assert.deepEqual(specs(), []);
  });

  const REFUSED: readonly (readonly [object, RegExp, object?])[] = [
    [{ a: { image: 'db:1' } }, /jobs.a lacks the key "triggers"/],
    [{ a: { image: 'db:1', triggers: {} } }, /job "a" has no trigger/],
    [{ a: { ...nightly, restart: 'always' } }, /jobs.a.restart is not a key/],
    [
      { a: { image: 'db:1', triggers: { schedule: ['daily'] } } },
      /compose.yaml:1: jobs.a.triggers.schedule\[0\] is "daily", but must be a schedule/,
    ],
    [
      { a: { image: 'db:1', triggers: { schedule: [{ cron: '@daily', timezone: 'Mars' }] } } },
      /"Mars", but must be a time zone/,
    ],
    [{ web: { image: 'db:1', triggers: { manual: true } } }, /both a service and a job/],
    [
      { a: { image: 'db:1', triggers: { manual: true } } },
      /depends on the job "a"/,
      { ...IDLE, depends_on: ['a'] },
    ],
    [
      { a: { image: 'db:1', triggers: { manual: false, schedule: ['@daily'] } } },
      /runs only on its schedule/,
    ],
  ];

  it('is refused for each mistake, with its remedy', async () => {
    for (const [jobs, message, web] of REFUSED) {
      defineJobs(jobs, web);
      const { code, err } = await attempt('a' in jobs ? 'run a' : 'up');
      assert.equal(code, 1, err);
      assert.match(err, message);
    }
  });
});
