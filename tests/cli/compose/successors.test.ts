// Two versions of a Compose service, or two services that pass a volume on, never run at the same time.

import assert from 'node:assert/strict';
import { REVISION_LABEL } from '../../../cli/compose/translate/names.ts';
import { until } from '../../until.ts';
import { ENDLESS } from './compose-api.ts';
import { useComposeProject } from './compose-project.ts';

describe('a Compose project with a writer', () => {
  const { api, define, compose, view, podOf } = useComposeProject();

  it('keeps a deployed service that writes to a volume long-running when its command changes', async () => {
    const db = { image: 'db:1', restart: 'no', volumes: ['data:/data:nocopy'] };
    define({ db });
    await compose('up');
    define({ db: { ...db, command: ['serve', '--verbose'] } });
    await compose('up');
    assert.deepEqual(podOf('db')?.containers[0]!.args, ['serve', '--verbose']);
    assert.deepEqual(view().list('Job'), []);
  });

  it('ends a service before another takes over its volume, also in a rollback', async () => {
    const db = { image: 'db:1', volumes: ['data:/data:nocopy'] };
    define({ db });
    await compose('up');
    const events: string[] = [];
    view().watch(['Deployment'], ({ key, object, previous }) => {
      if (object === undefined || previous === undefined)
        events.push(`${object ? 'create' : 'delete'} ${key.name}`);
    });
    define({ database: db });
    assert.match((await compose('up')).out, /^stop +db: before database takes over its volume/m);
    await compose('rollback');
    assert.deepEqual(events.splice(0), [
      'delete db',
      'create database',
      'delete database',
      'create db',
    ]);
    define({ db, backup: db });
    await compose('up');
    assert.deepEqual(events.splice(0), ['create backup']);
    define({ new: db, db: { image: 'db:1' }, backup: db });
    await compose('up');
    assert.equal(events[0], 'delete db');
    assert.notEqual(podOf('db'), undefined);
  });

  for (const [from, to, line] of [
    ['Job', 'Job', 'up'],
    ['Job', 'Deployment', 'up'],
    ['Deployment', 'Job', 'up'],
    ['Job', 'Deployment', 'rollback 1'],
  ] as const)
    it(`ends a running ${from} before the ${to} of \`${line}\` starts`, async () => {
      const version = (kind: string, command: string): void => {
        const role = { 'x-skein': { job: kind === 'Job' } };
        define({ db: { image: 'db:1', command, volumes: ['data:/data:nocopy'], ...role } });
      };
      if (line !== 'up') {
        version(to, 'new');
        await compose('up');
      }
      version(from, 'old');
      await compose('up');
      const annotations = { [ENDLESS]: 'true' };
      const { metadata: own, spec } = view().list(from)[0]!;
      const { template } = spec!;
      const { json } = api().fixture;
      if (from === 'Job') {
        const jobs = '/apis/batch/v1/namespaces/shop/jobs';
        await json('DELETE', `${jobs}/${own.name}`, { propagationPolicy: 'Background' });
        const metadata = { name: own.name, labels: own.labels, annotations };
        await json('POST', jobs, {
          metadata,
          spec: {
            template: { metadata: { labels: { [REVISION_LABEL]: 'old' } }, spec: template.spec },
          },
        });
      }
      const pods = '/api/v1/namespaces/shop/pods';
      const labels = template.metadata!.labels;
      await json('POST', pods, {
        metadata: { name: 'old', labels, annotations },
        spec: template.spec,
      });
      const isOldRunning = (): boolean => view().get('Pod', 'shop', 'old') !== undefined;
      const workloads = (): readonly string[] =>
        [...view().list('Job'), ...view().list('Deployment')].map(
          (one) => `${one.kind} ${one.spec!.template.spec!.containers[0]!.args![0]}`,
        );

      assert.deepEqual([workloads(), isOldRunning()], [[`${from} old`], true]);
      version(to, 'new');
      const overlaps: string[] = [];
      view().watch(['Job', 'Deployment'], () => {
        if (workloads().includes(`${to} new`) && isOldRunning()) overlaps.push(to);
      });
      const deploying = compose(line);
      await until('the old workload is deleted', () => !workloads().includes(`${from} old`));
      // A deployment that does not wait needs fewer requests than these to start the new version.
      for (let request = 0; request < 5; request++) await compose('ps');
      await json('DELETE', `${pods}/old`);
      await deploying;
      assert.deepEqual(overlaps, []);
      assert.deepEqual(workloads(), [`${to} new`]);
    });
});
