// Route settings: how a route changes requests and responses, besides routing them to a Service.

import type { Template } from './nginx/variables.ts';

/** A port of a Service, with its share of the requests. */
export interface HttpBackend {
  readonly namespace: string;
  readonly service: string;
  readonly port: number;
  readonly weight: number;
  /** The namespace that named the backend by a DNS name. Network policies must let its pods connect to the backend. */
  readonly client?: string;
  /** A host outside the cluster, which takes the place of the Service. */
  readonly externalHost?: string;
  /** An authentication server may be one that the cluster itself publishes. */
  readonly isAuthServer?: boolean;
}

/** How the path of a request or of a redirect is rewritten. */
export type PathChange =
  | { readonly type: 'whole'; readonly to: string }
  /** Replacing `/a` with `/b` turns `/a/c` into `/b/c`. */
  | { readonly type: 'prefix'; readonly from: string; readonly to: string };

/** A new path and query, or the URL of a redirect. */
export interface RewriteTarget {
  readonly url: Template;
  readonly isRedirect: boolean;
  /** Whether the request's query is appended. */
  readonly keepsQuery: boolean;
}

/** Omitted parts are taken from the request. */
export interface Redirect {
  readonly status: number;
  /** The whole URL, instead of the parts below. */
  readonly url?: Template;
  readonly scheme?: string;
  readonly host?: string;
  readonly port?: number;
  readonly path?: PathChange;
}

/** CORS: which other origins may read responses. */
export interface CrossOrigin {
  /**
   * `*`, or origins such as `https://example.com`; `https://*.example.com` matches any one label,
   * `https://**.example.com` one or more. With `**` alone, the request's origin is echoed.
   */
  readonly origins: readonly string[];
  /** The allowed methods; `*` allows any requested method. */
  readonly methods?: string;
  readonly headers?: string;
  readonly exposed?: string;
  readonly withCredentials: boolean;
  readonly maxAgeSeconds: number;
}

export interface HeaderChange {
  readonly type: 'set' | 'add' | 'remove' | 'replace';
  readonly name: string;
  readonly value?: Template;
  /** For `replace`: the value goes between the two capture groups of this expression. */
  readonly pattern?: string;
}

export interface AffinityCookie {
  readonly name: string;
  readonly path?: string;
  readonly domain?: string;
  readonly sameSite?: string;
  readonly maxAgeSeconds?: number;
  /** Over HTTPS the cookie is always secure. */
  readonly isSecure?: boolean;
  /** The value of a second cookie, which keeps the client with a canary or away from it. */
  readonly canaryChoice?: string;
}

export interface PasswordHash {
  readonly user: string;
  readonly hash: string;
  /** Whether crypt(3) knows the format. */
  readonly isCrypt: boolean;
}

export interface BasicAuth {
  readonly realm: string;
  readonly users: readonly PasswordHash[];
  /** The time for computing hashes is limited for each namespace. */
  readonly namespace: string;
}

/** A server that is asked whether each request may pass. */
export interface ExternalAuth {
  /** Absent if the proxy itself serves the URL, at the host of the request. */
  readonly server?: {
    readonly backend: HttpBackend;
    readonly host: string;
    readonly isTls: boolean;
  };
  readonly method: string;
  readonly path: Template;
  readonly requestHeaders: readonly HeaderChange[];
  /** The headers that are copied from the server's response to the request. */
  readonly responseHeaders: readonly string[];
  /** Where clients are redirected if the server answers 401. */
  readonly signIn?: Template;
  /** Whether the server's cookies are also added to error responses. */
  readonly alwaysSetsCookie: boolean;
}

/** Mutual TLS with clients. */
export interface ClientCertificates {
  /** The trusted CA certificates, as PEM. */
  readonly authority: string;
  readonly isRequired: boolean;
  /** Whether pods get the whole certificate in a header. */
  readonly isForwarded: boolean;
  readonly subjectPattern?: string;
  readonly errorPage?: Template;
}

export interface BackendTls {
  /** The CA certificates that verify the backend. Without them, the backend is not verified. */
  readonly authority?: string;
  /** The proxy's client certificate and key. */
  readonly pem?: string;
  /** The name in the backend's certificate. */
  readonly name?: string;
  /** Whether the name is sent by SNI. */
  readonly sendsName?: boolean;
}

/** `h2c` is HTTP/2 without TLS, and `h2` the same with it, as for gRPC. */
export type BackendProtocol = 'http' | 'https' | 'h2c' | 'h2';

/**
 * Limits for each client address, on each machine. Zero means no limit. Requests over a limit are answered with 503.
 */
export interface ClientLimits {
  readonly perSecond: number;
  readonly perMinute: number;
  readonly connections: number;
  /** A client may use the allowance of this many seconds or minutes at once. */
  readonly burst: number;
  readonly exemptSources: readonly string[];
  /** The statuses to answer with instead of 503. */
  readonly rateStatus?: number;
  readonly connectionStatus?: number;
}

export interface RouteSettings {
  readonly redirect?: Redirect;
  /** Requests for `/` are redirected to this path. */
  readonly home?: Template;
  readonly rewrite?: PathChange;
  readonly target?: RewriteTarget;
  /** The regular expression of the path, if a template uses its capture groups. */
  readonly capturePattern?: string;
  /** The values of the variables that are the same for all requests of the route. */
  readonly constants?: Readonly<Record<string, string>>;
  /** The Host header to send to pods instead of the requested one. */
  readonly host?: Template;
  readonly crossOrigin?: CrossOrigin;
  readonly cookie?: AffinityCookie;
  /** Requests with the same key go to the same pod. */
  readonly hashKey?: Template;
  readonly prefersIdlePods?: boolean;
  readonly retries?: number;
  /** In the words of HAProxy's `retry-on`. */
  readonly retryConditions?: string;
  readonly basicAuth?: BasicAuth;
  readonly externalAuth?: ExternalAuth;
  /** Whether a request passes if its source, its password or the authentication server allows it, rather than all. */
  readonly isAnyCheckEnough?: boolean;
  readonly clientCertificates?: ClientCertificates;
  readonly backendTls?: BackendTls;
  readonly protocol?: BackendProtocol;
  readonly bodyLimitBytes?: number;
  readonly hasNoAccessLog?: boolean;
  readonly connectSeconds?: number;
  /** How long a pod may send nothing, before or during its response. */
  readonly answerSeconds?: number;
  /** How long a request and its response may take together. */
  readonly totalSeconds?: number;
  /** Allowed source CIDRs. If there are any, all other sources are refused. */
  readonly sources?: readonly string[];
  readonly refusedSources?: readonly string[];
  /** Plain HTTP requests are redirected to HTTPS. */
  readonly isTlsOnly?: boolean;
  /** Like `isTlsOnly`, for a route that serves many hosts: redirects only requests for the route table's `tlsHosts`. */
  readonly isTlsByHost?: boolean;
  readonly tlsRedirectStatus?: number;
  readonly clientLimits?: ClientLimits;
  readonly requestHeaders?: readonly HeaderChange[];
  readonly responseHeaders?: readonly HeaderChange[];
  /** A fixed response status; no Service is contacted. */
  readonly answer?: number;
}
