// A cluster for the dashboard to show: the real API server on loopback, with objects as controllers and nodes would
// leave them.

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import type { ExtraResource } from '../../../actors/api/extra-resources.ts';
import type { PodStreams } from '../../../actors/objects/containers/pod-streams.ts';
import type { FindingObject } from '../../../actors/objects/health/finding.ts';
import type { ChangeObject } from '../../../actors/objects/history/change.ts';
import type { LeafSource } from '../../../actors/promql/leaf.ts';
import type { Forecast } from '../../../actors/resources/protection/forecast.ts';
import { silenceRequest } from '../../../actors/zone/health/silences.ts';
import type { Alert } from '../../../cli/dashboard/alerts.ts';
import type { LogEnd, LogLine } from '../../../cli/dashboard/log-search.ts';
import type { AnyObject, Peer } from '../../../cli/dashboard/objects.ts';
import type { ZoneObject } from '../../../cli/dashboard/zones.ts';
import { failed, ok, SkeinError } from '../../../runtime/index.ts';
import { startApiServer, type ApiServer } from '../api-server.ts';
import { shownMaintenances } from './shown-maintenances.ts';

type Body = Readonly<Record<string, unknown>>;

const apiVersion = 'skein.dev/v1';

/** What tests change while the page is open. */
export interface Told {
  findings: readonly FindingObject[];
  changes: readonly ChangeObject[];
  peers: readonly Peer[];
  zones: readonly ZoneObject[];
  alerts: readonly Alert[];
  silences: readonly Body[];
  /** For the loss of any machine. */
  forecast: Forecast;
  /** What is in the logs of all peers, and how the answer to a search ends. */
  lines: readonly LogLine[];
  end: LogEnd;
}

export interface ShownCluster extends ApiServer {
  readonly told: Told;
  readonly nowMs: number;
  /** `ms` before now, as the API writes times. */
  readonly ago: (ms: number) => string;
  /** Creates an object and writes its status. */
  readonly put: (path: string, object: Body, status?: Body) => Promise<void>;
  readonly patch: (path: string, change: Body) => Promise<void>;
  readonly addNode: (name: string, status?: Body) => Promise<void>;
  readonly addDeployment: (shown: ShownDeployment) => Promise<void>;
  readonly removeDeployment: (namespace: string, name: string, pods: number) => Promise<void>;
}

export interface ShownDeployment {
  readonly name: string;
  readonly namespace?: string;
  readonly image?: string;
  readonly labels?: Body;
  readonly replicas: number;
  readonly ready?: number;
  readonly condition?: Body;
  /** The status of each pod; by default it is ready. */
  readonly pod?: (index: number) => Body;
  /** Where its pods are; the empty text for those that wait. */
  readonly nodes?: readonly string[];
}

export const MINUTE_MS = 60_000;
/** Of the template of every Deployment here. */
const HASH = '6c9f7d5b84';

const podName = (deployment: string, index: number): string => `${deployment}-${HASH}-${index}x7k`;

/** A list whose items the test sets. */
const listed = (
  kind: string,
  namespaced: boolean,
  all: () => readonly AnyObject[],
): ExtraResource => ({
  plural: `${kind.toLowerCase()}s`,
  singular: kind.toLowerCase(),
  kind,
  namespaced,
  verbs: ['list'],
  handler: async ({ namespace }) => {
    const items = all().filter(({ metadata }) => ['', metadata?.namespace].includes(namespace));
    return ok({ body: { kind: `${kind}List`, apiVersion, metadata: {}, items } });
  },
});

/** Stores the requested silences, after the validation that a peer applies. */
const silences = (told: Told): ExtraResource => ({
  ...listed('AlertSilence', false, () => []),
  verbs: ['list', 'create', 'delete'],
  handler: async ({ verb, body, user }) => {
    if (verb === 'delete') told.silences = [];
    if (verb === 'create') {
      const parsed = silenceRequest.safeParse(body['spec']);
      if (!parsed.success)
        return failed(new SkeinError('invalid', parsed.error.issues[0]!.message));
      const spec = { ...parsed.data, until: '2026-11-23T12:00:00Z' };
      told.silences = [{ metadata: { name: '4f1c22ab' }, spec, status: { by: user.name } }];
    }
    return ok({
      body: { kind: 'AlertSilenceList', apiVersion, metadata: {}, items: told.silences },
    });
  },
});

/** With the namespaces `default` and `shop`. */
export async function startShownCluster(
  streams: Partial<PodStreams> = {},
  series?: LeafSource,
): Promise<ShownCluster> {
  const told: Told = {
    findings: [],
    changes: [],
    peers: [],
    zones: [],
    alerts: [],
    silences: [],
    forecast: { workloads: [], claims: [], keepsQuorum: true },
    lines: [],
    end: { end: true },
  };
  const extras: readonly ExtraResource[] = [
    listed('Finding', true, () => told.findings),
    listed('Change', true, () => told.changes),
    listed('Alert', true, () => told.alerts),
    listed('Peer', false, () => told.peers),
    listed('Zone', false, () => told.zones),
    silences(told),
    ...shownMaintenances(() => api.fixture),
    {
      ...listed('LossForecast', false, () => []),
      verbs: ['get'],
      handler: async () =>
        ok({ body: { kind: 'LossForecast', apiVersion, status: told.forecast } }),
    },
    {
      plural: 'logs',
      singular: 'log',
      kind: 'Log',
      verbs: ['list'],
      handler: async ({ query }) => {
        const texts = query.getAll('contains');
        const found = told.lines.filter(
          ({ text, isRequest = false }) =>
            isRequest === query.has('requests') && texts.every((one) => text.includes(one)),
        );
        const answer = [...found, told.end].map((line) => `${JSON.stringify(line)}\n`);
        return ok({ stream: Readable.from(answer) });
      },
    },
  ];
  const api: ApiServer = await startApiServer({
    extras,
    streams,
    ...(series !== undefined && { series }),
  });
  const { json, clock } = api.fixture;
  const nowMs = clock.wallMs();
  const ago = (ms: number): string => new Date(nowMs - ms).toISOString().replace('.000Z', 'Z');
  const done = async (...asked: Parameters<typeof json>): Promise<void> => {
    const answer = await json(...asked);
    assert.notEqual(
      answer['status'],
      'Failure',
      `${asked[0]} ${asked[1]}: ${JSON.stringify(answer)}`,
    );
  };
  const merge = { 'content-type': 'application/merge-patch+json' };

  const cluster: ShownCluster = {
    ...api,
    told,
    nowMs,
    ago,
    put: async (path, object, status) => {
      await done('POST', path, object);
      const { name } = object['metadata'] as { readonly name: string };
      if (status !== undefined) await done('PATCH', `${path}/${name}/status`, { status }, merge);
    },
    patch: (path, change) => done('PATCH', path, change, merge),
    addNode: async (name, status) => {
      const ready = { type: 'Ready', status: 'True', lastTransitionTime: ago(9 * 60 * MINUTE_MS) };
      const size = { cpu: '8', memory: '16Gi', pods: '110' };
      const usual = { conditions: [ready], capacity: size, allocatable: size };
      await cluster.put('/api/v1/nodes', { metadata: { name } }, { ...usual, ...status });
      const at = told.peers.length;
      const load = { cpu: (0.12 + at * 0.17) % 0.8, memory: (0.31 + at * 0.14) % 0.8 };
      const role = ['leader', 'voter', 'voter'][at] ?? 'learner';
      const facts = {
        state: 'alive',
        role,
        load,
        price: '0.12',
        nodeAddress: `192.0.2.${at % 200}`,
      };
      told.peers = [...told.peers, { metadata: { name }, spec: { zone: 'office' }, status: facts }];
    },
    addDeployment: async (shown) => {
      const { name, namespace = 'default', image = `${name}:1.4`, replicas } = shown;
      const { ready = replicas, nodes = ['peer-1', 'peer-2', 'peer-3'] } = shown;
      const template = {
        metadata: { labels: { app: name } },
        spec: { containers: [{ name: 'main', image }] },
      };
      const selector = { matchLabels: { app: name } };
      const conditions = shown.condition === undefined ? [] : [shown.condition];
      const counted = { replicas, updatedReplicas: replicas, readyReplicas: ready };
      await cluster.put(
        `/apis/apps/v1/namespaces/${namespace}/deployments`,
        { metadata: { name, labels: shown.labels }, spec: { replicas, selector, template } },
        { ...counted, availableReplicas: ready, observedGeneration: 1, conditions },
      );
      const owner = {
        apiVersion: 'apps/v1',
        kind: 'ReplicaSet',
        name: `${name}-${HASH}`,
        uid: `uid-of-${name}`,
        controller: true,
      };
      for (let index = 0; index < replicas; index++) {
        const nodeName = nodes[index % nodes.length] ?? '';
        const labels = { app: name, 'pod-template-hash': HASH };
        const metadata = { name: podName(name, index), labels, ownerReferences: [owner] };
        const spec = { ...template.spec, ...(nodeName !== '' && { nodeName }) };
        await cluster.put(
          `/api/v1/namespaces/${namespace}/pods`,
          { metadata, spec },
          shown.pod?.(index) ?? readyPod(ago(40 * MINUTE_MS)),
        );
      }
    },
    removeDeployment: async (namespace, name, pods) => {
      await done('DELETE', `/apis/apps/v1/namespaces/${namespace}/deployments/${name}`);
      for (let index = 0; index < pods; index++) {
        const path = `/api/v1/namespaces/${namespace}/pods/${podName(name, index)}`;
        await done('DELETE', `${path}?gracePeriodSeconds=0`);
      }
    },
  };
  await cluster.put('/api/v1/namespaces', { metadata: { name: 'shop' } });
  return cluster;
}

export const readyPod = (startTime: string): Body => ({
  phase: 'Running',
  startTime,
  conditions: [{ type: 'Ready', status: 'True' }],
  containerStatuses: [
    { name: 'main', ready: true, restartCount: 0, image: '', imageID: '', state: { running: {} } },
  ],
});

/** A pod in a crash loop, with this termination message. */
export const crashingPod = (startTime: string, finishedAt: string, message: string): Body => ({
  phase: 'Running',
  startTime,
  conditions: [{ type: 'Ready', status: 'False' }],
  containerStatuses: [
    {
      name: 'main',
      ready: false,
      restartCount: 7,
      image: '',
      imageID: '',
      state: { waiting: { reason: 'CrashLoopBackOff', message: 'back-off 5m0s' } },
      lastState: { terminated: { exitCode: 1, reason: 'Error', message, finishedAt } },
    },
  ],
});

/** An unschedulable pod. */
export const waitingPod = (message: string): Body => ({
  phase: 'Pending',
  conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }],
});
