// `skein upgrade apply`, `cancel` and `local`: install a release on all peers in turn, or on this machine.

import { resolve } from 'node:path';
import { isSea } from 'node:sea';
import { defaultDataDirectory } from '../../client/kubeconfig/kubeconfig.ts';
import { assertServices, readUnit } from '../service/systemd.ts';
import type { Command } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { CURRENT_ROLLOUT } from '../../client/api/machine-resources.ts';
import { parseUnitFlags } from '../service/service-flags.ts';
import { awaitUpgrade, beginUpgrade, superviseUpgrade } from '../service/supervised-upgrade.ts';
import { readArchives } from '../releases.ts';
import { applyUpgrade } from '../upgrading.ts';
import { onlyArgument } from '../../shell/argument-checks.ts';

const apply: Command = {
  name: 'upgrade apply',
  summary: 'Install this version on all peers in turn, and roll back a machine on which it fails',
  usage: '[ARCHIVE…]',
  flags: {
    archive: {
      value: 'FILE',
      repeatable: true,
      help: 'a release archive for each architecture (default: this program)',
    },
    ssh: {
      value: 'PATTERN',
      help: 'use SSH, with {name} or {address} in the destination',
    },
  },
  asksPeer: true,
  examples: [
    'skein upgrade apply',
    'skein upgrade apply --zone all',
    'skein upgrade apply skein-0.6.0-linux-x64.tar.gz skein-0.6.0-linux-arm64.tar.gz',
    "skein upgrade apply --ssh 'admin@{name}'",
  ],
  run: async ({ args, terminal, session, report }) => {
    const sshPattern = args.text('ssh');
    if (sshPattern !== undefined && !/\{(name|address)\}/.test(sshPattern))
      throw wrongUsage(`--ssh ${sshPattern} has neither {name} nor {address}.`);
    const releases = await readArchives([...args.positionals, ...args.texts('archive')], terminal);
    await applyUpgrade(await session(), terminal, { releases, sshPattern, report });
  },
};

const cancel: Command = {
  name: 'upgrade cancel',
  summary: 'Give no further peer its turn in the upgrade',
  usage: '',
  flags: {},
  asksPeer: true,
  run: async ({ terminal, session }) => {
    const { client } = await session();
    await client.api.upgradeRollouts.delete(CURRENT_ROLLOUT);
    terminal.out(
      'The upgrade is cancelled. Peers that are installing finish, and upgraded peers keep their release.\n',
    );
  },
};

export const upgradeLocalCommand: Command = {
  name: 'upgrade local',
  summary: 'Install an executable on this machine, and roll back unless its peer becomes healthy',
  usage: 'FILE',
  flags: {
    detach: { help: 'do not wait for the result' },
    id: { value: 'ID', hidden: true, help: "the id of the zone's upgrade" },
    supervise: { hidden: true, help: 'be the supervisor' },
  },
  asksPeer: false,
  run: async ({ args, terminal }) => {
    assertServices('upgrade', terminal);
    const unit = readUnit();
    if (unit === undefined || !isSea())
      throw refused(
        'This needs the single executable, on a machine where `skein install` has run.',
      );
    const dataDirectory = parseUnitFlags(unit).text('data') ?? defaultDataDirectory(terminal);
    if (args.isSet('supervise') === true) return superviseUpgrade(dataDirectory, terminal);
    const file = onlyArgument(args, 'Name one executable.');
    await beginUpgrade(resolve(terminal.directory, file), args.text('id') ?? '', dataDirectory);
    if (args.isSet('detach') !== true) await awaitUpgrade(dataDirectory);
  },
};

export const upgradeApplyCommands: readonly Command[] = [apply, cancel];
