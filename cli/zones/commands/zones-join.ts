// `skein zones join`: federates a running cluster with the zone of another peer.

import type { Command } from '../../shell/command.ts';
import { EXIT, wrongUsage } from '../../shell/failure.ts';
import { readToken } from '../../shell/joining-flags.ts';
import { onlyArgument } from '../../shell/argument-checks.ts';

export const zonesJoinCommand: Command = {
  name: 'zones join',
  summary: 'Federate this cluster with another zone',
  usage: 'ADDRESS --token TOKEN [--as NAME]',
  flags: {
    token: {
      value: 'TOKEN',
      help: 'from `skein token create --new-zone NAME` there; - reads standard input',
    },
    'token-file': { value: 'FILE', help: 'the file that holds the token' },
    as: {
      value: 'NAME',
      help: 'the name of this zone among the others (default: that of the token)',
    },
  },
  asksPeer: true,
  examples: ['skein zones join paris.example.com --token-file token'],
  run: async ({ args, terminal, session }) => {
    const address = onlyArgument(args, 'Specify the address of one peer of the other zone.');
    const token = await readToken(args, terminal);
    if (token === undefined) {
      const sentence =
        'Specify a token: `skein token create --new-zone NAME` in the other zone prints one.';
      throw wrongUsage(sentence);
    }
    const name = args.text('as');
    const { client } = await session();
    const { status } = await client.api.zoneTies.create({ spec: { address, token, name } });
    terminal.out(`federated with ${status.zones.join(', ')}\n`);
    return EXIT.done;
  },
};
