// The settings of Traefik that are translated, or that cannot keep a visitor out. Any other one closes its routes. Pure.

import { below, namesIn, STATIC_SECTIONS, type Settings } from './traefik-config.ts';

const oneOf = (...patterns: readonly string[]): RegExp => new RegExp(`^(${patterns.join('|')})$`);
/** The key, and everything below it. */
const tree = (keys: string): string => String.raw`(${keys.replaceAll(' ', '|')})([.[].*)?`;

const TLS = String.raw`tls(\.(certresolver|options|${tree('domains')}))?`;

const ROUTER = oneOf(
  'rule|rulesyntax|entrypoints|middlewares|service|priority|parentrefs',
  TLS,
  tree('observability'),
);

const SERVICE = oneOf(
  'middlewares',
  String.raw`loadbalancer\.(passhostheader|serverstransport|strategy)`,
  String.raw`loadbalancer\.(server|servers\.\d+)\.(port|scheme|url|weight)`,
  String.raw`loadbalancer\.${tree('sticky healthcheck passivehealthcheck responseforwarding')}`,
  // A router to such a service is not served.
  tree('weighted mirroring failover highestrandomweight'),
);

const ENTRY_POINT = oneOf(
  'address|asdefault|reuseport|allowacmebypass',
  tree('transport forwardedheaders proxyprotocol http2 http3 udp observability'),
  String.raw`http\.(middlewares|maxheaderbytes|encodequerysemicolons|sanitizepath|${TLS}|${tree('redirections')})`,
);

/** Another provider may have a router that comes first. */
const PROVIDERS: readonly string[] = ['docker', 'swarm', 'file', 'providersthrottleduration'];

/** By type. A router with a middleware of any other type is closed. */
const MIDDLEWARE_OPTIONS: Readonly<Record<string, RegExp>> = {
  addprefix: oneOf('prefix'),
  basicauth: oneOf('users|usersfile|realm|removeheader|headerfield'),
  buffering: oneOf('(max|mem)(request|response)bodybytes|retryexpression'),
  chain: oneOf('middlewares'),
  ipallowlist: oneOf('sourcerange|rejectstatuscode', tree('ipstrategy')),
  ipwhitelist: oneOf('sourcerange', tree('ipstrategy')),
  ratelimit: oneOf('average|burst|period', tree('sourcecriterion redis')),
  redirectregex: oneOf('regex|replacement|permanent'),
  redirectscheme: oneOf('scheme|port|permanent'),
  stripprefix: oneOf('prefixes|forceslash'),
};

const MIDDLEWARE_TYPES: readonly string[] = [
  ...Object.keys(MIDDLEWARE_OPTIONS),
  ...'circuitbreaker compress contenttype digestauth encodedcharacters errors forwardauth grpcweb headers inflightreq passtlsclientcert plugin replacepath replacepathregex retry stripprefixregex'.split(
    ' ',
  ),
];

function isKnownMiddleware(key: string): boolean {
  const [type = '', ...option] = key.split('.');
  if (!MIDDLEWARE_TYPES.includes(type)) return false;
  return (
    !Object.hasOwn(MIDDLEWARE_OPTIONS, type) || MIDDLEWARE_OPTIONS[type]!.test(option.join('.'))
  );
}

function isKnownHttpKey(key: string): boolean {
  const [section, , ...rest] = key.split('.');
  const own = rest.join('.');
  // An empty section of a file.
  if (own === '') return true;
  if (section === 'routers') return ROUTER.test(own);
  if (section === 'services') return SERVICE.test(own);
  return section === 'middlewares' ? isKnownMiddleware(own) : section === 'serverstransports';
}

/** For the labels of a container, or the files. Traefik drops all their routers if it does not know one key. */
export function unknownDynamicKey(settings: Settings): string | undefined {
  const key = [...below(settings, 'http').keys()].find((one) => !isKnownHttpKey(one));
  return key && `http.${key}`;
}

export function unknownEntryPointKey(entryPoint: Settings): string | undefined {
  const isAllowance = (key: string): boolean =>
    key.startsWith('http.encodedcharacters.allow') && entryPoint.get(key) === 'true';
  return [...entryPoint.keys()].find((key) => !ENTRY_POINT.test(key) && !isAllowance(key));
}

export function unknownStaticKey(settings: Settings): string | undefined {
  const provider = namesIn(below(settings, 'providers')).find((name) => !PROVIDERS.includes(name));
  return (
    namesIn(settings).find((name) => name !== '' && !STATIC_SECTIONS.includes(name)) ??
    (provider && `providers.${provider}`)
  );
}
