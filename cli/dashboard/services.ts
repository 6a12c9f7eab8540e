// Services with their ready endpoints, and the URLs of Ingresses and HTTPRoutes with the Services behind them.

import type { AnyObject, Subject } from './objects.ts';
import { subjectOf } from './objects.ts';
import { zoneOf } from './zones.ts';

interface LoadBalanced {
  readonly loadBalancer?: {
    readonly ingress?: readonly { readonly ip?: string; readonly hostname?: string }[];
  };
}

export interface Service extends AnyObject {
  readonly spec?: {
    readonly type?: string;
    readonly clusterIP?: string;
    readonly externalName?: string;
    readonly ports?: readonly {
      readonly port: number;
      readonly protocol?: string;
      readonly targetPort?: number | string;
      readonly nodePort?: number;
    }[];
  };
  readonly status?: LoadBalanced;
}

export interface EndpointSlice extends AnyObject {
  readonly endpoints?:
    | readonly {
        readonly addresses: readonly string[];
        readonly conditions?: { readonly ready?: boolean };
        readonly targetRef?: { readonly name?: string };
      }[]
    | null;
}

interface IngressBackend {
  readonly service?: { readonly name: string };
}

export interface Ingress extends AnyObject {
  readonly spec?: {
    readonly defaultBackend?: IngressBackend;
    readonly tls?: readonly { readonly hosts?: readonly string[] }[];
    readonly rules?: readonly {
      readonly host?: string;
      readonly http?: {
        readonly paths: readonly { readonly path?: string; readonly backend: IngressBackend }[];
      };
    }[];
  };
  readonly status?: LoadBalanced;
}

interface Reference {
  readonly name: string;
  readonly namespace?: string;
  readonly sectionName?: string;
}

export interface HttpRoute extends AnyObject {
  readonly spec?: {
    readonly hostnames?: readonly string[];
    readonly parentRefs?: readonly Reference[];
    readonly rules?: readonly {
      readonly matches?: readonly { readonly path?: { readonly value?: string } }[];
      readonly backendRefs?: readonly Reference[];
    }[];
  };
}

export interface Gateway extends AnyObject {
  readonly spec?: {
    readonly listeners?: readonly {
      readonly name: string;
      readonly hostname?: string;
      readonly port: number;
      readonly protocol: string;
    }[];
  };
  readonly status?: { readonly addresses?: readonly { readonly value: string }[] };
}

export interface ServiceRow {
  readonly subject: Subject;
  readonly type: string;
  readonly addresses: readonly string[];
  readonly ports: readonly string[];
  /** Undefined for a Service of type ExternalName, and while the EndpointSlices are unknown. */
  readonly endpoints: { readonly ready: number; readonly all: number } | undefined;
}

export interface RouteRow {
  /** The Ingress or HTTPRoute. */
  readonly subject: Subject;
  readonly url: string;
  /** False for a URL with a wildcard or a regular expression. */
  readonly isLink: boolean;
  readonly services: readonly Subject[];
}

const externalAddresses = (status: LoadBalanced | undefined): readonly string[] =>
  (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }) => hostname ?? ip ?? []);

/** Whether each endpoint is ready, by `NAMESPACE/SERVICE`. A pod with two IP families counts once. */
function endpointsOf(slices: readonly EndpointSlice[]): Map<string, Map<string, boolean>> {
  const services = new Map<string, Map<string, boolean>>();
  for (const slice of slices) {
    const { namespace, labels } = slice.metadata ?? {};
    const key = `${namespace}/${labels?.['kubernetes.io/service-name']}`;
    const endpoints = services.get(key) ?? new Map<string, boolean>();
    services.set(key, endpoints);
    for (const { addresses, conditions, targetRef } of slice.endpoints ?? []) {
      const id = `${zoneOf(slice)}/${targetRef?.name ?? addresses[0]}`;
      endpoints.set(id, conditions?.ready !== false);
    }
  }
  return services;
}

export function serviceRows(
  services: readonly Service[],
  slices: readonly EndpointSlice[] | undefined,
): readonly ServiceRow[] {
  const known = endpointsOf(slices ?? []);
  return services.map((service) => {
    const subject = subjectOf('Service', service);
    const { type = 'ClusterIP', clusterIP, externalName, ports = [] } = service.spec ?? {};
    const states = [...(known.get(`${subject.namespace}/${subject.name}`)?.values() ?? [])];
    const isHeadless = clusterIP === 'None';
    const own = isHeadless ? undefined : (externalName ?? clusterIP);
    return {
      subject,
      type: isHeadless ? 'Headless' : type,
      addresses: [...externalAddresses(service.status), ...(own === undefined ? [] : [own])],
      ports: ports.map(({ port, protocol = 'TCP', targetPort = port, nodePort }) =>
        [
          protocol === 'TCP' ? port : `${port}/${protocol}`,
          targetPort === port ? '' : ` → ${targetPort}`,
          nodePort === undefined ? '' : ` (node port ${nodePort})`,
        ].join(''),
      ),
      endpoints:
        slices === undefined || type === 'ExternalName'
          ? undefined
          : { ready: states.filter(Boolean).length, all: states.length },
    };
  });
}

function urlOf(
  isTls: boolean,
  host: string,
  path = '/',
  port?: number,
): Pick<RouteRow, 'url' | 'isLink'> {
  const ownPort = port === undefined || port === (isTls ? 443 : 80) ? '' : `:${port}`;
  const url = `${isTls ? 'https' : 'http'}://${host.includes(':') ? `[${host}]` : host}${ownPort}${path}`;
  return { url, isLink: /^[a-z0-9.:-]+$/i.test(host) && /^\/[\w./~%-]*$/.test(path) };
}

const coversHost = (pattern: string, host: string): boolean =>
  pattern === host || pattern === host.replace(/^[^.]+/, '*');

export function ingressRows(ingress: Ingress): readonly RouteRow[] {
  const subject = subjectOf('Ingress', ingress);
  const { rules = [], tls = [], defaultBackend } = ingress.spec ?? {};
  const [address = '*'] = externalAddresses(ingress.status);
  const fallback = defaultBackend === undefined ? [] : [{ path: '/', backend: defaultBackend }];
  return [...rules, ...(fallback.length > 0 ? [{}] : [])].flatMap(
    ({ host = address, http }: (typeof rules)[number]) => {
      const isTls = tls.some(({ hosts = [host] }) => hosts.some((one) => coversHost(one, host)));
      return (http?.paths ?? fallback).map(({ path, backend: { service } }) => ({
        subject,
        ...urlOf(isTls, host, path || '/'),
        services:
          service === undefined ? [] : [{ ...subject, kind: 'Service', name: service.name }],
      }));
    },
  );
}

/** A route whose Gateway the user may not read is shown with HTTP on port 80. */
export function httpRouteRows(route: HttpRoute, gateways: readonly Gateway[]): readonly RouteRow[] {
  const subject = subjectOf('HTTPRoute', route);
  const { hostnames = [], parentRefs = [], rules = [] } = route.spec ?? {};
  const listeners = parentRefs.flatMap(({ name, namespace = subject.namespace, sectionName }) =>
    gateways
      .filter(({ metadata }) => metadata?.name === name && metadata.namespace === namespace)
      .flatMap(({ spec, status }) =>
        (spec?.listeners ?? [])
          .filter((listener) => (sectionName ?? listener.name) === listener.name)
          .map((listener) => ({ ...listener, address: status?.addresses?.[0]?.value })),
      ),
  );
  const listener = listeners.find(({ protocol }) => protocol === 'HTTPS') ?? listeners[0];
  const hosts = hostnames.length > 0 ? hostnames : [listener?.hostname ?? listener?.address ?? '*'];
  return hosts.flatMap((host) =>
    rules.flatMap(({ matches = [], backendRefs = [] }) => {
      const paths = matches.length === 0 ? ['/'] : matches.map(({ path }) => path?.value ?? '/');
      return [...new Set(paths)].map((path) => ({
        subject,
        ...urlOf(listener?.protocol === 'HTTPS', host, path, listener?.port),
        services: backendRefs.map(({ name, namespace = subject.namespace }) => ({
          kind: 'Service',
          namespace,
          name,
        })),
      }));
    }),
  );
}
