// Route settings: how a route changes requests and responses, besides routing them to a Service.

/** How the path of a request or of a redirect is rewritten. */
export type PathChange =
  | { readonly type: 'whole'; readonly to: string }
  /** Replacing `/a` with `/b` turns `/a/c` into `/b/c`. */
  | { readonly type: 'prefix'; readonly from: string; readonly to: string }
  /** Replaces a match that is anchored at the start; `$1` in `to` is its first capture group. */
  | { readonly type: 'pattern'; readonly pattern: string; readonly to: string };

/** Omitted parts are taken from the request. */
export interface Redirect {
  readonly status: number;
  /** The whole URL, instead of the parts below. */
  readonly url?: string;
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
  readonly type: 'set' | 'add' | 'remove';
  readonly name: string;
  readonly value?: string;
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
}

export interface RouteSettings {
  readonly redirect?: Redirect;
  /** Requests for `/` are redirected to this path. */
  readonly home?: string;
  readonly rewrite?: PathChange;
  /** The Host header to send to pods instead of the requested one. */
  readonly host?: string;
  readonly crossOrigin?: CrossOrigin;
  /** The name of the session affinity cookie. */
  readonly cookie?: string;
  readonly protocol?: BackendProtocol;
  readonly bodyLimitBytes?: number;
  readonly connectSeconds?: number;
  /** How long a pod may send nothing, before or during its response. */
  readonly answerSeconds?: number;
  /** Allowed source CIDRs. If there are any, all other sources are refused. */
  readonly sources?: readonly string[];
  readonly refusedSources?: readonly string[];
  /** Plain HTTP requests are redirected to HTTPS. */
  readonly isTlsOnly?: boolean;
  /** Like `isTlsOnly`, for a route that serves many hosts: redirects only requests for the route table's `tlsHosts`. */
  readonly isTlsByHost?: boolean;
  readonly clientLimits?: ClientLimits;
  readonly requestHeaders?: readonly HeaderChange[];
  readonly responseHeaders?: readonly HeaderChange[];
  /** A fixed response status; no Service is contacted. */
  readonly answer?: number;
}
