// Runs a project with the probe under Docker and under Skein at the same time, and collects the raw results.

import { cpSync, existsSync, lstatSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { ComposeModel } from '../../../cli/compose/project.ts';
import type { CommandResult } from '../shell.ts';
import { serve, type Site } from '../site.ts';
import { awaitedWith, overrideText, tcpPortsOf } from './override.ts';
import { startProbeRegistry, type PublishProbe } from './probe-image.ts';
import type { ProbedProject } from './projects.ts';
import { createStandInFiles } from './stand-in-files.ts';

export const ENGINES = ['docker', 'skein'] as const;
export type Engine = (typeof ENGINES)[number];

const PROGRAMS: Readonly<Record<Engine, string>> = {
  docker: '~/docker-compose',
  skein: 'skein compose',
};
const UP_TIMEOUT_S = 240;
const DUMP_TIMEOUT_MS = 90_000;
const DUMP_INTERVAL_MS = 2_500;
const DEFAULT_FILES = ['compose', 'docker-compose'].flatMap((name) => [
  `${name}.yaml`,
  `${name}.yml`,
]);

/** Waits until the project's tasks have ended and its servers listen, and then notifies the servers. /proc is much faster than `exec`. */
const announceAllUp = (project: string): string => `
  memories() { grep -lsxzF project=${project} /proc/[0-9]*/cmdline | sed 's|cmdline$|root/dev/shm|'; }
  for attempt in $(seq 30); do
    waiting=
    for memory in $(memories); do [ -e $memory/.probe-ready ] || waiting=yes; done
    [ -n "$waiting" ] || break
    sleep 1
  done
  for memory in $(memories); do touch $memory/.probe-go || true; done`;

export interface EngineRun {
  readonly up: CommandResult;
  /** The services' logs, and lines of the same form for the requests to their published ports. */
  readonly log: string;
  readonly machineAddress: string;
}

export interface ProjectRun extends Readonly<Record<Engine, EngineRun>> {
  readonly model: ComposeModel;
  readonly tasks: readonly string[];
}

interface Prepared {
  readonly model: ComposeModel;
  readonly tasks: readonly string[];
  readonly name: string;
  readonly flags: string;
  /** The model lacks the `x-skein` keys of services, which may give them hosts. */
  readonly hasExtension: boolean;
}

const directoryOf = (name: string): string => `/srv/projects/${name}`;

export const omittedServices = (output: string): readonly string[] =>
  [...output.matchAll(/^omit +(\S+):/gm)].map(([, key]) => key!);

/** The machines have the engines' names. Both boot with Docker, whose packet filter rules last until a reboot. */
async function installSkein(site: Site): Promise<void> {
  const machine = site.machine('skein');
  await machine.run('systemctl mask docker.service docker.socket');
  await machine.shutDown();
  await machine.boot();
  await machine.run('tar -xzf skein-*.tar.gz --strip-components=1; ./skein install');
}

/** The project's flags, with the files that Compose finds without `-f`. */
function explicitFlags(folder: string, flags: string): string {
  if (/(^| )(-f|--file)\b/.test(flags)) return flags;
  const find = (names: readonly string[]): readonly string[] =>
    names.filter((name) => existsSync(join(folder, name))).slice(0, 1);
  const overrides = DEFAULT_FILES.map((name) => name.replace('.', '.override.'));
  return [flags, ...[...find(DEFAULT_FILES), ...find(overrides)].map((name) => `-f ${name}`)].join(
    ' ',
  );
}

const accountsOf = ({ services }: ComposeModel): readonly string[] =>
  [...new Set(Object.values(services).flatMap(({ user }) => user?.split(':') ?? []))].filter(
    (name) => /^[a-z_][\w-]*$/i.test(name) && name !== 'root',
  );

/** Puts the same files on both machines. */
async function prepare(
  site: Site,
  publish: PublishProbe,
  project: ProbedProject,
): Promise<Prepared> {
  const { name, folder, files = {}, setUp = '', edit = '' } = project;
  const directory = directoryOf(name);
  const write = (path: string, text: string): void => {
    for (const engine of ENGINES) {
      const file = join(site.machine(engine).root, directory, path);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, text, { mode: text.startsWith('#!') ? 0o755 : 0o644 });
    }
  };
  // A link could lead a mount out of the project.
  const filter = (path: string): boolean => !lstatSync(path).isSymbolicLink();
  for (const engine of ENGINES)
    cpSync(folder, join(site.machine(engine).root, directory), { recursive: true, filter });
  for (const [path, text] of Object.entries(files)) write(path, text);
  for (const engine of ENGINES)
    await site.machine(engine).run(`cd ${directory}; chmod -R u+w .\n${setUp}`);

  const docker = site.machine('docker');
  const flags = explicitFlags(join(docker.root, directory), project.flags ?? '');
  const model = JSON.parse(
    await docker.run(
      `cd ${directory}; ${PROGRAMS.docker} ${flags} config --format json 2> ~/errors || { cat ~/errors; exit 1; }`,
    ),
  ) as ComposeModel;
  const images = new Map<string, string>();
  for (const [key, { image = 'built' }] of Object.entries(model.services))
    images.set(key, await publish(image, accountsOf(model)));
  const tasks = [...(project.tasks ?? []), ...awaitedWith(model, 'service_completed_successfully')];
  write('probe.yaml', overrideText({ model, directory, tasks, images }));
  if (edit !== '') write('probe-edit.yaml', edit);
  for (const engine of ENGINES) createStandInFiles(site.machine(engine).root, directory, model);
  for (const network of Object.values(model.networks ?? {}).filter(({ external }) => external))
    await docker.tryRun(`docker network create ${network.name}`);
  return {
    model,
    tasks,
    name,
    flags: `${flags} -f probe.yaml${edit === '' ? '' : ' -f probe-edit.yaml'}`,
    hasExtension: [edit, ...Object.values(files)].some((text) => text.includes('x-skein')),
  };
}

async function requestPublishedPorts(
  site: Site,
  model: ComposeModel,
  address: string,
): Promise<string> {
  const requests = Object.entries(model.services).flatMap(([key, service]) =>
    tcpPortsOf(service)
      .filter(({ published = '' }) => /^\d+$/.test(published))
      .map(
        ({ published }) =>
          `printf 'probe\\t${key}\\tpublished ${published}\\t%s\\n' "$(curl -fs -m 10 http://${address}:${published}/cgi-bin/client || echo no response)" &`,
      ),
  );
  return (await site.onLaptop(`${requests.join('\n')}\nwait`)).output;
}

async function runUnder(
  site: Site,
  engine: Engine,
  { model, name, flags }: Prepared,
): Promise<EngineRun> {
  const machine = site.machine(engine);
  const machineAddress = site.addresses.get(engine)!.public[0];
  const compose = (words: string): Promise<CommandResult> =>
    machine.tryRun(
      `cd ${directoryOf(name)}; timeout ${UP_TIMEOUT_S} ${PROGRAMS[engine]} ${flags} ${words}`,
    );
  try {
    let up = await compose('up -d');
    const [permission] = /skein label namespace .*=privileged/.exec(up.output) ?? [];
    if (permission !== undefined) {
      await machine.run(permission);
      up = await compose('up -d');
    }
    if (up.code !== 0) return { up, log: '', machineAddress };
    const omitted = omittedServices(up.output);
    const expected = Object.entries(model.services)
      .filter(
        ([key, { deploy, scale }]) => !omitted.includes(key) && (deploy?.replicas ?? scale) !== 0,
      )
      .map(([key]) => key);
    await machine.tryRun(announceAllUp(model.name));
    const deadlineMs = performance.now() + DUMP_TIMEOUT_MS;
    const isComplete = (text: string): boolean =>
      expected.every((service) => text.includes(`probe\t${service}\tdone\t`));
    let log: string;
    do {
      await delay(DUMP_INTERVAL_MS);
      log = (await compose('logs')).output;
    } while (!isComplete(log) && performance.now() < deadlineMs);
    return {
      up,
      log: log + (await requestPublishedPorts(site, model, machineAddress)),
      machineAddress,
    };
  } finally {
    await compose('down -v');
  }
}

/** What only one project can have at a time. A project with hosts needs the ingress's ports. */
function exclusiveResourcesOf({ model, hasExtension }: Prepared): readonly string[] {
  const services = Object.values(model.services);
  const usesIngress = hasExtension || services.some((service) => service.network_mode === 'host');
  return [
    `project ${model.name}`,
    ...(usesIngress ? ['port 80', 'port 443'] : []),
    ...services.flatMap(({ ports = [] }) => ports.map(({ published }) => `port ${published}`)),
    ...services.flatMap(({ container_name: name }) =>
      name === undefined ? [] : `container ${name}`,
    ),
    ...[...Object.values(model.networks ?? {}), ...Object.values(model.volumes ?? {})].map(
      ({ name }) => `resource ${name}`,
    ),
  ];
}

/** At most `concurrency` projects run at a time, however many are requested. */
export async function startProbeRunner(
  site: Site,
  concurrency: number,
): Promise<(project: ProbedProject) => Promise<ProjectRun>> {
  const dns = `exec ${process.execPath} ${join(import.meta.dirname, 'upstream-dns.js')}`;
  await site.startService(
    serve(site.laptopNetwork, dns, 'listening', join(site.laptopHome, 'dns.log')),
  );
  await installSkein(site);
  const publish = await startProbeRegistry(site);
  const running = new Map<Promise<unknown>, readonly string[]>();
  let lastPreparation: Promise<unknown> = Promise.resolve();
  return async (project) => {
    const preparation = lastPreparation.then(() => prepare(site, publish, project));
    lastPreparation = preparation.catch(() => undefined);
    const prepared = await preparation;
    const resources = exclusiveResourcesOf(prepared);
    const mustWait = (): boolean =>
      running.size >= concurrency ||
      [...running.values()].flat().some((one) => resources.includes(one));
    while (mustWait()) await Promise.race(running.keys());
    const runs = Promise.all([
      runUnder(site, 'docker', prepared),
      runUnder(site, 'skein', prepared),
    ]);
    const ended: Promise<unknown> = runs.catch(() => undefined).then(() => running.delete(ended));
    running.set(ended, resources);
    const [docker, skein] = await runs;
    return { model: prepared.model, tasks: prepared.tasks, docker, skein };
  };
}
