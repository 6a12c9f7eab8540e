// `skein zones remove` removes a lost zone; `skein zones recover` continues without the votes of lost zones.

import type { Command } from '../../shell/command.ts';
import { EXIT, wrongUsage } from '../../shell/failure.ts';
import { onlyArgument } from '../../shell/argument-checks.ts';
import { removeZone } from '../zone-removal.ts';

export const zonesRemoveCommand: Command = {
  name: 'zones remove',
  summary: 'Remove a permanently lost zone, by vote of the other zones',
  usage: 'ZONE',
  flags: {
    'leave-data': {
      help: 'go on even if it is a primary zone, or has the only copy of a loaded image',
    },
  },
  asksPeer: true,
  examples: ['skein zones remove paris'],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const zone = onlyArgument(args, 'Specify one zone: `skein zones` lists them.');
    await removeZone(await invocation.session(), terminal, zone, args.isSet('leave-data') === true);
    return EXIT.done;
  },
};

export const zonesRecoverCommand: Command = {
  name: 'zones recover',
  summary: 'Continue with this zone’s vote when most voting zones are permanently lost',
  usage: '--yes',
  flags: { yes: { help: 'confirm that these zones will not return with their data' } },
  asksPeer: true,
  examples: ['skein zones recover --yes'],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    if (args.positionals.length > 0 || args.isSet('yes') !== true) {
      const sentence =
        'This makes this zone the only voting zone. Zones that were only partitioned will diverge from it. ' +
        'If most voting zones are permanently lost, confirm with --yes.';
      throw wrongUsage(sentence);
    }
    const { client } = await invocation.session();
    const { voters, zones } = (await client.api.zoneChanges.create({ spec: { recover: true } }))
      .status;
    const lost = zones.filter((zone) => !voters.includes(zone));
    terminal.out(`${voters.join()} is now the only voting zone\n`);
    if (lost.length > 0) {
      terminal.err(
        `Still listed: ${lost.join(', ')}. Remove lost zones with: skein zones remove ZONE\n`,
      );
    }
    return EXIT.done;
  },
};
