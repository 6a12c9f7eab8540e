// Names files by open descriptors, so that no symbolic link that a pod creates meanwhile leads out of its volume.

import { constants, openSync } from 'node:fs';

/** A descriptor that only refers to a file. Node has no constant for it. */
const O_PATH = 0o10000000;

/** Also valid in child processes. */
export const pathOf = (descriptor: number): string => `/proc/${process.pid}/fd/${descriptor}`;

/** `name` has one character for each byte. */
export const inDirectory = (directory: number, name: string): Buffer =>
  Buffer.from(`${pathOf(directory)}/${name}`, 'latin1');

/** Opens whatever has that name, without reading it or following it. */
export const pin = (path: Buffer): number => openSync(path, O_PATH | constants.O_NOFOLLOW);

export const openRoot = (path: string): number => openSync(path, O_PATH | constants.O_DIRECTORY);

/** Undefined if the file is gone. */
export function unlessMissing<T>(access: () => T): T | undefined {
  try {
    return access();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== 'ENOENT' && code !== 'ENOTDIR') throw error;
    return undefined;
  }
}
