// Applies Traefik's middlewares to a route. One that is not understood may be a protection, so it closes the route. Pure.

import type { Route } from '../route.ts';
import { listOf, proxyFiles, withAllowList, withUsers, type ProxyInput } from './proxy-routes.ts';
import { below, namesIn, type Settings } from './traefik-config.ts';

export interface Middlewares {
  readonly input: ProxyInput;
  /** By the name that a router gives, with or without its provider. */
  readonly find: (name: string) => Settings;
  /** All hosts of the project. */
  readonly hosts: readonly string[];
  /** Reports a setting that protects nothing, and is left out. */
  readonly leaveOut: (what: string) => void;
}

const CHAIN_LIMIT = 16;
const WITHOUT_NEED = new Set(['compress', 'retry', 'contenttype']);
const WITHOUT_EQUIVALENT = new Set(['circuitbreaker', 'errors']);

const RESPONSE_HEADERS: Readonly<Record<string, readonly [name: string, whenTrue?: string]>> = {
  framedeny: ['x-frame-options', 'DENY'],
  contenttypenosniff: ['x-content-type-options', 'nosniff'],
  browserxssfilter: ['x-xss-protection', '1; mode=block'],
  customframeoptionsvalue: ['x-frame-options'],
  custombrowserxssvalue: ['x-xss-protection'],
  contentsecuritypolicy: ['content-security-policy'],
  referrerpolicy: ['referrer-policy'],
  permissionspolicy: ['permissions-policy'],
  featurepolicy: ['feature-policy'],
};
/** Settings of `headers` that concern TLS, which the ingress handles itself. */
const ABOUT_TLS =
  /^(ssl|sts|forcestsheader|hostsproxyheaders|isdevelopment|customrequestheaders\.x-forwarded-(proto|port|ssl)$)/;

function withHeaders(route: Route, options: Settings, { leaveOut }: Middlewares): Route {
  const response = { ...route.responseHeaders };
  const request = { ...route.requestHeaders };
  for (const [key, value] of options) {
    const [, side, header = ''] = /^custom(request|response)headers\.(.+)/.exec(key) ?? [];
    const [name, whenTrue] = Object.hasOwn(RESPONSE_HEADERS, key) ? RESPONSE_HEADERS[key]! : [];
    if (ABOUT_TLS.test(key)) continue;
    if (side !== undefined) (side === 'request' ? request : response)[header] = value;
    else if (name !== undefined && value !== 'false') response[name] = whenTrue ?? value;
    else if (/^(accesscontrol|addvaryheader)/.test(key)) leaveOut('its CORS headers');
    else if (name === undefined)
      return { ...route, closed: `its header setting ${key} cannot be translated` };
  }
  if (Number(options.get('stsseconds')) > 0) {
    const flags = [
      ['stsincludesubdomains', 'includeSubDomains'],
      ['stspreload', 'preload'],
    ]
      .filter(([key]) => options.get(key!) === 'true')
      .map(([, flag]) => `; ${flag}`);
    response['strict-transport-security'] = `max-age=${options.get('stsseconds')}${flags.join('')}`;
  }
  return { ...route, responseHeaders: response, requestHeaders: request };
}

const SAMPLE = '/skein-sample/path?query';
const WELL_KNOWN = ['carddav', 'caldav', 'webfinger', 'nodeinfo', 'host-meta'].map(
  (name) => `/.well-known/${name}`,
);

/** Undefined if JavaScript cannot compile the expression. */
function redirectorOf(options: Settings): ((url: string) => string | undefined) | undefined {
  const replacement = (options.get('replacement') ?? '').replaceAll(/\$\{(\d)\}/g, '$$0$1');
  try {
    const pattern = new RegExp(options.get('regex') ?? '');
    return (url) => (pattern.test(url) ? url.replace(pattern, replacement) : undefined);
  } catch {
    return undefined;
  }
}

/** An Ingress redirects a whole route or one path, so the expression is tried on the URLs that such routes have. */
function withRedirect(route: Route, options: Settings, { hosts }: Middlewares): readonly Route[] {
  const closed = [
    { ...route, closed: `its redirect of ${options.get('regex')} cannot be translated` },
  ];
  const redirector = redirectorOf(options);
  if (redirector === undefined) return closed;
  const isPermanent = options.get('permanent') === 'true';
  const originOf = (host: string): string => `${route.tls ? 'https' : 'http'}://${host}`;
  const path = route.match === 'exact' ? route.path : `${route.path.replace(/\/$/, '')}${SAMPLE}`;
  const target = redirector(`${originOf(route.host)}${path}`);
  if (target?.endsWith(path) === true) {
    const start = target.slice(0, -path.length);
    // A redirect to HTTPS at the same host is what a route with TLS does anyway.
    if (start === `https://${route.host}`) return [{ ...route, tls: true }];
    return [{ ...route, redirect: { url: start, keepsPath: true, isPermanent } }];
  }
  if (target !== undefined)
    return /skein-sample|\$/.test(target)
      ? closed
      : [{ ...route, redirect: { url: target, isPermanent } }];
  const single = [route.path, ...WELL_KNOWN].flatMap((one): readonly Route[] => {
    const url = one.startsWith(route.path)
      ? redirector(`${originOf(route.host)}${one}`)
      : undefined;
    return url === undefined
      ? []
      : [{ ...route, path: one, match: 'exact', redirect: { url, isPermanent } }];
  });
  const isForOtherHosts = [...hosts, `www.${route.host}`].some((host) =>
    ['http', 'https'].some((scheme) => redirector(`${scheme}://${host}${path}`) !== undefined),
  );
  return single.length > 0 || isForOtherHosts ? [...single, route] : closed;
}

function withPassword(route: Route, options: Settings, { input }: Middlewares): Route {
  const file = options.get('usersfile');
  const files = file === undefined ? [] : proxyFiles(input, file);
  const lines = files === 'unknown' ? [] : files.flatMap(({ text }) => text.split('\n'));
  const guarded = withUsers(route, [...listOf(options.get('users')), ...lines]);
  return options.get('removeheader') === 'true'
    ? { ...guarded, requestHeaders: { ...route.requestHeaders, authorization: '' } }
    : guarded;
}

function applyOne(
  route: Route,
  name: string,
  middlewares: Middlewares,
  depth: number,
): readonly Route[] {
  const definition = middlewares.find(name);
  const [type, ...more] = namesIn(definition);
  if (type === undefined)
    return [
      {
        ...route,
        closed: `its middleware ${name} is not defined in this project, or not in one way`,
      },
    ];
  const closed = [{ ...route, closed: `its middleware ${name} (${type}) cannot be translated` }];
  if (more.length > 0 || depth > CHAIN_LIMIT) return closed;
  const options = below(definition, type);
  switch (type) {
    case 'basicauth':
      return options.has('headerfield') ? closed : [withPassword(route, options, middlewares)];
    case 'ipallowlist':
    case 'ipwhitelist':
      return namesIn(options).includes('ipstrategy')
        ? closed
        : [withAllowList(route, listOf(options.get('sourcerange')))];
    case 'chain':
      return applyMiddlewares(route, listOf(options.get('middlewares')), middlewares, depth + 1);
    case 'redirectscheme':
      return [route.tls ? route : { ...route, isOnlyToHttps: true }];
    case 'redirectregex':
      return withRedirect(route, options, middlewares);
    case 'headers':
      return [withHeaders(route, options, middlewares)];
    case 'stripprefix': {
      const prefix = listOf(options.get('prefixes')).find((one) => route.path.startsWith(one));
      if (prefix === undefined) return route.path === '/' ? closed : [route];
      const isWhole = prefix.replace(/\/$/, '') === route.path.replace(/\/$/, '');
      return isWhole && route.match === 'prefix' ? [{ ...route, rewrite: '/' }] : closed;
    }
    case 'stripprefixregex':
      return [
        {
          ...route,
          closed: `its middleware ${name} (${type}) cannot be translated: write a router with PathPrefix and stripPrefix for each prefix`,
        },
      ];
    case 'addprefix': {
      const added = `${options.get('prefix')}${route.rewrite ?? route.path}`.replace(/\/?$/, '/');
      return route.match === 'prefix' ? [{ ...route, rewrite: added }] : closed;
    }
    case 'buffering':
      return [
        { ...route, bodyLimitBytes: Number(options.get('maxrequestbodybytes')) || undefined },
      ];
    case 'ratelimit': {
      const seconds = { '1s': 1, '1': 1, '1m': 60 }[options.get('period') ?? '1s'];
      if (seconds === undefined || namesIn(options).includes('sourcecriterion')) return closed;
      return [
        {
          ...route,
          requestsPerMinute: (Number(options.get('average')) * 60) / seconds || undefined,
        },
      ];
    }
    default:
      if (WITHOUT_EQUIVALENT.has(type)) middlewares.leaveOut(`its middleware ${name} (${type})`);
      return WITHOUT_NEED.has(type) || WITHOUT_EQUIVALENT.has(type) ? [route] : closed;
  }
}

/** The route, and the single paths that the middlewares redirect. A redirect ends the request. */
export const applyMiddlewares = (
  route: Route,
  names: readonly string[],
  middlewares: Middlewares,
  depth = 0,
): readonly Route[] =>
  names.reduce<readonly Route[]>(
    (routes, name) =>
      routes.flatMap((one) =>
        one.redirect !== undefined || one.isOnlyToHttps
          ? [one]
          : applyOne(one, name, middlewares, depth),
      ),
    [route],
  );
