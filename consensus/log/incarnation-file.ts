// The incarnation number of a replica: stored before it sends anything, and greater with every start.
//
//   life = starts * 2^20 + random          a copy of the directory counts on from an older number and draws another
//                                          random part, so its number is never the one that others remember
//
// The number is the name of an empty file. To change it is a rename, which needs no disk space and cannot be torn.

import type { Random } from '../../runtime/index.ts';
import type { Disk } from './disk.ts';

const pattern = /^life-(\d{16})$/;
const nameOf = (incarnation: number): string => `life-${String(incarnation).padStart(16, '0')}`;
/** The lower part of the number is random and below this. */
const RANDOM_PART_LIMIT = 2 ** 20;

/** How often the replica had started when it got this number. */
export const startsOf = (incarnation: number): number =>
  Math.floor(incarnation / RANDOM_PART_LIMIT);

/** Stores a new number in an open log's directory; it is durable when the promise resolves. */
export async function beginIncarnation(
  disk: Disk,
  directory: string,
  random: Random,
): Promise<number> {
  const incarnations = (await disk.list(directory))
    .map((name) => pattern.exec(name)?.[1])
    .filter((digits) => digits !== undefined)
    .map(Number);
  const last = Math.max(0, ...incarnations);
  const incarnation = (startsOf(last) + 1) * RANDOM_PART_LIMIT + random.integer(RANDOM_PART_LIMIT);
  if (incarnations.length === 0)
    await (await disk.open(`${directory}/${nameOf(last)}`, 'write')).close();
  await disk.rename(`${directory}/${nameOf(last)}`, `${directory}/${nameOf(incarnation)}`);
  await disk.syncDirectory(directory);
  return incarnation;
}
