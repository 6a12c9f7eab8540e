// The routes that Traefik would serve for a project, from its labels and the proxy's own configuration. Pure.

import { isDeepStrictEqual } from 'node:util';
import type { ComposeService, KeyPath } from '../../project.ts';
import { isGuarded, parseBackendScheme, type Route, type ProxyRoute } from '../route.ts';
import { ANY_HOST, publicWebPort, listOf, type ProxyInput } from './proxy-routes.ts';
import {
  below,
  labelSettings,
  namesIn,
  traefikConfig,
  type Settings,
  type TraefikConfig,
} from './traefik-config.ts';
import { applyMiddlewares } from './traefik-middlewares.ts';
import { parseRule } from './traefik-rule.ts';
import { unknownDynamicKey, unknownEntryPointKey, unknownStaticKey } from './traefik-keys.ts';

/** The labels of one service, or the files of the proxy. */
interface Source {
  readonly key: string | undefined;
  readonly settings: Settings;
  readonly locate: (setting: string) => KeyPath;
}

interface EntryPoint {
  readonly name: string;
  /** The port at which visitors reach it; undefined unless that is 80 or 443 of all addresses. */
  readonly webPort: number | undefined;
  /** A router that names no entry point gets these, or all if there is none. */
  readonly isDefault?: boolean;
  readonly unknownKey?: string | undefined;
  readonly hasTls: boolean;
  readonly isOnlyToHttps: boolean;
  readonly middlewares: readonly string[];
  readonly tlsOptions?: string | undefined;
}

/** For a proxy whose entry points are not known. */
const USUAL_PORTS: Readonly<Record<string, number>> = {
  web: 80,
  http: 80,
  websecure: 443,
  'web-secure': 443,
  https: 443,
};

function entryPointsOf(input: ProxyInput, { settings }: TraefikConfig): readonly EntryPoint[] {
  const all = below(settings, 'entrypoints');
  if (all.size === 0)
    return Object.entries(USUAL_PORTS).map(([name, port]) => ({
      name,
      webPort: publicWebPort(input, port),
      hasTls: port === 443 && input.proxy === undefined,
      isOnlyToHttps: false,
      middlewares: [],
    }));
  return namesIn(all).map((name) => {
    const own = below(all, name);
    const [, address, port] = /^(.*):(\d+)(\/tcp)?$/.exec(own.get('address') ?? '') ?? [];
    return {
      name,
      webPort: ['', '0.0.0.0', '[::]'].includes(address!)
        ? publicWebPort(input, Number(port))
        : undefined,
      isDefault: own.get('asdefault')?.toLowerCase() === 'true',
      unknownKey: unknownEntryPointKey(own),
      hasTls: hasTls(below(own, 'http')),
      isOnlyToHttps: below(own, 'http.redirections').size > 0,
      middlewares: listOf(own.get('http.middlewares')),
      tlsOptions: own.get('http.tls.options'),
    };
  });
}

const hasTls = (settings: Settings): boolean =>
  namesIn(settings).includes('tls') && settings.get('tls') !== 'false';

function isExposed({ labels = {} }: ComposeService, { settings }: TraefikConfig): boolean {
  const ofProvider = (key: string): string | undefined =>
    settings.get(`providers.docker.${key}`) ?? settings.get(`providers.swarm.${key}`);
  const constraint = ofProvider('constraints');
  const [, label = '', value] = /^Label\(`([^`]*)`, *`([^`]*)`\)$/.exec(constraint ?? '') ?? [];
  if (constraint !== undefined && (value === undefined || labels[label] !== value)) return false;
  return (
    (
      labelSettings(labels).get('enable') ??
      ofProvider('exposedbydefault') ??
      'true'
    ).toLowerCase() === 'true'
  );
}

function sourcesOf({ project, proxy }: ProxyInput, config: TraefikConfig): readonly Source[] {
  const labelled = Object.entries(project.enabled.services).flatMap(
    ([key, service]): readonly Source[] => {
      const labels = { ...service.deploy?.labels, ...service.labels };
      if (!isExposed({ labels }, config)) return [];
      const locate = (setting: string): KeyPath => {
        const label = Object.keys(labels).find((one) =>
          one.toLowerCase().startsWith(`traefik.${setting}`),
        );
        return ['services', key, 'labels', ...(label === undefined ? [] : [label])];
      };
      return [{ key, settings: labelSettings(labels), locate }];
    },
  );
  const locate = (): KeyPath => ['services', proxy?.key ?? ''];
  return [...labelled, { key: undefined, settings: config.dynamic, locate }];
}

/** Whether a name that `user` has written, with or without its provider, may mean something of this source. */
function isInProvider(source: Source, reference: string, user: Source): boolean {
  const [, provider = user.key === undefined ? 'file' : 'docker'] = reference
    .toLowerCase()
    .split('@');
  return source.key === undefined
    ? provider === 'file'
    : provider === 'docker' || provider === 'swarm';
}

/** Undefined if containers define it differently, since Traefik then drops it. */
function definitionOf(sources: readonly Source[], key: string): Settings | undefined {
  const [first = new Map<string, string>(), ...others] = sources
    .map(({ settings }) => below(settings, key))
    .filter(({ size }) => size > 0);
  return others.every((other) => isDeepStrictEqual(other, first)) ? first : undefined;
}

interface Backend extends Pick<ProxyRoute, 'service' | 'port' | 'scheme' | 'isSticky'> {
  /** Those of the Traefik service, and where they are looked up. */
  readonly middlewares?: { readonly names: readonly string[]; readonly source: Source };
}

/** The name of the service that Traefik makes of a container which defines none. */
const implicitServiceOf = ({ project }: ProxyInput, key: string): string =>
  `${key}-${project.model.name}`.toLowerCase().replaceAll(/[^a-z\d]+/g, '-');

/** Without a service in the project, as for Traefik's dashboard, the backend has none. */
function backendOf(
  input: ProxyInput,
  source: Source,
  named: string | undefined,
  sources: readonly Source[],
  leaveOut: (what: string) => void,
): Backend {
  const { project } = input;
  const definedBy = ({ settings }: Source): readonly string[] =>
    namesIn(below(settings, 'http.services'));
  // Traefik links a router without a service only to the one service of its container.
  if (named === undefined && (source.key === undefined || definedBy(source).length > 1))
    return { service: undefined };
  const name = named?.replace(/@(docker|swarm|file)$/, '').toLowerCase() ?? definedBy(source)[0];
  if (name === undefined) return { service: source.key };
  const owner = [source, ...sources]
    .filter((one) => isInProvider(one, named ?? name, source))
    .find((one) => definedBy(one).includes(name));
  if (owner === undefined) {
    const isImplicit = (one: Source): boolean =>
      one.key !== undefined &&
      isInProvider(one, named!, source) &&
      definedBy(one).length === 0 &&
      implicitServiceOf(input, one.key) === name;
    return { service: sources.find(isImplicit)?.key };
  }
  const middlewares = {
    names: listOf(owner.settings.get(`http.services.${name}.middlewares`)),
    source: owner,
  };
  const balancer = below(owner.settings, `http.services.${name}.loadbalancer`);
  // A weighted, mirroring or failover service stands for other services.
  if (balancer.size === 0) return { service: undefined };
  if (balancer.get('passhostheader') === 'false') leaveOut("its load balancer's passhostheader");
  if (balancer.has('servers.1.url')) leaveOut("its load balancer's further servers");
  const isSticky =
    namesIn(balancer).includes('sticky') &&
    (balancer.get('sticky.cookie') ?? balancer.get('sticky')) !== 'false';
  const url = URL.parse(balancer.get('servers.0.url') ?? balancer.get('server.url') ?? '');
  const scheme = parseBackendScheme(url?.protocol.slice(0, -1) ?? balancer.get('server.scheme'));
  if (url === null)
    return {
      service: owner.key,
      port: Number(balancer.get('server.port')) || undefined,
      scheme,
      isSticky,
      middlewares,
    };
  const [service] =
    Object.entries(project.enabled.services).find(([key, { container_name }]) =>
      [key, container_name].includes(url.hostname),
    ) ?? [];
  return {
    service,
    port: Number(url.port) || (scheme === 'https' ? 443 : 80),
    scheme,
    isSticky,
    middlewares,
  };
}

interface Reading {
  readonly input: ProxyInput;
  readonly config: TraefikConfig;
  readonly sources: readonly Source[];
  readonly hosts: readonly string[];
}

/** Why no request may pass this router, at any entry point. */
function obstacleOf(
  { config, sources }: Reading,
  source: Source,
  name: string,
  backend: Backend,
): string | undefined {
  const unknown =
    [source, backend.middlewares?.source]
      .map((one) => one && unknownDynamicKey(one.settings))
      .find(Boolean) ?? unknownStaticKey(config.settings);
  if (unknown !== undefined) return `the setting ${unknown} is not known, and may protect it`;
  const peers = sources.filter((one) => isInProvider(one, name, source));
  const router = definitionOf(peers, `http.routers.${name}`);
  const users = peers.filter(({ settings }) => below(settings, `http.routers.${name}`).size > 0);
  // Without a `service`, the router of each container has that container's.
  if (router === undefined || (users.length > 1 && !router.has('service')))
    return 'several services define its router differently';
  const isParent = sources.some(({ settings }) =>
    [...below(settings, 'http.routers')].some(
      ([key, value]) =>
        key.endsWith('.parentrefs') &&
        listOf(value.toLowerCase()).some((parent) => parent.split('@')[0] === name),
    ),
  );
  return isParent
    ? 'its child routers cannot be translated: give each its host and its middlewares'
    : undefined;
}

/** Why no request may pass this entry point, whatever its middlewares are. */
function obstacleAt(
  { config }: Reading,
  entry: EntryPoint,
  router: Settings,
  tls: boolean,
): string | undefined {
  if (config.unreadable !== undefined)
    return `the proxy's file ${config.unreadable} cannot be read here, and may protect it`;
  if (entry.unknownKey !== undefined)
    return `the setting ${entry.unknownKey} of its entry point is not known, and may protect it`;
  const name = (router.get('tls.options') ?? entry.tlsOptions ?? 'default')
    .replace(/@.*/, '')
    .toLowerCase();
  const options = below(config.dynamic, `tls.options.${name}`);
  const mayAskClients =
    namesIn(options).includes('clientauth') || (options.size === 0 && name !== 'default');
  return tls && mayAskClients
    ? `its TLS options ${name} may ask for client certificates`
    : undefined;
}

function routesOfRouter(reading: Reading, source: Source, name: string): readonly ProxyRoute[] {
  const { input, config, sources, hosts } = reading;
  const router = below(source.settings, `http.routers.${name}`);
  const at = source.locate(`http.routers.${name}.`);
  const warn = (text: string): readonly ProxyRoute[] => {
    input.warn('not-served', at, text);
    return [];
  };
  const rule = router.get('rule');
  if (rule === undefined) return warn('has no rule, so it is not served: add one with Host(…)');
  if (router.has('parentrefs'))
    return warn(
      'is not served, since its parent router decides on its requests: give it its host and its middlewares',
    );
  const wanted = listOf(router.get('entrypoints')?.toLowerCase());
  const all = entryPointsOf(input, config);
  const usual = all.some(({ isDefault }) => isDefault)
    ? all.filter(({ isDefault }) => isDefault)
    : all;
  // Of another project's proxy, only a router that names its entry point tells whether that has TLS.
  const hasTlsAt = (entry: EntryPoint): boolean =>
    hasTls(router) || (entry.hasTls && (input.proxy !== undefined || wanted.length > 0));
  const entries = (
    wanted.length === 0 ? usual : all.filter((one) => wanted.includes(one.name))
  ).filter((entry) => entry.webPort === (hasTlsAt(entry) ? 443 : 80));
  if (entries.length === 0)
    return warn(
      'is not served, since the proxy does not publish its entry point as port 80 of all addresses, or with TLS as 443. To publish the service, set x-skein.host',
    );
  const finderFor =
    (user: Source) =>
    (reference: string): Settings => {
      const candidates = sources.filter(
        (one) =>
          isInProvider(one, reference, user) && unknownDynamicKey(one.settings) === undefined,
      );
      return (
        definitionOf(candidates, `http.middlewares.${reference.toLowerCase().split('@')[0]}`) ??
        new Map()
      );
    };
  const leaveOut = (what: string): void =>
    input.warn('proxy-setting', at, `is served without ${what}`);
  const found = backendOf(input, source, router.get('service'), sources, leaveOut);
  const { middlewares: ofService = { names: [], source }, ...backend } = found;
  const obstacle = obstacleOf(reading, source, name, found);
  const priority = Number(router.get('priority')) || rule.length;
  return entries.flatMap((entry) =>
    parseRule(rule).flatMap(({ condition, ...match }) => {
      const tls = hasTlsAt(entry);
      const closed = obstacle ?? obstacleAt(reading, entry, router, tls);
      const plain: Route = {
        host: ANY_HOST,
        path: '/',
        match: 'prefix',
        ...match,
        tls,
        closed,
        isOnlyToHttps: entry.isOnlyToHttps,
      };
      const stages = [
        { names: [...entry.middlewares, ...listOf(router.get('middlewares'))], source },
        ofService,
      ];
      const perHost =
        plain.host === ANY_HOST && hosts.length > 0
          ? hosts.map((host) => ({ ...plain, host }))
          : [plain];
      return stages
        .reduce<readonly Route[]>(
          (routes, { names, source: user }) =>
            routes.flatMap((route) =>
              applyMiddlewares(route, names, { input, find: finderFor(user), hosts, leaveOut }),
            ),
          perHost,
        )
        .flatMap((route): readonly ProxyRoute[] => {
          const result = {
            ...route,
            ...backend,
            portChoice: 'lowest' as const,
            at,
            priority,
            matchesByAddress: match.allow !== undefined,
          };
          if (condition === undefined) return [result];
          if (route.isOnlyToHttps) return [];
          const why = `an Ingress cannot match ${condition}`;
          // A router to `noop@internal` exists to keep its requests from the application.
          const isBlock = router.get('service') === 'noop@internal' && route.redirect === undefined;
          return isGuarded(route) || isBlock
            ? [{ ...result, closed: `it is protected, and ${why}` }]
            : warn(`is not served, since ${why}. Any other route of its host gets its requests`);
        });
    }),
  );
}

export function traefikRoutes(input: ProxyInput): readonly ProxyRoute[] {
  const config = traefikConfig(input);
  const sources = sourcesOf(input, config);
  const routers = sources.flatMap((source) =>
    namesIn(below(source.settings, 'http.routers')).map((name) => ({ source, name })),
  );
  const hosts = routers
    .flatMap(({ source, name }) =>
      parseRule(source.settings.get(`http.routers.${name}.rule`) ?? ''),
    )
    .flatMap(({ host }) => host || []);
  const hasDefaultRule = [...config.settings.keys()].some((key) => key.endsWith('.defaultrule'));
  for (const { key, settings, locate } of sources) {
    const isApplication = key !== undefined && key !== input.proxy?.key;
    if (hasDefaultRule && isApplication && below(settings, 'http.routers').size === 0)
      input.warn(
        'not-served',
        ['services', key],
        "is not served by the proxy's defaultRule: if visitors open it, set x-skein.host",
      );
    for (const protocol of namesIn(settings).filter((one) => one === 'tcp' || one === 'udp'))
      input.warn(
        'not-served',
        locate(protocol),
        `is not served, since the ingress takes only HTTP: publish the port with \`ports\``,
      );
    if (namesIn(settings).includes('frontend'))
      input.warn(
        'not-served',
        locate('frontend'),
        'is for Traefik 1, and is not served: set x-skein.host, with its `password` or `allow` if the route has one',
      );
  }
  const reading = { input, config, sources, hosts: [...new Set(hosts)] };
  return routers.flatMap(({ source, name }) => routesOfRouter(reading, source, name));
}
