// `skein cordon` and `skein uncordon`: whether new pods may be scheduled on a node.

import type { Client } from '../../client/client.ts';
import type { Command } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { fullName, pathOf, type Resources } from '../../client/resources.ts';
import type { ApiObject } from '../../client/watch.ts';

/** Sets spec.unschedulable; false if the node already had that value. */
export async function setUnschedulable(
  client: Client,
  resources: Resources,
  node: string,
  unschedulable: boolean,
): Promise<boolean> {
  const path = pathOf(resources.named('nodes'), '', node);
  const { spec } = await client.json<ApiObject>({ path });
  if ((spec?.['unschedulable'] === true) === unschedulable) return false;
  await client.json({
    method: 'PATCH',
    path,
    body: { spec: { unschedulable: unschedulable ? true : null } },
    contentType: 'application/merge-patch+json',
  });
  return true;
}

/** Reads node names; `peer-1` and `node/peer-1` mean the same. Throws a usage error when there is none. */
export function nodeNames(positionals: readonly string[], command: string): readonly string[] {
  if (positionals.length === 0) throw wrongUsage('Specify a node.', command);
  return positionals.map((arg) => arg.replace(/^(nodes?|no)\//, ''));
}

function cordoning(command: string, unschedulable: boolean, summary: string): Command {
  return {
    name: command,
    summary,
    usage: 'NODE…',
    flags: {},
    asksPeer: true,
    run: async ({ args, terminal, session }) => {
      const names = nodeNames(args.positionals, command);
      const { client, resources } = await session();
      const known = await resources();
      for (const name of names) {
        const isChanged = await setUnschedulable(client, known, name, unschedulable);
        const shown = fullName(known.named('nodes'), name);
        terminal.out(`${shown} ${isChanged ? '' : 'already '}${command}ed\n`);
      }
    },
  };
}

export const cordonCommand = cordoning('cordon', true, 'Mark a node as unschedulable');
export const uncordonCommand = cordoning('uncordon', false, 'Mark a node as schedulable again');
