// The retention of scheduled backups: which ones may be removed without taking the last good copy of a claim. Pure.
//
//   NAME.backup.volumes/shop.db          a copy of the claim
//                       torn+shop.db     marks that copy as torn
//                       after+PARENT     marks the backup that this one builds on
//
// The files are encrypted and no peer can read them, so the names alone decide.

import { PARENT_PREFIX, TORN_PREFIX } from './backup-file.ts';

export interface StoredBackup {
  readonly name: string;
  /** The names in its folder of volumes. */
  readonly files: ReadonlySet<string>;
}

export interface Retention {
  readonly keep: number;
  /** The file names of the claims that exist. */
  readonly claims: ReadonlySet<string>;
  /** The backup that was just made. After a wrong clock, others may have later names. */
  readonly latest: string;
}

/** The newest backup with a copy of the claim that is not marked as torn. `backups` begin with the oldest. */
export const lastGoodCopy = (backups: readonly StoredBackup[], file: string): string | undefined =>
  backups.findLast(({ files }) => files.has(file) && !files.has(TORN_PREFIX + file))?.name;

const lastCopy = (backups: readonly StoredBackup[], file: string): string | undefined =>
  backups.findLast(({ files }) => files.has(file))?.name;

/** The backups on which the one with these files builds. */
export const parentsIn = (files: Iterable<string>): readonly string[] =>
  [...files]
    .filter((file) => file.startsWith(PARENT_PREFIX))
    .map((file) => file.slice(PARENT_PREFIX.length));

export const isCopy = (file: string): boolean => !file.includes('+') && !file.endsWith('.part');

/**
 * The backups to remove, the newest first, so that every backup that is left after a failure can be restored.
 * `backups` begin with the oldest.
 */
export function removableBackups(
  backups: readonly StoredBackup[],
  { keep, claims, latest }: Retention,
): readonly string[] {
  const retained = new Set<string | undefined>(backups.slice(-keep).map(({ name }) => name));
  retained.add(latest);
  for (const file of claims) retained.add(lastGoodCopy(backups, file)).add(lastCopy(backups, file));

  // A claim may be gone without a user's request. The limit keeps short-lived claims from filling the destination.
  const copied = new Set(backups.flatMap(({ files }) => [...files].filter(isCopy)));
  const ofGoneClaims = [...copied]
    .map((file) => lastGoodCopy(backups, file) ?? lastCopy(backups, file)!)
    .filter((name) => !retained.has(name));
  for (const name of [...new Set(ofGoneClaims)].sort().slice(-keep)) retained.add(name);

  const newestFirst = backups.toReversed();
  for (const { name, files } of newestFirst) {
    if (!retained.has(name)) continue;
    for (const parent of parentsIn(files)) retained.add(parent);
  }
  return newestFirst.map(({ name }) => name).filter((name) => !retained.has(name));
}
