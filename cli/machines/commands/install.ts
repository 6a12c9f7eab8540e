// `skein install`: makes a peer a service of this machine, or changes that service.

import type { Command } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { assertServices } from '../service/systemd.ts';
import { installSyntax } from '../service/service-flags.ts';
import { withRestoration } from '../../backups/restore-flags.ts';
import { parseInstallation } from '../service/install-flags.ts';
import { install } from '../service/installation.ts';

export const installCommand: Command = {
  ...installSyntax,
  examples: [
    'skein install',
    'skein install 192.0.2.7 --token-file token',
    'skein install --label disk=ssd --unset taint',
    'skein install --restore cluster.backup',
  ],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    if (new Set([...args.positionals, ...args.texts('join')]).size > 1 || args.rest.length > 0) {
      throw wrongUsage('Specify at most one address to join.');
    }
    if (args.text('passphrase-file') !== undefined && args.text('restore') === undefined) {
      throw wrongUsage('--passphrase-file needs --restore FILE.');
    }
    assertServices('install', terminal);
    const { request, merged } = await parseInstallation(args, terminal);
    await install(terminal, request, (options) =>
      withRestoration({ terminal, args: merged }, options),
    );
  },
};
