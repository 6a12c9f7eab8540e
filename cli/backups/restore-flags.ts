// The flags of `skein up --restore` and `skein install --restore`, which restore a lost cluster on this machine.

import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { volumeFolder, type HostOptions } from '../../actors/index.ts';
import type { Invocation } from '../shell/command.ts';
import { wrongUsage } from '../shell/failure.ts';
import type { FlagDefinitions } from '../shell/flags.ts';
import { isBucket } from './backup-folder.ts';
import {
  confirmLoss,
  openLostCluster,
  readStateFile,
  STAND_IN_MARKER,
  standInsOf,
  STATE_FILE,
} from './lost-cluster.ts';
import type { Backup } from './opened-backup.ts';
import { passphraseFlag } from './passphrase-flags.ts';
import { atFlag } from './volume-flags.ts';

/** In the data directory: the part of a backup that the first start reads. */
export const STAGED_BACKUP = 'restored-backup';

export const restoreFlags: FlagDefinitions = {
  restore: {
    value: 'BACKUP',
    help: 'restore a lost cluster from a backup, or from the latest of a directory or bucket',
  },
  ...atFlag,
  ...passphraseFlag,
  yes: { help: 'with --restore: confirm that the old machines are permanently gone' },
};

/** `backup` is present if this command is to fill the claims. */
export type RestoringOptions = HostOptions & { readonly backup?: Backup | undefined };

/** The peer reads only one file and its folder, on this machine. */
async function localFileOf(backup: Backup, dataDirectory: string): Promise<string> {
  const { folder, file, chosen, copies } = backup;
  if (
    !isBucket(folder.location) &&
    [...copies.values()].every((copy) => copy.backup === chosen.name)
  )
    return file.path;
  const staged = join(dataDirectory, STAGED_BACKUP, STATE_FILE);
  rmSync(volumeFolder(staged), { recursive: true, force: true });
  mkdirSync(volumeFolder(staged), { recursive: true, mode: 0o700 });
  writeFileSync(staged, await readStateFile(backup), { mode: 0o600 });
  for (const name of standInsOf(backup)) writeFileSync(join(volumeFolder(staged), name), '');
  return staged;
}

/**
 * Adds the answers for --restore to the options. A data directory that already has a member needs neither passphrase
 * nor confirmation.
 */
export async function withRestoration(
  invocation: Pick<Invocation, 'args' | 'terminal'>,
  options: HostOptions,
): Promise<RestoringOptions> {
  const given = invocation.args.text('restore');
  if (given === undefined && invocation.args.text('at') !== undefined)
    throw wrongUsage('--at needs --restore.');
  if (given === undefined) return options;
  if (options.join !== undefined) {
    throw wrongUsage(
      'A cluster is restored on one peer, and the others join it afterwards: omit --join or the address.',
    );
  }
  if (existsSync(join(options.dataDirectory, 'membership.json')))
    return { ...options, restore: { file: resolve(invocation.terminal.directory, given) } };

  const backup = await openLostCluster(invocation, given);
  await confirmLoss(invocation, backup);
  const restore = {
    file: await localFileOf(backup, options.dataDirectory),
    passphrase: backup.passphrase,
  };
  const hasData =
    backup.copies.size + backup.chosen.files.size > 0 && !backup.chosen.files.has(STAND_IN_MARKER);
  return { ...options, restore, backup: hasData ? backup : undefined };
}
