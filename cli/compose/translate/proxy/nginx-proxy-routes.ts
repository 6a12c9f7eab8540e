// The routes that nginx-proxy would serve for a project, from variables such as VIRTUAL_HOST and from its files. Pure.

import { posix } from 'node:path';
import type { ComposeService, KeyPath } from '../../project.ts';
import { parseBackendScheme, type Route, type ProxyRoute } from '../route.ts';
import {
  isPublicWebPort,
  listOf,
  PRIVATE_RANGES,
  proxyFiles,
  withAllowList,
  withUsers,
} from './proxy-routes.ts';
import type { ProxyInput, TextFile } from './proxy-routes.ts';
import { z } from 'zod';
import { readYaml } from '../../../../runtime/index.ts';

/** The directives that neither refuse nor divert a request. Any other one closes the routes that it may concern. */
const HARMLESS_DIRECTIVE =
  /^(client_\w+|(large_client_header|proxy|fastcgi)_buffers|proxy_(\w+_timeout|buffer\w+|busy_buffers_size|request_buffering|max_temp_file_size|http_version|set_header|hide_header|redirect)|(send|keepalive)_\w+|gzip\w*|add_header|expires|charset|server_tokens|(access|error)_log|log_format|underscores_in_headers|real_ip_\w+|set_real_ip_from|server_names_hash_\w+|tcp_no\w+|sendfile|http2|ssl_(protocols|ciphers|session_\w+|prefer_server_ciphers))$/;
const LABEL_PREFIX = 'com.github.nginx-proxy.nginx-proxy.';
const HARMLESS_LABEL =
  /^(keepalive|loadbalance|http[23]\.enable|trust-default-cert|non-get-redirect|debug-endpoint)$/;

/** Files of a build context that nginx does not read as configuration. */
const OTHER_FILE =
  /htpasswd|(^|\/)(\.\w+|(Docker|Container)file[^/]*)$|\.(md|txt|sh|html|pem|crt|key)$/;

const directivesIn = ({ path, text }: TextFile): readonly string[] =>
  OTHER_FILE.test(path)
    ? []
    : text
        .replaceAll(/"[^"]*"|'[^']*'|#.*/g, '')
        .split(/[;{}]/)
        .flatMap((statement) => /\S+/.exec(statement)?.[0] ?? []);

/** Files of the proxy's image that decide how all routes are served. */
const MAIN_FILES = ['/app/nginx.tmpl', '/etc/nginx/nginx.conf'];
const INTERNAL_RANGES_FILE = '/etc/nginx/network_internal.conf';

const isAbout = (host: string, { path }: TextFile): boolean =>
  posix.basename(path) === host || posix.basename(path).startsWith(`${host}_`);

/** The files that may configure this host. What an image's own build adds is in its context. */
function snippetsOf(input: ProxyInput, host: string): readonly TextFile[] {
  const [perHost, general, proxying] = ['vhost.d', 'conf.d', 'proxy.conf'].map((name) => {
    // acme-companion and docker-gen share these folders as volumes, which start empty.
    const files = proxyFiles(input, `/etc/nginx/${name}`);
    return files === 'unknown' ? [] : files;
  });
  const context = input.proxy?.service.build?.context;
  const built =
    context === undefined || context === input.project.directory
      ? undefined
      : input.readPath(context);
  return [
    ...perHost!.filter((file) => isAbout(host, file) || isAbout('default', file)),
    // The proxy generates default.conf itself.
    ...general!.filter(({ path }) => posix.basename(path) !== 'default.conf'),
    ...proxying!,
    ...(built && 'files' in built ? built.files : []).map(({ path, bytes }) => ({
      path,
      text: Buffer.from(bytes).toString(),
    })),
  ];
}

/** Whether the project mounts a file of its own there. */
function isReplaced(input: ProxyInput, path: string): boolean {
  const files = proxyFiles(input, path);
  return files !== 'unknown' && files.length > 0;
}

function withProxyFiles(input: ProxyInput, route: Route, at: KeyPath): Route {
  const { host, allow } = route;
  const replaced = [...MAIN_FILES, ...(allow === undefined ? [] : [INTERNAL_RANGES_FILE])].find(
    (path) => isReplaced(input, path),
  );
  if (replaced !== undefined)
    return { ...route, closed: `the proxy's own ${replaced} may protect it` };
  const snippets = snippetsOf(input, host);
  const restricted = snippets.find(
    (file) => !directivesIn(file).every((name) => HARMLESS_DIRECTIVE.test(name)),
  );
  if (restricted !== undefined)
    return { ...route, closed: `the nginx directives in ${restricted.path} cannot be translated` };
  for (const { path } of snippets.filter((file) => directivesIn(file).length > 0))
    input.warn(
      'proxy-setting',
      at,
      `is served without the nginx directives in ${path}: x-skein has \`max_body\` and \`timeout\``,
    );
  if ([`${host}.ca.crt`, 'ca.crt'].some((name) => isReplaced(input, `/etc/nginx/certs/${name}`)))
    return { ...route, closed: 'it asks for client certificates' };
  const mounted = proxyFiles(input, '/etc/nginx/htpasswd');
  if (mounted === 'unknown')
    return { ...route, closed: "the proxy's passwords are in a folder that cannot be read here" };
  const built = snippets.filter(({ path }) => path.includes('htpasswd'));
  const [file, ...more] = [...mounted, ...built].filter(
    (one) => isAbout(host, one) || built.includes(one),
  );
  if (file === undefined) return route;
  if (more.length > 0 || posix.basename(file.path) !== host)
    return { ...route, closed: `the passwords in ${file.path} cannot be translated` };
  return withUsers(route, file.text.split('\n'));
}

/** One host and path, as the variables of a service or one entry of VIRTUAL_HOST_MULTIPORTS describe it. */
interface VirtualHost {
  readonly variable: string;
  readonly host: string;
  readonly path?: string | undefined;
  readonly port?: unknown;
  readonly proto?: string | undefined;
  readonly dest?: string | undefined;
  readonly closed?: string | undefined;
}

const multiports = z.record(
  z.string(),
  z
    .record(
      z.string(),
      z
        .looseObject({
          port: z.unknown().optional(),
          proto: z.string().optional(),
          dest: z.string().optional(),
        })
        .nullable(),
    )
    .nullable(),
);

/** With VIRTUAL_HOST_MULTIPORTS, the proxy ignores the other variables. Undefined if that one is invalid. */
function virtualHostsOf({ environment = {} }: ComposeService): readonly VirtualHost[] | undefined {
  const [many, hosts, path, port, proto, dest] = [
    'HOST_MULTIPORTS',
    'HOST',
    'PATH',
    'PORT',
    'PROTO',
    'DEST',
  ].map((name) => environment[`VIRTUAL_${name}`] || undefined);
  if (many === undefined)
    return listOf(hosts?.toLowerCase()).map((host) => ({
      variable: 'VIRTUAL_HOST',
      host,
      path,
      port,
      proto,
      dest,
    }));
  const documents = readYaml(many);
  const parsed = documents.ok ? multiports.safeParse(documents.value[0]).data : undefined;
  return (
    parsed &&
    Object.entries(parsed).flatMap(([host, paths]) =>
      (paths === null || Object.keys(paths).length === 0
        ? [['/', null] as const]
        : Object.entries(paths)
      ).map(([at, settings]) => {
        const unknown = Object.keys(settings ?? {}).find(
          (key) => !['port', 'proto', 'dest'].includes(key),
        );
        return {
          variable: 'VIRTUAL_HOST_MULTIPORTS',
          host: host.toLowerCase(),
          path: at,
          port: settings?.port,
          proto: settings?.proto,
          dest: settings?.dest,
          closed: unknown && `its setting ${unknown} is not known, and may protect it`,
        };
      }),
    )
  );
}

function routesOfService(
  input: ProxyInput,
  key: string,
  service: ComposeService,
): readonly ProxyRoute[] {
  const { environment = {}, labels = {} } = service;
  const variable = (name: string): string | undefined => environment[name] || undefined;
  const at = (name: string): readonly string[] => ['services', key, 'environment', name];
  const hosts = virtualHostsOf(service);
  if (hosts === undefined)
    input.warn(
      'not-served',
      at('VIRTUAL_HOST_MULTIPORTS'),
      'is not served: it must map hosts to paths, and those to their port',
    );
  const label = Object.keys(labels).find(
    (one) => one.startsWith(LABEL_PREFIX) && !HARMLESS_LABEL.test(one.slice(LABEL_PREFIX.length)),
  );
  const method = variable('HTTPS_METHOD') ?? input.proxy?.service.environment?.['HTTPS_METHOD'];
  const hasCertificate =
    ['LETSENCRYPT_HOST', 'ACME_HOST', 'CERT_NAME'].some(variable) ||
    input.proxy?.service.volumes?.some(
      ({ type, target }) => type === 'bind' && target.startsWith('/etc/nginx/certs'),
    ) === true;
  const isPublic = (name: string, usual: number): boolean =>
    isPublicWebPort(
      input,
      Number(variable(`EXTERNAL_${name}`) ?? input.proxy?.service.environment?.[name] ?? usual),
    );
  const tls = method !== 'nohttps' && isPublic('HTTPS_PORT', 443) && hasCertificate;
  // With a certificate, the proxy by default only redirects plain HTTP.
  const servesPlainHttp =
    isPublic('HTTP_PORT', 80) &&
    (!hasCertificate || method === 'nohttps' || method === 'noredirect');
  return (hosts ?? []).map(
    ({ variable: name, host, path = '/', port, proto = 'http', dest, closed }) => {
      const obstacle = [
        !tls && !servesPlainHttp && 'the proxy does not publish port 80 or 443 of all addresses',
        !['http', 'https'].includes(proto) && `the ingress does not speak ${proto}`,
        !/^\/\S*$/.test(path) && `its path ${path} is a pattern`,
        label !== undefined && `its label ${label} is not known, and may protect it`,
      ].find((text) => text !== false);
      const route: Route = {
        host,
        path: path.startsWith('/') ? path.split(/\s/)[0]! : '/',
        match: 'prefix',
        tls,
        closed: closed ?? obstacle,
        port: Number(port) || undefined,
        portChoice: 'only',
        scheme: parseBackendScheme(proto),
        rewrite: dest === '' ? undefined : dest?.replace(/\/?$/, '/'),
      };
      const limited =
        variable('NETWORK_ACCESS') === 'internal' ? withAllowList(route, PRIVATE_RANGES) : route;
      return {
        ...withProxyFiles(input, limited, at(name)),
        service: key,
        at: at(name),
        priority: path.length,
      };
    },
  );
}

export const nginxProxyRoutes = (input: ProxyInput): readonly ProxyRoute[] =>
  Object.entries(input.project.enabled.services).flatMap(([key, service]) =>
    routesOfService(input, key, service),
  );
