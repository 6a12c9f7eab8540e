// The flags and prompts of `--restore`, with which `up`, `install` and `machines add` restore a lost cluster.

import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { volumeFolder, type HostOptions } from '../../actors/index.ts';
import type { Invocation } from '../shell/command.ts';
import { confirm } from '../shell/confirmation.ts';
import { wrongUsage } from '../shell/failure.ts';
import type { FlagDefinitions } from '../shell/flags.ts';
import { isBucket, openFolder } from './backup-folder.ts';
import {
  readStateFile,
  restorationText,
  STAND_IN_MARKER,
  standInsOf,
  STATE_FILE,
} from './lost-cluster.ts';
import { withLostZones, type LostCluster } from './lost-zones.ts';
import { findBackup, type Backup } from './opened-backup.ts';
import { unlockUsable } from './usable-backup.ts';
import { neededPassphrase, passphraseFlag } from './passphrase-flags.ts';
import { atFlag, untilMsOf } from './volume-flags.ts';

/** In the data directory: the part of a backup that the first start reads. */
export const STAGED_BACKUP = 'restored-backup';

export const restoreFlags: FlagDefinitions = {
  restore: {
    value: 'BACKUP',
    help: 'restore a lost cluster from a backup, a directory of backups or a bucket',
  },
  ...atFlag,
  'all-zones': { help: 'with --restore: all zones are lost, and come back as one' },
  ...passphraseFlag,
  yes: { help: 'with --restore: confirm that the old machines are permanently gone' },
};

const QUESTION =
  'If one of them is still running, single-writer pods will run twice.\n' +
  'Are all of them permanently gone? Type yes: ';

type Prompting = Pick<Invocation, 'args' | 'terminal'>;

export function refuseWithoutRestore(args: Invocation['args'], flags: readonly string[]): void {
  const stray = flags.find((flag) => args.isSet(flag) !== undefined);
  if (stray !== undefined && args.text('restore') === undefined)
    throw wrongUsage(`--${stray} needs --restore.`);
}

/** The passphrase is asked for only if there is a backup. */
export async function openLostCluster(
  { args, terminal }: Prompting,
  location: string,
): Promise<LostCluster> {
  const zone = args.text('zone');
  const isAllZones = args.isSet('all-zones') === true;
  const folder = await openFolder(terminal, location);
  const found = await findBackup(folder, { untilMs: untilMsOf(args), zone, isAnyZone: isAllZones });
  const backup = await unlockUsable(found, await neededPassphrase(args, terminal));
  return isAllZones
    ? withLostZones(backup, zone === undefined && folder.named === undefined)
    : backup;
}

/** Describes the backup, and has the user confirm that its machines are gone. */
export async function confirmLoss(
  { args, terminal }: Prompting,
  backup: LostCluster,
): Promise<void> {
  terminal.err(await restorationText(backup));
  if (args.isSet('yes') === true) return;
  if (!terminal.isInteractive)
    throw wrongUsage(
      'Cannot ask for confirmation without a terminal: add --yes if the old machines are gone.',
    );
  await confirm(terminal, QUESTION);
}

/** `backup` is present if this command is to fill the claims. */
export type RestoringOptions = HostOptions & { readonly backup?: Backup | undefined };

/** The peer reads only one file and its folder, on this machine. */
async function localFileOf(backup: LostCluster, dataDirectory: string): Promise<string> {
  const { folder, file, chosen, copies, lostZones } = backup;
  if (
    lostZones === undefined &&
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
  invocation: Prompting,
  options: HostOptions,
): Promise<RestoringOptions> {
  const given = invocation.args.text('restore');
  refuseWithoutRestore(invocation.args, ['at', 'all-zones']);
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
