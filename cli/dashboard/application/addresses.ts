// The Services that select a workload's pods, and the URLs of the Ingresses, HTTPRoutes and load balancers that lead to
// those Services.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';
import type { AnyObject } from '../objects.ts';
import type { Workload } from '../workloads.ts';
import { templateOf } from './configuration.ts';

interface Reference {
  readonly kind?: string;
  readonly namespace?: string;
  readonly name: string;
  readonly sectionName?: string;
  readonly port?: number;
}

export interface HttpRoute extends AnyObject {
  readonly spec?: {
    readonly parentRefs?: readonly Reference[];
    readonly hostnames?: readonly string[];
    readonly rules?: readonly {
      readonly matches?: readonly { readonly path?: { readonly value?: string } }[];
      readonly backendRefs?: readonly Reference[];
    }[];
  };
}

interface Listener {
  readonly name: string;
  readonly port: number;
  readonly protocol: string;
  readonly hostname?: string;
}

export interface Gateway extends AnyObject {
  readonly spec?: { readonly listeners?: readonly Listener[] };
  readonly status?: { readonly addresses?: readonly { readonly value: string }[] };
}

/** The objects of the workload's namespace, and the Gateways that its routes name. */
export interface Routing {
  readonly ingresses: readonly Ingress[];
  readonly routes: readonly HttpRoute[];
  readonly gateways: readonly Gateway[];
}

export interface Address {
  /** `*` stands for a host or address that is not known. */
  readonly url: string;
  /** False for wildcards, patterns and other protocols than HTTP, which a browser cannot open. */
  readonly isLink: boolean;
  readonly kind: 'Ingress' | 'HTTPRoute' | 'Service';
  readonly name: string;
}

const LINK = /^https?:\/\/(?:[\w.-]+|\[[\da-f:]+\])(?::\d+)?(?:\/[\w./~%-]*)?$/i;

function addressOf(kind: Address['kind'], { metadata }: AnyObject, url: string): Address {
  return { url, isLink: LINK.test(url), kind, name: metadata?.name ?? '' };
}

function urlOf(scheme: string, host = '*', port?: number, path = '/'): string {
  const isUsual = port === undefined || port === { http: 80, https: 443 }[scheme];
  const shown = host.includes(':') ? `[${host}]` : host;
  return `${scheme}://${shown}${isUsual ? '' : `:${port}`}${path === '/' ? '' : path}`;
}

export function servicesOf(workload: Workload, all: Iterable<Service>): readonly Service[] {
  const labels = [templateOf(workload), ...workload.pods.map(({ pod }) => pod)].map(
    ({ metadata }) => metadata?.labels ?? {},
  );
  return [...all].filter(({ spec }) => {
    const selector = Object.entries(spec?.selector ?? {});
    return selector.length > 0 && labels.some((own) => selector.every(([k, v]) => own[k] === v));
  });
}

function ingressUrls({ spec = {}, status }: Ingress, names: readonly string[]): readonly string[] {
  const own = status?.loadBalancer?.ingress?.[0];
  const secured = (spec.tls ?? []).flatMap(({ hosts = [] }) => hosts);
  const fallback = { paths: [{ backend: spec.defaultBackend ?? {}, path: '/' }] };
  return [...(spec.rules ?? []), { host: undefined, http: fallback }].flatMap(({ host, http }) => {
    const isTls = secured.some((one) => one === host || one === host?.replace(/^[^.]+/, '*'));
    return (http?.paths ?? [])
      .filter(({ backend }) => names.includes(backend.service?.name ?? ''))
      .map(({ path }) =>
        urlOf(isTls ? 'https' : 'http', host ?? own?.hostname ?? own?.ip, undefined, path),
      );
  });
}

const isNamed = ({ metadata }: AnyObject, parent: Reference, route: HttpRoute): boolean =>
  metadata?.name === parent.name &&
  metadata.namespace === (parent.namespace ?? route.metadata?.namespace);

/** The host that both a route and a listener accept. */
function commonHost(route: string, listener = route): readonly string[] {
  const covers = (wide: string, host: string): boolean =>
    wide === host || (wide.startsWith('*.') && host.endsWith(wide.slice(1)));
  if (covers(listener, route)) return [route];
  return covers(route, listener) ? [listener] : [];
}

/** Stands in for a Gateway that the user may not read. */
const PLAIN: Listener = { name: '', port: 80, protocol: 'HTTP' };

function routeUrls(
  route: HttpRoute,
  names: readonly string[],
  gateways: readonly Gateway[],
): readonly string[] {
  const { parentRefs = [], hostnames = [], rules = [] } = route.spec ?? {};
  const isOurs = ({ kind = 'Service', name, namespace }: Reference): boolean =>
    kind === 'Service' &&
    names.includes(name) &&
    (namespace === undefined || namespace === route.metadata?.namespace);
  const paths = rules
    .filter(({ backendRefs = [] }) => backendRefs.some(isOurs))
    .flatMap(({ matches = [{}] }) => matches.map(({ path }) => path?.value ?? '/'));
  return parentRefs.flatMap((parent) => {
    const gateway = gateways.find((one) => isNamed(one, parent, route));
    const listeners = gateway?.spec?.listeners?.filter(
      ({ name, port, protocol }) =>
        protocol.startsWith('HTTP') &&
        (parent.sectionName ?? name) === name &&
        (parent.port ?? port) === port,
    );
    return (listeners ?? [PLAIN]).flatMap(({ protocol, port, hostname }) => {
      const hosts =
        hostnames.length === 0
          ? [hostname ?? gateway?.status?.addresses?.[0]?.value]
          : hostnames.flatMap((host) => commonHost(host, hostname));
      const scheme = protocol.toLowerCase();
      return hosts.flatMap((host) => paths.map((path) => urlOf(scheme, host, port, path)));
    });
  });
}

function loadBalancerUrls({ spec, status }: Service): readonly string[] {
  const own = status?.loadBalancer?.ingress?.[0];
  if (own === undefined) return [];
  return (spec?.ports ?? []).map(({ name = '', port, protocol = 'TCP', appProtocol }) => {
    const usual = { 80: 'http', 8080: 'http', 443: 'https' }[port];
    const web = /^https?\b/.exec(appProtocol ?? name)?.[0] ?? usual;
    const scheme = protocol === 'TCP' ? (web ?? 'tcp') : protocol.toLowerCase();
    return urlOf(scheme, own.hostname ?? own.ip, port);
  });
}

/** Each URL once, and without its HTTP twin if it is also served over HTTPS. */
export function addressesOf(services: readonly Service[], routing: Routing): readonly Address[] {
  const names = services.map(({ metadata }) => metadata?.name ?? '');
  const all = [
    ...routing.ingresses.flatMap((one) =>
      ingressUrls(one, names).map((url) => addressOf('Ingress', one, url)),
    ),
    ...routing.routes.flatMap((one) =>
      routeUrls(one, names, routing.gateways).map((url) => addressOf('HTTPRoute', one, url)),
    ),
    ...services.flatMap((one) =>
      loadBalancerUrls(one).map((url) => addressOf('Service', one, url)),
    ),
  ];
  const byUrl = new Map(all.map((address) => [address.url, address]));
  return [...byUrl.values()].filter(
    ({ url }) => !url.startsWith('http:') || !byUrl.has(url.replace('http:', 'https:')),
  );
}

/** The Gateways that the routes are attached to, as `NAMESPACE/NAME`. */
export const gatewaysOf = (routes: readonly HttpRoute[]): readonly string[] => [
  ...new Set(
    routes.flatMap(({ metadata, spec }) =>
      (spec?.parentRefs ?? [])
        .filter(({ kind = 'Gateway' }) => kind === 'Gateway')
        .map(({ namespace = metadata?.namespace, name }) => `${namespace}/${name}`),
    ),
  ),
];

/** Such as `80 → 8080, 53/UDP`. */
export const portsText = ({ spec }: Service): string =>
  (spec?.ports ?? [])
    .map(({ port, targetPort = port, protocol = 'TCP', nodePort }) =>
      [
        port,
        protocol === 'TCP' ? '' : `/${protocol}`,
        targetPort === port ? '' : ` → ${targetPort}`,
        spec?.type === 'NodePort' ? ` (node port ${nodePort})` : '',
      ].join(''),
    )
    .join(', ');
