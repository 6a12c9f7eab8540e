// Parses and builds the URL fragment, which selects the page and its object.

import type { Subject } from '../../actors/objects/health/finding.ts';
import { idOf } from './objects.ts';

/** The pages that have no parameter, by the name in their URL. */
const PLAIN_PAGES = [
  'applications',
  'map',
  'machines',
  'services',
  'storage',
  'jobs',
  'alerts',
] as const;

export type ListName = Exclude<(typeof PLAIN_PAGES)[number], 'applications' | 'map'>;

export type Route =
  | { readonly page: 'now' | (typeof PLAIN_PAGES)[number] }
  /** One object with its findings. */
  | { readonly page: 'about'; readonly subject: Subject; readonly query?: URLSearchParams }
  /** `find` is the text of the filter field. */
  | { readonly page: 'workloads'; readonly find: string }
  /** The id of a workload is `NAMESPACE/KIND/NAME`. */
  | { readonly page: 'workload'; readonly id: string; readonly query: URLSearchParams }
  /** The id of an application is `NAMESPACE` or `NAMESPACE/PROJECT`. */
  | { readonly page: 'application'; readonly id: string; readonly query: URLSearchParams }
  | { readonly page: 'logs'; readonly typed: string; readonly since: string }
  /** The YAML of one object, by its path in the API. */
  | { readonly page: 'object'; readonly path: string; readonly query: URLSearchParams }
  | { readonly page: 'nowhere' };

const PLURALS: Readonly<Record<string, string>> = {
  Deployment: '/apis/apps/v1/deployments',
  StatefulSet: '/apis/apps/v1/statefulsets',
  DaemonSet: '/apis/apps/v1/daemonsets',
  ReplicaSet: '/apis/apps/v1/replicasets',
  Job: '/apis/batch/v1/jobs',
  CronJob: '/apis/batch/v1/cronjobs',
  Pod: '/api/v1/pods',
  Node: '/api/v1/nodes',
  Namespace: '/api/v1/namespaces',
  Service: '/api/v1/services',
  ConfigMap: '/api/v1/configmaps',
  Secret: '/api/v1/secrets',
  ServiceAccount: '/api/v1/serviceaccounts',
  ResourceQuota: '/api/v1/resourcequotas',
  LimitRange: '/api/v1/limitranges',
  PersistentVolumeClaim: '/api/v1/persistentvolumeclaims',
  PersistentVolume: '/api/v1/persistentvolumes',
  StorageClass: '/apis/storage.k8s.io/v1/storageclasses',
  Ingress: '/apis/networking.k8s.io/v1/ingresses',
  NetworkPolicy: '/apis/networking.k8s.io/v1/networkpolicies',
  Gateway: '/apis/gateway.networking.k8s.io/v1/gateways',
  HTTPRoute: '/apis/gateway.networking.k8s.io/v1/httproutes',
  GRPCRoute: '/apis/gateway.networking.k8s.io/v1/grpcroutes',
  HorizontalPodAutoscaler: '/apis/autoscaling/v2/horizontalpodautoscalers',
  PodDisruptionBudget: '/apis/policy/v1/poddisruptionbudgets',
  Zone: '/apis/skein.dev/v1/zones',
  Placement: '/apis/skein.dev/v1/placements',
  AlertReceiver: '/apis/skein.dev/v1/alertreceivers',
};

/** The default time range of a log search. */
export const SINCE = '1h';

/** The API path of an object. Undefined for a kind that the dashboard does not know. */
export function apiPath(kind: string, namespace: string, name: string): string | undefined {
  const collection = Object.hasOwn(PLURALS, kind) ? PLURALS[kind]! : undefined;
  if (collection === undefined) return undefined;
  const at = collection.lastIndexOf('/');
  const within = namespace === '' ? '' : `/namespaces/${encodeURIComponent(namespace)}`;
  return `${collection.slice(0, at)}${within}${collection.slice(at)}/${encodeURIComponent(name)}`;
}

export const WORKLOAD_KINDS = ['Deployment', 'StatefulSet', 'DaemonSet', 'Job'];

/** The best page for an object. Notifications link to `#/about/KIND/NAMESPACE/NAME`, with `-` for no namespace. */
function aboutRoute(pathname: string, query: URLSearchParams): Route | undefined {
  const [, kind, space = '', encoded = ''] =
    /^\/about\/([A-Z]\w*)\/([a-z0-9-]+)\/(.*)$/.exec(pathname) ?? [];
  if (kind === undefined) return undefined;
  if (kind === 'Doctor') return { page: 'now' };
  if (kind === 'Zone') return { page: 'map' };
  const name = encoded.replace(/%3A/gi, ':');
  if (!/^\w[\w.:-]*$/.test(name)) return undefined;
  const subject = { kind, namespace: space === '-' ? '' : space, name };
  return WORKLOAD_KINDS.includes(kind)
    ? { page: 'workload', id: idOf(subject), query }
    : { page: 'about', subject, ...(query.size > 0 && { query }) };
}

export function parseRoute(hash: string): Route {
  // The one-time code in the link of `skein dashboard` is ignored, so the link opens the start page.
  const path = hash.replace(/^#(word=.*)?/, '');
  if (path === '' || path === '/') return { page: 'now' };
  const [pathname = '', query] = path.split('?', 2);
  const asked = new URLSearchParams(query);
  if (pathname === '/workloads') return { page: 'workloads', find: asked.get('find') ?? '' };
  const page = PLAIN_PAGES.find((name) => pathname === `/${name}`);
  if (page !== undefined) return { page };
  if (pathname.startsWith('/about/')) return aboutRoute(pathname, asked) ?? { page: 'nowhere' };
  if (pathname === '/logs') {
    return { page: 'logs', typed: asked.get('find') ?? '', since: asked.get('since') ?? SINCE };
  }
  const id = /^\/workloads\/([\w.-]+\/[A-Z]\w*\/[\w.:-]+)$/.exec(pathname)?.[1];
  if (id !== undefined) return { page: 'workload', id, query: asked };
  const application = /^\/apps\/([a-z0-9-]+(?:\/[\w.-]+)?)$/.exec(pathname)?.[1];
  if (application !== undefined) return { page: 'application', id: application, query: asked };
  const object = /^\/object(\/apis?\/[\w./%:-]+)$/.exec(pathname)?.[1];
  if (object === undefined) return { page: 'nowhere' };
  return { page: 'object', path: object, query: asked };
}

/** The link to the page with an object's YAML. */
export function objectLink(kind: string, namespace: string, name: string): string | undefined {
  const path = apiPath(kind, namespace, name);
  return path && `#/object${path}`;
}

export const workloadLink = (id: string): string => `#/workloads/${id}`;

export const applicationLink = (id: string, query?: Readonly<Record<string, string>>): string =>
  `#/apps/${id}${query === undefined ? '' : `?${new URLSearchParams(query).toString()}`}`;

/** The link to the best page for an object. */
export const aboutLink = (subject: Subject): string =>
  WORKLOAD_KINDS.includes(subject.kind)
    ? workloadLink(idOf(subject))
    : `#/about/${subject.kind}/${subject.namespace || '-'}/${encodeURIComponent(subject.name)}`;

export const findLink = (find: string): string =>
  find === '' ? '#/workloads' : `#/workloads?${new URLSearchParams({ find }).toString()}`;

export const logsLink = (find: string, since = SINCE): string =>
  `#/logs?${new URLSearchParams({ find, since }).toString()}`;

const LISTS: Readonly<Record<string, ListName>> = {
  Node: 'machines',
  Service: 'services',
  Ingress: 'services',
  HTTPRoute: 'services',
  PersistentVolumeClaim: 'storage',
  PersistentVolume: 'storage',
  StorageClass: 'storage',
  CronJob: 'jobs',
};

/** The page that lists objects of this kind, apart from workloads. */
export const listOf = (kind: string): ListName | undefined =>
  Object.hasOwn(LISTS, kind) ? LISTS[kind] : undefined;
