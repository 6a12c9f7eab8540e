// `skein zones late`: shows the unreplicated writes that this zone accepted as a home zone before it was lost.

import { writeYaml } from '../../../runtime/index.ts';
import type { Command } from '../../shell/command.ts';
import { ageText } from '../../output/outline.ts';
import { EXIT, wrongUsage } from '../../shell/failure.ts';
import { formatTable } from '../../output/table.ts';
import type { ApiObject } from '../../client/watch.ts';
import type { UnreplicatedWrite } from '../../../actors/index.ts';

const whatOf = ({ spec: { before, after } }: UnreplicatedWrite): string => {
  if (after === undefined) return 'deleted';
  return before === undefined ? 'made' : 'changed';
};

/** The object as a manifest that can be applied over its current state. */
function manifestOf({ spec: { after } }: UnreplicatedWrite): readonly unknown[] {
  if (after === undefined) return [];
  const { status: _status, metadata = {}, ...rest } = after as ApiObject;
  const { name, namespace, labels, annotations } = metadata;
  const named = { name, namespace, labels, annotations };
  const present = Object.entries(named).filter(([, value]) => value !== undefined);
  return [{ ...rest, metadata: Object.fromEntries(present) }];
}

export const zonesLateCommand: Command = {
  name: 'zones late',
  summary: 'Show the unreplicated writes of a former home zone',
  usage: '',
  flags: { output: { short: 'o', value: 'FORMAT', help: 'yaml: manifests to apply again' } },
  asksPeer: true,
  examples: ['skein zones late', 'skein zones late -o yaml > late.yaml'],
  run: async ({ args, terminal, session }) => {
    const output = args.text('output');
    if (args.positionals.length > 0 || (output !== undefined && output !== 'yaml')) {
      throw wrongUsage('This command takes no arguments, and supports only -o yaml.');
    }
    const { client } = await session();
    const items = await client.api.lateEdits.list();
    if (output === 'yaml') {
      const manifests = items.flatMap(manifestOf);
      terminal.out(writeYaml({ apiVersion: 'v1', kind: 'List', items: manifests }));
    } else if (items.length === 0) {
      terminal.err('No unreplicated writes.\n');
    } else {
      const rows = items.map((edit) => {
        const { kind, namespace, name } = edit.spec;
        const object = `${kind.toLowerCase()}/${name}`;
        const { foundAt, why = 'it has not been replayed yet' } = edit.status;
        return [namespace, object, whatOf(edit), ageText(foundAt, client.clock.wallMs()), why];
      });
      terminal.out(
        formatTable([['NAMESPACE', 'OBJECT', 'WAS', 'FOUND', 'WHY IT IS NOT THERE'], ...rows]),
      );
    }
    return EXIT.done;
  },
};
