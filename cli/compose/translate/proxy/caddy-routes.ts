// The routes that caddy-docker-proxy would serve for a project, from its labels. Pure.
//
// `caddy` names a site, and `caddy.DIRECTIVE.OPTION` is a line inside it. Sites with the same address are merged.

import type { KeyPath } from '../../project.ts';
import { parseBackendScheme, type Route, type ProxyRoute } from '../route.ts';
import {
  isPublicWebPort,
  PRIVATE_RANGES,
  proxyFiles,
  withAllowList,
  withUsers,
} from './proxy-routes.ts';
import type { ProxyInput } from './proxy-routes.ts';

interface Directive {
  readonly name: string;
  readonly words: readonly string[];
  readonly children: readonly Directive[];
  /** The key of the service that has the label. */
  readonly service: string;
  readonly at: KeyPath;
}

const WITHOUT_NEED = new Set(['encode', 'log', 'tls', 'push']);
const BLOCKS = new Set(['handle', 'handle_path', 'route']);
const OWN_UPSTREAM = /^\{\{ *upstreams *(?<scheme>https?|h2c)? *(?<port>\d+)? *\}\}$/;
const NAMED_UPSTREAM = /^(?:(?<scheme>\w+):\/\/)?(?<service>[\w-]+):(?<port>\d+)$/;
const SIZE_UNITS: Readonly<Record<string, number>> = {
  '': 1,
  kb: 1e3,
  mb: 1e6,
  gb: 1e9,
  kib: 2 ** 10,
  mib: 2 ** 20,
  gib: 2 ** 30,
};

/** A number before or after a name only orders and separates the labels. */
function directivesOf(
  service: string,
  labels: Readonly<Record<string, string>>,
  prefix = '',
): readonly Directive[] {
  const inside = Object.keys(labels).filter((label) => label.startsWith(prefix));
  return [...new Set(inside.map((label) => label.slice(prefix.length).split('.')[0]!))].map(
    (part) => ({
      name: part.replace(/^\d+_|_\d+$/g, ''),
      words: [...(labels[prefix + part] ?? '').matchAll(/\{\{.*?\}\}|"[^"]*"|\S+/g)].map(([word]) =>
        word.replace(/^"(.*)"$/, '$1'),
      ),
      children: directivesOf(service, labels, `${prefix}${part}.`),
      service,
      at: ['services', service, 'labels', inside.find((label) => label.startsWith(prefix + part))!],
    }),
  );
}

/** The route for a directive's path matcher, and its other words. Undefined for a matcher that is not a plain path. */
function scoped(
  route: Route,
  { words }: Directive,
): { readonly route: Route; readonly words: readonly string[] } | undefined {
  const [first = '', ...rest] = words;
  if (!/^[/*@]/.test(first)) return { route, words };
  if (first === '*' || first === '/*') return { route, words: rest };
  const [, path, star] = /^(\/[^*]*)(\*?)$/.exec(first) ?? [];
  if (path === undefined || route.path !== '/') return undefined;
  return { route: { ...route, path, match: star ? 'prefix' : 'exact' }, words: rest };
}

/** `@NAME.not: remote_ip RANGE…` with `respond` or `abort` for that matcher is an allow list. */
function allowListOf({ words }: Directive, all: readonly Directive[]): readonly string[] {
  const matcher = all.find(({ name }) => name.startsWith('@') && name === words[0]);
  const wordsOf = ({ words: own, children }: Directive): readonly string[] =>
    children.length > 1
      ? ['?']
      : [...own, ...children.flatMap((child) => [child.name, ...wordsOf(child)])];
  const [not, subject = '', ...ranges] = matcher === undefined ? [] : wordsOf(matcher);
  if (not !== 'not' || !/^(remote|client)_ip$/.test(subject)) return [];
  return ranges.flatMap((range) => (range === 'private_ranges' ? PRIVATE_RANGES : range));
}

/** Caddy also takes a hash in Base64. */
const hashOf = (text = ''): string =>
  text.startsWith('$') ? text : Buffer.from(text, 'base64').toString();

/** Applies a directive that concerns all requests of its block. */
function withDirective(route: Route, directive: Directive, all: readonly Directive[]): Route {
  const { name, words, children } = directive;
  const closed = { ...route, closed: `its directive ${name} cannot be translated` };
  if (name === 'tls' && children.some((child) => child.name === 'client_auth')) return closed;
  if (WITHOUT_NEED.has(name) || name.startsWith('@')) return route;
  if (name === 'respond' || name === 'abort') {
    const allow = allowListOf(directive, all);
    return allow.length === 0 ? closed : withAllowList(route, allow);
  }
  const scope = scoped(route, directive);
  if (scope === undefined || scope.route !== route) return closed;
  if (/^basic_?auth$/.test(name))
    return withUsers(
      route,
      children.map((user) => `${user.name}:${hashOf(user.words[0])}`),
    );
  if (name === 'header') {
    const lines = [
      ...(words.length > 0 ? [scope.words] : []),
      ...children.map((child) => [child.name, ...child.words]),
    ];
    const headers = lines.map(
      ([header = '', value = '']) => [header.replace(/^[-+?>]/, ''), value] as const,
    );
    return {
      ...route,
      responseHeaders: { ...route.responseHeaders, ...Object.fromEntries(headers) },
    };
  }
  const [, count, unit = ''] = /^(\d+)(\w*)$/.exec(children[0]?.words[0] ?? '') ?? [];
  const bodyLimitBytes = Number(count) * SIZE_UNITS[unit.toLowerCase()]!;
  return name === 'request_body' && bodyLimitBytes > 0 ? { ...route, bodyLimitBytes } : closed;
}

/** The protocol that the `transport` of a `reverse_proxy` asks for, if any. Each of its TLS options turns TLS on. */
function transportSchemeOf(options: readonly Directive[]): string | undefined {
  const { words: [module = 'http'] = [], children = [] } =
    options.find(({ name }) => name === 'transport') ?? {};
  if (module !== 'http') return module;
  if (children.some(({ name }) => name.startsWith('tls'))) return 'https';
  return children.some(({ name, words }) => name === 'versions' && words.includes('h2c'))
    ? 'h2c'
    : undefined;
}

function answerOf(
  route: Route,
  { name, children, service }: Directive,
  words: readonly string[],
): Omit<ProxyRoute, 'at' | 'priority'> {
  if (name === 'redir') {
    const [, url = '', uri] = /^([^{}]*)(\{uri\})?$/.exec(words[0] ?? '') ?? [];
    const redirect = {
      url,
      keepsPath: uri !== undefined,
      isPermanent: /^(permanent|30[18])$/.test(words[1] ?? ''),
    };
    return {
      ...route,
      service,
      ...(url === ''
        ? { closed: `its redirect to ${words[0]} cannot be translated` }
        : { redirect }),
    };
  }
  const upstream = words.join(' ');
  const parts = (OWN_UPSTREAM.exec(upstream) ?? NAMED_UPSTREAM.exec(upstream))?.groups;
  const scheme = parseBackendScheme(transportSchemeOf(children) ?? parts?.['scheme']);
  const option = children.find(
    (child) => !/^(transport|flush_interval|lb_|health_)/.test(child.name),
  );
  const isUnderstood = parts !== undefined && scheme !== undefined && option === undefined;
  return {
    ...route,
    closed: isUnderstood
      ? route.closed
      : `its reverse_proxy ${option?.name ?? upstream} cannot be translated`,
    service: parts?.['service'] ?? service,
    port: Number(parts?.['port']) || (scheme === 'https' ? 443 : 80),
    scheme,
    isSticky: children.some(
      (child) => child.name === 'lb_policy' && /cookie|ip_hash/.test(child.words[0] ?? ''),
    ),
  };
}

function routesOfBlock(outer: Route, directives: readonly Directive[]): readonly ProxyRoute[] {
  const isAnswer = ({ name }: Directive): boolean => name === 'reverse_proxy' || name === 'redir';
  const inner = directives.filter((one) => isAnswer(one) || BLOCKS.has(one.name));
  const route = directives
    .filter((one) => !inner.includes(one))
    .reduce((current, one) => withDirective(current, one, directives), outer);
  const routes = inner.flatMap((directive): readonly ProxyRoute[] => {
    const { name, children, service, at } = directive;
    const scope = scoped(route, directive);
    if (scope === undefined)
      return [
        {
          ...route,
          closed: `the matcher of its ${name} cannot be translated`,
          service,
          at,
          priority: Infinity,
        },
      ];
    if (isAnswer(directive))
      return [
        { ...answerOf(scope.route, directive, scope.words), at, priority: scope.route.path.length },
      ];
    return routesOfBlock(
      name === 'handle_path' ? { ...scope.route, rewrite: '/' } : scope.route,
      children,
    );
  });
  // A block that only protects leaves its requests to another one, which would serve them without the protection.
  const [first] = directives;
  if (routes.length > 0 || first === undefined) return routes;
  return [
    {
      ...route,
      closed: route.closed ?? 'it has no reverse_proxy',
      service: first.service,
      at: first.at,
      priority: Infinity,
    },
  ];
}

export function caddyRoutes(input: ProxyInput): readonly ProxyRoute[] {
  const { environment = {} } = input.proxy?.service ?? {};
  const prefix = environment['CADDY_DOCKER_LABEL_PREFIX'] ?? 'caddy';
  const basePath = environment['CADDY_DOCKER_CADDYFILE_PATH'];
  const base = basePath ? proxyFiles(input, basePath) : [];
  const sites = Object.entries(input.project.enabled.services)
    .flatMap(([key, { labels, deploy }]) => directivesOf(key, { ...deploy?.labels, ...labels }))
    .filter(({ name, words }) => name === prefix && !words[0]?.startsWith('('))
    .flatMap(({ words, children }) =>
      words
        .flatMap((word) => word.split(','))
        .filter(Boolean)
        .map((address) => ({ address, children })),
    );
  return [...new Set(sites.map(({ address }) => address.toLowerCase()))].flatMap((address) => {
    const blocks = sites.filter((site) => site.address.toLowerCase() === address);
    const [, scheme, host = address, port, path = '/'] =
      /^(?:(https?):\/\/)?([^:/]*)(?::(\d+))?(?:(\/[^*]*).*)?$/.exec(address) ?? [];
    const tls = scheme !== 'http' && port !== '80';
    const closed = [
      !isPublicWebPort(input, Number(port ?? (tls ? 443 : 80))) &&
        'the proxy does not publish it as port 80 or 443 of all addresses',
      path !== '/' && 'its address has a path: use `handle` for that',
      (base === 'unknown' || base.some(({ text }) => text.includes(host))) &&
        `the proxy's file ${basePath} may protect it`,
    ].find((text) => text !== false);
    return routesOfBlock(
      { host, path, match: 'prefix', tls, closed },
      blocks.flatMap(({ children }) => children),
    );
  });
}
