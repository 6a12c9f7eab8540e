// An HTTP route of a Compose service, whether `x-skein` or the labels for a proxy describe it.

import type { KeyPath } from '../project.ts';

const BACKEND_SCHEMES = ['http', 'https', 'h2c'] as const;
export type BackendScheme = (typeof BACKEND_SCHEMES)[number];

export const parseBackendScheme = (text = 'http'): BackendScheme | undefined =>
  BACKEND_SCHEMES.find((scheme) => scheme === text);

export interface Route {
  readonly host: string;
  readonly path: string;
  /** `segments` lets /a match /a/b, and `prefix` also /ab. */
  readonly match: 'segments' | 'prefix' | 'exact';
  readonly tls: boolean;
  /** Default: the service's main port. */
  readonly port?: number | undefined;
  /** Which of the exposed ports a proxy takes without `port`: Traefik the lowest, nginx-proxy the only one or else 80. */
  readonly portChoice?: 'lowest' | 'only';
  /** How the proxy talks to the service. `h2c` is HTTP/2 without TLS. Default: `http`. */
  readonly scheme?: BackendScheme | undefined;
  /** A cookie keeps each visitor with one replica. */
  readonly isSticky?: boolean;
  /** Why the route refuses all requests. */
  readonly closed?: string | undefined;
  /** The route does nothing but send its requests to HTTPS. */
  readonly isOnlyToHttps?: boolean;
  /** The lines of an htpasswd file. */
  readonly users?: readonly string[] | undefined;
  readonly allow?: readonly string[] | undefined;
  readonly redirect?: {
    readonly url: string;
    readonly keepsPath?: boolean;
    readonly isPermanent: boolean;
  };
  /** Replaces the matched prefix. It ends with a slash. */
  readonly rewrite?: string | undefined;
  readonly timeoutSeconds?: number | undefined;
  readonly bodyLimitBytes?: number | undefined;
  readonly hasAccessLog?: boolean | undefined;
  readonly requestsPerMinute?: number | undefined;
  /** An empty value removes the header. */
  readonly requestHeaders?: Readonly<Record<string, string>>;
  readonly responseHeaders?: Readonly<Record<string, string>>;
}

export interface ProxyRoute extends Route {
  /** The key of the service that answers. Undefined if none of the project does. */
  readonly service: string | undefined;
  /** Where the route is configured. */
  readonly at: KeyPath;
  /** Of two routes that match a request, the higher one gets it. */
  readonly priority: number;
  /** Under the proxy, a client outside `allow` is not refused, but goes on to the next route. */
  readonly matchesByAddress?: boolean;
}

export type HandedRoute = ProxyRoute & { readonly service: string };

export interface Handover {
  /** The routes that the ingress serves in place of the proxy. */
  readonly routes: readonly HandedRoute[];
  /** The routes that the proxy protects, whether it is replaced or not. */
  readonly guarded: readonly ProxyRoute[];
}

/** Whether the route keeps some visitors out. */
export const isGuarded = ({ users, allow, closed }: Route): boolean =>
  (users ?? allow ?? closed) !== undefined;

export const routeUrl = ({ tls, host, path }: Route): string =>
  `${tls ? 'https' : 'http'}://${host}${path === '/' ? '' : path}`;

export function routeText(route: Route): string {
  const { users, allow, closed, redirect } = route;
  const notes =
    closed !== undefined
      ? [`refused, since ${closed}`]
      : [
          users && 'password',
          allow && `only from ${allow.join(', ')}`,
          redirect && `redirects to ${redirect.url}`,
        ].filter(Boolean);
  return notes.length === 0 ? routeUrl(route) : `${routeUrl(route)} (${notes.join(', ')})`;
}
