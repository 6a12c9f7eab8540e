// The metadata of a log replica: which peer it is from, and up to when it is complete.

import { readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { z } from 'zod';
import { replicasIn, logReplicaPaths, type LogReplicaPaths } from '../archive-paths.ts';
import { namesIn } from './segments.ts';

const about = z.object({
  /** The name of the source peer's node. */
  node: z.string(),
  /** The source peer's log retention time, if it has an age limit. */
  keptMs: z.number().positive().optional(),
});
type ReplicaMetadata = Readonly<z.infer<typeof about>>;

/** Undefined if there is no replica, or the file is damaged. */
export function readReplicaMetadata({
  about: path,
}: Pick<LogReplicaPaths, 'about'>): (ReplicaMetadata & { readonly upToMs: number }) | undefined {
  try {
    const upToMs = Math.trunc(statSync(path).mtimeMs);
    return { ...about.parse(JSON.parse(readFileSync(path, 'utf8'))), upToMs };
  } catch {
    return undefined;
  }
}

/** A machine that has sent nothing for this long may be gone permanently. */
const INACTIVE_AFTER_MS = 86_400_000;

export const isInactive = (paths: Pick<LogReplicaPaths, 'about'>): boolean =>
  (readReplicaMetadata(paths)?.upToMs ?? 0) < Date.now() - INACTIVE_AFTER_MS;

/** Records that the replica has everything written up to `upToMs`. */
export const markCompleteUpTo = (
  { about: path }: Pick<LogReplicaPaths, 'about'>,
  upToMs: number,
): void => utimesSync(path, upToMs / 1_000, upToMs / 1_000);

export function writeReplicaMetadata(
  paths: Pick<LogReplicaPaths, 'about'>,
  metadata: ReplicaMetadata,
): void {
  const before = readReplicaMetadata(paths);
  if (before?.node === metadata.node && before.keptMs === metadata.keptMs) return;
  writeFileSync(paths.about, JSON.stringify(metadata), { mode: 0o600 });
  markCompleteUpTo(paths, before?.upToMs ?? 0);
}

/** One for each peer whose logs are replicated here. */
export const allLogReplicas = (directory: string): readonly LogReplicaPaths[] =>
  namesIn(replicasIn(directory)).map((peer) => logReplicaPaths(directory, peer));
