// The flags and prompts of `skein up --restore`: the passphrase, and the confirmation that the old machines are gone.

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { confirm } from '../shell/confirmation.ts';
import type { FlagDefinitions } from '../shell/flags.ts';
import type { HostOptions } from '../../actors/index.ts';
import type { Invocation } from '../shell/command.ts';
import type { Terminal } from '../shell/terminal.ts';
import { neededPassphrase, passphraseFlag } from './passphrase-flags.ts';
import { previewRestoration } from './restore-choice.ts';
import { wrongUsage } from '../shell/failure.ts';

export const restoreFlags: FlagDefinitions = {
  restore: {
    value: 'FILE',
    help: 'restore a lost cluster from a backup',
  },
  ...passphraseFlag,
  yes: { help: 'with --restore: confirm that the old machines are permanently gone' },
};

const QUESTION =
  'If one of them is still running, single-writer pods will run twice.\n' +
  'Are all of them permanently gone? Type yes: ';

/**
 * Adds the answers for --restore to the options. A data directory that already has a member needs neither passphrase
 * nor confirmation.
 */
export async function withRestoration(
  { args, terminal }: Pick<Invocation, 'args' | 'terminal'>,
  options: HostOptions,
): Promise<HostOptions> {
  const given = args.text('restore');
  if (given === undefined) return options;
  if (options.join !== undefined) {
    throw wrongUsage(
      'A cluster is restored on one peer, and the others join it afterwards: omit --join or the address.',
    );
  }
  const file = resolve(terminal.directory, given);
  if (existsSync(join(options.dataDirectory, 'membership.json')))
    return { ...options, restore: { file } };

  const passphrase = await previewRestoration(terminal, file, given, () =>
    neededPassphrase(args, terminal),
  );
  if (args.isSet('yes') !== true) await agree(terminal);
  return { ...options, restore: { file, passphrase } };
}

async function agree(terminal: Terminal): Promise<void> {
  if (!terminal.isInteractive) {
    throw wrongUsage(
      'Cannot ask for confirmation without a terminal: add --yes if the old machines are gone.',
    );
  }
  await confirm(terminal, QUESTION);
}
