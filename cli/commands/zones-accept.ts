// `skein zones accept`: deletes mirrored objects that no longer exist in the namespace's home zone.

import type { Command } from '../shell/command.ts';
import { EXIT, wrongUsage } from '../shell/failure.ts';

export const zonesAcceptCommand: Command = {
  name: 'zones accept',
  summary: 'Delete mirrored objects that no longer exist in their home zone',
  usage: 'NAMESPACE',
  flags: {},
  asksPeer: true,
  examples: ['skein zones accept shop'],
  run: async ({ args, terminal, session }) => {
    const [name, ...more] = args.positionals;
    if (name === undefined || more.length > 0) {
      throw wrongUsage(
        'Name one namespace, at a peer of the zone that keeps copies.',
        'zones accept',
      );
    }
    const { client } = await session();
    await client.json({
      method: 'POST',
      path: '/apis/skein.dev/v1/acceptances',
      body: { apiVersion: 'skein.dev/v1', kind: 'Acceptance', metadata: { name } },
    });
    terminal.out(
      `${name}: this zone takes the state of the home zone; what that does not have is deleted in this zone, too\n`,
    );
    return EXIT.done;
  },
};
