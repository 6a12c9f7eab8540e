// What the probe sees otherwise under Skein than under Docker. docs/guides/compose-differences.md gives the reasons.

import type { ComposeService } from '../../../cli/compose/project.ts';

/** The value of a key that a dump lacks. */
export const ABSENT = '(absent)';

export interface Difference {
  readonly service: string;
  readonly key: string;
  readonly docker: string;
  readonly skein: string;
}

/** A string must equal the whole text. */
export interface ListedDifference {
  readonly key: string | RegExp;
  readonly docker: string | RegExp;
  readonly skein: string | RegExp;
  /** The default is all services. */
  readonly appliesTo?: (service: ComposeService, difference: Difference) => boolean;
  /** The words with which the guide lists it. */
  readonly listed: string;
  /** If it can do harm: what the deployment says about the service, after `Warning: FILE:LINE:`. */
  readonly warning?: RegExp;
}

const VARIABLES = '`SKEIN_POD_IP` and `SKEIN_PORT_…` are set';
const HOSTS = "`/etc/hosts` has the service's own names";
const RESOLVER = "`/etc/resolv.conf` names the cluster's DNS server";
const TERMINATION_LOG = '`/dev/termination-log` exists';
const INIT = "With `init: true`, PID 1 is the pod's sandbox";

const isOwnName = (definition: ComposeService, { service, key }: Difference): boolean =>
  [
    service,
    definition.container_name,
    definition.hostname,
    ...Object.values(definition.networks ?? {}).flatMap((network) => network?.aliases ?? []),
  ].includes(key.split(' ')[1]);

const mountsWritableBind = ({ volumes = [] }: ComposeService, { key }: Difference): boolean =>
  volumes.some(
    ({ type, target, read_only }) =>
      type === 'bind' && read_only !== true && key.endsWith(` ${target}`),
  );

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
  { key: /^mount /, docker: 'disk rw', skein: 'disk ro', ...READ_ONLY_FILE },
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
