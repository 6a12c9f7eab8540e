// PodMonitors and ServiceMonitors, as far as their definitions exist: which ports of a pod they want scraped. Pure.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { LabelSelector } from 'kubernetes-types/meta/v1.d.ts';
import type { CustomKind, KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { lastingContainers } from '../../../kinds/pod/lasting-containers.ts';
import {
  matchesLabels,
  selectorOf,
  selectorOfLabels,
} from '../../../kinds/values/label-selectors.ts';
import { POD_MONITOR, reachOf, SERVICE_MONITOR } from '../../../objects/monitor-reach.ts';
import type { ObjectView } from '../../../objects/objects.ts';

/** One port of a pod that is scraped. */
export interface WantedPort {
  readonly port: number;
  readonly path: string;
  readonly isTls: boolean;
  /** Besides those that all targets have. */
  readonly labels: Readonly<Record<string, string>>;
}

export interface Monitors {
  readonly ofPods: readonly Monitor[];
  readonly ofServices: readonly Monitor[];
}

interface Endpoint {
  readonly port?: string;
  readonly portNumber?: number;
  readonly targetPort?: string | number;
  readonly path?: string;
  readonly scheme?: string;
  readonly params?: Readonly<Record<string, readonly string[]>>;
}

interface Monitor extends KubernetesObject {
  readonly spec?: {
    readonly jobLabel?: string;
    readonly selector?: LabelSelector;
    readonly podMetricsEndpoints?: readonly Endpoint[];
    readonly endpoints?: readonly Endpoint[];
  };
}

export function monitorsIn(view: Pick<ObjectView, 'kinds' | 'list'>): Monitors {
  const listed = (kind: CustomKind): readonly Monitor[] =>
    view.kinds().stored(kind) === undefined ? [] : (view.list(kind) as readonly Monitor[]);
  return { ofPods: listed(POD_MONITOR), ofServices: listed(SERVICE_MONITOR) };
}

function coversNamespace(monitor: Monitor, namespace: string): boolean {
  const reach = reachOf(monitor);
  return reach === 'all' || reach.includes(namespace);
}

/** By number, or by the name that a container gives it. */
export function portOfPod(pod: Readonly<Pod>, port: string | number): number | undefined {
  if (typeof port === 'number') return port;
  const ports = lastingContainers(pod.spec).flatMap((container) => container.ports ?? []);
  const named = ports.find(({ name }) => name === port)?.containerPort;
  return named ?? (/^\d{1,5}$/.test(port) ? Number(port) : undefined);
}

function pathOf({ path = '/metrics', params = {} }: Endpoint): string {
  const pairs = Object.entries(params).flatMap(([name, values]) =>
    values.map((value): [string, string] => [name, value]),
  );
  return pairs.length === 0 ? path : `${path}?${String(new URLSearchParams(pairs))}`;
}

const wanted = (
  endpoint: Endpoint,
  port: number | undefined,
  labels: WantedPort['labels'],
): readonly WantedPort[] =>
  port === undefined
    ? []
    : [{ port, path: pathOf(endpoint), isTls: endpoint.scheme?.toLowerCase() === 'https', labels }];

/** Every object has a `constructor`, which is no label. */
const jobIn = (
  labels: Readonly<Record<string, string>>,
  { jobLabel = '' }: NonNullable<Monitor['spec']>,
): string | undefined => (Object.hasOwn(labels, jobLabel) ? labels[jobLabel] : undefined);

function ofPodMonitor(pod: Stored<'Pod'>, monitor: Monitor): readonly WantedPort[] {
  const { metadata, spec = {} } = monitor;
  const { namespace = '', labels = {} } = pod.metadata ?? {};
  if (!coversNamespace(monitor, namespace) || !matchesLabels(selectorOf(spec.selector), labels)) {
    return [];
  }
  const job = jobIn(labels, spec) ?? `${metadata?.namespace}/${metadata?.name}`;
  return (spec.podMetricsEndpoints ?? []).flatMap((endpoint) => {
    const asked = endpoint.port ?? endpoint.portNumber ?? endpoint.targetPort;
    if (asked === undefined) return [];
    return wanted(endpoint, portOfPod(pod, asked), { job, endpoint: String(asked) });
  });
}

function ofServiceMonitor(
  pod: Stored<'Pod'>,
  monitor: Monitor,
  services: readonly Stored<'Service'>[],
): readonly WantedPort[] {
  const { spec = {} } = monitor;
  if (!coversNamespace(monitor, pod.metadata?.namespace ?? '')) return [];
  const selector = selectorOf(spec.selector);
  return services
    .filter(({ metadata }) => matchesLabels(selector, metadata?.labels))
    .flatMap((service) => {
      const { name = '', labels = {} } = service.metadata ?? {};
      const job = jobIn(labels, spec) ?? name;
      return (spec.endpoints ?? []).flatMap((endpoint) => {
        const { port: asked, targetPort } = endpoint;
        const ofService = service.spec?.ports?.find((one) => one.name === asked);
        const target = targetPort ?? ofService?.targetPort ?? ofService?.port;
        if (target === undefined) return [];
        const told = { job, service: name, endpoint: String(asked ?? target) };
        return wanted(endpoint, portOfPod(pod, target), told);
      });
    });
}

/** What monitors want of a pod. */
export function monitoredPorts(
  pod: Stored<'Pod'>,
  monitors: Monitors,
  view: Pick<ObjectView, 'list'>,
): readonly WantedPort[] {
  const { namespace = '', labels = {} } = pod.metadata ?? {};
  const services =
    monitors.ofServices.length === 0
      ? []
      : view
          .list('Service', namespace)
          .filter(({ spec }) => matchesLabels(selectorOfLabels(spec?.selector), labels));
  return [
    ...monitors.ofPods.flatMap((monitor) => ofPodMonitor(pod, monitor)),
    ...monitors.ofServices.flatMap((monitor) => ofServiceMonitor(pod, monitor, services)),
  ];
}
