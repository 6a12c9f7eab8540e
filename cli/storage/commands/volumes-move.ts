// `skein volumes move`: takes a claim to another machine or class, under the same name.

import { formatValue, outputFormat } from '../../output/object-output.ts';
import { namespaceFlag, type Command } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import {
  claimsOfMove,
  followMove,
  movedText,
  movePath,
  oldDataText,
  startMove,
} from '../volume-moves.ts';
import { clientForClaim } from '../volume-reports.ts';

const NAME = 'volumes move';

export const volumesMoveCommand: Command = {
  name: NAME,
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
    const format = outputFormat(args.text('output'), NAME);
    const claims = args.positionals.map((one) =>
      one.replace(/^(pvc|persistentvolumeclaims?)\//, ''),
    );
    const to = args.text('to');
    const storageClassName = args.text('class');
    const isCancel = args.isSet('cancel') === true;
    if (claims[0] === undefined)
      throw wrongUsage('Specify a claim: `skein volumes` lists them.', NAME);
    if (isCancel === ((to ?? storageClassName) !== undefined))
      throw wrongUsage('Give --to MACHINE, --class CLASS or both; or only --cancel.', NAME);
    const opened = await session();
    const { namespace } = opened;
    const client = await clientForClaim(opened, namespace, claims[0]);
    if (isCancel) {
      await client.json({ method: 'DELETE', path: movePath(namespace, claims[0]) });
      return terminal.out(`${claims[0]}: the move is cancelled, and the data stays where it was\n`);
    }
    const isDryRun = args.isSet('dry-run') === true;
    const started = await startMove(
      client,
      namespace,
      { claims, node: to === 'any' ? undefined : to, storageClassName },
      isDryRun,
    );
    const move = isDryRun ? started : await followMove(client, started, terminal);
    if (format === 'json' || format === 'yaml') return terminal.out(formatValue(move, format));
    if (isDryRun)
      return terminal.out(`${claimsOfMove(move)} would move to ${move.status.node} (dry run)\n`);
    terminal.out(movedText(move));
    return terminal.err(oldDataText(move));
  },
};
