// Translates the settings of a Compose service that apply to a whole pod: name resolution, namespaces and placement.

import { isIP } from 'node:net';
import type { NodeSelectorRequirement, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { accountId } from './container.ts';
import type { ServiceContext } from './context.ts';
import { secondsOf } from './health.ts';
import { compact, objectName } from './names.ts';

/** The default of Docker. */
const GRACE_SECONDS = 10;

/** Under Docker, a user other than root may listen on port 80, and may ping. */
const DEFAULT_SYSCTLS = {
  'net.ipv4.ip_unprivileged_port_start': '0',
  'net.ipv4.ping_group_range': '0 2147483647',
} as const;

const SUBDOMAIN = /^(?=.{1,64}$)[a-z\d]([-a-z\d]*[a-z\d])?(\.[a-z\d]([-a-z\d]*[a-z\d])?)*$/;

const NODE_LABELS: Readonly<Record<string, string>> = {
  'node.hostname': 'kubernetes.io/hostname',
  'node.platform.os': 'kubernetes.io/os',
  'node.platform.arch': 'kubernetes.io/arch',
};
const ARCHITECTURES: Readonly<Record<string, string>> = { x86_64: 'amd64', aarch64: 'arm64' };

function fileRequirements({
  service,
  extension,
  error,
  warn,
}: ServiceContext): NodeSelectorRequirement[] {
  const [os = 'linux', architecture] = service.platform?.split('/') ?? [];
  if (os !== 'linux')
    error(['platform'], `is ${service.platform}, but the machines run Linux containers`);
  const constraints = service.deploy?.placement?.constraints ?? [];
  const all = [
    ...constraints,
    ...(architecture ? [`node.platform.arch==${architecture}`] : []),
    ...(extension.machine === undefined ? [] : [`node.hostname==${extension.machine}`]),
  ];
  return all.flatMap((constraint, index) => {
    const at = ['deploy', 'placement', 'constraints', index];
    const [, subject = '', sign, value = ''] =
      /^\s*(\S+?)\s*(==|!=)\s*(.+?)\s*$/.exec(constraint) ?? [];
    const key = Object.hasOwn(NODE_LABELS, subject)
      ? NODE_LABELS[subject]
      : /^node\.labels\.(.+)/.exec(subject)?.[1];
    if (subject === 'node.role') warn('no-effect', at, 'has no effect: machines have no roles');
    else if (key === undefined)
      error(
        at,
        `${JSON.stringify(constraint)} is not supported: compare node.hostname, node.labels.NAME or node.platform.arch`,
      );
    if (key === undefined) return [];
    const wanted = subject === 'node.platform.arch' ? (ARCHITECTURES[value] ?? value) : value;
    return [{ key, operator: sign === '==' ? 'In' : 'NotIn', values: [wanted] }];
  });
}

function nodeRequirements(context: ServiceContext): NodeSelectorRequirement[] {
  const { architectures } = context.images.get(context.key) ?? {};
  const ofImage = architectures && {
    key: 'kubernetes.io/arch',
    operator: 'In',
    values: [...architectures],
  };
  return [...fileRequirements(context), ...(ofImage === undefined ? [] : [ofImage])];
}

/** `hostname` takes only one label of a name. */
function hostNameOf({ service, warn }: ServiceContext): Partial<PodSpec> {
  const { hostname: given, domainname, network_mode: mode } = service;
  if (domainname && !given) warn('no-effect', ['domainname'], 'has no effect without `hostname`');
  if (!given) return {};
  const hostname = objectName(given.split('.')[0]!);
  const whole = given.toLowerCase();
  const isWhole = whole !== hostname && SUBDOMAIN.test(whole) && mode !== 'host';
  if (mode === 'host')
    warn(
      'no-effect',
      ['hostname'],
      "has no effect: in the host's network, the service has the machine's name",
    );
  else if (!SUBDOMAIN.test(whole))
    warn(
      'name-changed',
      ['hostname'],
      `becomes ${hostname}: a host name has up to 64 letters, digits, dots and "-"`,
    );
  return { hostname, ...(isWhole && { hostnameOverride: whole }) };
}

function nameResolution(context: ServiceContext): Partial<PodSpec> {
  const { service, warn, error } = context;
  const hosts = new Map<string, string[]>();
  for (const [index, entry] of (service.extra_hosts ?? []).entries()) {
    const [, host = '', ip = ''] = /^([^=:]+)[=:]\[?(.*?)\]?$/.exec(entry) ?? [];
    if (isIP(ip) !== 0) hosts.set(ip, [...(hosts.get(ip) ?? []), host]);
    else
      error(
        ['extra_hosts', index],
        `maps ${host} to ${ip}, but a pod may run on any machine: give an IP address, or remove the line if nothing uses that name`,
      );
  }
  if (service.dns?.length)
    warn(
      'no-effect',
      ['dns'],
      'has no effect: `skein dns --forward` sets the DNS servers of all pods',
    );
  const options = (service.dns_opt ?? []).map((option) => {
    const [name = '', value] = option.split(':');
    return compact<{ name: string; value?: string }>({ name, value });
  });
  return compact<Partial<PodSpec>>({
    ...hostNameOf(context),
    hostAliases: [...hosts].map(([ip, hostnames]) => ({ ip, hostnames })),
    dnsConfig: compact({ searches: service.dns_search?.slice(), options }),
  });
}

const OWN_NAMESPACES = {
  network_mode: /^(none|bridge|default)$/,
  pid: /^$/,
  ipc: /^(private|shareable)$/,
} as const;

/** Whether the service shares this Linux namespace with its machine. */
function isHosts(
  { service, error }: ServiceContext,
  key: keyof typeof OWN_NAMESPACES,
): true | undefined {
  const mode = service[key];
  if (mode === 'host') return true;
  if (mode && !OWN_NAMESPACES[key].test(mode))
    error(
      [key],
      `${JSON.stringify(mode)} is not supported: each service has its own pod, so write Kubernetes manifests to share one`,
    );
  return undefined;
}

const groupsOf = (context: ServiceContext): number[] =>
  (context.service.group_add ?? []).flatMap(
    (group, index) => accountId(context, 'group', group, ['group_add', index]) ?? [],
  );

/** The pod's spec without its containers and volumes. */
export function podSettingsOf(context: ServiceContext): Partial<PodSpec> {
  const { service, extension } = context;
  const hostNetwork = isHosts(context, 'network_mode');
  const hostPID = isHosts(context, 'pid');
  const matchExpressions = nodeRequirements(context);
  const required = { nodeSelectorTerms: [{ matchExpressions }] };
  const sysctls = {
    ...(!hostNetwork && DEFAULT_SYSCTLS),
    ...service.sysctls,
  };
  const { stop_grace_period: grace } = service;
  const pullSecret = extension.pull_secret ?? context.images.get(context.key)?.pullSecret;
  return compact<Partial<PodSpec>>({
    // Variables such as REDIS_PORT=tcp://… would confuse programs, and the token would be mounted inside /run/secrets.
    enableServiceLinks: false,
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: grace === undefined ? GRACE_SECONDS : (secondsOf(grace) ?? 0),
    ...nameResolution(context),
    hostNetwork,
    dnsPolicy: hostNetwork && 'ClusterFirstWithHostNet',
    hostPID,
    hostIPC: isHosts(context, 'ipc'),
    // The sandbox's process then has PID 1, and reaps zombies as an init would.
    shareProcessNamespace: (service.init === true && !hostPID) || undefined,
    securityContext: compact({
      supplementalGroups: groupsOf(context),
      sysctls: Object.entries(sysctls).map(([name, value]) => ({ name, value })),
    }),
    imagePullSecrets: pullSecret === undefined ? [] : [{ name: pullSecret }],
    affinity:
      matchExpressions.length === 0
        ? undefined
        : { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } },
  });
}
