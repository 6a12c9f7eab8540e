// Reads PodMonitors and ServiceMonitors, if their CRDs are installed, to find the ports of a pod to scrape. Pure.

import type { LabelSelector } from 'kubernetes-types/meta/v1.d.ts';
import { z } from 'zod';
import type { CustomKind, KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { lastingContainers } from '../../../kinds/pod/lasting-containers.ts';
import {
  matchesLabels,
  selectorOf,
  selectorOfLabels,
} from '../../../kinds/values/label-selectors.ts';
import {
  POD_MONITOR,
  monitoredNamespaces,
  SERVICE_MONITOR,
} from '../../../objects/metrics/monitor-scope.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { PATH_LIMIT, type ScrapeProblem } from './scrape-target.ts';

/** One port of a pod that is scraped. */
export interface WantedPort {
  readonly port: number;
  readonly path: string;
  readonly isTls: boolean;
  /** The target's labels, in addition to the labels that all targets have. */
  readonly labels: Readonly<Record<string, string>>;
}

const ENDPOINTS_LIMIT = 1_000;
/** The longest name of a port. */
const NAME_LIMIT = 253;

const portField = z.union([z.string().max(NAME_LIMIT), z.number()]).nullish();
const endpointSchema = z.object({
  port: portField,
  portNumber: portField,
  targetPort: portField,
  path: z.string().default('/metrics'),
  scheme: z.string().nullish(),
  params: z.record(z.string(), z.array(z.union([z.string(), z.number(), z.boolean()]))).default({}),
});

/** A CRD may admit anything, so nothing here is trusted. */
interface MonitorObject extends KubernetesObject {
  readonly spec?: {
    readonly jobLabel?: unknown;
    readonly selector?: LabelSelector;
    readonly podMetricsEndpoints?: unknown;
    readonly endpoints?: unknown;
  };
}

type Endpoint = Pick<z.infer<typeof endpointSchema>, 'port' | 'portNumber' | 'targetPort'> &
  Pick<WantedPort, 'path' | 'isTls'>;

interface Monitor {
  /** `namespace/name`. */
  readonly name: string;
  readonly reach: 'all' | ReadonlySet<unknown>;
  readonly selector: ReturnType<typeof selectorOf>;
  readonly jobLabel: string;
  readonly endpoints: readonly Endpoint[];
}

export interface Monitors {
  readonly ofPods: readonly Monitor[];
  readonly ofServices: readonly Monitor[];
  /** Why monitors are ignored. */
  readonly problems: readonly ScrapeProblem[];
}

function readEndpoint(given: unknown): Endpoint {
  const tooLong = (): Error =>
    new Error(`a path is too long, the limit is ${PATH_LIMIT} characters`);
  const { params: raw } = (given ?? {}) as { readonly params?: unknown };
  // Checked first, because each wrong item would become an error of its own.
  if (JSON.stringify(raw ?? {}).length > 2 * PATH_LIMIT) throw tooLong();
  const read = endpointSchema.safeParse(given);
  if (!read.success) {
    throw new Error(`an endpoint has an invalid ${read.error.issues[0]!.path.join('.') || 'form'}`);
  }
  const { path: bare, scheme, params, ...ports } = read.data;
  const pairs = Object.entries(params).flatMap(([name, values]) =>
    values.map((value): [string, string] => [name, String(value)]),
  );
  const path = pairs.length === 0 ? bare : `${bare}?${String(new URLSearchParams(pairs))}`;
  if (path.length > PATH_LIMIT) throw tooLong();
  return { ...ports, path, isTls: scheme?.toLowerCase() === 'https' };
}

/** Throws for a selector that could not be matched. */
function readSelector(given: LabelSelector | undefined): Monitor['selector'] {
  const selector = selectorOf(given);
  if ((selector ?? []).every(({ key }) => typeof key === 'string')) return selector;
  throw new Error('a key of its selector is not a string');
}

/** The monitor, or why it is ignored. */
function readMonitor(
  object: MonitorObject,
  field: 'podMetricsEndpoints' | 'endpoints',
): Monitor | string {
  const { metadata, spec } = object;
  try {
    const endpoints = spec?.[field] ?? [];
    if (!Array.isArray(endpoints)) return `${field} is not a list`;
    if (endpoints.length > ENDPOINTS_LIMIT) {
      return `it has too many endpoints, the limit is ${ENDPOINTS_LIMIT}`;
    }
    const reach = monitoredNamespaces(object);
    return {
      name: `${metadata?.namespace}/${metadata?.name}`,
      reach: reach === 'all' ? reach : new Set(reach),
      selector: readSelector(spec?.selector),
      jobLabel: typeof spec?.jobLabel === 'string' ? spec.jobLabel : '',
      endpoints: endpoints.map(readEndpoint),
    };
  } catch (error) {
    return (error as Error).message;
  }
}

/** Stored objects never change, so each version is read once. */
const readMonitors = new WeakMap<MonitorObject, Monitor | string>();

export function monitorsIn(view: Pick<ObjectView, 'kinds' | 'list'>): Monitors {
  const problems: ScrapeProblem[] = [];
  const listed = (kind: CustomKind, title: string): readonly Monitor[] => {
    if (view.kinds().stored(kind) === undefined) return [];
    const field = kind === POD_MONITOR ? 'podMetricsEndpoints' : 'endpoints';
    return (view.list(kind) as readonly MonitorObject[]).flatMap((object) => {
      const monitor = readMonitors.getOrInsertComputed(object, () => readMonitor(object, field));
      if (typeof monitor !== 'string') return [monitor];
      const { namespace = '', name } = object.metadata ?? {};
      problems.push({
        namespace,
        sentence: `${title} ${namespace}/${name} is ignored: ${monitor}`,
      });
      return [];
    });
  };
  const ofPods = listed(POD_MONITOR, 'PodMonitor');
  return { ofPods, ofServices: listed(SERVICE_MONITOR, 'ServiceMonitor'), problems };
}

/** Resolves a pod's port, given by number or by the name of a container port. */
export function portOfPod(pod: Stored<'Pod'>, port: string | number): number | undefined {
  if (typeof port === 'number') return port;
  const ports = lastingContainers(pod.spec).flatMap((container) => container.ports ?? []);
  const named = ports.find(({ name }) => name === port)?.containerPort;
  return named ?? (/^\d{1,5}$/.test(port) ? Number(port) : undefined);
}

const wanted = (
  { path, isTls }: Endpoint,
  port: number | undefined,
  labels: WantedPort['labels'],
): WantedPort | undefined => (port === undefined ? undefined : { port, path, isTls, labels });

/** Every JavaScript object inherits `constructor`, which must not be mistaken for a label. */
const jobIn = (
  labels: Readonly<Record<string, string>>,
  { jobLabel }: Monitor,
): string | undefined => (Object.hasOwn(labels, jobLabel) ? labels[jobLabel] : undefined);

function* ofPodMonitor(pod: Stored<'Pod'>, monitor: Monitor): Generator<WantedPort | undefined> {
  const { labels = {} } = pod.metadata;
  if (!matchesLabels(monitor.selector, labels)) return;
  const job = jobIn(labels, monitor) ?? monitor.name;
  for (const endpoint of monitor.endpoints) {
    const asked = endpoint.port ?? endpoint.portNumber ?? endpoint.targetPort ?? '';
    yield wanted(endpoint, portOfPod(pod, asked), { job, endpoint: String(asked) });
  }
}

function* ofServiceMonitor(
  pod: Stored<'Pod'>,
  monitor: Monitor,
  service: Stored<'Service'>,
): Generator<WantedPort | undefined> {
  const { name, labels = {} } = service.metadata;
  if (!matchesLabels(monitor.selector, labels)) return;
  const job = jobIn(labels, monitor) ?? name;
  for (const endpoint of monitor.endpoints) {
    const { port: asked, targetPort } = endpoint;
    const ofService = service.spec?.ports?.find((one) => one.name === asked);
    const target = targetPort ?? ofService?.targetPort ?? ofService?.port ?? '';
    const targetLabels = { job, service: name, endpoint: String(asked ?? target) };
    yield wanted(endpoint, portOfPod(pod, target), targetLabels);
  }
}

/**
 * Yields the ports of a pod that monitors select. Steps that find no port yield undefined, so that the caller can bound
 * the work.
 */
export function* monitoredPorts(
  pod: Stored<'Pod'>,
  monitors: Monitors,
  view: Pick<ObjectView, 'list'>,
): Generator<WantedPort | undefined> {
  const { namespace, labels = {} } = pod.metadata;
  const covers = ({ reach }: Monitor): boolean => reach === 'all' || reach.has(namespace);
  for (const monitor of monitors.ofPods.filter(covers)) {
    yield undefined;
    yield* ofPodMonitor(pod, monitor);
  }
  const ofServices = monitors.ofServices.filter(covers);
  if (ofServices.length === 0) return;
  const services = view
    .list('Service', namespace)
    .filter(({ spec }) => matchesLabels(selectorOfLabels(spec?.selector), labels));
  for (const monitor of ofServices) {
    for (const service of services) {
      yield undefined;
      yield* ofServiceMonitor(pod, monitor, service);
    }
  }
}
