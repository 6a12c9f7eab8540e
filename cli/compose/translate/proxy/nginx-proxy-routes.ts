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

/** Directives that refuse or divert requests. */
const RESTRICTION =
  /(?:^|[;{])\s*(deny|auth_basic|auth_request|return|rewrite|internal|limit_except|limit_req|limit_conn|ssl_verify_client|include)\b/m;

const DIRECTIVE = /^\s*[a-z_]+\s[^#\n]*;/m;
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
  const restricted = snippets.find(({ text }) => RESTRICTION.test(text.replaceAll(/#.*/g, '')));
  if (restricted !== undefined)
    return { ...route, closed: `the nginx directives in ${restricted.path} cannot be translated` };
  for (const { path } of snippets.filter(({ text }) => DIRECTIVE.test(text)))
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

function routesOfService(
  input: ProxyInput,
  key: string,
  { environment = {} }: ComposeService,
): readonly ProxyRoute[] {
  const variable = (name: string): string | undefined => environment[name] || undefined;
  const at = (name: string): readonly string[] => ['services', key, 'environment', name];
  if (variable('VIRTUAL_HOST_MULTIPORTS') !== undefined)
    input.warn(
      'not-served',
      at('VIRTUAL_HOST_MULTIPORTS'),
      'is not served: use VIRTUAL_HOST or x-skein.host',
    );
  const hosts = listOf(variable('VIRTUAL_HOST')?.toLowerCase());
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
  const [path = '/', protocol = 'http'] = ['VIRTUAL_PATH', 'VIRTUAL_PROTO'].map(variable);
  const obstacle = [
    !tls && !servesPlainHttp && 'the proxy does not publish port 80 or 443 of all addresses',
    !['http', 'https'].includes(protocol) && `the ingress does not speak ${protocol}`,
    !/^\/\S*$/.test(path) && `its path ${path} is a pattern`,
  ].find((text) => text !== false);
  return hosts.map((host) => {
    const route: Route = {
      host,
      path: path.startsWith('/') ? path.split(/\s/)[0]! : '/',
      match: 'prefix',
      tls,
      closed: obstacle,
      port: Number(variable('VIRTUAL_PORT')) || undefined,
      scheme: parseBackendScheme(protocol),
      rewrite: variable('VIRTUAL_DEST')?.replace(/\/?$/, '/'),
    };
    const limited =
      variable('NETWORK_ACCESS') === 'internal' ? withAllowList(route, PRIVATE_RANGES) : route;
    return {
      ...withProxyFiles(input, limited, at('VIRTUAL_HOST')),
      service: key,
      at: at('VIRTUAL_HOST'),
      priority: path.length,
    };
  });
}

export const nginxProxyRoutes = (input: ProxyInput): readonly ProxyRoute[] =>
  Object.entries(input.project.enabled.services).flatMap(([key, service]) =>
    routesOfService(input, key, service),
  );
