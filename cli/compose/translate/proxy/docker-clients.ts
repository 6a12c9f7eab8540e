// Finds the services that work through the Docker socket, and leaves out those whose job Skein does. Pure.

import type { ComposeModel, ComposeMount, ComposeProject, ComposeService } from '../../project.ts';
import { EXTENSION, extensionOf, mountSettingOf } from '../extension.ts';

export type ProxyKind = 'traefik' | 'nginx-proxy' | 'caddy';

export const REPLACE_LINE = `\`${EXTENSION}: { replace_proxy: true }\``;
const REPLACED = "Skein's ingress serves its routes";

/** By image: what takes the place of a service that looks after containers. */
const CARETAKERS: readonly (readonly [RegExp, string])[] = [
  [
    /\b(watchtower|ouroboros|diun|whats-up-docker|wud)\b/,
    'to update images, run `skein compose pull` and deploy',
  ],
  [/\b(autoheal|deunhealth)\b/, 'an unhealthy container gets no requests, but is not restarted'],
];
const PROXY_COMPANION =
  /acme-companion|nginx-proxy-companion|docker-gen|socket-proxy|certs?-dumper/;
const NGINX_MARK =
  /^com\.github\.(nginx-proxy\.nginx|jrcs\.letsencrypt_nginx_proxy_companion\.nginx_proxy)$/;

export const isDockerSocket = ({ type, source = '' }: ComposeMount): boolean =>
  type === 'bind' && /\/(docker|podman)\.sock$/.test(source);

const repositoryOf = ({ image = '' }: ComposeService): string => image.replace(/(:[^/]*|@.*)$/, '');

export function proxyKindOf(service: ComposeService): ProxyKind | undefined {
  const repository = repositoryOf(service);
  const socket = service.volumes?.find(isDockerSocket);
  if (PROXY_COMPANION.test(repository)) return undefined;
  if (/(^|\/)traefik$/.test(repository)) return 'traefik';
  if (service.command?.some((word) => /^--providers\.(docker|swarm)/i.test(word))) return 'traefik';
  if (repository.endsWith('caddy-docker-proxy') || service.command?.includes('docker-proxy'))
    return 'caddy';
  const isNginx =
    /(^|\/)nginx-proxy$/.test(repository) ||
    socket?.target === '/tmp/docker.sock' ||
    Object.keys(service.labels ?? {}).some((label) => NGINX_MARK.test(label));
  return isNginx ? 'nginx-proxy' : undefined;
}

/** A socket that `x-skein.mounts` takes from a machine does not count: the user has asked for that service. */
function needsEngine(service: ComposeService): boolean {
  const extension = extensionOf('service', service, () => undefined);
  return (service.volumes ?? []).some(
    (mount) => isDockerSocket(mount) && mountSettingOf(extension, mount.target) === undefined,
  );
}

export const replacesProxy = (model: ComposeModel): boolean =>
  extensionOf('project', model, () => undefined).replace_proxy === true;

const isCompanion = (service: ComposeService): boolean =>
  PROXY_COMPANION.test(repositoryOf(service));

/** The proxies that cannot run, or that the user has replaced. */
export function replacedProxies({ enabled }: ComposeProject): readonly string[] {
  const { services } = enabled;
  const isReplaced =
    replacesProxy(enabled) ||
    Object.values(services).some((one) => isCompanion(one) && needsEngine(one));
  return Object.keys(services).filter(
    (key) =>
      proxyKindOf(services[key]!) !== undefined && (isReplaced || needsEngine(services[key]!)),
  );
}

function reasonsOf(project: ComposeProject): Readonly<Record<string, string>> {
  const { enabled } = project;
  const proxies = replacedProxies(project);
  const reasonOf = (key: string, service: ComposeService): string | undefined => {
    if (proxies.includes(key)) return REPLACED;
    if (isCompanion(service) && proxies.length > 0) return 'it only helps the proxy';
    const [, instead] = CARETAKERS.find(([image]) => image.test(repositoryOf(service))) ?? [];
    const isUseless = needsEngine(service) || replacesProxy(enabled);
    return instead !== undefined && isUseless ? `it needs Docker; ${instead}` : undefined;
  };
  return Object.fromEntries(
    Object.entries(enabled.services).flatMap(([key, service]) => {
      const reason = reasonOf(key, service);
      return reason === undefined ? [] : [[key, reason]];
    }),
  );
}

/** The project without those services, the dependencies on them, and the volumes that only they mount. */
export function withoutDockerClients(project: ComposeProject): ComposeProject {
  const leftOut = project.leftOut === undefined ? reasonsOf(project) : {};
  if (Object.keys(leftOut).length === 0) return project;
  const remaining = <T>(
    entries: Readonly<Record<string, T>> = {},
  ): readonly (readonly [string, T])[] =>
    Object.entries(entries).filter(([key]) => !Object.hasOwn(leftOut, key));
  const services = remaining(project.model.services).map(
    ([key, service]) =>
      [key, { ...service, depends_on: Object.fromEntries(remaining(service.depends_on)) }] as const,
  );
  const volumes = Object.entries(project.model.volumes ?? {}).filter(([name]) =>
    services.some(([, service]) => service.volumes?.some(({ source }) => source === name)),
  );
  const model = {
    ...project.model,
    services: Object.fromEntries(services),
    volumes: Object.fromEntries(volumes),
  };
  return { ...project, model, leftOut };
}

/** What to do about a service that mounts the socket and that Skein does not replace. */
export function socketAdvice(service: ComposeService): string {
  const remedy = /\b(ofelia|chadburn|cronjob)\b/.test(repositoryOf(service))
    ? 'Remove the service, and write its tasks as top-level `jobs`'
    : 'Remove the mount if the service works without it, or else the service: `skein dashboard` shows containers, logs and metrics';
  return `no Docker engine knows the containers of a cluster. ${remedy}`;
}
