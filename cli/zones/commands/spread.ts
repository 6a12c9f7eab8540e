// `skein spread`: spreads a namespace over several zones, and shows the result.

import { extendSchedule } from '../backup-schedules.ts';
import { PLACEMENT_FIELDS } from '../../../actors/index.ts';
import { leaveDataFlag } from '../../images/image-handover.ts';
import type { Command } from '../../shell/command.ts';
import { printSpread, spreadNamespace } from '../spreading.ts';
import { onlyArgument } from '../../shell/argument-checks.ts';

/** The fields of Placement that have a flag of their own. */
const SETTINGS = PLACEMENT_FIELDS.flatMap(([field, { flag }]) =>
  flag === undefined
    ? []
    : { field, flag, name: field.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`) },
);

export const spreadCommand: Command = {
  name: 'spread',
  summary: 'Spread a namespace over several zones',
  usage: 'NAMESPACE',
  flags: {
    over: {
      value: 'ZONES',
      help: 'only these zones, such as office,paris; the home zone alone ends the spread',
    },
    prefer: {
      value: 'WHAT',
      help: 'where the next replica goes: cheapest, even, or order as in --over',
    },
    ...Object.fromEntries(SETTINGS.map(({ name, flag }) => [name, flag])),
    adopt: {
      help: 'replace objects of the same names in zones that share their own namespace',
    },
    ...leaveDataFlag,
    'no-admins': { help: 'give administrators of the other zones no rights in it' },
  },
  asksPeer: true,
  examples: ['skein spread shop', 'skein spread shop --over office,paris --prefer even'],
  run: async ({ args, terminal, session }) => {
    const namespace = onlyArgument(args, 'Specify one namespace.');
    const declinesAdmins = args.isSet('no-admins');
    const context = { ...(await session()), terminal };
    const outcome = await spreadNamespace(context, {
      namespace,
      zones: args
        .text('over')
        ?.split(',')
        .map((zone) => zone.trim()),
      prefer: args.text('prefer'),
      settings: Object.fromEntries(SETTINGS.map(({ field, name }) => [field, args.text(name)])),
      adopts: args.isSet('adopt') === true,
      leavesData: args.isSet('leave-data') === true,
      bindsAdministrators: declinesAdmins === undefined ? undefined : !declinesAdmins,
    });
    printSpread(terminal, outcome);
    await extendSchedule(context);
  },
};
