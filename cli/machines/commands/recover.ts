// `skein recover`: recovers a zone that has permanently lost its quorum, from this machine's Raft replica.
//
//   survey printed --dry run--> end
//                  --yes, or confirmed--> the log belongs to the only replica of a new epoch --> `skein up`

import { createInterface } from 'node:readline/promises';
import type { Command, Invocation } from '../../shell/command.ts';
import { EXIT, refused, wrongUsage } from '../../shell/failure.ts';
import { dataDirectory, dataFlag } from '../recover/data-flags.ts';
import { recoverStopped, surveyStopped } from '../recover/stopped-peer.ts';
import { surveyText } from '../recover/survey-text.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

const question =
  'The other members of this zone will be fenced permanently, and rejoin with empty Raft logs.\n' +
  'Recover the zone from this peer? Type yes: ';

async function isAgreed({ terminal }: Invocation): Promise<boolean> {
  const { input, outStream: output, interrupted: signal } = terminal;
  const lines = createInterface({ input, output });
  try {
    return (await lines.question(question, { signal })).trim() === 'yes';
  } finally {
    lines.close();
  }
}

async function recover(invocation: Invocation): Promise<number> {
  const { args, terminal } = invocation;
  expectNoArguments(args, 'Specify the data directory with --data DIR.');
  const data = dataDirectory(args, terminal);
  terminal.out(surveyText(await surveyStopped(data)));
  if (args.isSet('dry-run') === true) return EXIT.done;
  terminal.out('\n');
  if (args.isSet('yes') !== true) {
    if (!terminal.isInteractive) {
      throw wrongUsage('Cannot ask for confirmation without a terminal: add --yes.');
    }
    if (!(await isAgreed(invocation))) throw refused('Nothing was changed.');
  }
  const epoch = await recoverStopped(data);
  terminal.out(
    `The zone was recovered in epoch ${epoch}, with this peer as its only voter. Start it with \`skein up\`.\n` +
      'Peers that still have their membership rejoin automatically; others need a token.\n',
  );
  return EXIT.done;
}

export const recoverCommand: Command = {
  name: 'recover',
  summary: 'Recover a zone from this peer’s replica after a permanent loss of quorum',
  usage: '[--dry-run]',
  flags: {
    ...dataFlag,
    'dry-run': { help: 'show what this replica has and what may be lost, and change nothing' },
    yes: { help: 'do not ask' },
  },
  asksPeer: false,
  examples: ['skein recover --dry-run', 'skein recover --data ./data --yes'],
  run: recover,
};
