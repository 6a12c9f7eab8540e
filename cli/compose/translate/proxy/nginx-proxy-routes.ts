// The routes that nginx-proxy would serve for a project, from variables such as VIRTUAL_HOST and from its files. Pure.

import { posix } from 'node:path';
import type { ComposeService } from '../../project.ts';
import type { Route, ProxyRoute } from '../route.ts';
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

const isAbout = (host: string, { path }: TextFile): boolean =>
  posix.basename(path) === host || posix.basename(path).startsWith(`${host}_`);

/** The files that may configure this host. What an image's own build adds is in its context. */
function snippetsOf(input: ProxyInput, host: string): readonly TextFile[] {
  const [perHost, general] = ['/etc/nginx/vhost.d', '/etc/nginx/conf.d'].map((path) => {
    // acme-companion and docker-gen share these folders as volumes, which start empty.
    const files = proxyFiles(input, path);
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
    ...(built && 'files' in built ? built.files : []).map(({ path, bytes }) => ({
      path,
      text: Buffer.from(bytes).toString(),
    })),
  ];
}

function withProxyFiles(input: ProxyInput, route: Route): Route {
  const { host } = route;
  const snippets = snippetsOf(input, host);
  const restricted = snippets.find(({ text }) => RESTRICTION.test(text.replaceAll(/#.*/g, '')));
  if (restricted !== undefined)
    return { ...route, closed: `the nginx directives in ${restricted.path} cannot be translated` };
  const authorities = [`${host}.ca.crt`, 'ca.crt'].map((name) =>
    proxyFiles(input, `/etc/nginx/certs/${name}`),
  );
  if (authorities.some((files) => files !== 'unknown' && files.length > 0))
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
    input.warn(at('VIRTUAL_HOST_MULTIPORTS'), 'is not served: use VIRTUAL_HOST or x-skein.host');
  const hosts = listOf(variable('VIRTUAL_HOST')?.toLowerCase());
  const method = variable('HTTPS_METHOD') ?? input.proxy?.service.environment?.['HTTPS_METHOD'];
  const hasCertificate =
    ['LETSENCRYPT_HOST', 'ACME_HOST', 'CERT_NAME'].some(variable) ||
    input.proxy?.service.volumes?.some(
      ({ type, target }) => type === 'bind' && target.startsWith('/etc/nginx/certs'),
    ) === true;
  const tls = method !== 'nohttps' && isPublicWebPort(input, 443) && hasCertificate;
  const [path = '/', protocol = 'http'] = ['VIRTUAL_PATH', 'VIRTUAL_PROTO'].map(variable);
  const obstacle = [
    !tls &&
      !isPublicWebPort(input, 80) &&
      'the proxy does not publish port 80 or 443 of all addresses',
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
      isHttpsBackend: protocol === 'https',
      rewrite: variable('VIRTUAL_DEST')?.replace(/\/?$/, '/'),
    };
    const limited =
      variable('NETWORK_ACCESS') === 'internal' ? withAllowList(route, PRIVATE_RANGES) : route;
    return {
      ...withProxyFiles(input, limited),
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
