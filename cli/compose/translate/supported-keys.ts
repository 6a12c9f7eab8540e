// Which keys of the Compose Specification the translation honours. Every other key is reported.

import { isObject } from '../../../runtime/index.ts';
import { BUILD_KEYS } from '../build/builder.ts';
import type { ComposeModel, KeyPath } from '../project.ts';
import type { Reporter } from './context.ts';
import { EXTENSION } from './extension.ts';

/** A key without a rule gets a warning. `*` matches any name or index. */
type Rule = true | readonly ['warn' | 'error', advice: string] | { readonly [key: string]: Rule };

const honoured = (keys: string): Record<string, true> =>
  Object.fromEntries(keys.split(' ').map((key) => [key, true]));
const each = (rule: Rule): Rule => ({ '*': rule });

const MANIFESTS = 'write Kubernetes manifests for this service';
const DEVICES: Rule = ['error', `devices need a ResourceClaim, so ${MANIFESTS}`];
const GPUS = each({
  ...honoured('driver count capabilities'),
  device_ids: ['error', 'the machine chooses the devices, so give a `count`'],
});
const ADDRESS: Rule = [
  'error',
  "pods get their addresses from the cluster. Remove it, and use the service's name where that address occurs",
];
const OTHER_USER: Rule = ['error', "hooks run as the container's user"];

const FILE_MOUNT = honoured('source target mode uid gid');
const FILE_SOURCE = honoured('name file environment content external');
const HOOK = { command: true, user: OTHER_USER, privileged: OTHER_USER } as const;

const DEPLOY: Rule = {
  ...honoured('mode replicas endpoint_mode labels'),
  resources: {
    limits: honoured('cpus memory'),
    reservations: { ...honoured('cpus memory'), devices: GPUS, generic_resources: DEVICES },
  },
  restart_policy: honoured('condition max_attempts'),
  update_config: honoured('order parallelism monitor failure_action'),
  placement: honoured('constraints'),
};

const SERVICE: Rule = {
  ...honoured(
    `${EXTENSION} annotations cap_add cap_drop command container_name cpus depends_on dns dns_opt dns_search domainname ` +
      'entrypoint environment expose extra_hosts group_add healthcheck hostname image init ipc labels links ' +
      'mem_limit mem_reservation network_mode pid platform privileged profiles pull_policy read_only restart ' +
      'scale triggers security_opt shm_size stdin_open stop_grace_period stop_signal sysctls tmpfs tty ulimits umask user working_dir',
  ),
  build: honoured(BUILD_KEYS.join(' ')),
  deploy: DEPLOY,
  ports: each(honoured('target published host_ip protocol app_protocol mode name')),
  volumes: each({
    ...honoured('type source target read_only consistency'),
    bind: honoured('create_host_path selinux'),
    volume: honoured('nocopy subpath'),
    tmpfs: honoured('size'),
    image: honoured('subpath'),
  }),
  configs: each(FILE_MOUNT),
  secrets: each(FILE_MOUNT),
  networks: each({
    aliases: true,
    use_service_name_alias: true,
    ipv4_address: ADDRESS,
    ipv6_address: ADDRESS,
  }),
  post_start: each(HOOK),
  pre_stop: each(HOOK),
  devices: each(honoured('source target permissions')),
  device_cgroup_rules: DEVICES,
  gpus: GPUS,
  runtime: ['error', `another container runtime needs a RuntimeClass, so ${MANIFESTS}`],
  provider: ['error', 'providers are plugins of Docker, so give the service an image'],
  models: ['error', 'models need Docker Model Runner, so run a model server as a service'],
  use_api_socket: ['error', 'the machines have no Docker engine'],
  volumes_from: ['error', 'mount the same named volumes in both services'],
  credential_spec: ['error', 'there are no Windows nodes'],
  external_links: ['warn', 'connect projects with an `external` network'],
  logging: ['warn', 'Skein stores the logs, and `skein logs` shows them'],
  develop: ['warn', 'it is for `docker compose watch`'],
};

const PROJECT: Rule = {
  ...honoured(`name ${EXTENSION}`),
  services: each(SERVICE),
  networks: each(honoured('name internal attachable driver external')),
  volumes: each({
    ...honoured(`name external driver ${EXTENSION}`),
    driver_opts: honoured('type o device'),
  }),
  configs: each(FILE_SOURCE),
  secrets: each(FILE_SOURCE),
};

/** The canonical form has such values where the file has nothing. */
const isUnset = (value: unknown): boolean =>
  value === null ||
  value === undefined ||
  value === false ||
  (typeof value === 'object' && Object.keys(value).length === 0);

function check(value: unknown, rule: Rule | undefined, path: KeyPath, reporter: Reporter): void {
  if (rule === true || isUnset(value)) return;
  if (rule === undefined)
    return reporter.warn('no-effect', path, 'is not supported, and has no effect');
  if (!isObject(rule)) {
    const [level, advice] = rule as readonly [string, string];
    if (level === 'error') return reporter.error(path, `is not supported: ${advice}`);
    return reporter.warn('no-effect', path, `has no effect: ${advice}`);
  }
  const rules = rule as Readonly<Record<string, Rule>>;
  for (const [key, inner] of Object.entries(value as object)) {
    const own = Object.hasOwn(rules, key) ? rules[key] : rules['*'];
    // The specification leaves extensions to other programs.
    if (own === undefined && key.startsWith('x-') && !key.startsWith(EXTENSION)) continue;
    check(inner, own, [...path, Array.isArray(value) ? Number(key) : key], reporter);
  }
}

export const reportUnsupportedKeys = (model: ComposeModel, reporter: Reporter): void =>
  check(model, PROJECT, [], reporter);
