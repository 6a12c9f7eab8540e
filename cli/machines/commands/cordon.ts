// `skein cordon` and `skein uncordon`: whether new pods may be scheduled on a node.

import type { Command } from '../../shell/command.ts';
import { nodeNames } from '../node-flags.ts';
import { setUnschedulable } from '../cordoning.ts';

function cordoning(command: string, unschedulable: boolean, summary: string): Command {
  return {
    name: command,
    summary,
    usage: 'NODE…',
    flags: {},
    asksPeer: true,
    run: async ({ args, terminal, session }) => {
      const names = nodeNames(args.positionals);
      const { client } = await session();
      for (const name of names) {
        const isChanged = await setUnschedulable(client, name, unschedulable);
        terminal.out(`node/${name} ${isChanged ? '' : 'already '}${command}ed\n`);
      }
    },
  };
}

export const cordonCommand = cordoning('cordon', true, 'Mark a node as unschedulable');
export const uncordonCommand = cordoning('uncordon', false, 'Mark a node as schedulable again');
