// `skein alerts allow`: the internal targets to which the receivers of namespaces may send.

import type { Command } from '../../shell/command.ts';
import { EXIT, refused } from '../../shell/failure.ts';
import { ZONE_SETTINGS } from '../../client/api/collection.ts';

export const alertsAllowCommand: Command = {
  name: 'alerts allow',
  summary: "Let namespaces' alert receivers send to an internal address",
  usage: '[HOST[:PORT] | RANGE]...',
  flags: { remove: { help: 'no longer allow these targets' } },
  asksPeer: true,
  examples: ['skein alerts allow chat.corp.example:443', 'skein alerts allow'],
  run: async ({ args, terminal, session }) => {
    const { client } = await session();
    const given = args.positionals.map((target) => target.toLowerCase());
    let { allowedTargets } = (await client.api.alertSettings.get(ZONE_SETTINGS)).spec;
    if (args.isSet('remove') === true) {
      const unknown = given.find((target) => !allowedTargets.includes(target));
      if (unknown !== undefined) {
        throw refused(`${unknown} is not among the targets that \`skein alerts allow\` lists.`);
      }
      allowedTargets = allowedTargets.filter((target) => !given.includes(target));
    } else allowedTargets = [...new Set([...allowedTargets, ...given])];
    if (given.length > 0) await client.api.alertSettings.create({ spec: { allowedTargets } });
    const others = allowedTargets.length === 0 ? ' only' : `, and to ${allowedTargets.join(', ')}`;
    terminal.out(`Receivers of namespaces may send to public addresses${others}\n`);
    return EXIT.done;
  },
};
