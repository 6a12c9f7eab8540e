// Marks the torn and the good copies of a claim beside a backup that this command writes.
//
//   FILE.volumes/shop.db             the copy that a restore uses
//                torn+shop.db        marks it as torn
//                dump+shop.db        marks it as torn apart from a dump
//                last-good+shop.db   the copy that a torn one replaced, when a backup was written to FILE again

import { existsSync } from 'node:fs';
import { rename, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { DUMP_PREFIX, TORN_PREFIX } from '../../actors/index.ts';

export const LAST_GOOD_PREFIX = 'last-good+';

const beside = (file: string, prefix: string): string =>
  join(dirname(file), prefix + basename(file));

/** Call it before a copy with this marker takes the place of `file`. */
export async function addMarker(file: string, prefix: string): Promise<void> {
  if (existsSync(beside(file, prefix))) return;
  if (prefix === TORN_PREFIX && existsSync(file))
    await rename(file, beside(file, LAST_GOOD_PREFIX));
  await writeFile(beside(file, prefix), '', { mode: 0o600, flush: true });
}

/** Call it after a copy that is not torn has taken the place of `file`. `prefix` is that of its own marker. */
export async function removeOtherMarkers(file: string, prefix: string | undefined): Promise<void> {
  for (const other of [TORN_PREFIX, DUMP_PREFIX, LAST_GOOD_PREFIX])
    if (other !== prefix) await rm(beside(file, other), { force: true });
}
