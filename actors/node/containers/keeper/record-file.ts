// Reads and writes small JSON files atomically and durably.

import {
  closeSync,
  fsyncSync,
  linkSync,
  openSync,
  readFileSync,
  renameSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { flushPathSync, orUndefined } from '../../../../runtime/index.ts';

/** Replaces `path`. When this returns, the record survives a crash of the machine. */
export function writeRecord(path: string, value: unknown): void {
  const temporary = writeTemporary(path, value);
  renameSync(temporary, path);
  flushPathSync(dirname(path));
}

/** Creates `path` with its content atomically; false when it exists. So only one of several processes succeeds. */
export function claimRecord(path: string, value: unknown): boolean {
  const temporary = writeTemporary(path, value);
  try {
    linkSync(temporary, path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    return false;
  } finally {
    unlinkSync(temporary);
  }
  flushPathSync(dirname(path));
  return true;
}

/**
 * Undefined when the file does not exist. Only this program writes these files, so the contents are not validated.
 * Throws an error with the file's name if a crash or a failing disk has damaged it.
 */
export function readRecord(path: string): unknown {
  try {
    return JSON.parse(readFileSync(path, 'utf8'));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw new Error(`${path} cannot be read: ${(error as Error).message}`, { cause: error });
  }
}

/** Like `readRecord`, but a damaged file counts as missing. */
export const readRecordIfWhole = (path: string): unknown => orUndefined(() => readRecord(path));

function writeTemporary(path: string, value: unknown): string {
  const temporary = `${path}.${process.pid}.tmp`;
  const file = openSync(temporary, 'w', 0o600);
  try {
    // writeFileSync writes everything or throws, while a single write may end early on a full disk.
    writeFileSync(file, `${JSON.stringify(value)}\n`);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
  return temporary;
}
