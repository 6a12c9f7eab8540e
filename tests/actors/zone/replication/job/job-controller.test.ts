// Jobs: they run as many pods as they ask for, count each once, and end with Kubernetes' conditions.

import assert from 'node:assert/strict';
import type { JobSpec, PodFailurePolicyRule } from 'kubernetes-types/batch/v1.d.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { disrupted } from '../../../../../actors/kinds/pod/disruption.ts';
import { createJobWorld, deleted, NOW_MS, type JobWorld } from './job-world.ts';

const INDEX = 'batch.kubernetes.io/job-completion-index';
const TRACKING = 'batch.kubernetes.io/job-tracking';
const template = (spec: object) => ({
  spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'x' }], ...spec },
});
const indexed = (completions: number, spec: Partial<JobSpec> = {}): Partial<JobSpec> => ({
  completionMode: 'Indexed',
  completions,
  parallelism: completions,
  ...spec,
});
const indexesOf = (pods: readonly Pod[]): readonly string[] =>
  pods.map(({ metadata }) => metadata?.annotations?.[INDEX] ?? 'none').sort();
const withIndex = ({ active }: JobWorld, index: number): Pod =>
  active().find(({ metadata }) => metadata?.labels?.[INDEX] === String(index))!;
const AT_REST = { ready: 0, terminating: 0, uncountedTerminatedPods: {} };

describe('replication/job/job-controller', () => {
  it('runs one pod by default and is complete when that succeeds', async () => {
    const world = await createJobWorld();
    const [pod] = world.active();
    assert.equal(world.active().length, 1);
    assert.deepEqual(pod!.metadata?.finalizers, [TRACKING]);
    assert.equal(pod!.metadata?.labels?.['batch.kubernetes.io/job-name'], 'sum');
    assert.match(pod!.metadata?.name ?? '', /^sum-.{5}$/);
    assert.deepEqual(world.status(), { active: 1, ...AT_REST });
    await world.end(pod!, 0);
    assert.deepEqual(world.status(), { succeeded: 1, ...AT_REST });
    assert.deepEqual(world.conditions(), [
      'SuccessCriteriaMet CompletionsReached',
      'Complete CompletionsReached',
    ]);
    assert.ok(world.job().status?.completionTime !== undefined);
    assert.deepEqual(world.pods()[0]!.metadata?.finalizers, []);
    assert.equal(world.events.at(-1), 'Completed Job completed');
  });

  const scales: readonly (readonly [string, Partial<JobSpec>, number])[] = [
    ['no more at once than its parallelism', { completions: 5, parallelism: 2 }, 2],
    ['no more than are still wanted', { completions: 2, parallelism: 5 }, 2],
    ['its parallelism without completions', { parallelism: 3 }, 3],
    ['none with a parallelism of 0', { completions: 5, parallelism: 0 }, 0],
    ['hundreds, in several transactions', { completions: 250, parallelism: 250 }, 250],
  ];
  for (const [what, spec, expected] of scales) {
    it(`creates ${what}`, async () => {
      const world = await createJobWorld(spec);
      assert.equal(world.active().length, expected);
      assert.deepEqual(world.status(), { ...(expected > 0 && { active: expected }), ...AT_REST });
    });
  }

  it('creates the next pods as others succeed, until there are enough', async () => {
    const world = await createJobWorld({ completions: 5, parallelism: 2 });
    for (let ended = 0; ended < 5; ended++) await world.end(world.active()[0]!, 0);
    assert.equal(world.pods().length, 5);
    assert.deepEqual(world.status(), { succeeded: 5, ...AT_REST });
    assert.equal(world.conditions().length, 2);
  });

  it('without completions, waits for the others after the first success', async () => {
    const world = await createJobWorld({ parallelism: 3 });
    await world.end(world.active()[0]!, 0);
    assert.deepEqual(world.conditions(), []);
    await world.end(world.active()[0]!, 1);
    assert.equal(world.active().length, 1);
    await world.end(world.active()[0]!, 0);
    assert.deepEqual(world.status(), { succeeded: 2, failed: 1, ...AT_REST });
    assert.equal(world.conditions().at(-1), 'Complete CompletionsReached');
  });

  it('replaces failed pods after 10 s, then 20 s, and fails beyond its limit', async () => {
    const world = await createJobWorld({ backoffLimit: 2 });
    for (const seconds of [10, 20]) {
      await world.end(world.active()[0]!, 1);
      assert.equal(world.active().length, 0);
      assert.equal(world.rechecksIn(), seconds);
      await world.pass(seconds - 1);
      assert.equal(world.active().length, 0);
      await world.pass(1);
      assert.equal(world.active().length, 1);
    }
    await world.end(world.active()[0]!, 1);
    assert.deepEqual(world.status(), { failed: 3, ...AT_REST });
    assert.deepEqual(world.conditions(), [
      'FailureTarget BackoffLimitExceeded',
      'Failed BackoffLimitExceeded',
    ]);
    assert.equal(
      world.events.at(-1),
      'BackoffLimitExceeded Job has reached the specified backoff limit',
    );
  });

  it('waits only 10 s again after a success, though that is counted', async () => {
    const world = await createJobWorld({ completions: 3, backoffLimit: 9 });
    await world.end(world.active()[0]!, 1);
    await world.pass(10);
    await world.end(world.active()[0]!, 1);
    await world.pass(20);
    await world.end(world.active()[0]!, 0);
    await world.pass(5);
    await world.end(world.active()[0]!, 1);
    assert.equal(world.rechecksIn(), 10);
  });

  it('counts no failure for a pod of a preemptible Job that was preempted', async () => {
    const world = await createJobWorld({ backoffLimit: 0 });
    const [pod] = world.active();
    await world.changePod(pod!, (one) => ({
      ...disrupted(deleted(one), 'PreemptionByScheduler', '', NOW_MS),
      metadata: { ...deleted(one).metadata, annotations: { 'skein.dev/gives-way': 'true' } },
    }));
    assert.deepEqual(world.status(), { ...AT_REST, active: 1, terminating: 1 });
    assert.deepEqual(world.conditions(), []);
    assert.notEqual(world.active()[0]?.metadata?.uid, pod?.metadata?.uid);
  });

  it('passes its queue options on to its pods', async () => {
    const world = await createJobWorld({ parallelism: 1, completions: 2 });
    const annotations = { 'skein.dev/gang': 'true', note: 'mine' };
    await world.change((job) => ({ ...job, metadata: { ...job.metadata, annotations } }));
    await world.end(world.active()[0]!, 0);
    assert.deepEqual(world.active()[0]?.metadata?.annotations, { 'skein.dev/gang': 'true' });
  });

  it('counts restarts in a pod against the limit, and ends the pod', async () => {
    const spec = { backoffLimit: 2, template: template({ restartPolicy: 'OnFailure' }) };
    const world = await createJobWorld(spec);
    const restarted = (restartCount: number) => (pod: Pod) => ({
      ...pod,
      status: {
        ...pod.status,
        containerStatuses: [{ name: 'main', image: '', imageID: '', ready: false, restartCount }],
      },
    });
    await world.changePod(world.active()[0]!, restarted(1));
    assert.deepEqual(world.conditions(), []);
    await world.changePod(world.active()[0]!, restarted(2));
    // The Job only ends once its pod has.
    assert.deepEqual(world.conditions(), ['FailureTarget BackoffLimitExceeded']);
    assert.deepEqual(world.status(), { ...AT_REST, failed: 1, terminating: 1 });
    await world.sweep();
    assert.deepEqual(world.conditions().at(-1), 'Failed BackoffLimitExceeded');
    assert.deepEqual(world.status(), { failed: 1, ...AT_REST });
  });

  it('fails when its activeDeadlineSeconds are over, and counts the pods that it ends', async () => {
    const world = await createJobWorld({ activeDeadlineSeconds: 60, parallelism: 2 });
    assert.equal(world.rechecksIn(), 60);
    await world.pass(60);
    await world.sweep();
    assert.deepEqual(world.status(), { failed: 2, ...AT_REST });
    assert.deepEqual(world.conditions(), [
      'FailureTarget DeadlineExceeded',
      'Failed DeadlineExceeded',
    ]);
  });

  it('terminates its pods while it is suspended, and starts again when it is resumed', async () => {
    const world = await createJobWorld({ parallelism: 2, activeDeadlineSeconds: 60 });
    const suspend = (isSuspended: boolean) =>
      world.change((job) => ({ ...job, spec: { ...job.spec!, suspend: isSuspended } }));
    await suspend(true);
    assert.deepEqual(world.conditions(), ['Suspended JobSuspended']);
    assert.deepEqual(world.status(), { ...AT_REST, terminating: 2 });
    await world.sweep();
    await world.pass(100);
    await suspend(false);
    assert.deepEqual(world.conditions(), []);
    assert.deepEqual(world.status(), { active: 2, ...AT_REST });
    assert.equal(world.job().status?.startTime, '2026-01-01T00:01:40Z');
    assert.equal(world.rechecksIn(), 60);
    assert.ok(world.events.includes('Suspended Job suspended'));
    assert.ok(world.events.includes('Resumed Job resumed'));
  });

  it('does not start before it is resumed', async () => {
    const world = await createJobWorld({ suspend: true });
    assert.equal(world.pods().length, 0);
    assert.equal(world.job().status?.startTime, undefined);
  });

  it('deletes surplus pods without counting them', async () => {
    const world = await createJobWorld({ completions: 5, parallelism: 4 });
    await world.change((job) => ({ ...job, spec: { ...job.spec!, parallelism: 1 } }));
    await world.sweep();
    assert.deepEqual(world.status(), { active: 1, ...AT_REST });
  });

  it('counts a deleted pod as failed and replaces it at once', async () => {
    const world = await createJobWorld();
    await world.changePod(world.active()[0]!, deleted);
    assert.deepEqual(world.status(), { ...AT_REST, active: 1, failed: 1, terminating: 1 });
  });

  it('waits for the end of a deleted pod where only failed ones are replaced', async () => {
    const world = await createJobWorld({ podReplacementPolicy: 'Failed' });
    const [pod] = world.active();
    await world.changePod(pod!, deleted);
    assert.deepEqual(world.status(), { ...AT_REST, terminating: 1 });
    await world.end(pod!, 143);
    assert.deepEqual(world.status(), { failed: 1, ...AT_REST });
    await world.pass(10);
    assert.deepEqual(world.status(), { active: 1, failed: 1, ...AT_REST });
  });

  it('replaces a pod of a lost node, although its final status is unknown', async () => {
    const spec = indexed(1, { backoffLimitPerIndex: 3, podReplacementPolicy: 'Failed' });
    const world = await createJobWorld(spec);
    await world.changePod(world.active()[0]!, (pod) => {
      const { metadata } = deleted(pod);
      return { ...pod, metadata: { ...metadata, deletionGracePeriodSeconds: 0 } };
    });
    await world.sweep();
    assert.deepEqual(world.status(), { ...AT_REST, active: 1, failed: 1, failedIndexes: '' });
  });

  it('leaves a Job alone that another controller manages', async () => {
    const world = await createJobWorld({ managedBy: 'example.com/queue' });
    assert.deepEqual([world.pods().length, world.job().status], [0, {}]);
  });

  it('deletes itself after its pods when ttlSecondsAfterFinished are over', async () => {
    const world = await createJobWorld({ ttlSecondsAfterFinished: 100 });
    await world.end(world.active()[0]!, 0);
    assert.equal(world.rechecksIn(), 100);
    await world.pass(99);
    assert.equal(world.job().metadata?.deletionTimestamp, undefined);
    await world.pass(1);
    assert.deepEqual(world.job().metadata?.finalizers, ['foregroundDeletion']);
    assert.ok(world.job().metadata?.deletionTimestamp !== undefined);
  });

  it('finishes the count that a controller of Kubernetes has begun', async () => {
    const world = await createJobWorld({ completions: 4, parallelism: 1, backoffLimit: 9 });
    const [pod] = world.active();
    const uid = pod!.metadata.uid;
    const noted = { succeeded: [uid, 'gone-1'], failed: ['gone-2'] };
    const status = { succeeded: 1, uncountedTerminatedPods: noted };
    const ended: Pod = { ...pod!, status: { phase: 'Succeeded' } };
    const writes = [
      { type: 'update', kind: 'Job', object: { ...world.job(), status } },
      { type: 'update', kind: 'Pod', object: ended },
    ] as const;
    assert.ok((await world.objects.write(writes)).ok);
    await world.settle();
    assert.deepEqual(world.status(), { active: 1, succeeded: 3, failed: 1, ...AT_REST });
  });

  it('releases pods whose Job is gone', async () => {
    const world = await createJobWorld();
    await world.objects.write([{ type: 'delete', kind: 'Job', object: world.job() }]);
    await world.settle();
    assert.deepEqual(world.pods()[0]!.metadata?.finalizers, []);
  });

  it('releases pods that another workload has adopted, except for unknown kinds', async () => {
    for (const [apiVersion, kind, isLetGo] of [
      ['apps/v1', 'DaemonSet', true],
      ['batch.volcano.sh/v1alpha1', 'Job', false],
    ] as const) {
      const world = await createJobWorld({ suspend: true });
      const owner = { apiVersion, kind, name: 'other', uid: 'other', controller: true };
      const metadata = {
        name: 'adopted',
        namespace: 'default',
        finalizers: [TRACKING],
        ownerReferences: [owner],
      };
      await world.objects.write([{ type: 'create', kind: 'Pod', object: { metadata } }]);
      await world.settle();
      assert.equal(world.pods()[0]!.metadata?.finalizers?.length, isLetGo ? 0 : 1, kind);
    }
  });

  it('creates nothing in a terminating namespace, and still releases its pods', async () => {
    const world = await createJobWorld({ parallelism: 2 });
    const metadata = { name: 'default', deletionTimestamp: '2026-01-01T00:00:00Z' };
    await world.objects.write([{ type: 'create', kind: 'Namespace', object: { metadata } }]);
    for (const pod of world.active()) await world.changePod(pod, deleted);
    await world.sweep();
    assert.deepEqual(world.pods(), []);
  });
});

describe('replication/job/job-controller with indexes', () => {
  it('gives each pod its index in name, host name, label, annotation and environment', async () => {
    const world = await createJobWorld(indexed(3));
    const { metadata, spec } = withIndex(world, 2);
    assert.deepEqual(indexesOf(world.active()), ['0', '1', '2']);
    assert.match(metadata?.name ?? '', /^sum-2-.{5}$/);
    assert.equal(spec?.hostname, 'sum-2');
    const fieldRef = { apiVersion: 'v1', fieldPath: `metadata.labels['${INDEX}']` };
    assert.deepEqual(spec?.containers[0]!.env, [
      { name: 'JOB_COMPLETION_INDEX', valueFrom: { fieldRef } },
    ]);
  });

  it('tries an index again until it succeeds, and names the completed ones', async () => {
    const world = await createJobWorld(indexed(6, { parallelism: 6 }));
    for (const index of [0, 2, 3, 4]) await world.end(withIndex(world, index), 0);
    await world.end(withIndex(world, 1), 1);
    await world.pass(10);
    assert.deepEqual(indexesOf(world.active()), ['1', '5']);
    const completedIndexes = '0,2-4';
    const counts = { active: 2, succeeded: 4, failed: 1, completedIndexes };
    assert.deepEqual(world.status(), { ...counts, ...AT_REST });
  });

  it('keeps one pod for each index and deletes those without one', async () => {
    const world = await createJobWorld(indexed(2));
    for (const index of ['1', '7', 'x']) {
      const metadata = {
        ...withIndex(world, 1).metadata!,
        name: `copy-${index}`,
        uid: index,
        annotations: { [INDEX]: index },
      };
      const { resourceVersion: _old, ...fresh } = metadata;
      const object = { ...withIndex(world, 1), metadata: fresh };
      assert.ok((await world.objects.write([{ type: 'create', kind: 'Pod', object }])).ok);
    }
    await world.settle();
    await world.sweep();
    assert.deepEqual(indexesOf(world.active()), ['0', '1']);
    assert.deepEqual(world.status(), { active: 2, ...AT_REST });
  });

  it('gives each index its own failures, and fails in the end because of one', async () => {
    const world = await createJobWorld(indexed(2, { backoffLimitPerIndex: 1 }));
    const failures = (pod: Pod): string | undefined =>
      pod.metadata?.annotations?.['batch.kubernetes.io/job-index-failure-count'];
    assert.equal(failures(withIndex(world, 0)), '0');
    await world.end(withIndex(world, 0), 1);
    assert.deepEqual(indexesOf(world.active()), ['1']);
    await world.pass(10);
    assert.equal(failures(withIndex(world, 0)), '1');
    await world.end(withIndex(world, 0), 1);
    await world.pass(1_000);
    assert.deepEqual(indexesOf(world.active()), ['1']);
    const failed = { failed: 2, failedIndexes: '0' };
    assert.deepEqual(world.status(), { active: 1, ...failed, ...AT_REST });
    await world.end(withIndex(world, 1), 0);
    const counts = { succeeded: 1, completedIndexes: '1', ...failed };
    assert.deepEqual(world.status(), { ...counts, ...AT_REST });
    assert.equal(world.conditions().at(-1), 'Failed FailedIndexes');
  });

  it('fails at once when more than maxFailedIndexes have failed', async () => {
    const spec = indexed(4, { backoffLimitPerIndex: 0, maxFailedIndexes: 1 });
    const world = await createJobWorld(spec);
    await world.end(withIndex(world, 0), 1);
    assert.deepEqual(world.conditions(), []);
    await world.end(withIndex(world, 2), 1);
    await world.sweep();
    assert.equal(world.conditions().at(-1), 'Failed MaxFailedIndexesExceeded');
    assert.deepEqual(world.status(), { failed: 4, failedIndexes: '0,2', ...AT_REST });
  });

  const policies: readonly (readonly [string, object, readonly number[], number | undefined])[] = [
    ['of an index', { succeededIndexes: '1' }, [0, 1], 0],
    ['of a number of some indexes', { succeededIndexes: '1-3', succeededCount: 2 }, [1, 0, 3], 0],
    ['of any number', { succeededCount: 2 }, [3, 0], 0],
    ['that is not met', { succeededIndexes: '0-2' }, [0, 1, 3], undefined],
  ];
  for (const [what, rule, succeeding, met] of policies) {
    it(`follows a success policy ${what}`, async () => {
      const spec = indexed(5, { successPolicy: { rules: [rule] } });
      const world = await createJobWorld(spec);
      for (const index of succeeding) {
        assert.deepEqual(world.conditions(), []);
        await world.end(withIndex(world, index), 0);
      }
      await world.sweep();
      const counts = world.status() as { readonly succeeded: number; readonly failed?: number };
      assert.deepEqual([counts.succeeded, counts.failed], [succeeding.length, undefined]);
      const expected = ['SuccessCriteriaMet SuccessPolicy', 'Complete SuccessPolicy'];
      assert.deepEqual(world.conditions(), met === undefined ? [] : expected);
    });
  }
});

describe('replication/job/job-controller with a pod failure policy', () => {
  const worldWith = (
    action: string,
    rule: Partial<PodFailurePolicyRule>,
    spec: Partial<JobSpec> = {},
  ): Promise<JobWorld> =>
    createJobWorld({
      backoffLimit: 0,
      podFailurePolicy: { rules: [{ action, ...rule }] },
      ...spec,
    });
  const codes = (operator: string, values: number[], containerName?: string) => ({
    onExitCodes: { operator, values, ...(containerName !== undefined && { containerName }) },
  });
  const disrupted = {
    onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }],
  };

  it('fails the Job for an exit code, and says which', async () => {
    const world = await worldWith('FailJob', codes('In', [42]), { backoffLimit: 6 });
    const [pod] = world.active();
    await world.end(pod!, 42);
    assert.equal(world.conditions().at(-1), 'Failed PodFailurePolicy');
    assert.equal(
      world.events.at(-1),
      `PodFailurePolicy Container main for pod default/${pod!.metadata?.name} ` +
        'failed with exit code 42 matching FailJob rule at index 0',
    );
  });

  const ignored: readonly (readonly [string, Partial<PodFailurePolicyRule>, boolean])[] = [
    ['an exit code that is listed', codes('In', [1, 2]), true],
    ['an exit code that is not listed', codes('In', [2]), false],
    ['all exit codes but some', codes('NotIn', [2]), true],
    ['the exit codes of another container', codes('In', [1], 'other'), false],
    ['a disruption', disrupted, true],
  ];
  for (const [what, rule, isIgnored] of ignored) {
    it(`${isIgnored ? 'ignores' : 'counts'} failures where it ignores ${what}`, async () => {
      const container = (name: string) => ({ name, image: 'x' });
      const containers = [container('main'), container('other')];
      const world = await worldWith('Ignore', rule, {
        template: template({ containers }),
      });
      const conditions = [{ type: 'DisruptionTarget', status: 'True' }];
      await world.end(world.active()[0]!, 1, { conditions });
      await world.pass(10);
      assert.equal(world.active().length, isIgnored ? 1 : 0);
      assert.equal(world.conditions().length, isIgnored ? 0 : 2);
    });
  }

  it('gives an index up at once', async () => {
    const spec = indexed(2, { backoffLimitPerIndex: 5, backoffLimit: 100 });
    const world = await worldWith('FailIndex', codes('In', [3]), spec);
    await world.end(withIndex(world, 0), 3);
    await world.pass(1_000);
    assert.deepEqual(indexesOf(world.active()), ['1']);
    assert.equal(world.job().status?.failedIndexes, '0');
  });
});
