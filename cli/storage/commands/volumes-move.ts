// `skein volumes move`: takes a claim to another machine or class, under the same name.

import { formatValue, outputFormat } from '../../output/object-output.ts';
import { namespaceFlag, type Command } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { claimsOfMove, movedText, cancelVolumeMove, moveVolumes } from '../volume-moves.ts';
import { claimNameOf } from '../volume-flags.ts';

export const volumesMoveCommand: Command = {
  name: 'volumes move',
  summary: 'Move claims to another machine or class, and stop their pods only for the last changes',
  usage: 'CLAIM…',
  flags: {
    to: { value: 'MACHINE', help: 'the machine; `any` lets the scheduler choose another one' },
    class: { value: 'CLASS', help: 'the storage class of the new volume' },
    cancel: { help: 'end a move that is under way, and keep the old volume' },
    'dry-run': { help: 'only check the move, and show where the claims would go' },
    ...namespaceFlag,
    output: { short: 'o', value: 'FORMAT', help: 'json or yaml' },
  },
  asksPeer: true,
  examples: [
    'skein volumes move db-data -n shop --to m3',
    'skein volumes move db-data -n shop --class replicated',
  ],
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'));
    const [claim, ...others] = args.positionals.map(claimNameOf);
    const to = args.text('to');
    const storageClassName = args.text('class');
    const isCancel = args.isSet('cancel') === true;
    if (claim === undefined) throw wrongUsage('Specify a claim: `skein volumes` lists them.');
    if (isCancel === ((to ?? storageClassName) !== undefined))
      throw wrongUsage('Give --to MACHINE, --class CLASS or both; or only --cancel.');
    const context = { ...(await session()), terminal };
    const { namespace } = context;
    if (isCancel) {
      await cancelVolumeMove(context, { namespace, name: claim });
      return terminal.out(`${claim}: the move is cancelled, and the data stays where it was\n`);
    }
    const isDryRun = args.isSet('dry-run') === true;
    const { move, note } = await moveVolumes(context, {
      namespace,
      claims: [claim, ...others],
      node: to === 'any' ? undefined : to,
      storageClassName,
      isDryRun,
    });
    if (format === 'json' || format === 'yaml') return terminal.out(formatValue(move, format));
    if (isDryRun)
      return terminal.out(`${claimsOfMove(move)} would move to ${move.status.node} (dry run)\n`);
    terminal.out(movedText(move));
    return terminal.err(note);
  },
};
