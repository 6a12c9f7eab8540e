// `skein compose exec` and `run`: a command in a service's container, or in a new one like it.

import { selectionFlags, unneeded, inProject } from '../service-flags.ts';
import { pairOf } from '../../objects/create/maker-flags.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import type { FlagDefinitions } from '../../shell/flags.ts';
import { podsOf, podState } from '../service-pods.ts';
import { execInPod } from '../../workloads/pod-exec.ts';
import { runOneOff } from '../one-off-run.ts';

const terminalFlags: FlagDefinitions = {
  'no-tty': { short: 'T', help: 'allocate no terminal' },
  interactive: unneeded('i'),
  tty: unneeded('t'),
};

function onlyService({ args }: Invocation): string {
  if (args.positionals.length !== 1) throw wrongUsage('Specify one service.');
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
    const { args, terminal, objects } = invocation;
    const key = onlyService(invocation);
    if (args.rest.length === 0) throw wrongUsage('Specify a command.');
    const index = args.count('index') ?? 1;
    const running = (await podsOf(objects, key)).filter((pod) =>
      podState(pod).startsWith('running'),
    );
    const pod = running[index - 1];
    if (running.length === 0)
      throw refused(`${key} is not running: \`skein compose ps\` shows its state.`);
    if (pod === undefined)
      throw refused(`${key} has no replica ${index}: use --index 1 to ${running.length}.`);
    return execInPod(await invocation.session(), terminal, {
      target: pod.metadata!.name!,
      argv: args.rest,
      stdin: true,
      tty: wantsTerminal(invocation),
    });
  }),
};

const run: Command = {
  name: 'compose run',
  summary: "Run a command once, with a service's image, variables, secrets and volumes",
  usage: 'SERVICE [COMMAND…]',
  flags: {
    ...selectionFlags,
    ...terminalFlags,
    env: { short: 'e', value: 'KEY=VALUE', repeatable: true, help: 'an environment variable' },
    entrypoint: { value: 'PROGRAM', help: "replace the image's entrypoint" },
    workdir: { short: 'w', value: 'DIR', help: 'the working directory' },
    rm: unneeded(),
    'no-deps': unneeded(),
  },
  asksPeer: true,
  examples: ['skein compose run --rm web ./manage.py migrate'],
  run: inProject(async (invocation) => {
    const { args, terminal, objects, project } = invocation;
    const tty = wantsTerminal(invocation);
    return runOneOff(
      await invocation.session(),
      { objects, terminal },
      {
        project,
        key: onlyService(invocation),
        entrypoint: args.text('entrypoint'),
        command: args.rest,
        environment: args.texts('env').map((text) => pairOf(text, 'env')),
        workingDir: args.text('workdir'),
        stdin: tty || args.isSet('interactive') === true,
        tty,
      },
    );
  }),
};

export const composeExecCommands: readonly Command[] = [exec, run];
