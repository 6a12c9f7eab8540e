// Writes the override file that makes the probe the main process of each service. Pure.

import { join } from 'node:path';
import type { ComposeModel, ComposeMount, ComposeService } from '../../../cli/compose/project.ts';
import { LAPTOP } from '../site.ts';

/** Each service has a port of its own, because services may share a network namespace. */
const FIRST_PROBE_PORT = 17_000;
const PORTS_LIMIT = 20;
const LOWERED_ULIMIT = 8_192;
const HARMLESS_PATHS = ['/etc/localtime', '/etc/timezone'];
const KERNEL_PATH = /^\/(proc|sys|dev)(\/|$)/;

/** Keys that run the application's programs, or give a service a part of the machine. */
const DROPPED_KEYS = [
  // Docker's `logs` would leave out the service, and so its dump.
  'attach',
  'build',
  'pull_policy',
  'platform',
  'post_start',
  'pre_stop',
  'privileged',
  'devices',
  'device_cgroup_rules',
  'gpus',
  'use_api_socket',
];

export interface ProbePlan {
  /** As Docker Compose prints it, where a dollar sign is still escaped. */
  readonly model: ComposeModel;
  /** The project's folder on the machines. */
  readonly directory: string;
  readonly tasks: readonly string[];
  /** By service. */
  readonly images: ReadonlyMap<string, string>;
}

/** A path outside the project is replaced by a stand-in below the project's `machine` folder. */
export function confinedPath(path: string, directory: string): string {
  const isInside = `${path}/`.startsWith(`${directory}/`);
  if (isInside || HARMLESS_PATHS.includes(path)) return path;
  return join(directory, 'machine', path === '/' ? 'root-directory' : path);
}

export const awaitedWith = ({ services }: ComposeModel, condition: string): readonly string[] =>
  Object.keys(services).filter((key) =>
    Object.values(services).some(({ depends_on }) => depends_on?.[key]?.condition === condition),
  );

export const tcpPortsOf = ({ ports = [] }: ComposeService): NonNullable<ComposeService['ports']> =>
  ports.filter(({ protocol }) => protocol === 'tcp').slice(0, PORTS_LIMIT);

/** Each name that should lead to a service, and that service. */
export function namesOf({ name: project, services }: ComposeModel): ReadonlyMap<string, string> {
  const declared = Object.entries(services).flatMap(([key, service]) =>
    [
      key,
      service.container_name,
      service.hostname,
      ...Object.values(service.networks ?? {}).flatMap((network) => network?.aliases ?? []),
    ].flatMap((name) => (name === undefined ? [] : [[name, key] as const])),
  );
  const links = Object.values(services)
    .flatMap((service) => service.links ?? [])
    .map((link) => [link.split(':').at(-1)!, link.split(':')[0]!] as const);
  // One service stands for all in the names that Docker generates.
  const generated = Object.entries(services)
    .filter(
      ([, service]) =>
        service.container_name === undefined && service.networks?.['default'] !== undefined,
    )
    .slice(0, 1)
    .flatMap(([key]) => [
      [`${project}-${key}-1`, key] as const,
      [`${key}.${project}_default`, key] as const,
    ]);
  return new Map([...declared, ...links, ...generated]);
}

function mountTargetsOf({
  volumes = [],
  tmpfs = [],
  secrets = [],
  configs = [],
}: ComposeService): readonly string[] {
  return [
    ...volumes.map(({ target }) => target),
    ...[tmpfs].flat().map((entry) => entry.split(':')[0]!),
    ...secrets.map(({ source, target = source }) =>
      target.startsWith('/') ? target : `/run/secrets/${target}`,
    ),
    ...configs.map(({ source, target = source }) => join('/', target)),
  ]
    .map((target) => target.replace(/(.)\/$/, '$1'))
    .filter((target) => !KERNEL_PATH.test(target));
}

/** The service's mounts without those of the machine; undefined if it has none of those. */
function confinedMounts(
  { volumes = [] }: ComposeService,
  directory: string,
): readonly ComposeMount[] | undefined {
  const isOutside = ({ type, source = '' }: ComposeMount): boolean =>
    type === 'bind' && confinedPath(source, directory) !== source;
  if (!volumes.some(isOutside)) return undefined;
  return volumes
    .filter((mount) => !(isOutside(mount) && KERNEL_PATH.test(mount.target)))
    .map((mount) =>
      isOutside(mount) ? { ...mount, source: confinedPath(mount.source!, directory) } : mount,
    );
}

/** The ports to which a proxy or the ingress sends requests, and which `ports` need not list. */
function routedPortsOf(service: ComposeService): readonly number[] {
  const settings = JSON.stringify([service.labels, service.environment]);
  const pattern = /(?:server\.port":"|"VIRTUAL_PORT":"|upstreams )(\d+)/g;
  return [...settings.matchAll(pattern)].map(([, port]) => Number(port));
}

/** Test kernels may withhold CAP_SYS_RESOURCE, without which Docker cannot raise a limit. */
const loweredLimits = (ulimits: object): object =>
  Object.fromEntries(
    Object.entries(ulimits).map(([name, value]: [string, unknown]) => [
      name,
      ['nofile', 'nproc', 'memlock'].includes(name) ? LOWERED_ULIMIT : withZeros(value),
    ]),
  );

/** `docker compose config` leaves out a limit of zero. */
const withZeros = (limit: unknown): unknown =>
  typeof limit === 'object' ? { soft: 0, hard: 0, ...limit } : limit;

const replaced = (key: string, value: unknown): string =>
  `${key}: !override ${JSON.stringify(value)}`;
const dropped = (key: string): string => `${key}: !reset null`;

/** Skein publishes some ports only if the file says so, and Docker all. */
function publishingLines({ ports = [] }: ComposeService): readonly string[] {
  if (ports.length === 0) return [];
  const isRelay = ports.some(({ target }) => [25, 53].includes(target));
  return [`x-skein: { public: true${isRelay ? ', client_address: false' : ''} }`];
}

function serviceLines(
  { model, directory, tasks, images }: ProbePlan,
  key: string,
): readonly string[] {
  const service = model.services[key]!;
  const portOf = (other: string): number =>
    FIRST_PROBE_PORT + Object.keys(model.services).indexOf(other);
  const ports = [
    portOf(key),
    ...tcpPortsOf(service).map(({ target }) => target),
    ...routedPortsOf(service),
    ...(service.expose ?? []).map(Number).filter(Number.isInteger),
  ];
  const dependencies = Object.keys(service.depends_on ?? {}).filter((one) => !tasks.includes(one));
  const entrypoint = [
    '/probe',
    `project=${model.name}`,
    key,
    tasks.includes(key) ? 'task' : 'server',
    [...new Set(ports)].join(),
    mountTargetsOf(service).join(),
    dependencies.map((other) => `${other}:${portOf(other)}`).join(),
    [...namesOf(model)].map(([name, other]) => `${name}:${portOf(other)}`).join(),
    ...(service.entrypoint ?? []),
  ];
  const isChecked =
    (service.healthcheck !== undefined && service.healthcheck.disable !== true) ||
    awaitedWith(model, 'service_healthy').includes(key);
  const healthcheck = {
    test: ['CMD', '/bin/test', '-e', '/dev/shm/.probe-ready'],
    interval: '3s',
    timeout: '10s',
    retries: 60,
  };
  const mounts = confinedMounts(service, directory);
  const { driver = 'local' } = (service['logging'] ?? {}) as { readonly driver?: string };
  return [
    `image: ${images.get(key)}`,
    replaced('entrypoint', entrypoint),
    ...DROPPED_KEYS.filter((name) => service[name] !== undefined).map(dropped),
    ...['pid', 'ipc', 'cgroup'].filter((name) => service[name] === 'host').map(dropped),
    ...(['local', 'json-file'].includes(driver) ? [] : [dropped('logging')]),
    ...(service.dns === undefined ? [] : [replaced('dns', [LAPTOP])]),
    ...(service['ulimits'] ? [replaced('ulimits', loweredLimits(service['ulimits']))] : []),
    ...(isChecked ? [replaced('healthcheck', healthcheck)] : []),
    ...(mounts === undefined ? [] : [replaced('volumes', mounts)]),
    ...publishingLines(service),
  ];
}

function section(name: string, entries: readonly (readonly [string, readonly string[]])[]): string {
  const lines = entries
    .filter(([, keys]) => keys.length > 0)
    .flatMap(([key, keys]) => [`  ${JSON.stringify(key)}:`, ...keys.map((line) => `    ${line}`)]);
  return lines.length === 0 ? '' : `${name}:\n${lines.join('\n')}\n`;
}

export function overrideText(plan: ProbePlan): string {
  const { model, directory } = plan;
  const confinedFile = (file: string | undefined): readonly string[] =>
    file === undefined || confinedPath(file, directory) === file
      ? []
      : [`file: ${JSON.stringify(confinedPath(file, directory))}`];
  const usesHost = Object.values(model.services).some((one) => one.network_mode === 'host');
  return [
    usesHost ? 'x-skein: { isolate: true }\n' : '',
    section(
      'services',
      Object.keys(model.services).map((key) => [key, serviceLines(plan, key)]),
    ),
    // The options of a volume's driver name a path of the machine, or a file server. No set-up script creates a volume.
    section(
      'volumes',
      Object.entries(model.volumes ?? {}).map(([key, volume]) => [
        key,
        (['driver_opts', 'external'] as const)
          .filter((name) => volume[name] !== undefined)
          .map(dropped),
      ]),
    ),
    ...(['secrets', 'configs'] as const).map((kind) =>
      section(
        kind,
        Object.entries(model[kind] ?? {}).map(([key, { file }]) => [key, confinedFile(file)]),
      ),
    ),
  ].join('');
}
