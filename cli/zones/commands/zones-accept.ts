// `skein zones accept`: deletes mirrored objects that no longer exist in the namespace's home zone.

import type { Command } from '../../shell/command.ts';
import { EXIT } from '../../shell/failure.ts';
import { onlyArgument } from '../../shell/argument-checks.ts';

export const zonesAcceptCommand: Command = {
  name: 'zones accept',
  summary: 'Delete mirrored objects that no longer exist in their home zone',
  usage: 'NAMESPACE',
  flags: {},
  asksPeer: true,
  examples: ['skein zones accept shop'],
  run: async ({ args, terminal, session }) => {
    const name = onlyArgument(
      args,
      'Specify one namespace, and run the command against a zone that mirrors it.',
    );
    const { client } = await session();
    await client.api.acceptances.create({ metadata: { name } });
    terminal.out(
      `${name}: this zone accepts the state of the home zone; mirrored objects that no longer exist there are deleted\n`,
    );
    return EXIT.done;
  },
};
