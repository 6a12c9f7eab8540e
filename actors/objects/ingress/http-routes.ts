// The types of the table of HTTP routes: which host and path route to which Services. Pure.

import type { RouteSettings } from './route-settings.ts';

/** How a path is compared: as a whole, by its first elements, or by a regular expression from its start on. */
export interface PathMatch {
  readonly type: 'exact' | 'prefix' | 'regex';
  /** A prefix has no slash at its end, unless it is `/`. */
  readonly path: string;
}

/** A port of a Service, with its share of the requests. */
export interface HttpBackend {
  readonly namespace: string;
  readonly service: string;
  readonly port: number;
  readonly weight: number;
}

/** The object that somebody wrote. */
export interface RouteOwner {
  readonly kind: 'Ingress' | 'Gateway' | 'HTTPRoute' | 'GRPCRoute' | 'TLSRoute' | 'TCPRoute';
  readonly namespace: string;
  readonly name: string;
}

export const ownerKey = ({ kind, namespace, name }: RouteOwner): string =>
  `${kind}/${namespace}/${name}`;
export const ownerName = ({ kind, namespace, name }: RouteOwner): string =>
  `${kind} ${namespace}/${name}`;

/** What a request must have beside its path. */
export interface RequestCondition {
  /** `share` is chance: some of the requests, such as `3/10`. */
  readonly type: 'method' | 'header' | 'query' | 'share';
  /** Of the header or the parameter; otherwise empty. */
  readonly name: string;
  readonly value: string;
  readonly isPattern: boolean;
}

export interface HttpRoute {
  readonly owner: RouteOwner;
  /** The namespace of the Gateway that the route is attached to. */
  readonly gatewayNamespace?: string;
  /** That of its door. */
  readonly port: number;
  /**
   * `a.example.com`; `*.example.com` for any one label, `**.example.com` for one or more; empty for every host that has
   * no routes of its own.
   */
  readonly host: string;
  readonly path: PathMatch;
  readonly conditions?: readonly RequestCondition[];
  /** Without any, requests are answered with 503. */
  readonly backends: readonly HttpBackend[];
  readonly settings: RouteSettings;
}

/** Connections that go to Services as they are. */
export interface StreamRoute {
  readonly owner: RouteOwner;
  readonly port: number;
  /** Which clients ask for in TLS, as for HTTP. */
  readonly host: string;
  /** `passed` TLS ends at the pod, `opened` TLS ends here, and without TLS all connections of the port are meant. */
  readonly type: 'passed' | 'opened' | 'plain';
  readonly backends: readonly HttpBackend[];
}

export interface Certificate {
  /** The Ingress or Gateway that names it. */
  readonly owner: RouteOwner;
  /** NAMESPACE/NAME of its Secret. */
  readonly secret: string;
  /** Where machines listen for those whom it is shown to. */
  readonly port: number;
  /** The hosts that it is shown to; `*.example.com` for any one label. */
  readonly hosts: readonly string[];
  /** The chain, then the key. */
  readonly pem: string;
}

/** A port that is listened on. */
export interface Door {
  /** Where machines listen. */
  readonly port: number;
  /** The port that clients know. */
  readonly shown: number;
  /** `tls` is for streams, and for HTTPS beside them if another door says so. */
  readonly type: 'http' | 'https' | 'tls' | 'tcp';
}

export interface HostPlace {
  readonly port: number;
  readonly host: string;
}

export const placeKey = ({ port, host }: HostPlace): string => `${port} ${host}`;

/** The wildcard that stands for a host's first label. */
export const wildcardOf = (host: string): string => host.replace(/^[^.]+/, '*');

/** The lookbehind keeps the cost linear in a long run of slashes. */
export const withoutEndSlashes = (path: string): string => path.replace(/(?<!\/)\/+$/, '');

/** HAProxy reads its maps in pieces of 16 kB, and would take the rest of a longer path for another entry. */
export const PATH_LIMIT = 4_000;

export interface HostRoutes extends HostPlace {
  /** The first that matches counts. */
  readonly routes: readonly HttpRoute[];
}

/** Something that the owner of an object should know. */
export interface RouteProblem {
  readonly owner: RouteOwner;
  /** One CamelCase word. */
  readonly reason: string;
  readonly message: string;
  /** NAMESPACE/NAME of the Gateway, if the problem concerns only this parent of a route. */
  readonly parent?: string;
  /** The route is served at other hosts of that parent. */
  readonly isPartial?: boolean;
}

export interface HttpRoutes {
  readonly doors: readonly Door[];
  /** Hosts in the order of their ports and names. A request goes to its own host, else to the wildcard, else to the empty one. */
  readonly hosts: readonly HostRoutes[];
  /** Answers at the usual ports whatever matches no path of its host. */
  readonly fallback: HttpRoute | undefined;
  readonly streams: readonly StreamRoute[];
  readonly certificates: readonly Certificate[];
  /** The hosts and wildcards that routes with `isTlsByHost` redirect to HTTPS. */
  readonly tlsHosts: readonly string[];
  readonly problems: readonly RouteProblem[];
}

export const TLS_PORT = 443;

/** The ports of Ingresses. */
export const USUAL_DOORS: readonly Door[] = [
  { port: 80, shown: 80, type: 'http' },
  { port: TLS_PORT, shown: TLS_PORT, type: 'https' },
];
