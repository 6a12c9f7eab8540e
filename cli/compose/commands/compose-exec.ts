// `skein compose exec` and `run`: a command in a service's container, or in a new one like it.

import { resolve } from 'node:path';
import { Readable } from 'node:stream';
import type { YamlNode } from '../../../runtime/index.ts';
import { readOptionalFile } from '../deploy/local-files.ts';
import { createDiagnostics } from '../read/diagnostics.ts';
import { readEnvFile } from '../read/env-file.ts';
import { textOf } from '../read/tree.ts';
import {
  selectionFlags,
  unneeded,
  inDeployedProject,
  inProject,
  type InProject,
} from '../service-flags.ts';
import { pairOf } from '../../objects/create/maker-flags.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import type { FlagDefinitions } from '../../shell/flags.ts';
import { podForExec } from '../service-pods.ts';
import { execInPod } from '../../workloads/pod-exec.ts';
import { timeoutFlag, timeoutOf } from '../deploy-flags.ts';
import { wrappedCommand } from '../exec-wrapper.ts';
import { runOneOff, type OneOffRun } from '../one-off-run.ts';
import { projectOf } from '../project-flags.ts';
import { execTargetFor } from '../root-access.ts';
import { withMounts, withService } from '../run-overrides.ts';
import { inStartOrder } from '../translate/translate.ts';

const processFlags: FlagDefinitions = {
  'no-tty': { short: 'T', aliases: ['no-TTY'], help: 'allocate no terminal' },
  interactive: unneeded('i'),
  tty: unneeded('t'),
  env: {
    short: 'e',
    value: 'KEY[=VALUE]',
    repeatable: true,
    help: 'an environment variable; without a value, that of your shell',
  },
  user: { short: 'u', value: 'USER[:GROUP]', help: 'the user, by name or number' },
  workdir: { short: 'w', value: 'DIR', help: 'the working directory' },
  detach: { short: 'd', help: 'leave the command running in the background' },
};

function onlyService({ args }: Invocation): string {
  if (args.positionals.length !== 1) throw wrongUsage('Specify one service.');
  return args.positionals[0]!;
}

const wantsTerminal = ({ args, terminal }: Invocation): boolean =>
  terminal.isInteractive && args.isSet('no-tty') !== true && args.isSet('detach') !== true;

const environmentOf = ({ args, project }: InProject): OneOffRun['environment'] =>
  args.texts('env').flatMap((text) => {
    if (text.includes('=')) return [pairOf(text, 'env')];
    const value = project.environment[text];
    return value === undefined ? [] : [[text, value] as const];
  });

function variablesFromFiles({ args, terminal, project }: InProject): OneOffRun['environment'] {
  const { directory } = terminal;
  const reader = { ...createDiagnostics(), directory, home: undefined, readFile: readOptionalFile };
  const values = new Map<string, YamlNode>();
  for (const file of args.texts('env-from-file'))
    if (
      !readEnvFile(
        reader,
        { path: resolve(directory, file) },
        values,
        (name) => project.environment[name],
      )
    )
      throw refused(`${file}: there is no such file. Correct the path in --env-from-file.`);
  reader.throwErrors();
  return [...values].map(([name, node]) => [name, textOf(node)!]);
}

const exec: Command = {
  name: 'compose exec',
  summary: 'Run a command in a running container of a service',
  usage: 'SERVICE COMMAND…',
  flags: {
    ...selectionFlags,
    ...processFlags,
    index: { value: 'N', help: 'which replica, in the order of `ps` (default: 1)' },
  },
  asksPeer: true,
  examples: [
    'skein compose exec db psql -U postgres',
    'skein compose exec -u www-data app php occ status',
  ],
  run: inDeployedProject(async (invocation) => {
    const { args, terminal, objects } = invocation;
    const key = onlyService(invocation);
    if (args.rest.length === 0) throw wrongUsage('Specify a command.');
    const pod = await podForExec(objects, key, args.count('index'));
    const isDetached = args.isSet('detach') === true;
    const settings = {
      user: args.text('user'),
      workingDir: args.text('workdir'),
      environment: environmentOf(invocation),
      isDetached,
    };
    const { container, prefix } = await execTargetFor({ objects, terminal }, pod, settings.user);
    return execInPod(await invocation.session(), terminal, {
      target: pod.metadata!.name!,
      container,
      argv: [...prefix, ...wrappedCommand(args.rest, settings)],
      stdin: !isDetached && args.isSet('interactive') !== false,
      tty: wantsTerminal(invocation),
    });
  }),
};

function runOf(invocation: InProject, key: string): OneOffRun {
  const { args, terminal } = invocation;
  const user = args.text('user');
  const asUser = withService(invocation.project, key, user === undefined ? {} : { user });
  const { project, folders } = withMounts(terminal, asUser, key, args.texts('volume'));
  const isDetached = args.isSet('detach') === true;
  if (isDetached && folders.length > 0)
    throw wrongUsage(
      'A folder of this computer is copied back when the command ends, so --detach cannot be used with it.',
    );
  const tty = wantsTerminal(invocation);
  return {
    project,
    key,
    folders,
    isDetached,
    name: args.text('name'),
    labels: Object.fromEntries(args.texts('label').map((text) => pairOf(text, 'label'))),
    entrypoint: args.text('entrypoint'),
    command: args.rest,
    environment: [...new Map([...variablesFromFiles(invocation), ...environmentOf(invocation)])],
    workingDir: args.text('workdir'),
    // As under Docker, a detached shell keeps running, because its input stays open.
    stdin: tty || (args.isSet('interactive') ?? isDetached),
    tty,
    startsDependencies: args.isSet('no-deps') !== true,
    builds: args.isSet('build') === true,
    timeoutMs: timeoutOf(invocation),
  };
}

/** Runs the jobs that this one depends on, and throws if one of them fails. */
async function runEarlierJobs(invocation: InProject, wanted: OneOffRun): Promise<void> {
  const { objects, project } = invocation;
  const { services } = project.model;
  const terminal = {
    ...invocation.terminal,
    input: Readable.from([]),
    outStream: invocation.terminal.errStream,
  };
  const plain = {
    command: [],
    environment: [],
    folders: [],
    entrypoint: undefined,
    workingDir: undefined,
    name: undefined,
    stdin: false,
    tty: false,
    isDetached: false,
  };
  for (const key of inStartOrder(project.model)) {
    if (key === wanted.key || services[key]!.triggers === undefined) continue;
    const exitCode = await runOneOff(
      await invocation.session(),
      { objects, terminal },
      {
        ...wanted,
        ...plain,
        project: projectOf(invocation, [key], { storedVariables: project.envFiles?.stored ?? {} }),
        key,
      },
    );
    if (exitCode !== 0)
      throw refused(`${wanted.key} was not run: the job ${key} exited with ${exitCode}.`);
  }
}

const run: Command = {
  name: 'compose run',
  summary: "Run a job, or a command with a service's image, variables, secrets and volumes",
  usage: 'SERVICE [COMMAND…]',
  flags: {
    ...selectionFlags,
    ...processFlags,
    entrypoint: { value: 'PROGRAM', help: "replace the image's entrypoint" },
    volume: {
      short: 'v',
      aliases: ['volumes'],
      value: 'SOURCE:PATH',
      repeatable: true,
      help: 'mount a volume, or a folder that is copied there and back',
    },
    'env-from-file': {
      value: 'FILE',
      repeatable: true,
      help: 'a file with environment variables, which --env overrides',
    },
    name: { value: 'NAME', help: 'the name of the pod' },
    label: { short: 'l', value: 'KEY=VALUE', repeatable: true, help: 'an annotation of the pod' },
    build: { help: "build the service's image first" },
    'no-deps': { help: 'start no dependency that is not deployed yet' },
    timeout: timeoutFlag,
    rm: unneeded(),
    'quiet-pull': unneeded(),
  },
  asksPeer: true,
  examples: [
    'skein compose run --rm web ./manage.py migrate',
    'skein compose run -v ./out:/out db pg_dump -h db -f /out/dump.sql',
  ],
  run: inProject(async (invocation) => {
    const { terminal, objects, project } = invocation;
    const key = onlyService(invocation);
    if (project.model.services[key]!.triggers?.manual === false)
      throw refused(`The job ${key} has \`manual: false\`, so it runs only on its schedule.`);
    const wanted = runOf(invocation, key);
    if (wanted.startsDependencies) await runEarlierJobs(invocation, wanted);
    return runOneOff(await invocation.session(), { objects, terminal }, wanted);
  }),
};

export const composeExecCommands: readonly Command[] = [exec, run];
