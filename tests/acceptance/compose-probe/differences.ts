// What the probe sees otherwise under Skein than under Docker. docs/reference/compose-differences.md gives the reasons.

import { posix } from 'node:path';
import type { ComposeService } from '../../../cli/compose/project.ts';
import { objectName } from '../../../cli/compose/translate/names.ts';

/** The value of a key that a dump lacks. */
export const ABSENT = '(absent)';

export interface Difference {
  readonly service: string;
  readonly key: string;
  readonly docker: string;
  readonly skein: string;
}

/** What is known of the service that a `dns` or `request` key names. */
export interface Target {
  readonly isTask: boolean;
  readonly sharesNetwork: boolean;
  readonly isInHostNetwork: boolean;
}

/** A string must equal the whole text. */
export interface ListedDifference {
  readonly key: string | RegExp;
  readonly docker: string | RegExp;
  readonly skein: string | RegExp;
  /** The default is all services. */
  readonly appliesTo?: (service: ComposeService, difference: Difference, target: Target) => boolean;
  /** The words with which the guide lists it. */
  readonly listed: string;
  /** If it can do harm: what the deployment says about the service, after `Warning: [CODE] FILE:LINE:`. */
  readonly warning?: RegExp;
}

const VARIABLES = '`SKEIN_POD_IP` and `SKEIN_PORT_…` are set';
const HOSTS = "`/etc/hosts` has the service's own names";
const RESOLVER = "`/etc/resolv.conf` names the cluster's DNS server";
const TERMINATION_LOG = '`/dev/termination-log` exists';
const INIT = "With `init: true`, PID 1 is the pod's sandbox";

const UPLOAD = 'In a copy of a mounted folder or file';
const TMPFS = 'A `tmpfs` allows programs';
const NEW_VOLUME = 'Every user can write to a new volume';
const STOPPED_NAME = 'The name of a finished task may resolve';
const HOST_NETWORK = "A service in the host's network resolves";

const isOwnName = (definition: ComposeService, { service, key }: Difference): boolean =>
  [
    service,
    objectName(service),
    definition.container_name,
    definition.hostname,
    ...Object.values(definition.networks ?? {}).flatMap((network) => network?.aliases ?? []),
  ].includes(key.split(' ')[1]) ||
  key.endsWith(`-${service.toLowerCase()}-1`) ||
  [service, definition.container_name].some((name) =>
    key.startsWith(`hosts ${name?.toLowerCase()}.`),
  );

const mountsWritableBind = ({ volumes = [] }: ComposeService, { key }: Difference): boolean =>
  volumes.some(
    ({ type, target, read_only }) =>
      type === 'bind' && read_only !== true && key.endsWith(` ${target}`),
  );

const pathOf = ({ key }: Difference): string => key.slice(key.indexOf(' ') + 1);

const isInBind = ({ volumes = [] }: ComposeService, difference: Difference): boolean =>
  volumes.some(
    ({ type, target }) =>
      type === 'bind' && `${pathOf(difference)}/`.startsWith(posix.join(target, '/')),
  );

const isVolumeRoot = ({ volumes = [] }: ComposeService, difference: Difference): boolean =>
  volumes.some(({ target }) => posix.join(target, '/') === `${pathOf(difference)}/`);

const isSecretOrConfig = (
  { secrets = [], configs = [] }: ComposeService,
  difference: Difference,
): boolean =>
  [
    ...secrets.map(({ source, target = source }) => posix.resolve('/run/secrets', target)),
    ...configs.map(({ source, target = source }) => posix.resolve('/', target)),
  ].includes(pathOf(difference));

const hasMemoryLimit = ({ mem_limit, deploy }: ComposeService): boolean =>
  (mem_limit ?? deploy?.resources?.limits?.memory) !== undefined;

const isInHostNetwork = ({ network_mode }: ComposeService): boolean => network_mode === 'host';

const hasInit = ({ init }: ComposeService): boolean => init === true;

const READ_ONLY_FILE = {
  appliesTo: mountsWritableBind,
  listed: 'A mounted file is read-only',
  warning: /volumes\[\d+\] mounts a read-only copy of /,
};

export const DIFFERENCES: readonly ListedDifference[] = [
  { key: 'env SKEIN_POD_IP', docker: ABSENT, skein: /^(OWN_ADDRESS|MACHINE)$/, listed: VARIABLES },
  {
    key: /^env SKEIN_PORT_(MAIN|(TCP|UDP)_\d+)$/,
    docker: ABSENT,
    skein: /^\d+$/,
    listed: VARIABLES,
  },
  { key: /^hosts /, docker: ABSENT, skein: 'OWN_ADDRESS', appliesTo: isOwnName, listed: HOSTS },
  {
    key: /^hosts ip6-(mcastprefix|allnodes|allrouters)$/,
    docker: /^ff0[02]::[012]$/,
    skein: /^fe00::[012]$/,
    listed: "`/etc/hosts` has the kubelet's IPv6 multicast entries",
  },
  { key: 'resolv.conf nameserver', docker: '127.0.0.11', skein: 'OTHER_ADDRESS', listed: RESOLVER },
  {
    key: 'resolv.conf search',
    docker: ABSENT,
    skein: /^[\w-]+\.svc\.cluster\.local svc\.cluster\.local cluster\.local$/,
    listed: RESOLVER,
  },
  { key: 'resolv.conf options', docker: 'ndots:0', skein: 'ndots:5', listed: RESOLVER },
  {
    key: /^resolv\.conf (nameserver|options)$/,
    docker: /^(LAPTOP|\(absent\))$/,
    skein: /^(OTHER_ADDRESS|ndots:5)$/,
    appliesTo: isInHostNetwork,
    listed: HOST_NETWORK,
  },
  {
    key: /^(dns|request) /,
    docker: /^no (address|connection)$/,
    skein: /^(address|served by .*)$/,
    appliesTo: (service, _, target) => isInHostNetwork(service) || target.isInHostNetwork,
    listed: HOST_NETWORK,
  },
  {
    key: /^(dns|request) /,
    docker: 'no address',
    skein: /^(address|no connection)$/,
    appliesTo: (_service, _, { isTask }) => isTask,
    listed: STOPPED_NAME,
  },
  {
    key: /^(dns|request) /,
    docker: 'no address',
    skein: /^(address|no connection)$/,
    appliesTo: (_service, _, { sharesNetwork }) => !sharesNetwork,
    listed: "The names in the project's other networks resolve",
  },
  {
    key: 'sysctl net.ipv4.conf.all.route_localnet',
    docker: '0',
    skein: '1',
    listed: '`route_localnet` is on',
  },
  {
    key: 'process oom_score_adj',
    docker: '0',
    skein: /^(1000|\d{1,3})$/,
    listed: '`oom_score_adj` is up to 1000',
  },
  {
    key: /^(mount|writable) \/etc\/hosts$/,
    docker: /^(disk ro|no)$/,
    skein: /^(disk rw|yes)$/,
    appliesTo: ({ read_only }) => read_only === true,
    listed: '`/etc/hosts` is writable',
  },
  {
    key: /^mount /,
    docker: 'tmpfs rw,nosuid,nodev,noexec',
    skein: 'tmpfs rw,nosuid,nodev',
    listed: TMPFS,
  },
  {
    key: /^file /,
    docker: /^directory \d+:\d+ \d+$/,
    skein: 'directory 0:0 1777',
    listed: TMPFS,
    warning: /tmpfs.* (has options without effect|is not supported)/,
  },
  { key: /^size /, docker: /^\d+$/, skein: /^\d+$/, appliesTo: hasMemoryLimit, listed: TMPFS },
  {
    key: /^file /,
    docker: 'directory 0:0 755',
    skein: 'directory 0:0 777',
    appliesTo: isVolumeRoot,
    listed: NEW_VOLUME,
  },
  { key: /^writable /, docker: 'no', skein: 'yes', appliesTo: isVolumeRoot, listed: NEW_VOLUME },
  // The stand-in folders have these entries.
  ...(
    [
      [/^file .*\/link\.conf$/, 'symbolic link 0:0 777', 'regular file 0:0 644'],
      [/^content .*\/link\.conf$/, ABSENT, /^[\da-f]{8}$/],
      [/^file .*\/empty$/, 'directory 0:0 755', 'directory 0:0 777'],
      [/^mount .*\/empty$/, ABSENT, 'disk ro'],
      [/^file /, /^regular (empty )?file \d+:\d+ 664$/, /^regular (empty )?file 0:0 644$/],
      [/^file /, /^(regular file|directory) \d+:\d+ 775$/, /^(regular file|directory) 0:0 755$/],
      // The copy is in memory.
      [/^mount /, 'disk ro', 'tmpfs ro'],
      [/^size /, ABSENT, /^\d+$/],
    ] as const
  ).map(([key, docker, skein]) => ({ key, docker, skein, appliesTo: isInBind, listed: UPLOAD })),
  {
    key: /^file /,
    docker: /^regular file \d+:\d+ 6[04]0$/,
    skein: /^regular file \d+:0 600$/,
    appliesTo: isInBind,
    listed: "With a private file, the container's user does",
  },
  ...(
    [
      [/^mount /, ABSENT, /^(tmpfs|disk) ro$/],
      [/^mount /, 'disk ro', 'tmpfs ro'],
      [/^file /, /^regular file 0:0 6[46]4$/, 'regular file 0:0 444'],
      [/^size /, ABSENT, /^\d+$/],
      [/^writable /, 'yes', 'no'],
    ] as const
  ).map(([key, docker, skein]) => ({
    key,
    docker,
    skein,
    appliesTo: isSecretOrConfig,
    listed: 'A secret or config is a read-only mount in memory, with the mode 444',
  })),
  {
    key: 'network interfaces',
    docker: /^(eth\d\/1500 )+lo\/65536$/,
    skein: 'eth0/16000 lo/65536',
    listed: "A container has one network interface, with the cluster's MTU",
  },
  {
    key: 'sysctl net.ipv6.conf.all.disable_ipv6',
    docker: '1',
    skein: '0',
    listed: 'IPv6 is not disabled in a container',
  },
  { key: 'mount /dev/termination-log', docker: ABSENT, skein: 'disk rw', listed: TERMINATION_LOG },
  {
    key: 'file /dev/termination-log',
    docker: ABSENT,
    skein: 'regular empty file 0:0 666',
    listed: TERMINATION_LOG,
  },
  {
    key: 'mount /proc/interrupts',
    docker: ABSENT,
    skein: 'tmpfs rw,nosuid',
    listed: '`/proc/interrupts` is masked',
  },
  // The site's sandbox image runs `sleep`.
  { key: 'process 1', docker: 'docker-init', skein: 'sleep', appliesTo: hasInit, listed: INIT },
  {
    key: 'mount /sbin/docker-init',
    docker: 'disk ro',
    skein: ABSENT,
    appliesTo: hasInit,
    listed: INIT,
  },
  { key: /^mount /, docker: 'disk rw', skein: /^(disk|tmpfs) ro$/, ...READ_ONLY_FILE },
  { key: /^writable /, docker: 'yes', skein: 'no', ...READ_ONLY_FILE },
  {
    key: /^limit (open files|processes|locked memory)$/,
    docker: '8192 8192',
    skein: /^(\d+|unlimited) (\d+|unlimited)$/,
    listed: '`ulimits`',
    warning: /ulimits has no effect/,
  },
  {
    key: 'cgroup pids.max',
    docker: /^\d+$/,
    skein: 'max',
    listed: '`pids_limit`',
    warning: /pids_limit is not supported/,
  },
];
