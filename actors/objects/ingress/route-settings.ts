// What a route does to requests and answers, beside leading them to a Service.

/** How the path of a request is changed, or that of a redirect. */
export type PathChange =
  | { readonly type: 'whole'; readonly to: string }
  /** `/a` to `/b` makes `/b/c` of `/a/c`. */
  | { readonly type: 'prefix'; readonly from: string; readonly to: string }
  /** What matches from the start on; `$1` in `to` is its first group. */
  | { readonly type: 'pattern'; readonly pattern: string; readonly to: string };

/** Parts that are not said stay as they were asked for. */
export interface Redirect {
  readonly status: number;
  /** The whole address, instead of the parts below. */
  readonly url?: string;
  readonly scheme?: string;
  readonly host?: string;
  readonly port?: number;
  readonly path?: PathChange;
}

/** Which pages of other origins may read answers. */
export interface CrossOrigin {
  /**
   * `*`, or origins such as `https://example.com`; `https://*.example.com` for any one label, `https://**.example.com`
   * for one or more. With `**` alone, each is told its own name.
   */
  readonly origins: readonly string[];
  /** `*` for whatever is asked for. */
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

/** Limits for each client address, on each machine. Zero is no limit. Requests beyond one are answered with 503. */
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
  /** Requests for `/` are sent there. */
  readonly home?: string;
  readonly rewrite?: PathChange;
  /** The host that pods are told instead of the one that was asked for. */
  readonly host?: string;
  readonly crossOrigin?: CrossOrigin;
  /** The name of the cookie by which a client stays with its pod. */
  readonly cookie?: string;
  readonly protocol?: BackendProtocol;
  readonly bodyLimitBytes?: number;
  readonly connectSeconds?: number;
  /** The longest silence of a pod before its answer, and within it. */
  readonly answerSeconds?: number;
  /** Ranges of addresses; if there are any, others are refused. */
  readonly sources?: readonly string[];
  readonly refusedSources?: readonly string[];
  /** Requests without TLS are sent to the same address with it. */
  readonly isTlsOnly?: boolean;
  /** The same for a route that serves many hosts, but only for the `tlsHosts` of the table. */
  readonly isTlsByHost?: boolean;
  readonly clientLimits?: ClientLimits;
  readonly requestHeaders?: readonly HeaderChange[];
  readonly responseHeaders?: readonly HeaderChange[];
  /** The status of every answer; no Service is asked. */
  readonly answer?: number;
}
