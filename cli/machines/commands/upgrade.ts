// `skein upgrade`: shows the progress of an upgrade and the next step. `skein upgrade finish`: raises the
// format level, and waits for the migrations.

import type { Command } from '../../shell/command.ts';
import { refused, unlessUnavailable } from '../../shell/failure.ts';
import { formatValue, outputFormat } from '../../output/object-output.ts';
import { CURRENT_ROLLOUT } from '../../client/api/machine-resources.ts';
import { waitFor } from '../../client/waiting.ts';
import {
  pendingMigrationsOf,
  remainingPeersText,
  rolloutText,
  upgradeText,
} from '../upgrade-text.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

const MIGRATION_TIMEOUT_MS = 300_000;

export const upgradeCommand: Command = {
  name: 'upgrade',
  summary: 'Show which version each peer runs, and the next step of an upgrade',
  usage: '',
  flags: { output: { short: 'o', value: 'FORMAT', help: 'json or yaml' } },
  asksPeer: true,
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'));
    expectNoArguments(
      args,
      '`skein upgrade` takes no arguments; `skein upgrade finish` completes an upgrade.',
    );
    const { client } = await session();
    const upgrade = await client.api.upgrades.get('self');
    if (format === 'json' || format === 'yaml') return terminal.out(formatValue(upgrade, format));
    const rollout = await unlessUnavailable(client.api.upgradeRollouts.get(CURRENT_ROLLOUT));
    const left = rollout === undefined ? '' : rolloutText(rollout);
    const isUnfinished = rollout !== undefined && rollout.status.state !== 'done';
    terminal.out(isUnfinished ? upgradeText(upgrade, left) : upgradeText(upgrade) + left);
  },
};

export const upgradeFinishCommand: Command = {
  name: 'upgrade finish',
  summary: 'Raise the format level and migrate the data, once all peers run the new version',
  usage: '',
  flags: {},
  asksPeer: true,
  run: async ({ args, terminal, session }) => {
    expectNoArguments(
      args,
      '`skein upgrade finish` takes no arguments: it applies to the whole cluster.',
    );
    const { client } = await session();
    const rollout = await unlessUnavailable(client.api.upgradeRollouts.get(CURRENT_ROLLOUT));
    // A machine that is trying the release may still roll back.
    if (
      rollout?.status.state === 'running' &&
      rollout.status.peers.some(({ state }) => state === 'installing')
    )
      throw refused(`${rolloutText(rollout)}Finish it afterwards.`);
    const { status } = await waitFor(
      client,
      terminal.interrupted,
      () => client.api.upgrades.get('self'),
      {
        initial: await client.api.upgrades.create({}),
        until: (upgrade) => pendingMigrationsOf(upgrade.status).length === 0,
        timeoutMs: MIGRATION_TIMEOUT_MS,
        timeoutText: () =>
          'The format level is raised, but the migrations have not completed. The leader keeps trying: its log says why, and `skein upgrade` lists what is left.',
      },
    );
    terminal.out(`The cluster is at format level ${status.level}.\n`);
    const remaining = remainingPeersText(status);
    if (remaining !== undefined) terminal.err(`${remaining}\n`);
  },
};
