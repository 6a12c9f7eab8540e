// The flags and prompts of `--restore`, with which `up`, `install` and `machines add` restore a lost cluster.

import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { volumeFolder, type HostOptions } from '../../actors/index.ts';
import type { Invocation } from '../shell/command.ts';
import { agrees, confirm } from '../shell/confirmation.ts';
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
  'replaces-original': {
    help: 'with --restore: this is no rehearsal, so the backup schedule goes on',
  },
  ...passphraseFlag,
  yes: { help: 'with --restore: confirm that the old machines are gone, or out of reach' },
};

const QUESTION =
  'If one of them is still running, single-writer pods will run twice.\n' +
  'Are all of them permanently gone, or is this a rehearsal that cannot reach them? Type yes: ';
const REPLACES_QUESTION =
  'Does this cluster replace the original? If not, as in a rehearsal, its backup schedule is paused. Type yes or no: ';
const PAUSED_TEXT =
  'This cluster does not count as the replacement of the original, so its backup schedule, if it has one, is paused. If the original is gone, run: skein backup schedule --resume --replaces-original\n';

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

/** Describes the backup, and has the user confirm that its machines are gone. Resolves with whether it replaces them. */
export async function confirmLoss(
  { args, terminal }: Prompting,
  backup: LostCluster,
): Promise<boolean> {
  terminal.err(await restorationText(backup));
  const asks = args.isSet('yes') !== true;
  if (asks && !terminal.isInteractive)
    throw wrongUsage(
      'Cannot ask for confirmation without a terminal: add --yes if the old machines are gone, and --replaces-original unless this is a rehearsal.',
    );
  if (asks) await confirm(terminal, QUESTION);
  if (args.isSet('replaces-original') === true) return true;
  if (asks && (await agrees(terminal, REPLACES_QUESTION))) return true;
  terminal.err(PAUSED_TEXT);
  return false;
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
  refuseWithoutRestore(invocation.args, ['at', 'all-zones', 'replaces-original']);
  if (given === undefined) return options;
  if (options.join !== undefined) {
    throw wrongUsage(
      'A cluster is restored on one peer, and the others join it afterwards: omit --join or the address.',
    );
  }
  if (existsSync(join(options.dataDirectory, 'membership.json')))
    return { ...options, restore: { file: resolve(invocation.terminal.directory, given) } };

  const backup = await openLostCluster(invocation, given);
  const replacesOriginal = await confirmLoss(invocation, backup);
  const restore = {
    file: await localFileOf(backup, options.dataDirectory),
    passphrase: backup.passphrase,
    replacesOriginal,
  };
  const hasData =
    backup.copies.size + backup.chosen.files.size > 0 && !backup.chosen.files.has(STAND_IN_MARKER);
  return { ...options, restore, backup: hasData ? backup : undefined };
}
