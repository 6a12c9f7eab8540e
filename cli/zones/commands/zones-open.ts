// `skein zones open ZONE`: lets replicas return to a zone that was evacuated.

import type { Command } from '../../shell/command.ts';
import { EXIT } from '../../shell/failure.ts';
import { onlyArgument } from '../../shell/argument-checks.ts';

export const zonesOpenCommand: Command = {
  name: 'zones open',
  summary: 'Let replicas return to an evacuated zone',
  usage: 'ZONE',
  flags: {},
  asksPeer: true,
  examples: ['skein zones open paris'],
  run: async ({ args, terminal, session }) => {
    const zone = onlyArgument(args, 'Specify one zone.');
    const { client } = await session();
    await client.api.evacuations.delete(zone);
    terminal.out(
      `${zone} is open: replicas move back, and stop in the other zones once they are ready in ${zone}.\n`,
    );
    return EXIT.done;
  },
};
