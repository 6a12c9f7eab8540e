// `skein compose exec` and `run`: a command in a service's container, or in a new one like it.

import {
  selectionFlags,
  unneeded,
  inProject,
  invocationOf,
  podsOf,
  podState,
} from '../service-flags.ts';
import { randomBytes } from 'node:crypto';
import { recordedImages } from '../deploy/project-images.ts';
import { readLocalContent } from '../deploy/local-files.ts';
import { ONE_OFF, oneOffPod } from '../translate/one-off.ts';
import { namedAccounts } from '../translate/service-image.ts';
import { translateProject } from '../translate/translate.ts';
import { pairOf } from '../../objects/create/maker-flags.ts';
import { visible } from '../../output/table.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import type { FlagDefinitions } from '../../shell/flags.ts';
import { attachPod } from '../../client/streams/attachment.ts';
import { runPodCommand } from '../../client/streams/pod-command.ts';
import { execCommand } from '../../workloads/commands/exec.ts';
import { runCommand } from '../../workloads/commands/run.ts';

/** The time that the pod of `run` has to pull its image and start. */
const START_TIMEOUT_MS = 600_000;

const terminalFlags: FlagDefinitions = {
  'no-tty': { short: 'T', help: 'allocate no terminal' },
  interactive: unneeded('i'),
  tty: unneeded('t'),
};

function onlyService({ args, command }: Invocation): string {
  if (args.positionals.length !== 1) throw wrongUsage('Specify one service.', command.name);
  return args.positionals[0]!;
}

const wantsTerminal = ({ args, terminal }: Invocation): boolean =>
  terminal.isInteractive && args.isSet('no-tty') !== true;

const exec: Command = {
  name: 'compose exec',
  summary: 'Run a command in a running container of a service',
  usage: 'SERVICE COMMAND…',
  flags: {
    ...selectionFlags,
    ...terminalFlags,
    index: { value: 'N', help: 'which replica, in the order of `ps` (default: 1)' },
  },
  asksPeer: true,
  examples: ['skein compose exec db psql -U postgres'],
  run: inProject(async (invocation) => {
    const { args } = invocation;
    const key = onlyService(invocation);
    if (args.rest.length === 0) throw wrongUsage('Specify a command.', exec.name);
    const index = args.count('index') ?? 1;
    const running = (await podsOf(invocation, key)).filter(
      (pod) => podState(pod).startsWith('running') && pod.metadata?.labels?.[ONE_OFF] === undefined,
    );
    const pod = running[index - 1];
    if (running.length === 0)
      throw refused(`${key} is not running: \`skein compose ps\` shows its state.`);
    if (pod === undefined)
      throw refused(`${key} has no replica ${index}: use --index 1 to ${running.length}.`);
    const words = [
      pod.metadata!.name!,
      wantsTerminal(invocation) ? '-it' : '-i',
      '--',
      ...args.rest,
    ];
    return execCommand.run(invocationOf(invocation, execCommand, words));
  }),
};

const run: Command = {
  name: 'compose run',
  summary: "Run a command once, with a service's image, variables, secrets and volumes",
  usage: 'SERVICE [COMMAND…]',
  flags: {
    ...selectionFlags,
    ...terminalFlags,
    env: runCommand.flags['env']!,
    entrypoint: { value: 'PROGRAM', help: "replace the image's entrypoint" },
    workdir: { short: 'w', value: 'DIR', help: 'the working directory' },
    rm: unneeded(),
    'no-deps': unneeded(),
  },
  asksPeer: true,
  examples: ['skein compose run --rm web ./manage.py migrate'],
  run: inProject(async (invocation) => {
    const { args, terminal, objects } = invocation;
    const key = onlyService(invocation);
    const { namespace } = objects;
    const { project, images } = await recordedImages(objects, invocation.project, false);
    const deployed = await objects.owned();
    const app = translateProject({
      project,
      namespace,
      images,
      deployed,
      readPath: readLocalContent,
    });
    if (app.errors.length > 0) throw refused(app.errors.map(visible).join('\n'));
    const service = app.services.find((one) => one.key === key)!;
    const claims = await Promise.all(
      service.claims.map(({ claim }) => objects.get('PersistentVolumeClaim', claim)),
    );
    const isUnbuilt = project.model.services[key]!.build !== undefined && !images.has(key);
    const lacksIds = namedAccounts(project.model.services[key]!).length > 0 && !images.has(key);
    if (isUnbuilt || lacksIds || claims.includes(undefined) || deployed.length === 0)
      throw refused(
        `${key} lacks its image, its volumes or its project: run \`skein compose up ${key}\` first.`,
      );
    const writes = service.claims.some(
      ({ isReadOnly, isAnonymous }) => !isReadOnly && !isAnonymous,
    );
    const isOwnCommand = args.rest.length === 0 && args.text('entrypoint') === undefined;
    if (
      writes &&
      isOwnCommand &&
      (await podsOf(invocation, key)).some((pod) => podState(pod).startsWith('running'))
    )
      throw refused(
        `${key} is running, and a second one would write to the same volume. Give a command, or stop ${key} first.`,
      );
    // A service of an inactive profile has none of these yet. Existing ones are left to the next deployment.
    for (const object of service.prerequisites.filter(({ kind }) => kind !== 'Service'))
      if ((await objects.get(object.kind, object.metadata.name)) === undefined)
        await objects.apply(object);
    const tty = wantsTerminal(invocation);
    const stdin = tty || args.isSet('interactive') === true;
    const pod = oneOffPod(service, {
      name: `${service.name}-run-${randomBytes(3).toString('hex')}`,
      entrypoint: args.text('entrypoint'),
      command: args.rest,
      environment: args.texts('env').map((text) => pairOf(text, 'env', run.name)),
      workingDir: args.text('workdir'),
      stdin,
      tty,
    });
    const resource = (await (await invocation.session()).resources()).named('pods');
    const target = { resource, namespace, startMs: START_TIMEOUT_MS };
    const exitCode = await runPodCommand(invocation, {
      ...target,
      pod,
      create: objects.create,
      stdin: true,
      tty,
    });
    if (exitCode !== undefined) return exitCode;

    const attaching = invocationOf(invocation, runCommand, [
      '--restart=Never',
      ...(stdin ? [tty ? '-it' : '-i'] : []),
    ]);
    await objects.create(pod);
    try {
      const { name } = pod.metadata;
      return await attachPod(attaching, { ...target, name, container: service.name });
    } finally {
      await objects
        .remove(pod)
        .catch(() => terminal.err(`Warning: failed to delete the pod ${pod.metadata.name}.\n`));
    }
  }),
};

export const composeExecCommands: readonly Command[] = [exec, run];
