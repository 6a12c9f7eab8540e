// The Pod Security Standard `baseline`, which forbids known ways to escape a container.

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import { counted, distinct, namesWhere, quoted, settersOf, valuesOf } from './checked-pod.ts';
import type { CheckedPod, Rule, SecuritySettings } from './checked-pod.ts';

const DEFAULT_CAPABILITIES: ReadonlySet<string> = new Set(
  'AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT'.split(
    ' ',
  ),
);

const plural = (what: string, count: number): string => `${what}${count === 1 ? '' : 's'}`;

const SAFE_PROFILES: readonly (string | undefined)[] = ['RuntimeDefault', 'Localhost'];
const APP_ARMOR = 'container.apparmor.security.beta.kubernetes.io/';

export const appArmorProfile: Rule = (pod) => {
  const violations = ({ appArmorProfile: profile }: SecuritySettings): readonly string[] =>
    profile === undefined || SAFE_PROFILES.includes(profile.type) ? [] : [profile.type ?? ''];
  const annotations = Object.entries(pod.annotations)
    .filter(
      ([key, value]) =>
        key.startsWith(APP_ARMOR) && !/^$|^runtime\/default$|^localhost\//.test(value),
    )
    .map(([key, value]) => `${key}=${JSON.stringify(value)}`);
  const setters = [
    ...[settersOf(pod, (settings) => violations(settings).length > 0)].filter(
      (text) => text !== '',
    ),
    ...(annotations.length === 0 ? [] : [plural('annotation', annotations.length)]),
  ];
  if (setters.length === 0) return undefined;
  const values = [...valuesOf(pod, violations), ...distinct(annotations)];
  return {
    reason: plural('forbidden AppArmor profile', values.length),
    detail: `${setters.join(' and ')} must not set AppArmor profile type to ${quoted(values)}`,
  };
};

export const capabilities: Rule = (pod) => {
  const violations = ({ capabilities: given }: SecuritySettings): readonly string[] =>
    (given?.add ?? []).filter((name) => !DEFAULT_CAPABILITIES.has(name));
  const names = namesWhere(pod, (settings) => violations(settings).length > 0);
  if (names.length === 0) return undefined;
  const added = distinct(pod.containers.flatMap(({ settings }) => violations(settings)));
  const where = 'securityContext.capabilities.add';
  return {
    reason: 'non-default capabilities',
    detail: `${counted('container', names)} must not include ${quoted(added)} in ${where}`,
  };
};

export const hostNamespaces: Rule = ({ spec }) => {
  const shared = (['hostNetwork', 'hostPID', 'hostIPC'] as const).filter(
    (name) => spec[name] === true,
  );
  return shared.length === 0
    ? undefined
    : { reason: 'host namespaces', detail: shared.map((name) => `${name}=true`).join(', ') };
};

export const hostPathVolumes: Rule = ({ spec }) => {
  const names = (spec.volumes ?? []).filter(({ hostPath }) => hostPath !== undefined);
  return names.length === 0
    ? undefined
    : {
        reason: 'hostPath volumes',
        detail: counted(
          'volume',
          names.map(({ name }) => name),
        ),
      };
};

const hostPortsOf = ({ ports = [] }: Container): readonly string[] =>
  ports.flatMap(({ hostPort = 0 }) => (hostPort === 0 ? [] : [String(hostPort)]));

export const hostPorts: Rule = (pod) => {
  const names = namesWhere(pod, (_, { container }) => hostPortsOf(container).length > 0);
  if (names.length === 0) return undefined;
  const ports = distinct(pod.containers.flatMap(({ container }) => hostPortsOf(container)));
  const use = names.length === 1 ? 'uses' : 'use';
  return {
    reason: 'hostPort',
    detail: `${counted('container', names)} ${use} ${plural('hostPort', ports.length)} ${ports.join(', ')}`,
  };
};

interface Handler {
  readonly httpGet?: { readonly host?: string };
  readonly tcpSocket?: { readonly host?: string };
}

function probedHosts(container: Container): readonly string[] {
  const { livenessProbe, readinessProbe, startupProbe, lifecycle } = container;
  const handlers = [
    livenessProbe,
    readinessProbe,
    startupProbe,
    lifecycle?.postStart,
    lifecycle?.preStop,
  ] as readonly (Handler | undefined)[];
  return handlers
    .flatMap((handler) => [handler?.httpGet?.host ?? '', handler?.tcpSocket?.host ?? ''])
    .filter((host) => host !== '');
}

export const probeHosts: Rule = (pod) => {
  const names = namesWhere(pod, (_, { container }) => probedHosts(container).length > 0);
  if (names.length === 0) return undefined;
  const hosts = distinct(pod.containers.flatMap(({ container }) => probedHosts(container)));
  const use = names.length === 1 ? 'uses' : 'use';
  const what = counted('probe or lifecycle host', hosts);
  return {
    reason: 'probe or lifecycle host',
    detail: `${counted('container', distinct(names))} ${use} ${what}`,
  };
};

export const privileged: Rule = (pod) => {
  const names = namesWhere(pod, (settings) => settings.privileged === true);
  return names.length === 0
    ? undefined
    : {
        reason: 'privileged',
        detail: `${counted('container', names)} must not set securityContext.privileged=true`,
      };
};

export const procMount: Rule = (pod) => {
  const isViolation = ({ procMount: mount = 'Default' }: SecuritySettings): boolean =>
    mount !== 'Default';
  const names = namesWhere(pod, isViolation);
  if (names.length === 0) return undefined;
  const mounts = pod.containers.flatMap(({ settings }) =>
    isViolation(settings) ? [settings.procMount!] : [],
  );
  const to = quoted(distinct(mounts));
  return {
    reason: 'procMount',
    detail: `${counted('container', names)} must not set securityContext.procMount to ${to}`,
  };
};

/** Wraps a rule so that it exempts pods with their own user namespace. */
export const unlessOwnUsers =
  (rule: Rule): Rule =>
  (pod) =>
    pod.hasOwnUsers ? undefined : rule(pod);

export const unlessWindows =
  (rule: Rule): Rule =>
  (pod) =>
    pod.isWindows ? undefined : rule(pod);

/** Allows these SELinux types besides the usual ones. */
export const seLinuxOptions = (...more: readonly string[]): Rule => {
  const safe = ['', 'container_t', 'container_init_t', 'container_kvm_t', ...more];
  const types = ({ seLinuxOptions: { type = '' } = {} }: SecuritySettings): readonly string[] =>
    safe.includes(type) ? [] : [type];
  const sets = (field: 'role' | 'user', { seLinuxOptions: options }: SecuritySettings): boolean =>
    (options?.[field] ?? '') !== '';
  return (pod) => {
    const setters = settersOf(
      pod,
      (settings) => types(settings).length > 0 || sets('user', settings) || sets('role', settings),
    );
    if (setters === '') return undefined;
    const violations = valuesOf(pod, types);
    const isSet = (field: 'role' | 'user'): boolean =>
      settersOf(pod, (settings) => sets(field, settings)) !== '';
    const what = [
      ...(violations.length === 0 ? [] : [counted('type', violations)]),
      ...(isSet('user') ? ['user may not be set'] : []),
      ...(isSet('role') ? ['role may not be set'] : []),
    ];
    const detail = `${setters} set forbidden securityContext.seLinuxOptions: ${what.join('; ')}`;
    return { reason: 'seLinuxOptions', detail };
  };
};

const SECCOMP_POD = 'seccomp.security.alpha.kubernetes.io/pod';
const SECCOMP_CONTAINER = 'container.seccomp.security.alpha.kubernetes.io/';

/** The annotations that were used before there were seccomp fields. */
export const seccompAnnotations: Rule = ({ annotations, containers }) => {
  const keys = [SECCOMP_POD, ...containers.map(({ name }) => `${SECCOMP_CONTAINER}${name}`)];
  const violations = distinct(
    keys
      .filter(
        (key) => !/^(runtime|docker)\/default$|^localhost\//.test(annotations[key] ?? 'localhost/'),
      )
      .map((key) => `${key}=${JSON.stringify(annotations[key])}`),
  );
  return violations.length === 0
    ? undefined
    : {
        reason: 'seccompProfile',
        detail: `forbidden ${plural('annotation', violations.length)} ${violations.join(', ')}`,
      };
};

const unsafeSeccomp = ({ seccompProfile: profile }: SecuritySettings): readonly string[] =>
  profile === undefined || SAFE_PROFILES.includes(profile.type) ? [] : [profile.type ?? ''];

export const seccompProfile: Rule = (pod: CheckedPod) => {
  const setters = settersOf(pod, (settings) => unsafeSeccomp(settings).length > 0);
  if (setters === '') return undefined;
  const to = quoted(valuesOf(pod, unsafeSeccomp));
  return {
    reason: 'seccompProfile',
    detail: `${setters} must not set securityContext.seccompProfile.type to ${to}`,
  };
};

/** The sysctls that affect only the pod, by the Kubernetes version that first allowed them. */
const SAFE_SYSCTLS: readonly (readonly [since: number, names: string])[] = [
  [
    0,
    'kernel.shm_rmid_forced net.ipv4.ip_local_port_range net.ipv4.tcp_syncookies net.ipv4.ping_group_range ' +
      'net.ipv4.ip_unprivileged_port_start',
  ],
  [27, 'net.ipv4.ip_local_reserved_ports'],
  [
    29,
    'net.ipv4.tcp_keepalive_time net.ipv4.tcp_fin_timeout net.ipv4.tcp_keepalive_intvl net.ipv4.tcp_keepalive_probes',
  ],
  [32, 'net.ipv4.tcp_rmem net.ipv4.tcp_wmem'],
  [37, 'net.ipv4.tcp_slow_start_after_idle net.ipv4.tcp_notsent_lowat'],
];

export const sysctls = (version: number): Rule => {
  const safe = SAFE_SYSCTLS.filter(([since]) => since <= version).flatMap(([, names]) =>
    names.split(' '),
  );
  return ({ settings }) => {
    const violations = (settings.sysctls ?? []).filter(({ name }) => !safe.includes(name));
    const detail = violations.map(({ name }) => name).join(', ');
    return violations.length === 0 ? undefined : { reason: 'forbidden sysctls', detail };
  };
};

export const windowsHostProcess: Rule = (pod) => {
  const setters = settersOf(pod, ({ windowsOptions }) => windowsOptions?.hostProcess === true);
  const detail = `${setters} must not set securityContext.windowsOptions.hostProcess=true`;
  return setters === '' ? undefined : { reason: 'hostProcess', detail };
};
