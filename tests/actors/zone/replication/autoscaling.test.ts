// HorizontalPodAutoscalers: what metrics ask for, how fast that is followed, and what the status says.

import assert from 'node:assert/strict';
import type {
  HorizontalPodAutoscaler,
  HorizontalPodAutoscalerSpec,
  HPAScalingRules,
} from 'kubernetes-types/autoscaling/v2.d.ts';
import type { UsageCollection } from '../../../../actors/objects/metrics/node-usage.ts';
import { uidOfNamespace } from '../../../../actors/objects/namespace-uid.ts';
import type { CallService } from '../../../../actors/objects/routing/services/service-client.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import type { LeafQuery, LeafSeries, LeafSource } from '../../../../actors/promql/leaf.ts';
import type { Target } from '../../../../actors/zone/replication/autoscaling/replica-proposal.ts';
import { proposeReplicas } from '../../../../actors/zone/replication/autoscaling/replica-proposal.ts';
import { scaleTargetOf } from '../../../../actors/zone/replication/autoscaling/scale-target.ts';
import { paceOf } from '../../../../actors/zone/replication/autoscaling/scaling-behavior.ts';
import type { ScalingRequest } from '../../../../actors/zone/replication/autoscaling/scaling-behavior.ts';
import { ok } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { createCluster, testDeployment, type Cluster } from './cluster.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { asStored } from '../../../stored-objects.ts';

const NOW_MS = Date.UTC(2026, 0, 1);
const MINUTE_MS = 60_000;
const time = (ms: number): string => new Date(ms).toISOString();

/** A pod that requests one processor: `unready` for long, `hot` that has just started, `pending`. */
function testPod(name: string, state: string): Stored<'Pod'> {
  const startMs = NOW_MS - (state === 'hot' ? 8_000 : 10 * MINUTE_MS);
  const isReady = ['ready', 'hot'].includes(state);
  const phase = state === 'pending' ? 'Pending' : 'Running';
  const lastTransitionTime = time(startMs + 5_000);
  return asStored({
    metadata: { name, uid: name },
    spec: { containers: [{ name: 'main', resources: { requests: { cpu: '1' } } }] },
    status: {
      phase,
      startTime: time(startMs),
      conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime }],
    },
  });
}

describe('replication/autoscaling', () => {
  it('asks for as many pods as bring the average to its target', () => {
    const percent = (n: number): Target => ({ type: 'utilization', percent: n });
    const average = (value: number): Target => ({ type: 'average', value });
    const all = (n: number): string[] => Array.from({ length: n }, () => 'ready');
    // What, size now, target, use of each pod, their states; then size and shown load.
    type Case = [string, number, Target, (number | null)[], string[], number, number];
    const cases: Case[] = [
      ['too busy', 3, percent(30), [300, 500, 700], all(3), 5, 50],
      [
        'too busy, one unready',
        3,
        percent(30),
        [300, 500, 700],
        ['unready', 'ready', 'ready'],
        4,
        60,
      ],
      [
        'too busy, one just started',
        3,
        percent(30),
        [300, 500, 700],
        ['hot', 'ready', 'ready'],
        4,
        60,
      ],
      [
        'two unready that would soften it',
        3,
        percent(30),
        [400, 500, 700],
        ['ready', 'unready', 'unready'],
        3,
        40,
      ],
      ['idle during a rollout', 1, percent(65), [500, 500], all(2), 1, 50],
      ['busy during a rollout', 4, percent(65), [800, 800, 800, 800, 800], all(5), 5, 80],
      ['load spread over the extra pods', 3, percent(50), [380, 380, 380, 380], all(4), 3, 38],
      ['busy, and pods are missing', 5, percent(50), [600, 600], all(2), 5, 60],
      ['too idle', 5, percent(50), [100, 300, 500, 250, 250], all(5), 3, 28],
      [
        'too idle, two unready',
        5,
        percent(50),
        [100, 300, 500, 250, 250],
        ['ready', 'ready', 'ready', 'unready', 'unready'],
        2,
        30,
      ],
      [
        'too idle, four without a node',
        5,
        percent(50),
        [100, null, null, null, null],
        ['ready', 'pending', 'pending', 'pending', 'pending'],
        1,
        10,
      ],
      ['within the tolerance', 3, percent(100), [1_010, 1_030, 1_020], all(3), 3, 102],
      ['too idle, one not measured', 2, percent(100), [400, null], all(2), 2, 40],
      ['too busy, one not measured', 2, percent(100), [2_000, null], all(2), 2, 200],
      ['much too busy, one not measured', 2, percent(50), [2_000, null], all(2), 4, 200],
      ['an average that is too high', 3, average(15), [20, 10, 30], all(3), 4, 20],
      ['an average that is too low', 5, average(20), [12, 12, 12, 12, 12], all(5), 3, 12],
    ];
    for (const [what, replicas, target, used, states, size, load] of cases) {
      const pods = states.map((state, i) => testPod(`p${i}`, state));
      const metrics = new Map(
        used.flatMap((value, i) =>
          value === null
            ? []
            : [[`p${i}`, { value, takenAtMs: NOW_MS, windowMs: 10_000 }] as const],
        ),
      );
      const tolerance = { up: 0.1, down: 0.1 };
      const measure = { resource: 'cpu' };
      const asked = { measure, target, tolerance, replicas, pods, metrics, nowMs: NOW_MS };
      const answer = proposeReplicas(asked);
      assert.ok(typeof answer !== 'string', `${what}: ${JSON.stringify(answer)}`);
      const { utilization, average: mean } = answer;
      assert.deepEqual([answer.replicas, utilization ?? mean], [size, load], what);
    }
  });

  it('measures only the running pods that belong to the target', async () => {
    const objects = createObjects(createMemoryStore());
    const labels = { app: 'web' };
    const meta = (name: string, kind?: string, owner = '') => ({
      name,
      uid: name,
      namespace: 'default',
      labels,
      ownerReferences:
        kind === undefined
          ? []
          : [{ apiVersion: '', kind, name: owner, uid: owner, controller: true }],
    });
    const spec = { selector: { matchLabels: labels }, template: {} };
    const pods: readonly Stored<'Pod'>[] = [
      { metadata: meta('own', 'ReplicaSet', 'web-1') },
      { metadata: meta('failed', 'ReplicaSet', 'web-1'), status: { phase: 'Failed' } },
      { metadata: meta('succeeded', 'ReplicaSet', 'web-1'), status: { phase: 'Succeeded' } },
      { metadata: { ...meta('ending', 'ReplicaSet', 'web-1'), deletionTimestamp: time(NOW_MS) } },
      { metadata: meta('canary', 'ReplicaSet', 'canary-1') },
      { metadata: meta('migration', 'Job', 'migrate') },
      { metadata: meta('bare') },
    ];
    const written = await objects.write([
      { type: 'create', kind: 'Deployment', object: { metadata: meta('web'), spec } },
      ...['web', 'canary'].map((owner) => ({
        type: 'create' as const,
        kind: 'ReplicaSet' as const,
        object: { metadata: meta(`${owner}-1`, 'Deployment', owner), spec },
      })),
      ...pods.map((object) => ({ type: 'create', kind: 'Pod', object }) as const),
    ]);
    assert.ok(written.ok);
    const podsOf = (kind: string, name: string): unknown => {
      const target = scaleTargetOf(objects.view, 'default', { apiVersion: 'apps/v1', kind, name });
      return typeof target === 'string' ? target : target.pods.map((pod) => pod.metadata?.name);
    };
    assert.deepEqual(podsOf('Deployment', 'web'), ['own']);
    assert.deepEqual(podsOf('ReplicaSet', 'canary-1'), ['canary']);
  });

  it('follows the metrics as fast as its behaviour allows', () => {
    const policies = (...each: [string, number, number][]): HPAScalingRules => ({
      selectPolicy: 'Max',
      stabilizationWindowSeconds: 0,
      policies: each.map(([type, value, periodSeconds]) => ({ type, value, periodSeconds })),
    });
    const wanted = (change: Partial<ScalingRequest>): ScalingRequest => ({
      behavior: undefined,
      history: { asked: [], steps: [] },
      min: 1,
      max: 100,
      replicas: 10,
      desired: 10,
      nowMs: NOW_MS,
      ...change,
    });
    const up = (scaleUp: HPAScalingRules) => ({
      scaleUp,
      scaleDown: policies(['Percent', 100, 15]),
    });
    const down = (scaleDown: HPAScalingRules) => ({
      scaleDown,
      scaleUp: policies(['Percent', 100, 15]),
    });
    const ago = (seconds: number): number => NOW_MS - seconds * 1_000;
    const asked = (seconds: number, replicas: number) => ({
      history: { asked: [{ atMs: ago(seconds), replicas }], steps: [] },
    });
    const steps = (seconds: number, by: number) => ({
      history: { asked: [], steps: [{ atMs: ago(seconds), by }] },
    });
    const hasty = policies(['Pods', 4, 60], ['Percent', 20, 60]);
    const cases: [string, Partial<ScalingRequest>, number, string][] = [
      ['doubles', { desired: 50 }, 20, 'ScaleUpLimit'],
      ['may always have four', { replicas: 1, desired: 50 }, 4, 'ScaleUpLimit'],
      ['at most the maximum', { desired: 50, max: 15 }, 15, 'TooManyReplicas'],
      ['at least the minimum', { desired: 1, min: 3 }, 3, 'TooFewReplicas'],
      ['does not shrink at once', { desired: 2, ...asked(200, 8) }, 8, 'DesiredWithinRange'],
      ['shrinks after five minutes', { desired: 2, ...asked(301, 8) }, 2, 'DesiredWithinRange'],
      ['by the wider policy', { desired: 50, behavior: up(hasty) }, 14, 'ScaleUpLimit'],
      [
        'by the narrower policy',
        { desired: 50, behavior: up({ ...hasty, selectPolicy: 'Min' }) },
        12,
        'ScaleUpLimit',
      ],
      [
        'not at all',
        { desired: 50, behavior: up({ ...hasty, selectPolicy: 'Disabled' }) },
        10,
        'ScaleUpLimit',
      ],
      [
        'less after a step in the period',
        { desired: 50, behavior: up(hasty), ...steps(30, 3) },
        11,
        'ScaleUpLimit',
      ],
      [
        'the same after an older step',
        { desired: 50, behavior: up(hasty), ...steps(61, 3) },
        14,
        'ScaleUpLimit',
      ],
      [
        'nothing when more was done',
        { desired: 50, behavior: up(hasty), ...steps(30, 8) },
        10,
        'ScaleUpLimit',
      ],
      ['down by the wider policy', { desired: 1, behavior: down(hasty) }, 6, 'ScaleDownLimit'],
      [
        'down by the narrower policy',
        { desired: 1, behavior: down({ ...hasty, selectPolicy: 'Min' }) },
        8,
        'ScaleDownLimit',
      ],
      [
        'waits to grow',
        {
          desired: 20,
          behavior: up({ ...hasty, stabilizationWindowSeconds: 60 }),
          ...asked(30, 12),
        },
        12,
        'DesiredWithinRange',
      ],
    ];
    for (const [what, change, size, reason] of cases) {
      const pace = paceOf(wanted(change));
      assert.deepEqual([pace.replicas, pace.limit.reason], [size, reason], what);
      assert.equal(pace.isLimited, reason !== 'DesiredWithinRange', what);
    }
  });

  describe('in a zone', () => {
    const testAutoscaler = (
      spec: Partial<HorizontalPodAutoscalerSpec> = {},
    ): HorizontalPodAutoscaler => ({
      metadata: { name: 'web', namespace: 'default', uid: 'autoscaler' },
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
        minReplicas: 1,
        maxReplicas: 6,
        metrics: [
          {
            type: 'Resource',
            resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 50 } },
          },
        ],
        ...spec,
      },
    });
    const sizeOf = (cluster: Cluster): number | undefined =>
      cluster.eye().objects.view.get('Deployment', 'default', 'web')?.spec?.replicas;
    const statusOf = (cluster: Cluster) =>
      cluster.eye().objects.view.get('HorizontalPodAutoscaler', 'default', 'web')?.status;
    const said = (cluster: Cluster): readonly string[] =>
      (statusOf(cluster)?.conditions ?? []).map((one) => `${one.type}=${one.status} ${one.reason}`);

    /** The server of an APIService for metrics. */
    interface Server {
      readonly group: string;
      readonly version: string;
      readonly answer: (pods: readonly Stored<'Pod'>[]) => readonly [status: number, body: unknown];
    }
    const EXTERNAL = { group: 'external.metrics.k8s.io', version: 'v1beta1' };
    const CUSTOM = { group: 'custom.metrics.k8s.io', version: 'v1beta2' };
    const QUEUE = {
      metric: { name: 'queue' },
      target: { type: 'AverageValue', averageValue: '1' },
    };

    /** A zone whose pods share this load, in thousandths of processors. */
    async function busyZone(
      spec: Partial<HorizontalPodAutoscalerSpec> = {},
      series?: (pods: readonly Stored<'Pod'>[]) => readonly LeafSeries[],
      server?: Server,
    ) {
      const load = { millis: 100 };
      const asked: LeafQuery[] = [];
      const paths: string[] = [];
      const ask: CallService = async ({ path }) => {
        paths.push(path);
        const [status, answer] = server!.answer(cluster.readyPods().map(asStored));
        return ok({ status, headers: {}, body: Buffer.from(JSON.stringify(answer)) });
      };
      const usage: UsageCollection = {
        of: (nodes) => {
          const pods = cluster.readyPods();
          const cpuNanoCores = (load.millis * 1e6) / pods.length;
          const used = { name: 'main', cpuNanoCores, memoryBytes: 1_000_000 };
          const takenAtMs = cluster.eye().simulated.clock.wallMs();
          const all = new Map(pods.map(({ metadata }) => [metadata!.uid!, [used]]));
          const node = { takenAtMs, windowMs: 1_000, node: used, pods: all };
          return Promise.resolve(new Map(nodes.map((name) => [name, node])));
        },
      };
      const source = series && {
        answer: async (questions: readonly LeafQuery[]) => {
          asked.push(...questions);
          return {
            series: questions.map(() => series(cluster.readyPods().map(asStored))),
            missing: [],
          };
        },
      };
      const cluster: Cluster = await createCluster(1, ['one', 'two', 'three'], {
        usage,
        ask,
        ...(source && { series: source as unknown as LeafSource }),
      });
      if (server !== undefined) {
        const { group, version } = server;
        const service = { namespace: 'default', name: 'adapter' };
        await cluster.create('APIService', {
          metadata: { name: `${version}.${group}`, uid: 'server' },
          spec: { group, version, service, groupPriorityMinimum: 100, versionPriority: 100 },
        });
      }
      await cluster.create('Deployment', testDeployment('web', 2));
      await cluster.until('its pods run', () => cluster.readyPods().length === 2, 5_000);
      await cluster.create('HorizontalPodAutoscaler', testAutoscaler(spec));
      return { cluster, load, asked, paths };
    }

    it('grows with the load within seconds, and shrinks when it was low for five minutes', async () => {
      const { cluster, load } = await busyZone();
      await cluster.until('a first look', () => said(cluster).length === 3, 5 * MINUTE_MS);
      assert.equal(sizeOf(cluster), 2);
      load.millis = 280;
      await cluster.until('six pods', () => sizeOf(cluster) === 6, 2 * MINUTE_MS);
      await cluster.run(MINUTE_MS);
      assert.deepEqual(said(cluster), [
        'AbleToScale=True ReadyForNewScale',
        'ScalingActive=True ValidMetricFound',
        'ScalingLimited=False DesiredWithinRange',
      ]);
      load.millis = 10;
      await cluster.run(4 * MINUTE_MS);
      assert.equal(sizeOf(cluster), 6);
      assert.equal(said(cluster)[0], 'AbleToScale=True ScaleDownStabilized');
      await cluster.until('one pod', () => sizeOf(cluster) === 1, 3 * MINUTE_MS);
      const { currentMetrics, lastScaleTime } = statusOf(cluster)!;
      assert.notEqual(lastScaleTime, undefined);
      assert.equal(currentMetrics?.[0]?.resource?.name, 'cpu');
      const events = cluster
        .eye()
        .objects.view.list('Event')
        .filter(({ reason }) => reason === 'SuccessfulRescale');
      assert.ok(
        events.some(({ message }) => message === 'New size: 1; reason: All metrics below target'),
      );
    });

    it('says what Kubernetes says when nobody serves a metric, and lets the size stay', async () => {
      const metric = { name: 'queue' };
      const target = { type: 'AverageValue', averageValue: '1' };
      const { cluster } = await busyZone({ metrics: [{ type: 'Pods', pods: { metric, target } }] });
      await cluster.until('a first look', () => said(cluster).length > 1, MINUTE_MS);
      assert.deepEqual(said(cluster), [
        'AbleToScale=True SucceededGetScale',
        'ScalingActive=False FailedGetPodsMetric',
      ]);
      assert.equal(sizeOf(cluster), 2);
    });

    it('follows the metrics that its pods export: by their average, or by their sum', async () => {
      const metric = {
        name: 'sent_total',
        selector: {
          matchLabels: { to: 'a.b' },
          matchExpressions: [{ key: 'x', operator: 'Exists' }],
        },
      };
      const target = { type: 'AverageValue', averageValue: '2500m' };
      // Ten for each second in all, whoever sends them.
      const sent = (pods: readonly Stored<'Pod'>[]): readonly LeafSeries[] =>
        pods.map(({ metadata }) => ({
          labels: ['pod', metadata.name],
          values: Float64Array.of(10 / pods.length),
        }));
      for (const wanted of [
        { type: 'Pods', pods: { metric, target } },
        { type: 'External', external: { metric, target } },
        { type: 'External', external: { metric, target: { type: 'Value', value: '5' } } },
      ]) {
        const { cluster, asked } = await busyZone({ metrics: [wanted] }, sent);
        await cluster.until('four pods', () => sizeOf(cluster) === 4, MINUTE_MS);
        assert.equal(said(cluster)[1], 'ScalingActive=True ValidMetricFound');
        const { leaf } = asked[0]!;
        const uid = uidOfNamespace(cluster.eye().objects.view, 'default');
        assert.equal(leaf.apply, 'rate');
        assert.deepEqual(
          leaf.matchers.map(({ label, operator, value }) => `${label}${operator}${value}`),
          [
            '__name__=sent_total',
            'namespace=default',
            `__namespace_uid__=${uid}`,
            'to=~a\\.b',
            'x!=',
          ],
        );
      }
    });

    it('lets the size stay while nobody exports the metric', async () => {
      const metric = { name: 'queue' };
      const target = { type: 'AverageValue', averageValue: '1' };
      const { cluster } = await busyZone(
        { metrics: [{ type: 'Pods', pods: { metric, target } }] },
        () => [],
      );
      await cluster.until('a first look', () => said(cluster).length > 1, MINUTE_MS);
      assert.equal(said(cluster)[1], 'ScalingActive=False FailedGetPodsMetric');
      assert.equal(sizeOf(cluster), 2);
    });

    it('prefers a registered metrics API server to the metrics that pods export', async () => {
      const metric = { name: 'sent|a', selector: { matchLabels: { to: 'b' } } };
      const source = { metric, target: { type: 'AverageValue', averageValue: '2500m' } };
      const about = (apiVersion: string, kind: string) => ({
        type: 'Object',
        object: { ...source, describedObject: { apiVersion, kind, name: 'x' } },
      });
      const answer: Server['answer'] = (pods) => {
        const value = `${10_000 / pods.length}m`;
        return [200, { items: pods.map(({ metadata }) => ({ describedObject: metadata, value })) }];
      };
      const labels = 'metricLabelSelector=to%3Db';
      for (const [wanted, api, path] of [
        [{ type: 'External', external: source }, EXTERNAL, 'sent%7Ca?labelSelector=to%3Db'],
        [
          { type: 'Pods', pods: source },
          CUSTOM,
          `pods/*/sent%7Ca?labelSelector=app%3Dweb&${labels}`,
        ],
        [about('apps/v1', 'Deployment'), CUSTOM, `deployments.apps/x/sent%7Ca?${labels}`],
        [
          about('v1', 'Service'),
          { ...CUSTOM, version: 'v1beta1' },
          `services/x/sent%7Ca?${labels}`,
        ],
        [about('v1', 'Namespace'), CUSTOM, `metrics/sent%7Ca?${labels}`],
      ] as const) {
        const server = { ...api, answer };
        const { cluster, asked, paths } = await busyZone({ metrics: [wanted] }, () => [], server);
        await cluster.until('four pods', () => sizeOf(cluster) === 4, MINUTE_MS);
        assert.equal(paths[0], `/apis/${api.group}/${api.version}/namespaces/default/${path}`);
        assert.equal(statusOf(cluster)?.currentMetrics?.[0]?.type, wanted.type);
        assert.deepEqual(asked, []);
      }
    });

    it('says why such a server gave no value, and falls back to the metrics that pods export', async () => {
      let answer: ReturnType<Server['answer']> = [503, ''];
      let exported: readonly LeafSeries[] = [];
      const { cluster } = await busyZone(
        { metrics: [{ type: 'External', external: QUEUE }] },
        () => exported,
        { ...EXTERNAL, answer: () => answer },
      );
      for (const [told, why] of [
        [[500, { message: 'the queue is away' }], 'the queue is away'],
        [[404, null], 'the server responded with 404'],
        [[200, { items: [] }], 'no metrics returned'],
        [[200, { items: [{ value: '9' }, { value: 'many' }, null] }], 'a value is not a quantity'],
      ] as const) {
        answer = told;
        await cluster.run(MINUTE_MS);
        const { message } = statusOf(cluster)!.conditions![1]!;
        assert.ok(message?.endsWith(`from external metrics API: ${why}`), message);
        assert.equal(sizeOf(cluster), 2);
      }
      exported = [{ labels: [], values: Float64Array.of(3) }];
      await cluster.until('three pods', () => sizeOf(cluster) === 3, MINUTE_MS);
      exported = [{ labels: [], values: Float64Array.of(Number.MAX_VALUE) }];
      await cluster.until('as many as may be', () => sizeOf(cluster) === 6, MINUTE_MS);
    });

    it('comes back from zero, unless somebody else has set that size', async () => {
      for (const target of [QUEUE.target, { type: 'Value', value: '1' }]) {
        let value = '0';
        const { cluster } = await busyZone(
          { minReplicas: 0, metrics: [{ type: 'External', external: { ...QUEUE, target } }] },
          undefined,
          { ...EXTERNAL, answer: () => [200, { items: [{ value }] }] },
        );
        await cluster.until('no pods', () => sizeOf(cluster) === 0, 6 * MINUTE_MS);
        await cluster.run(MINUTE_MS);
        assert.ok(said(cluster).includes('ScaledToZero=True ScaledToZero'));
        value = '1';
        await cluster.until('one pod', () => sizeOf(cluster) === 1, MINUTE_MS);
        await cluster.change('Deployment', 'web', (object) => ({
          ...object,
          spec: { ...object.spec!, replicas: 0 },
        }));
        await cluster.run(MINUTE_MS);
        assert.equal(said(cluster)[1], 'ScalingActive=False ScalingDisabled');
        assert.equal(sizeOf(cluster), 0);
      }
    });

    it('keeps to its bounds, is disabled when its target is at zero, and reports a missing target', async () => {
      const { cluster } = await busyZone({ minReplicas: 3 });
      await cluster.until('three pods', () => sizeOf(cluster) === 3, MINUTE_MS);
      await cluster.change('Deployment', 'web', (object) => ({
        ...object,
        spec: { ...object.spec!, replicas: 0 },
      }));
      await cluster.until(
        'it rests',
        () => said(cluster).includes('ScalingActive=False ScalingDisabled'),
        MINUTE_MS,
      );
      assert.equal(sizeOf(cluster), 0);
      await cluster.change('HorizontalPodAutoscaler', 'web', (object) => ({
        ...object,
        spec: {
          ...object.spec!,
          scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'gone' },
        },
      }));
      await cluster.until(
        'it misses it',
        () => said(cluster).includes('AbleToScale=False FailedGetScale'),
        MINUTE_MS,
      );
    });
  });
});
