// The torn and the good copies of a claim among the files of backups.
//
//   FILE.volumes/shop.db             the copy that a restore uses
//                torn+shop.db        marks it as torn
//                last-good+shop.db   the copy that a torn one replaced, when a backup was written to FILE again

import { existsSync, readdirSync } from 'node:fs';
import { rename, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { TORN_PREFIX } from '../../actors/index.ts';

const LAST_GOOD_PREFIX = 'last-good+';
const FOLDER_SUFFIX = '.volumes';
/** The end of the name of a scheduled backup's folder. */
const SCHEDULED_SUFFIX = /-\d{8}T\d{6}Z\.backup\.volumes$/;

const beside = (file: string, prefix: string): string =>
  join(dirname(file), prefix + basename(file));

const tornMarkerOf = (file: string): string => beside(file, TORN_PREFIX);

export const isTorn = (file: string): boolean => existsSync(tornMarkerOf(file));

/** Call it before a torn copy takes the place of `file`. */
export async function markTorn(file: string): Promise<void> {
  if (isTorn(file)) return;
  if (existsSync(file)) await rename(file, beside(file, LAST_GOOD_PREFIX));
  await writeFile(tornMarkerOf(file), '', { mode: 0o600, flush: true });
}

/** Call it after a good copy has taken the place of `file`. */
export async function markGood(file: string): Promise<void> {
  await rm(tornMarkerOf(file), { force: true });
  await rm(beside(file, LAST_GOOD_PREFIX), { force: true });
}

/** A sentence that names a good copy to use instead of a torn or missing one. Empty if there is none. */
export function goodCopyText(file: string): string {
  const replaced = beside(file, LAST_GOOD_PREFIX);
  if (existsSync(replaced))
    return ` The last good copy is ${replaced}: to restore it, rename it to ${basename(file)} and delete ${basename(tornMarkerOf(file))}.`;
  const directory = dirname(dirname(file));
  const own = basename(dirname(file));
  if (!SCHEDULED_SUFFIX.test(own)) return '';
  const clusterOf = (folder: string): string => folder.replace(SCHEDULED_SUFFIX, '');
  const folders = readdirSync(directory).filter((one) => clusterOf(one) === clusterOf(own));
  for (const folder of folders.sort().toReversed()) {
    const other = join(directory, folder, basename(file));
    if (existsSync(other) && !isTorn(other))
      return ` ${join(directory, folder.slice(0, -FOLDER_SUFFIX.length))} has the last good copy.`;
  }
  return '';
}
