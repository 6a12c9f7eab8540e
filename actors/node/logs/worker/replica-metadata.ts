// The metadata of a log replica: which peer it is from, and up to when it is complete.

import { readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { z } from 'zod';
import { copiesIn, copyPlaces } from '../archive-paths.ts';
import type { CopyPlaces } from '../archive-paths.ts';
import { namesIn } from './segments.ts';

const about = z.object({
  /** The name of its node. */
  node: z.string(),
  /** How long it keeps logs itself, if it deletes them at some age. */
  keptMs: z.number().positive().optional(),
});
type AboutCopies = Readonly<z.infer<typeof about>>;

/** Undefined if there is no replica, or the file is damaged. */
export function readAbout({
  about: path,
}: Pick<CopyPlaces, 'about'>): (AboutCopies & { readonly upToMs: number }) | undefined {
  try {
    const upToMs = Math.trunc(statSync(path).mtimeMs);
    return { ...about.parse(JSON.parse(readFileSync(path, 'utf8'))), upToMs };
  } catch {
    return undefined;
  }
}

/** A machine that has sent nothing for this long may be gone permanently. */
const SILENT_MS = 86_400_000;

export const isSilent = (places: Pick<CopyPlaces, 'about'>): boolean =>
  (readAbout(places)?.upToMs ?? 0) < Date.now() - SILENT_MS;

/** Records that the replica has everything written up to `upToMs`. */
export const noteWhole = ({ about: path }: Pick<CopyPlaces, 'about'>, upToMs: number): void =>
  utimesSync(path, upToMs / 1_000, upToMs / 1_000);

export function writeAbout(places: Pick<CopyPlaces, 'about'>, told: AboutCopies): void {
  const before = readAbout(places);
  if (before?.node === told.node && before.keptMs === told.keptMs) return;
  writeFileSync(places.about, JSON.stringify(told), { mode: 0o600 });
  noteWhole(places, before?.upToMs ?? 0);
}

/** One for each peer whose logs are replicated here. */
export const allCopies = (directory: string): readonly CopyPlaces[] =>
  namesIn(copiesIn(directory)).map((peer) => copyPlaces(directory, peer));
