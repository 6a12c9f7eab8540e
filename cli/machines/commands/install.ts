// `skein install`: makes a peer a service of this machine, or changes that service.

import type { Command } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { installFlags } from '../service/service-flags.ts';
import { assertServices } from '../service/systemd.ts';

export const installCommand: Command = {
  name: 'install',
  summary: 'Install a peer as a systemd service, or change its flags',
  usage: '[ADDRESS --token TOKEN] [--witness] [--restore FILE]',
  flags: installFlags,
  asksPeer: false,
  examples: [
    'skein install',
    'skein install 192.0.2.7 --token-file token',
    'skein install --label disk=ssd --unset taint',
    'skein install --restore cluster.backup',
  ],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    if (new Set([...args.positionals, ...args.texts('join')]).size > 1 || args.rest.length > 0) {
      throw wrongUsage('Specify at most one address to join.', 'install');
    }
    if (args.text('passphrase-file') !== undefined && args.text('restore') === undefined) {
      throw wrongUsage('--passphrase-file needs --restore FILE.', 'install');
    }
    assertServices('install', terminal);
    const { install } = await import('../service/installation.ts');
    return install(invocation);
  },
};
