// `skein rejoin`: makes a stopped peer drop its Raft log, even if damaged, and join its zone again as a new replica.

import type { Command } from '../../shell/command.ts';
import { dataDirectory, dataFlag } from '../recover/data-flags.ts';
import { rejoinStopped } from '../recover/stopped-peer.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

export const rejoinCommand: Command = {
  name: 'rejoin',
  summary: 'Discard a stopped peer’s Raft log, so that it joins its zone again',
  usage: '[--data DIR]',
  flags: {
    ...dataFlag,
    force: { help: 'even if its log does not show that other peers hold the zone' },
  },
  asksPeer: false,
  examples: ['skein rejoin', 'skein rejoin --data ./data'],
  run: async ({ args, terminal }) => {
    expectNoArguments(args, 'Specify the data directory with --data DIR.');
    const data = dataDirectory(args, terminal);
    await rejoinStopped(data, args.isSet('force') === true);
    terminal.out(
      `The Raft log in ${data} is marked as discarded. \`skein up\` sets it aside and joins the zone as a new replica.\n`,
    );
  },
};
