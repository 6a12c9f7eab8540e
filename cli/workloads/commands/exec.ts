// `skein exec POD -- CMD…`: runs a command in a container and exits with that command's code.

import { namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { execInPod } from '../pod-exec.ts';

function wordsOf({ args }: Invocation): {
  readonly target: string;
  readonly words: readonly string[];
} {
  const [target, ...before] = args.positionals;
  if (target === undefined) throw wrongUsage('Specify a pod: POD -- COMMAND.');
  if (before.length > 0) {
    throw wrongUsage(`Put -- before the command: skein exec ${target} -- ${before.join(' ')}`);
  }
  if (args.rest.length === 0) throw wrongUsage('Specify a command after --.');
  return { target, words: args.rest };
}

export const execCommand: Command = {
  name: 'exec',
  summary: 'Run a command in a container',
  usage: 'NAME | HOST | KIND/NAME -- COMMAND…',
  flags: {
    container: { short: 'c', value: 'NAME', help: 'which container, when there are several' },
    stdin: { short: 'i', help: 'pass standard input to the command' },
    tty: { short: 't', help: 'allocate a terminal' },
    ...namespaceFlag,
  },
  asksPeer: true,
  examples: ['skein exec web-0 -- env', 'skein exec -it deploy/hello -- sh'],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const { target, words } = wordsOf(invocation);
    return execInPod(await invocation.session(), terminal, {
      target,
      argv: words,
      container: args.text('container'),
      stdin: args.isSet('stdin') === true,
      tty: args.isSet('tty') === true,
    });
  },
};
