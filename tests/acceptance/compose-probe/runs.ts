// Runs a project with the probe under Docker and under Skein at the same time, and collects the raw results.

import { cpSync, existsSync, lstatSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { ComposeModel } from '../../../cli/compose/project.ts';
import type { CommandResult } from '../shell.ts';
import type { Site } from '../site.ts';
import { awaitedWith, overrideText, tcpPortsOf } from './override.ts';
import { startProbeRegistry, type PublishProbe } from './probe-image.ts';
import type { ProbedProject } from './projects.ts';
import { createStandInFiles } from './stand-in-files.ts';

export const ENGINES = ['docker', 'skein'] as const;
export type Engine = (typeof ENGINES)[number];

const PROGRAMS: Readonly<Record<Engine, string>> = {
  docker: '/root/docker-compose',
  skein: 'skein compose',
};
const UP_TIMEOUT_S = 150;
const DUMP_TIMEOUT_MS = 30_000;
const DUMP_INTERVAL_MS = 1_000;
const DEFAULT_FILES = ['compose', 'docker-compose'].flatMap((name) => [`${name}.yaml`, `${name}.yml`]);

/** It reaches each probe through /proc, which is much faster than an `exec` for each service. */
const ANNOUNCE_ALL_UP = `for root in /proc/[0-9]*/root; do [ ! -e $root/probe-www ] || touch $root/dev/shm/.probe-go || true; done`;

export interface EngineRun {
  readonly up: CommandResult;
  /** The services' logs, and lines of the same form for the requests to their published ports. */
  readonly log: string;
  readonly machineAddress: string;
}

export interface ProjectRun extends Readonly<Record<Engine, EngineRun>> {
  readonly model: ComposeModel;
}

interface Prepared {
  readonly model: ComposeModel;
  readonly name: string;
  readonly flags: string;
}

const directoryOf = (name: string): string => `/root/projects/${name}`;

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
  return [flags, ...[...find(DEFAULT_FILES), ...find(overrides)].map((name) => `-f ${name}`)].join(' ');
}

const accountsOf = ({ services }: ComposeModel): readonly string[] =>
  [...new Set(Object.values(services).flatMap(({ user }) => user?.split(':') ?? []))].filter(
    (name) => /^[a-z_][\w-]*$/i.test(name) && name !== 'root',
  );

/** Puts the same files on both machines. */
async function prepare(site: Site, publish: PublishProbe, project: ProbedProject): Promise<Prepared> {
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
  for (const engine of ENGINES) await site.machine(engine).run(`cd ${directory}\n${setUp}`);

  const docker = site.machine('docker');
  const flags = explicitFlags(join(docker.root, directory), project.flags ?? '');
  const model = JSON.parse(
    await docker.run(
      `cd ${directory}; ${PROGRAMS.docker} ${flags} config --format json 2> /root/errors || { cat /root/errors; exit 1; }`,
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
  return { model, name, flags: `${flags} -f probe.yaml${edit === '' ? '' : ' -f probe-edit.yaml'}` };
}

async function requestPublishedPorts(site: Site, model: ComposeModel, address: string): Promise<string> {
  const requests = Object.entries(model.services).flatMap(([key, service]) =>
    tcpPortsOf(service)
      .filter(({ published = '' }) => /^\d+$/.test(published))
      .map(
        ({ published }) =>
          `printf 'probe\\t${key}\\tpublished ${published}\\t%s\\n' "$(curl -fs -m 3 http://${address}:${published}/cgi-bin/client || echo no response)" &`,
      ),
  );
  return (await site.onLaptop(`${requests.join('\n')}\nwait`)).output;
}

async function runUnder(site: Site, engine: Engine, { model, name, flags }: Prepared): Promise<EngineRun> {
  const machine = site.machine(engine);
  const machineAddress = site.addresses.get(engine)!.public[0]!;
  const compose = (words: string): Promise<CommandResult> =>
    machine.tryRun(`cd ${directoryOf(name)}; timeout ${UP_TIMEOUT_S} ${PROGRAMS[engine]} ${flags} ${words}`);
  try {
    const up = await compose('up -d');
    if (up.code !== 0) return { up, log: '', machineAddress };
    const omitted = omittedServices(up.output);
    const expected = Object.entries(model.services)
      .filter(([key, { deploy, scale }]) => !omitted.includes(key) && (deploy?.replicas ?? scale) !== 0)
      .map(([key]) => key);
    const deadlineMs = performance.now() + DUMP_TIMEOUT_MS;
    const awaitLog = async (key: string, script: string): Promise<string> => {
      for (;;) {
        await machine.tryRun(script);
        await delay(DUMP_INTERVAL_MS);
        const { output } = await compose('logs');
        const isComplete = expected.every((service) => output.includes(`probe\t${service}\t${key}\t`));
        if (isComplete || performance.now() > deadlineMs) return output;
      }
    };
    await awaitLog('started', '');
    const log = await awaitLog('done', ANNOUNCE_ALL_UP);
    return { up, log: log + (await requestPublishedPorts(site, model, machineAddress)), machineAddress };
  } finally {
    await compose('down -v');
  }
}

export async function startProbeRunner(site: Site): Promise<(project: ProbedProject) => Promise<ProjectRun>> {
  await installSkein(site);
  const publish = await startProbeRegistry(site);
  return async (project) => {
    const prepared = await prepare(site, publish, project);
    const [docker, skein] = await Promise.all([
      runUnder(site, 'docker', prepared),
      runUnder(site, 'skein', prepared),
    ]);
    return { model: prepared.model, docker, skein };
  };
}
