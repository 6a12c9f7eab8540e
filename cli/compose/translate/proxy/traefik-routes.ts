// The routes that Traefik would serve for a project, from its labels and the proxy's own configuration. Pure.

import type { ComposeService, KeyPath } from '../../project.ts';
import { isGuarded, parseBackendScheme, type Route, type ProxyRoute } from '../route.ts';
import { ANY_HOST, isPublicWebPort, listOf, type ProxyInput } from './proxy-routes.ts';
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

/** The labels of one service, or the files of the proxy. */
interface Source {
  readonly key: string | undefined;
  readonly settings: Settings;
  readonly locate: (setting: string) => KeyPath;
}

interface EntryPoint {
  readonly name: string;
  readonly isPublic: boolean;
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
      isPublic: isPublicWebPort(input, port),
      hasTls: port === 443 && input.proxy === undefined,
      isOnlyToHttps: false,
      middlewares: [],
    }));
  return namesIn(all).map((name) => {
    const own = below(all, name);
    const [, address, port] = /^(.*):(\d+)(\/tcp)?$/.exec(own.get('address') ?? '') ?? [];
    return {
      name,
      isPublic: ['', '0.0.0.0', '[::]'].includes(address!) && isPublicWebPort(input, Number(port)),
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

type Backend = Pick<ProxyRoute, 'service' | 'port' | 'scheme' | 'isSticky'>;

/** The settings of a load balancer that are translated, or that readiness and the ingress's defaults replace. */
const KNOWN_BALANCING =
  /^(server\.|servers\.0\.|sticky|healthcheck|responseforwarding|serverstransport|passhostheader=true)/;

/** Without a service in the project, as for Traefik's dashboard, the backend has none. */
function backendOf(
  { project }: ProxyInput,
  source: Source,
  named: string | undefined,
  sources: readonly Source[],
  leaveOut: (what: string) => void,
): Backend {
  const name =
    named?.replace(/@(docker|swarm|file)$/, '').toLowerCase() ??
    namesIn(below(source.settings, 'http.services'))[0];
  if (name === undefined) return { service: source.key };
  const owner = [source, ...sources].find(
    ({ settings }) => below(settings, `http.services.${name}`).size > 0,
  );
  // Traefik makes a service of each container that defines none.
  if (owner === undefined) return { service: name.includes('@') ? undefined : source.key };
  const balancer = below(owner.settings, `http.services.${name}.loadbalancer`);
  // A weighted, mirroring or failover service stands for other services.
  if (balancer.size === 0) return { service: undefined };
  for (const [key, value] of balancer)
    if (!KNOWN_BALANCING.test(`${key}=${value}`)) leaveOut(`its load balancer's ${key}`);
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
    };
  const [service] =
    Object.entries(project.enabled.services).find(([key, { container_name }]) =>
      [key, container_name].includes(url.hostname),
    ) ?? [];
  return { service, port: Number(url.port) || (scheme === 'https' ? 443 : 80), scheme, isSticky };
}

interface Reading {
  readonly input: ProxyInput;
  readonly config: TraefikConfig;
  readonly sources: readonly Source[];
  readonly hosts: readonly string[];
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
  const wanted = listOf(router.get('entrypoints')?.toLowerCase());
  const entries = entryPointsOf(input, config).filter(
    (one) => one.isPublic && (wanted.length === 0 || wanted.includes(one.name)),
  );
  if (entries.length === 0)
    return warn(
      'is not served, since the proxy does not publish its entry point as port 80 or 443 of all addresses. To publish the service, set x-skein.host',
    );
  const find = (reference: string): Settings => {
    const [middleware, provider] = reference.toLowerCase().split('@');
    const isInFile = provider === undefined ? source.key === undefined : provider === 'file';
    const candidates = sources.filter(({ key }) => (key === undefined) === isInFile);
    return new Map(
      candidates.flatMap(({ settings }) => [...below(settings, `http.middlewares.${middleware}`)]),
    );
  };
  const leaveOut = (what: string): void =>
    input.warn('proxy-setting', at, `is served without ${what}`);
  const backend = backendOf(input, source, router.get('service'), sources, leaveOut);
  const priority = Number(router.get('priority')) || rule.length;
  return entries.flatMap((entry) =>
    parseRule(rule).flatMap(({ condition, ...match }) => {
      // Of another project's proxy, only a router that names its entry point tells whether that has TLS.
      const tls =
        hasTls(router) || (entry.hasTls && (input.proxy !== undefined || wanted.length > 0));
      const closed = obstacleAt(reading, entry, router, tls);
      const plain: Route = {
        host: ANY_HOST,
        path: '/',
        match: 'prefix',
        ...match,
        tls,
        closed,
        isOnlyToHttps: entry.isOnlyToHttps,
      };
      const names = [...entry.middlewares, ...listOf(router.get('middlewares'))];
      const perHost =
        plain.host === ANY_HOST && hosts.length > 0
          ? hosts.map((host) => ({ ...plain, host }))
          : [plain];
      return perHost
        .flatMap((route) => applyMiddlewares(route, names, { input, find, hosts, leaveOut }))
        .flatMap((route): readonly ProxyRoute[] => {
          const result = {
            ...route,
            ...backend,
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
