// `skein leave`: a peer drains its node, hands over its vote, leaves the cluster and exits.

import type { Command } from '../../shell/command.ts';
import { leaveCluster } from '../leaving.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

export const leaveCommand: Command = {
  name: 'leave',
  summary: 'Drain a peer and remove it from the cluster permanently',
  usage: '[--peer URL]',
  flags: {
    'move-volumes': { help: 'first move the claims whose data is only here to other machines' },
    'leave-data': {
      help: 'leave even if claims or images have their only data here; the data stays',
    },
  },
  asksPeer: true,
  examples: ['skein leave --peer peer-3'],
  run: async ({ args, terminal, session }) => {
    expectNoArguments(args, 'Specify the peer with --peer: `skein leave --peer NAME`.');
    const { client, updateLogin } = await session();
    const name = await leaveCluster(
      { client, terminal },
      {
        movesVolumes: args.isSet('move-volumes') === true,
        leavesData: args.isSet('leave-data') === true,
      },
    );
    terminal.out(`${name} left\n`);
    await updateLogin();
  },
};
