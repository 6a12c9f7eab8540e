// Translates how a Compose service is reached: its names inside the project, and its published ports.

import type { ServicePort } from 'kubernetes-types/core/v1.d.ts';
import {
  HOLD_SECONDS,
  isValidAlias,
  RESTART_WITH,
  SHARED_NETWORKS,
  STOPS_BEFORE,
} from '../../../actors/index.ts';
import type { ComposePort, ComposeService } from '../project.ts';
import type { KubeObject, ServiceContext } from './context.ts';
import { EXTENSION } from './extension.ts';
import { compact, isServiceName, metadataOf, objectName, selectorOf } from './names.ts';
import {
  DATABASE_PORTS,
  declaredPorts,
  MAIN_PORT,
  mainPortOf,
  NOT_HTTP,
  passthroughPortsOf,
  isNotHttp,
} from './ports.ts';
import { sharedNetworksOf } from './shared-networks.ts';

/** SMTP and DNS, whose servers commonly relay for private addresses. */
const TRUSTS_ADDRESSES = new Set([25, 53]);

const NAMED_REPLICAS_LIMIT = 20;

export const fullHostName = ({ hostname, domainname }: ComposeService): readonly string[] =>
  hostname && domainname ? [`${hostname}.${domainname}`.toLowerCase()] : [];

/** The other names that Compose gives a service, in lower case. */
export function aliasesOf({ key, name, service, project }: ServiceContext): readonly string[] {
  const { services } = project.model;
  const linked = Object.values(services)
    .flatMap(({ links = [] }) => links.map((link) => link.split(':')))
    .flatMap(([target, alias]) => (target === key ? (alias ?? []) : []));
  const declared = Object.values(service.networks ?? {}).flatMap((one) => one?.aliases ?? []);
  const all = [
    key,
    service.container_name ?? key,
    service.hostname ?? key,
    ...fullHostName(service),
    ...declared,
    ...linked,
  ];
  return [...new Set(all.map((alias) => alias.toLowerCase()))].filter((alias) => alias !== name);
}

/** The names that Docker generates, and some projects use: that of the first container, and SERVICE.NETWORK. */
export function generatedNames({
  project: { model },
  key,
  service,
}: ServiceContext): readonly string[] {
  const inNetworks = Object.keys(service.networks ?? {})
    .flatMap((network) => model.networks?.[network]?.name ?? [])
    .flatMap((network) => [key, service.container_name ?? key].map((name) => `${name}.${network}`));
  const names = [`${model.name}-${key}-1`, ...inNetworks].map((name) => name.toLowerCase());
  return [...new Set(names)].filter(isValidAlias);
}

/** Docker also has a name for each further replica, and each name of a container with its network. */
function rareNames(context: ServiceContext): readonly string[] {
  const {
    project: { model },
    key,
    service,
  } = context;
  const count = Math.min(service.deploy?.replicas ?? service.scale ?? 1, NAMED_REPLICAS_LIMIT);
  const replicas = Array.from({ length: count }, (_, index) => `${model.name}-${key}-${index + 1}`);
  const inNetworks = Object.entries(service.networks ?? {}).flatMap(([network, settings]) =>
    [...replicas.slice(0, 1), ...(settings?.aliases ?? [])].map(
      (name) => `${name}.${model.networks?.[network]?.name ?? network}`,
    ),
  );
  return [...replicas, ...inNetworks].map((name) => name.toLowerCase()).filter(isValidAlias);
}

/** The names of all services that this one depends on, also through others. */
function allDependencies({ project, key }: ServiceContext): readonly string[] {
  const keys = new Set([key]);
  for (const one of keys)
    for (const other of Object.keys(project.enabled.services[one]?.depends_on ?? {}))
      keys.add(other);
  return [...keys].slice(1).map(objectName);
}

/** As under Docker, health does not decide whether a service is reachable, as long as no replica is healthy. */
const UNREADY_FALLBACK = { 'skein.dev/unready-fallback': 'true' } as const;

/** The pods of `compose run` lack the label `app`. */
const podSelector = ({ project, name }: ServiceContext): Record<string, string> => ({
  ...selectorOf(project.model.name, name),
  app: name,
});

/** The service's names also resolve in the other projects of these networks. */
function sharedNetworksAnnotation(context: ServiceContext): Record<string, string> {
  const networks = sharedNetworksOf(context);
  return networks.length === 0 ? {} : { [SHARED_NETWORKS]: networks.join() };
}

const serviceObject = (
  context: ServiceContext,
  name: string,
  spec: Readonly<Record<string, unknown>>,
): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: metadataOf(context, name),
  spec,
});

/**
 * A headless Service is reachable on any port in every Kubernetes cluster. The virtual IP also keeps clients working
 * that resolve the name only once.
 */
export function internalServices(
  context: ServiceContext,
  aliases: readonly string[],
): readonly KubeObject[] {
  const { name, namespace, service } = context;
  const ports = declaredPorts(context).map((one) => ({ ...one, targetPort: one.name }));
  const selector = podSelector(context);
  const own = serviceObject(context, name, compact({ clusterIP: 'None', selector, ports }));
  const further = [
    ...new Set([
      ...aliases.filter((alias) => !isServiceName(alias)),
      ...generatedNames(context),
      ...rareNames(context),
    ]),
  ];
  for (const [network, settings] of Object.entries(service.networks ?? {}))
    if (settings?.['use_service_name_alias'] === false)
      context.warn(
        'no-effect',
        ['networks', network, 'use_service_name_alias'],
        "has no effect: the service's name resolves",
      );
  const restartsWith = Object.entries(service.depends_on ?? {}).flatMap(([key, { restart }]) =>
    restart === true ? objectName(key) : [],
  );
  const annotations = compact<Record<string, string>>({
    ...UNREADY_FALLBACK,
    'skein.dev/virtual-ip': service.deploy?.endpoint_mode === 'dnsrr' ? undefined : 'true',
    'skein.dev/dns-aliases': further.join() || undefined,
    ...sharedNetworksAnnotation(context),
    [RESTART_WITH]: restartsWith.join() || undefined,
    [STOPS_BEFORE]: allDependencies(context).join() || undefined,
    [HOLD_SECONDS]: context.extension.hold?.toString(),
  });
  const externalName = `${name}.${namespace}.svc.cluster.local`;
  return [
    { ...own, metadata: compact({ ...own.metadata, annotations }) },
    ...aliases
      .filter(isServiceName)
      .map((alias) => serviceObject(context, alias, { type: 'ExternalName', externalName }))
      .map((alias) => ({
        ...alias,
        metadata: compact({ ...alias.metadata, annotations: sharedNetworksAnnotation(context) }),
      })),
  ];
}

const isLoopback = (address = ''): boolean => address.startsWith('127.') || address === '::1';
export const isAnyAddress = (address = ''): boolean => ['', '0.0.0.0', '::'].includes(address);

/** The Ingress takes the place of a published main port, which would bypass TLS. */
function isBehindIngress(context: ServiceContext, { target, protocol }: ComposePort): boolean {
  const { host, tls } = context.extension;
  if (host === undefined) return false;
  // That includes the UDP port of HTTP/3, which only one service of a cluster could have.
  if (tls === 'passthrough') return Object.values(passthroughPortsOf(context)).includes(target);
  return protocol === 'tcp' && target === mainPortOf(context);
}

/** The ports that anyone may reach through a Service. */
export const publishedPorts = (context: ServiceContext): readonly ComposePort[] =>
  (context.service.ports ?? []).filter(
    (port) => isAnyAddress(port.host_ip) && !isBehindIngress(context, port),
  );

/** Under Docker, a service in the host's network reaches a port that another publishes on the loopback address. */
function hostNetworkAdvice({ key, project }: ServiceContext, port: ComposePort): string {
  const clients = Object.entries(project.model.services)
    .filter(([other, { network_mode }]) => other !== key && network_mode === 'host')
    .map(([other]) => other);
  if (clients.length === 0 || port.published === undefined) return '';
  return `. ${clients.join(', ')} cannot reach it at localhost:${port.published}, and must use ${key}:${port.target}`;
}

function reportBoundPorts(context: ServiceContext): void {
  for (const [index, port] of (context.service.ports ?? []).entries()) {
    if (isAnyAddress(port.host_ip) || isBehindIngress(context, port)) continue;
    const forward = `skein port-forward -n ${context.namespace} deploy/${context.name} ${port.target}`;
    const isWeb = !isNotHttp(port) && !DATABASE_PORTS.has(port.target);
    const route = `in place of a reverse proxy, set ${EXTENSION}.host, with \`port: ${port.target}\`; or `;
    const advice = isLoopback(port.host_ip)
      ? `${isWeb ? route : ''}reach it with \`${forward}\`${hostNetworkAdvice(context, port)}`
      : 'remove the address to publish it on all machines';
    context.warn(
      'not-published',
      ['ports', index],
      `is bound to ${port.host_ip}, so it is not published: ${advice}`,
    );
  }
}

function servicePortOf(context: ServiceContext, given: ComposePort): ServicePort {
  const { target, published, app_protocol: appProtocol } = given;
  const protocol = given.protocol.toUpperCase();
  // Of a range, Docker takes any free port.
  const port = Number.parseInt(published ?? '', 10) || target;
  const guessed = [443, 8443].includes(target) ? 'https' : NOT_HTTP.has(target) ? 'tcp' : 'http';
  const declared = declaredPorts(context).find(
    (one) => one.port === target && one.protocol === protocol,
  );
  return compact<ServicePort>({
    name: `${protocol === 'TCP' ? guessed : given.protocol}-${port}`,
    port,
    protocol,
    targetPort: declared?.name === MAIN_PORT ? MAIN_PORT : target,
    appProtocol,
  });
}

/** Ports without a published number get node ports, as Docker gives them random ports. */
function publishingServices(context: ServiceContext): readonly KubeObject[] {
  const selector = podSelector(context);
  const policy =
    context.extension.client_address === true ? { externalTrafficPolicy: 'Local' } : {};
  const typeOf = ({ published }: ComposePort): string =>
    Number.parseInt(published ?? '', 10) > 0 ? 'LoadBalancer' : 'NodePort';
  return (
    [
      ['LoadBalancer', 'published'],
      ['NodePort', 'node-ports'],
    ] as const
  ).flatMap(([type, suffix]) => {
    const all = publishedPorts(context)
      .filter((port) => typeOf(port) === type)
      .map((port) => servicePortOf(context, port));
    // A file may bind one port for IPv4 and for IPv6.
    const ports = [...new Map(all.map((port) => [port.name, port])).values()];
    if (ports.length === 0) return [];
    const object = serviceObject(context, `${context.name}-${suffix}`, {
      type,
      selector,
      ports,
      ...policy,
    });
    return [{ ...object, metadata: { ...object.metadata, annotations: UNREADY_FALLBACK } }];
  });
}

/** What anyone can do with a published port that the user may not expect. */
function reportPublicPorts(context: ServiceContext): void {
  const published = publishedPorts(context);
  for (const [index, port] of (context.service.ports ?? []).entries()) {
    if (!published.includes(port)) continue;
    if (DATABASE_PORTS.has(port.target) && context.extension.public !== true)
      context.error(
        ['ports', index],
        `would open port ${port.target}, that of a database, to anyone who can reach a machine. Remove it: other services need no published port, and \`skein port-forward\` reaches it from your computer. To publish it, give the service \`${EXTENSION}: { public: true }\``,
      );
    if (TRUSTS_ADDRESSES.has(port.target) && context.extension.client_address === undefined)
      context.error(
        ['ports', index],
        `would show some clients with a private address, for which a mail or DNS server may relay. Give the service \`${EXTENSION}: { client_address: true }\`, and point the DNS name at its machine; or \`false\`, if it trusts no address`,
      );
  }
}

/** The Services that publish the service's ports. */
export function publishingOf(context: ServiceContext): readonly KubeObject[] {
  reportBoundPorts(context);
  reportPublicPorts(context);
  return publishingServices(context);
}
