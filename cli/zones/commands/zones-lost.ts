// `skein zones lost`: gives up a zone, and restores service and protection in the others.

import type { Command } from '../../shell/command.ts';
import { EXIT } from '../../shell/failure.ts';
import { giveUpZone } from '../zone-loss.ts';
import { onlyArgument } from '../../shell/argument-checks.ts';

export const zonesLostCommand: Command = {
  name: 'zones lost',
  summary:
    'Give up a zone that will not return: fail its volumes over, remove it, and choose new standbys',
  usage: 'ZONE',
  flags: { yes: { help: 'do not ask' } },
  asksPeer: true,
  examples: ['skein zones lost paris'],
  run: async ({ args, terminal, session }) => {
    const zone = onlyArgument(args, 'Specify one zone: `skein zones` lists them.');
    const isServed = await giveUpZone(await session(), terminal, {
      zone,
      isConfirmed: args.isSet('yes') === true,
    });
    return isServed ? EXIT.done : EXIT.refused;
  },
};
