// Reads the metrics that an autoscaler names from extension API servers, such as KEDA's or the Prometheus adapter.

import type { MetricSpec, ObjectMetricSource } from 'kubernetes-types/autoscaling/v2.d.ts';
import { formatSelector, selectorOf } from '../../../kinds/values/label-selectors.ts';
import type { Selector } from '../../../kinds/values/label-selectors.ts';
import { parseQuantity } from '../../../values/quantity.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import {
  discoveryPath,
  requestToServer,
} from '../../../objects/routing/services/extension-server.ts';
import type {
  CallService,
  ServiceResponse,
} from '../../../objects/routing/services/service-client.ts';
import { metricKey, sumMetric, type CurrentMetric, type CurrentMetrics } from './metrics-now.ts';

/** Shorter than the autoscaler's sync interval. These servers query other systems in turn. */
const RESPONSE_TIMEOUT_MS = 10_000;
const QUOTED_LENGTH_LIMIT = 300;

/** The APIServices that may serve each API, the preferred one first. Their answers have the same fields. */
const API_SERVICES = {
  custom: ['v1beta2.custom.metrics.k8s.io', 'v1beta1.custom.metrics.k8s.io'],
  external: ['v1beta1.external.metrics.k8s.io'],
};

export interface MetricRequester {
  readonly view: ObjectView;
  readonly ask: CallService;
  /** The autoscaler's namespace. No other namespace is queried. */
  readonly namespace: string;
  /** The selector for the pods of the autoscaler's target. */
  readonly selector: Selector;
}

interface MetricEndpoint {
  readonly api: keyof typeof API_SERVICES;
  /** The URL path segments after the namespace, or the reason why no path can be built. */
  readonly steps: readonly string[] | string;
  readonly query: Readonly<Record<string, Selector | undefined>>;
}

function stepsTo(view: ObjectView, { describedObject, metric }: ObjectMetricSource) {
  const { apiVersion = '', kind, name } = describedObject;
  const id = view.kinds().ofReference(apiVersion, kind);
  if (id === 'Namespace') return ['metrics', metric.name];
  const names = id && view.kinds().stored(id)?.names;
  if (names === undefined) return `no matches for kind "${kind}" in version "${apiVersion}"`;
  return [names.group === '' ? names.plural : `${names.plural}.${names.group}`, name, metric.name];
}

/** The API endpoint that serves a metric; undefined for CPU and memory, which peers measure themselves. */
function endpointOf(
  { view, selector }: MetricRequester,
  spec: MetricSpec,
): MetricEndpoint | undefined {
  const { pods, object, external } = spec;
  const metric = (pods ?? object ?? external)?.metric;
  if (metric === undefined) return undefined;
  const labels = selectorOf(metric.selector);
  if (external !== undefined) {
    return { api: 'external', steps: [metric.name], query: { labelSelector: labels } };
  }
  if (object !== undefined) {
    return { api: 'custom', steps: stepsTo(view, object), query: { metricLabelSelector: labels } };
  }
  const query = { labelSelector: selector, metricLabelSelector: labels };
  return { api: 'custom', steps: ['pods', '*', metric.name], query };
}

function queryText(query: MetricEndpoint['query']): string {
  const given = Object.entries(query).flatMap(([name, selector = []]) =>
    selector.length === 0 ? [] : [`${name}=${encodeURIComponent(formatSelector(selector))}`],
  );
  return given.length === 0 ? '' : `?${given.join('&')}`;
}

function parsed(body: Buffer): { readonly items?: unknown; readonly message?: unknown } {
  try {
    return Object(JSON.parse(body.toString()));
  } catch {
    return {};
  }
}

interface Item {
  readonly value?: unknown;
  readonly describedObject?: { readonly name?: unknown } | null;
}

/** One unreadable item invalidates all: a sum without it would shrink the target. */
function valuesIn({ status, body }: ServiceResponse): CurrentMetric | string {
  const { items, message } = parsed(body);
  if (status !== 200) {
    return typeof message === 'string'
      ? message.slice(0, QUOTED_LENGTH_LIMIT)
      : `the server responded with ${status}`;
  }
  if (!Array.isArray(items) || items.length === 0) return 'no metrics returned';
  const values = items.map((item: unknown) => {
    const { value, describedObject } = Object(item) as Item;
    const name = describedObject?.name;
    const isAmount = typeof value === 'string' || typeof value === 'number';
    const nanos = isAmount ? parseQuantity(String(value))?.nanos : undefined;
    return [typeof name === 'string' ? name : '', Number(nanos) / 1e9] as const;
  });
  const now = sumMetric(values);
  return Number.isFinite(now.sum) ? now : 'a value is not a quantity';
}

/** Undefined if no extension server serves the API. */
async function readFromServer(requester: MetricRequester, { api, steps, query }: MetricEndpoint) {
  const { view, ask, namespace } = requester;
  const [server] = API_SERVICES[api].flatMap((name) => view.get('APIService', '', name) ?? []);
  if (server === undefined) return undefined;
  if (typeof steps === 'string') return steps;
  const inside = ['namespaces', namespace, ...steps].map(encodeURIComponent).join('/');
  const path = `${discoveryPath(server)}/${inside}${queryText(query)}`;
  const request = requestToServer(view, server, path, RESPONSE_TIMEOUT_MS);
  if (request === undefined) return undefined;
  const response = await ask(request);
  const now = response.ok ? valuesIn(response.value) : response.error.message;
  return typeof now === 'string' ? `unable to fetch metrics from ${api} metrics API: ${now}` : now;
}

export async function readFromServers(
  requester: MetricRequester,
  metrics: readonly MetricSpec[],
): Promise<CurrentMetrics> {
  const read = metrics.map(async (metric) => {
    const endpoint = endpointOf(requester, metric);
    const now = endpoint && (await readFromServer(requester, endpoint));
    return now === undefined ? [] : [[metricKey(metric), now] as const];
  });
  return new Map((await Promise.all(read)).flat());
}
