// `skein uninstall`: removes the service, and with --purge everything else that Skein has put on this machine.

import type { Command } from '../../shell/command.ts';
import { refused } from '../../shell/failure.ts';
import { defaultDataDirectory } from '../../client/kubeconfig/kubeconfig.ts';
import { handOverOwnImages } from '../service/own-images.ts';
import { assertServices, readUnit, removeUnit, UNIT } from '../service/systemd.ts';
import { parseUnitFlags } from '../service/service-flags.ts';
import { purge } from '../service/purge.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

export const uninstallCommand: Command = {
  name: 'uninstall',
  summary: 'Remove the systemd service; with --purge also pods and data',
  usage: '[--purge]',
  flags: {
    purge: { help: 'also remove pods, volumes, network, configuration and data' },
    yes: { help: 'with --purge: do not ask' },
  },
  asksPeer: false,
  examples: ['skein uninstall', 'skein uninstall --purge'],
  run: async ({ args, terminal }) => {
    expectNoArguments(args);
    assertServices('uninstall', terminal);
    const unit = readUnit();
    const unitDirectory = parseUnitFlags(unit).text('data');
    if (args.isSet('purge') === true) {
      return purge(terminal, { unitDirectory, isConfirmed: args.isSet('yes') === true });
    }
    if (unit === undefined) {
      throw refused(
        'Skein is not installed as a service on this machine. `skein uninstall --purge` removes its pods and data.',
      );
    }
    const dataDirectory = unitDirectory ?? defaultDataDirectory(terminal);
    await handOverOwnImages(dataDirectory, terminal);
    await removeUnit(UNIT);
    terminal.out(`The Skein service was removed. These remain:
  ${dataDirectory}, with its membership: \`skein install\` reuses it
  its pods, its Ingress proxy and its network, unsupervised; other machines replace the pods after 30 s
\`skein uninstall --purge\` removes all of that.
`);
    return undefined;
  },
};
