// One Job per scheduled time, although the holder of the CronJob duty is cut off after each of its writes.

import assert from 'node:assert/strict';
import type { CronJob } from 'kubernetes-types/batch/v1.d.ts';
import { dutyKey, parseHolder } from '../../../../../actors/zone/duties/duty.ts';
import { createCluster } from '../cluster.ts';

const cronJob: CronJob = {
  apiVersion: 'batch/v1',
  kind: 'CronJob',
  metadata: {
    name: 'tick',
    namespace: 'default',
    uid: 'cron-1',
    creationTimestamp: '2026-01-01T00:00:00Z',
  },
  spec: {
    schedule: '* * * * *',
    successfulJobsHistoryLimit: 3,
    failedJobsHistoryLimit: 1,
    jobTemplate: {
      spec: {
        template: { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'x' }] } },
      },
    },
  },
};

describe('CronJobs whose duty moves between peers', () => {
  for (const seed of [1, 2]) {
    it(`make one Job for each minute (${seed})`, async () => {
      const cluster = await createCluster(seed, ['one', 'two', 'three']);
      const { memory, peers, run, until } = cluster;
      const made: string[] = [];
      const watching = peers[0]!.objects.view.watch(['Job'], ({ key, previous }) => {
        if (previous === undefined) made.push(key.name);
      });
      await cluster.create('CronJob', cronJob);
      const written = (): string | undefined =>
        peers[0]!.objects.view.get('CronJob', 'default', 'tick')?.metadata?.resourceVersion;
      const minutes = 8;
      while (made.length < minutes) {
        const before = written();
        await until('it is written about', () => written() !== before, 90_000);
        const holder = parseHolder(memory.view.get(dutyKey('cron-job'))?.value ?? '')?.peer;
        const victim = peers.find(({ name }) => name === holder);
        victim?.cut(true);
        await run(7_000);
        victim?.cut(false);
      }
      watching();
      const first = Number(made[0]!.replace('tick-', ''));
      const expected = Array.from({ length: minutes }, (_, i) => `tick-${first + i}`);
      assert.deepEqual(made.slice(0, minutes), expected);
    });
  }
});
