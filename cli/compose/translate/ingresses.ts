// Translates the HTTP routes of a Compose service into Ingresses, with the Secrets and ConfigMaps that these name.

import type { HTTPIngressPath, Ingress, IngressBackend } from 'kubernetes-types/networking/v1.d.ts';
import { uploadName } from './deployed.ts';
import type { KubeObject, ServiceContext } from './context.ts';
import { compact, hashOf, metadataOf, objectName } from './names.ts';
import { declaredPorts, MAIN_PORT } from './ports.ts';
import type { BackendScheme, Route } from './route.ts';

const NGINX = 'nginx.ingress.kubernetes.io/';
const EVERYONE = '0.0.0.0/0,::/0';
/** Of a host's patterns the longest is tried first, so they all end alike. */
const ANY_REST = '/?(.*)';
/** An Ingress with TLS passthrough needs a path, and the one for plain HTTP has all others. */
const PASSTHROUGH_PATH = '/.skein-tls-passthrough';

const BACKEND_PROTOCOLS: Readonly<Record<BackendScheme, string | undefined>> = {
  http: undefined,
  https: 'HTTPS',
  h2c: 'GRPC',
};

const HEADER_NAME = /^[\w-]+$/;
/** The proxy would read these characters as a variable, or as the end of a directive. */
const PLAIN_TEXT = /^[^\p{Cc}"\\${};#]*$/u;

/** Why an annotation cannot hold a text of this route. */
export function untranslatableText({
  requestHeaders = {},
  responseHeaders = {},
  redirect,
  rewrite,
  path,
}: Route): string | undefined {
  const names = Object.keys({ ...requestHeaders, ...responseHeaders });
  const text =
    names.find((name) => !HEADER_NAME.test(name)) ??
    Object.values(responseHeaders).find((value) => /[\p{Cc}{}]/u.test(value)) ??
    [...Object.values(requestHeaders), redirect?.url ?? '', rewrite ?? ''].find(
      (value) => !PLAIN_TEXT.test(value),
    ) ??
    (path.startsWith('/') ? undefined : path);
  return text === undefined
    ? undefined
    : `the ingress cannot take the text ${JSON.stringify(text)}`;
}

const isPattern = ({ match, path, rewrite }: Route): boolean =>
  match === 'prefix' && (path !== '/' || rewrite !== undefined);

function pathOf(route: Route, backend: IngressBackend): HTTPIngressPath {
  if (!isPattern(route))
    return { path: route.path, pathType: route.match === 'exact' ? 'Exact' : 'Prefix', backend };
  const path = route.path.replaceAll(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`) + ANY_REST;
  return { path, pathType: 'ImplementationSpecific', backend };
}

export interface IngressObjects {
  readonly ingresses: readonly KubeObject[];
  /** Secrets and ConfigMaps, named after their content. */
  readonly uploads: readonly KubeObject[];
}

function uploadsOf(
  context: ServiceContext,
  { users, responseHeaders = {} }: Route,
): { readonly secret?: KubeObject; readonly headers?: KubeObject } {
  const named = (kind: string, purpose: string, content: object): KubeObject => ({
    apiVersion: 'v1',
    kind,
    metadata: metadataOf(context, uploadName(context, { kind, purpose, content })),
    ...content,
  });
  const data = Object.fromEntries(
    Object.entries(responseHeaders).filter(([, value]) => value !== ''),
  );
  return {
    ...(users && {
      secret: named('Secret', 'password', { stringData: { auth: users.join('\n') } }),
    }),
    ...(Object.keys(data).length > 0 && { headers: named('ConfigMap', 'headers', { data }) }),
  };
}

function snippetOf({ requestHeaders = {}, responseHeaders = {} }: Route): string | undefined {
  const lines = [
    ...Object.entries(requestHeaders).map(
      ([name, value]) => `proxy_set_header ${name} "${value}";`,
    ),
    ...Object.entries(responseHeaders)
      .filter(([, value]) => value === '')
      .map(([name]) => `more_clear_headers "${name}";`),
  ];
  return lines.join('\n') || undefined;
}

type Annotations = Readonly<Record<string, string | number | undefined>>;

function annotationsOf(context: ServiceContext, route: Route): Annotations {
  const { redirect, rewrite, timeoutSeconds, requestsPerMinute } = route;
  const always = {
    'use-regex': isPattern(route) ? 'true' : undefined,
    'enable-access-log': route.hasAccessLog === false ? 'false' : undefined,
  };
  if (route.closed !== undefined) return { ...always, 'denylist-source-range': EVERYONE };
  const { secret, headers } = uploadsOf(context, route);
  const origin = redirect?.url.startsWith('/') === true ? '$scheme://$host' : '';
  return {
    ...always,
    'auth-type': secret && 'basic',
    'auth-secret': secret?.metadata.name,
    'allowlist-source-range': route.allow?.join(),
    [redirect?.isPermanent ? 'permanent-redirect' : 'temporal-redirect']:
      redirect && `${origin}${redirect.url}${redirect.keepsPath ? '$request_uri' : ''}`,
    'rewrite-target': rewrite && `${rewrite}$1`,
    'x-forwarded-prefix':
      rewrite === '/' && PLAIN_TEXT.test(route.path)
        ? route.path.replace(/\/$/, '') || undefined
        : undefined,
    'backend-protocol': BACKEND_PROTOCOLS[route.scheme ?? 'http'],
    affinity: route.isSticky === true ? 'cookie' : undefined,
    'proxy-read-timeout': timeoutSeconds,
    'proxy-send-timeout': timeoutSeconds,
    'proxy-body-size': route.bodyLimitBytes,
    'limit-rpm': requestsPerMinute && Math.ceil(requestsPerMinute),
    'custom-headers': headers && `${context.namespace}/${headers.metadata.name}`,
    'configuration-snippet': snippetOf(route),
  };
}

/** One Ingress for routes that differ only in their hosts. */
export function ingressOf(
  context: ServiceContext,
  name: string,
  routes: readonly Route[],
  more: Annotations = {},
): IngressObjects {
  const route = routes[0]!;
  const declared = declaredPorts(context).find(
    ({ port, protocol }) => port === route.port && protocol === 'TCP',
  );
  const backend = { service: { name: context.name, port: { name: declared?.name ?? MAIN_PORT } } };
  const annotations = Object.entries({ ...annotationsOf(context, route), ...more })
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => [NGINX + key, String(value)] as const);
  const certificates = routes.map(({ host }) => ({
    hosts: [host],
    secretName: `${objectName(host)}-tls-${hashOf(host).slice(0, 4)}`,
  }));
  const ingress = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: compact<KubeObject['metadata']>({
      ...metadataOf(context, name),
      annotations: Object.fromEntries(annotations),
    }),
    spec: compact({
      tls: route.tls ? certificates : undefined,
      rules: routes.map(({ host }) => ({ host, http: { paths: [pathOf(route, backend)] } })),
    }),
  };
  return {
    ingresses: [ingress],
    uploads: route.closed === undefined ? Object.values(uploadsOf(context, route)) : [],
  };
}

/** Passes the TLS connections of these hosts to a port of the service, without opening them. */
export const passthroughOf = (
  context: ServiceContext,
  hosts: readonly string[],
  port: number,
): IngressObjects =>
  ingressOf(
    context,
    `${context.name}-tls`,
    hosts.map((host) => ({ host, path: PASSTHROUGH_PATH, match: 'exact', tls: false, port })),
    { 'ssl-passthrough': 'true' },
  );

const annotationOf = ({ metadata }: KubeObject, key: string): string | undefined =>
  metadata.annotations?.[NGINX + key];

export const NOT_SERVED = 'not served';

const RESTRICTIONS: Readonly<Record<string, string>> = {
  'denylist-source-range': NOT_SERVED,
  'auth-secret': 'password',
  'auth-url': 'login',
  'allowlist-source-range': 'allow list',
  'whitelist-source-range': 'allow list',
};

/** How an Ingress keeps visitors out, in words. */
export const restrictionsOf = (ingress: KubeObject): readonly string[] =>
  Object.entries(RESTRICTIONS).flatMap(([key, text]) =>
    annotationOf(ingress, key) === undefined ? [] : text,
  );

/** The URLs of an Ingress as the user has written them. */
export function urlsOfIngress(ingress: KubeObject): readonly string[] {
  const { rules = [], tls } = (ingress as Ingress).spec!;
  const scheme =
    tls !== undefined || annotationOf(ingress, 'ssl-passthrough') === 'true' ? 'https' : 'http';
  return rules.flatMap(({ host, http }) =>
    (http?.paths ?? []).map(({ path = '/' }) => {
      const shown = path.replace(ANY_REST, '').replace(PASSTHROUGH_PATH, '').replaceAll('\\', '');
      return `${scheme}://${host}${shown === '/' ? '' : shown}`;
    }),
  );
}
