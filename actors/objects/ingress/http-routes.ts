// The types of the table of HTTP routes: which host and path route to which Services. Pure.

import type { HttpBackend, RouteSettings } from './route-settings.ts';

export type { HttpBackend };

/** How a path is matched: exactly, by prefix of whole segments, or by a regular expression anchored at its start. */
export interface PathMatch {
  readonly type: 'exact' | 'prefix' | 'regex';
  /** A prefix has no slash at its end, unless it is `/`. */
  readonly path: string;
}

/** The user's object from which a route is derived. */
export interface RouteOwner {
  readonly kind: 'Ingress' | 'Gateway' | 'HTTPRoute' | 'GRPCRoute' | 'TLSRoute' | 'TCPRoute';
  readonly namespace: string;
  readonly name: string;
}

export const ownerKey = ({ kind, namespace, name }: RouteOwner): string =>
  `${kind}/${namespace}/${name}`;
export const ownerName = ({ kind, namespace, name }: RouteOwner): string =>
  `${kind} ${namespace}/${name}`;

/** For a message to `reader`, who may not be allowed to see the objects of another namespace. */
export const ownerNameFor = (reader: RouteOwner, owner: RouteOwner): string =>
  reader.namespace === owner.namespace ? ownerName(owner) : 'another namespace';

/** A condition that a request must meet besides its path. */
export interface RequestCondition {
  /** `share` matches a random fraction of requests, such as `3/10`, and `ready` matches while the route has pods. */
  readonly type: 'method' | 'header' | 'query' | 'cookie' | 'share' | 'ready';
  /** The name of the header, query parameter or cookie; otherwise empty. */
  readonly name: string;
  readonly value: string;
  readonly isPattern: boolean;
}

export interface HttpRoute {
  readonly owner: RouteOwner;
  /** The namespace of the Gateway that the route is attached to. */
  readonly gatewayNamespace?: string;
  /** The port that the proxy listens on. */
  readonly port: number;
  /**
   * `a.example.com`; `*.example.com` for any one label, `**.example.com` for one or more; empty for every host that has
   * no routes of its own.
   */
  readonly host: string;
  readonly path: PathMatch;
  readonly conditions?: readonly RequestCondition[];
  /** The route's backends. If the list is empty, requests are answered with 503. */
  readonly backends: readonly HttpBackend[];
  /** Gets the requests while the backends have no ready pod. */
  readonly whenEmpty?: HttpBackend;
  readonly settings: RouteSettings;
}

/** A route that forwards connections to Services without parsing HTTP. */
export interface StreamRoute {
  readonly owner: RouteOwner;
  readonly port: number;
  /** The TLS server name (SNI), in the same format as for HTTP routes. */
  readonly host: string;
  /**
   * `passed` is TLS passthrough to the pod, `opened` terminates TLS at the proxy, and `plain` takes all connections to
   * the port, without TLS.
   */
  readonly type: 'passed' | 'opened' | 'plain';
  readonly backends: readonly HttpBackend[];
}

export interface Certificate {
  /** The Ingress or Gateway that refers to the certificate. */
  readonly owner: RouteOwner;
  /** NAMESPACE/NAME of the certificate's Secret. */
  readonly secret: string;
  /** The listening port on which the certificate is served. */
  readonly port: number;
  /** The hosts for which the certificate is served; `*.example.com` matches any one label. */
  readonly hosts: readonly string[];
  /** The certificate chain, followed by the private key. */
  readonly pem: string;
}

/** A port on which the proxy listens. */
export interface ListenPort {
  /** The port on the machines. */
  readonly port: number;
  /** The port that clients connect to. */
  readonly shown: number;
  /** `tls` is for TLSRoutes. The port also serves HTTPS if it has a second entry of type `https`. */
  readonly type: 'http' | 'https' | 'tls' | 'tcp';
}

export interface HostPort {
  readonly port: number;
  readonly host: string;
}

export const hostPortKey = ({ port, host }: HostPort): string => `${port} ${host}`;

/** The wildcard that stands for a host's first label. */
export const wildcardOf = (host: string): string => host.replace(/^[^.]+/, '*');

/** The lookbehind keeps the cost linear in a long run of slashes. */
export const withoutEndSlashes = (path: string): string => path.replace(/(?<!\/)\/+$/, '');

/** Decodes percent-encoded characters beyond ASCII, as the proxy does with a request's path before it is matched. */
export const decodeNonAscii = (path: string): string =>
  path.replace(/(%[89a-f][\da-f])+/gi, (encoded) => {
    const text = Buffer.from(encoded.replaceAll('%', ''), 'hex').toString();
    return /[\uFFFD\s\p{Cc}]/u.test(text) ? encoded : text;
  });

/** ACME solvers such as cert-manager's serve this path over plain HTTP, from their own Ingress. */
export const ACME_PATH = '/.well-known/acme-challenge/';

/**
 * The maximum path length. HAProxy reads map files in chunks of 16 kB, and would parse the rest of a longer path as
 * another entry.
 */
export const PATH_LIMIT = 4_000;

export interface HostRoutes extends HostPort {
  /** The first matching route wins. */
  readonly routes: readonly HttpRoute[];
}

/** A problem to report to the owner of an object. */
export interface RouteProblem {
  readonly owner: RouteOwner;
  /** One CamelCase word. */
  readonly reason: string;
  readonly message: string;
  /** NAMESPACE/NAME of the Gateway, if the problem concerns only this parent of a route. */
  readonly parent?: string;
  /** Set if the route is still served at other hosts of the parent Gateway. */
  readonly isPartial?: boolean;
}

/** The settings of the whole proxy. */
export interface ProxyOptions {
  /** The load balancers whose word about a client is believed. */
  readonly trustedSources: readonly string[];
  /** The header in which they name the client's address. */
  readonly clientHeader?: string;
  /** Whether they also name the scheme, host and port. */
  readonly trustsHeaders: boolean;
  readonly usesProxyProtocol: boolean;
  readonly appendsForwardedFor: boolean;
  readonly generatesRequestId: boolean;
  readonly usesHttp2: boolean;
  readonly hasAccessLog: boolean;
  /** The limit on the headers of a request or a response. */
  readonly headerBytes: number;
  readonly keepAliveSeconds: number;
  readonly headerSeconds: number;
  /** In ascending order. */
  readonly tlsVersions: readonly string[];
  readonly ciphers?: string;
  readonly blockedSources: readonly string[];
  readonly hiddenHeaders: readonly string[];
  /** The value of `Strict-Transport-Security`. */
  readonly hsts?: string;
  /** The media types to compress, separated by spaces. `*` among them stands for all. */
  readonly gzipTypes?: string;
}

export interface HttpRoutes {
  readonly options: ProxyOptions;
  readonly doors: readonly ListenPort[];
  /**
   * Hosts sorted by port and name. A request goes to its exact host, else to a matching wildcard host, else to the
   * catch-all host with the empty name.
   */
  readonly hosts: readonly HostRoutes[];
  /** The default backend: on the default ports, it gets the requests that match no path of their host. */
  readonly fallback: HttpRoute | undefined;
  readonly streams: readonly StreamRoute[];
  readonly certificates: readonly Certificate[];
  /** The hosts and wildcards that routes with `isTlsByHost` redirect to HTTPS. */
  readonly tlsHosts: readonly string[];
  readonly problems: readonly RouteProblem[];
}

export const TLS_PORT = 443;

/** The ports of Ingresses. */
export const DEFAULT_LISTEN_PORTS: readonly ListenPort[] = [
  { port: 80, shown: 80, type: 'http' },
  { port: TLS_PORT, shown: TLS_PORT, type: 'https' },
];
