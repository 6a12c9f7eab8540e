// Opens the backup that a restore uses: the one that the user has named, or the latest of a folder, or that of a time.

import { basename } from 'node:path';
import {
  checkBackup,
  claimFileName,
  federationIn,
  parentsIn,
  readBackupLabel,
  volumeFolder,
  type BackupFile,
  type PeerStatus,
  type RestoredSeries,
  type SeriesOwner,
} from '../../actors/index.ts';
import { refused, wrongUsage } from '../shell/failure.ts';
import type { NamedClaim } from '../storage/claim-pods.ts';
import { chooseCopies, hasGoodCopy, relatedClusters, type ClaimCopy } from './backup-choice.ts';
import {
  describeBackup,
  isScheduledName,
  listBackups,
  type BackupFolder,
  type ListedBackup,
} from './backup-folder.ts';
import { LAST_GOOD_PREFIX } from './claim-copies.ts';
import {
  chooseLines,
  lastOfEachSeries,
  type ChosenLines,
  type KnownSeries,
} from './series-choice.ts';
import { warningLine } from '../shell/warnings.ts';

export interface BackupCriteria {
  /** The latest time. */
  readonly untilMs?: number | undefined;
  /** Of a folder with backups of several clusters: the running one, or the zone to restore. */
  readonly running?: SeriesOwner | undefined;
  readonly zone?: string | undefined;
  /** Any zone will do, if all backups are of one federation. That is the default for a running cluster. */
  readonly isAnyZone?: boolean;
}

export interface FoundBackup {
  readonly folder: BackupFolder;
  readonly chosen: ListedBackup;
  /** All that it may depend on, the oldest first. */
  readonly backups: readonly ListedBackup[];
  readonly file: Exclude<BackupFile, string>;
  readonly untilMs: number | undefined;
  /** The last backups of other zones' series that are not used, although they might be meant. */
  readonly unused?: readonly ListedBackup[];
}

export const runningCluster = ({
  status,
}: {
  readonly status: Pick<PeerStatus['status'], 'cluster' | 'backupSeries'>;
}): SeriesOwner => ({
  cluster: status.cluster ?? '',
  series: status.backupSeries,
});

/** A series whose last label is damaged counts as a rehearsal, and so keeps no other from being restored. */
async function readSeries(
  folder: BackupFolder,
  backups: readonly ListedBackup[],
): Promise<KnownSeries> {
  const known = new Map<string, RestoredSeries>();
  for (const { name, cluster, series } of lastOfEachSeries(backups)) {
    if (series === cluster) continue;
    const label = await readBackupLabel(folder.file(name)).catch(() => undefined);
    if (label?.series !== undefined) known.set(series, label.series);
  }
  return known;
}

function unusedRivals(
  { backups, rivals }: ChosenLines,
  chosen: ListedBackup,
): readonly ListedBackup[] {
  return [...relatedClusters(backups, chosen.cluster)]
    .flatMap((cluster) => rivals.get(cluster) ?? [])
    .filter((last) => !backups.includes(last));
}

function seriesRefusal(
  folder: BackupFolder,
  problem: string,
  lasts: readonly ListedBackup[],
): Error {
  const lines = lasts.map(({ name, cluster, series }) => {
    const writer = series === cluster ? 'the original cluster' : 'a restored cluster';
    return `\n  ${folder.file(name).path} (${writer})`;
  });
  return refused(
    `${folder.location} has ${problem}. Name one of these instead of the folder:${lines.join('')}`,
  );
}

export interface Backup extends FoundBackup {
  readonly passphrase: string;
  readonly manifest: Awaited<ReturnType<typeof checkBackup>>;
  readonly federation: Awaited<ReturnType<typeof federationIn>>;
  /** By the name of each claim's file. */
  readonly copies: ReadonlyMap<string, ClaimCopy>;
}

async function withRelatives(
  folder: BackupFolder,
  chosen: ListedBackup,
): Promise<readonly ListedBackup[]> {
  const parents = parentsIn(chosen.files);
  const isRelative = (name: string): boolean =>
    name !== chosen.name &&
    (parents.includes(name) || (isScheduledName(chosen.name) && isScheduledName(name)));
  const others =
    parents.length > 0 || isScheduledName(chosen.name) ? await listBackups(folder, isRelative) : [];
  return [...others, chosen].sort((a, b) => a.timeMs - b.timeMs);
}

/** Refuses to guess between clusters. */
async function chooseLatest(
  folder: BackupFolder,
  backups: readonly ListedBackup[],
  { running, zone, isAnyZone = running !== undefined }: BackupCriteria,
): Promise<ListedBackup> {
  const latest = [...new Map(backups.map((one) => [one.cluster, one])).values()];
  const own = latest.find((one) => one.cluster === running?.cluster);
  if (own !== undefined) return own;
  const zones = await Promise.all(
    latest.map(async ({ name }) => (await readBackupLabel(folder.file(name))).zone),
  );
  const fitting = latest.filter((_one, index) => zone === undefined || zones[index] === zone);
  if (fitting.length === 1) return fitting[0]!;
  const isOneFederation = relatedClusters(backups, latest[0]!.cluster).size === latest.length;
  if (isAnyZone && zone === undefined && isOneFederation) return backups.at(-1)!;
  const lines = latest.map(
    ({ name }, index) => `  ${folder.file(name).path} (zone ${zones[index]})\n`,
  );
  const problem =
    fitting.length === 0 ? `no backup of zone ${zone}` : 'backups of several zones or clusters';
  const remedy =
    isOneFederation && zone === undefined
      ? 'If all zones are lost, add --all-zones. Otherwise choose one with --zone'
      : 'Name one of these instead of the folder';
  throw refused(`${folder.location} has ${problem}. ${remedy}:\n${lines.join('').trimEnd()}`);
}

/** Needs no passphrase. */
export async function findBackup(
  folder: BackupFolder,
  criteria: BackupCriteria = {},
): Promise<FoundBackup> {
  const { named, location } = folder;
  const { untilMs } = criteria;
  if (named !== undefined) {
    if (untilMs !== undefined)
      throw wrongUsage(
        `--at chooses among the backups of a folder: name ${location} instead of ${named}.`,
      );
    const chosen = await describeBackup(folder, named);
    const file = folder.file(named);
    const relatives = await withRelatives(folder, chosen);
    const known = await readSeries(folder, relatives);
    const lines = chooseLines(relatives, known, await readBackupLabel(file));
    const unused = unusedRivals(lines, chosen);
    return { folder, chosen, backups: lines.backups, file, untilMs, unused };
  }
  const listed = await listBackups(folder);
  const early = listed.filter(({ timeMs }) => timeMs <= (untilMs ?? Infinity));
  const [oldest] = listed;
  if (oldest === undefined) throw refused(`${location} has no file whose name ends with .backup.`);
  if (untilMs !== undefined && oldest.timeMs > untilMs)
    throw refused(
      `${location} has no backup from ${timeText(untilMs)} or earlier: its oldest is from ${timeText(oldest.timeMs)}.`,
    );
  const lines = chooseLines(early, await readSeries(folder, early), criteria.running);
  const { backups, rivals } = lines;
  const hasLine = (cluster: string | undefined): boolean =>
    backups.some((one) => one.cluster === cluster);
  const ofOtherSeries = early.filter(({ cluster }) => cluster === criteria.running?.cluster);
  if (ofOtherSeries.length > 0 && !hasLine(criteria.running?.cluster))
    throw seriesRefusal(
      folder,
      'no backup of this cluster, but of a copy of it',
      lastOfEachSeries(ofOtherSeries),
    );
  const isOwn = hasLine(criteria.running?.cluster);
  // A cluster of which only rehearsals have backups is a candidate too.
  const lineless = [...rivals].flatMap(([cluster, lasts]) =>
    isOwn || hasLine(cluster) ? [] : lasts,
  );
  const candidates = [...backups, ...lineless].sort((a, b) => a.timeMs - b.timeMs);
  const chosen = await chooseLatest(folder, candidates, criteria);
  const doubtful = isOwn ? undefined : rivals.get(chosen.cluster);
  if (doubtful !== undefined)
    throw seriesRefusal(
      folder,
      `several series of backups of cluster ${chosen.cluster}, of which one may be a rehearsal`,
      doubtful,
    );
  const unused = unusedRivals(lines, chosen);
  // Later backups of the same series may have the good copy that a warning names.
  const later = listed.filter((one) => !early.includes(one) && one.series === chosen.series);
  return {
    folder,
    chosen,
    backups: [...backups, ...later],
    file: folder.file(chosen.name),
    untilMs,
    unused,
  };
}

export const timeText = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+Z$/, 'Z');

/** Reads the cluster's state to its end, so a damaged file is refused before anything is changed. */
export async function unlockBackup(found: FoundBackup, passphrase: string): Promise<Backup> {
  const manifest = await checkBackup(found.file, passphrase);
  const federation = await federationIn(found.file, passphrase);
  const copies = chooseCopies({
    ...found,
    isNamed: found.folder.named !== undefined,
    spread: federation.spread,
  });
  return { ...found, passphrase, manifest, federation, copies };
}

export const copyOf = (
  { copies }: Backup,
  { namespace, name }: NamedClaim,
): ClaimCopy | undefined => copies.get(claimFileName(namespace, name));

/** The claim's file in the backup that has its data, or else in the chosen one. */
export function claimFileOf(
  backup: Backup,
  claim: NamedClaim,
  holder = copyOf(backup, claim)?.backup ?? backup.chosen.name,
): Backup['file'] {
  return backup.folder.file(
    `${volumeFolder(basename(holder))}/${claimFileName(claim.namespace, claim.name)}`,
  );
}

/** A sentence that names a good copy to use instead of a torn or missing one. Empty if there is none. */
export function goodCopyText(
  { folder, chosen, backups }: Pick<FoundBackup, 'folder' | 'chosen' | 'backups'>,
  claim: NamedClaim,
): string {
  const file = claimFileName(claim.namespace, claim.name);
  if (chosen.files.has(LAST_GOOD_PREFIX + file))
    return ` The last good copy is ${folder.file(volumeFolder(chosen.name)).path}/${LAST_GOOD_PREFIX}${file}: to restore it, rename it to ${file} and delete torn+${file}.`;
  const good = backups.findLast((one) => one.cluster === chosen.cluster && hasGoodCopy(one, file));
  return good === undefined ? '' : ` ${folder.file(good.name).path} has the last good copy.`;
}

/** What a user should know before the claim's data is restored. Empty if nothing. */
export function copyWarnings(backup: Backup, claim: NamedClaim): string {
  const {
    isTorn,
    needsDump,
    lackedBy,
    isLeftOver,
    timeMs,
    backup: holder,
  } = copyOf(backup, claim) ?? {};
  const what = `claim ${claim.namespace}/${claim.name}`;
  const warnings = [
    isTorn === true &&
      `The copy of ${what} is torn: files changed while they were read, so a database may not start from it, or lose rows.${goodCopyText(backup, claim)}`,
    needsDump === true &&
      `The files of ${what} changed while they were read. Do not trust a database among them: load the dump that its hook has written.`,
    lackedBy !== undefined &&
      `${lackedBy} has no good copy of ${what}, so its data comes from ${holder}.`,
    isLeftOver === true &&
      `${holder} did not save ${what}, and has kept its copy from ${timeText(timeMs!)}.`,
  ];
  return warnings
    .flatMap((text) => (text === false ? [] : warningLine('doubtful-copy', text)))
    .join('');
}

/** The arguments with which `skein restore` chooses the same backup and copies. */
export function restoreArgumentsOf({ folder, file, untilMs }: FoundBackup): string {
  if (folder.named !== undefined) return file.path;
  return untilMs === undefined ? folder.location : `${folder.location} --at ${timeText(untilMs)}`;
}
