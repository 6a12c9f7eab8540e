// The rotated files of one log. Each has a permanent number, by which readers go from one to the next.
//
//   x.log.000001   x.log.000002   x.log       x.log is number 3, and gets that name when it is rotated

import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

export interface FileOfLog {
  readonly path: string;
  readonly number: number;
}

/** Disposes of a file that its log no longer needs. */
export type DisposeFile = (file: FileOfLog) => void;

const deleteFile: DisposeFile = ({ path }) => rmSync(path, { force: true });

/** Oldest first. The last one is `path` itself, even if its writer has not opened it yet. */
export function filesOfLog(path: string): readonly FileOfLog[] {
  const directory = dirname(path);
  const prefix = `${basename(path)}.`;
  const rotated = (existsSync(directory) ? readdirSync(directory) : [])
    .filter((name) => name.startsWith(prefix) && /^\d+$/.test(name.slice(prefix.length)))
    .map((name) => ({ path: join(directory, name), number: Number(name.slice(prefix.length)) }))
    .sort((a, b) => a.number - b.number);
  return [...rotated, { path, number: (rotated.at(-1)?.number ?? 0) + 1 }];
}

export const newestNumber = (path: string): number => filesOfLog(path).at(-1)!.number;

/**
 * Rotates the log: renames the newest file and disposes of the oldest, so that `most` remain once the writer has opened
 * the next.
 */
export function rotateFiles(path: string, most: number, letGo: DisposeFile = deleteFile): void {
  // If the file is missing, it was moved before, and its writer could not open a new one.
  if (existsSync(path)) {
    renameSync(path, `${path}.${String(newestNumber(path)).padStart(6, '0')}`);
  }
  // One old file is always kept: it determines the next number, and may still be written to.
  for (const old of filesOfLog(path).slice(0, -Math.max(2, most))) letGo(old);
}
