// Atomic file writes: the content goes to a temporary file, which is then renamed, so readers never see a part of it.

import { closeSync, fsyncSync, openSync, renameSync, writeFileSync } from 'node:fs';
import { open, rename, rm, writeFile } from 'node:fs/promises';

const OWNER_ONLY = 0o600;

export interface AtomicWriteOptions {
  /** Default: only the owner has access. */
  readonly mode?: number;
  /** Flushes the content to the disk before the rename, so that a power loss cannot leave an empty file. */
  readonly flush?: boolean;
}

/**
 * Calls `write` with the path of the temporary file, and removes that file if anything fails. Writers of one path that
 * may overlap each need a `temporary` of their own.
 */
export async function replaceFile(
  path: string,
  write: (temporary: string) => Promise<void>,
  temporary = `${path}.part`,
): Promise<void> {
  try {
    await write(temporary);
    await rename(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => undefined);
    throw error;
  }
}

export const writeFileAtomic = (
  path: string,
  text: string,
  { mode = OWNER_ONLY, flush = false }: AtomicWriteOptions = {},
): Promise<void> => replaceFile(path, (temporary) => writeFile(temporary, text, { mode, flush }));

export function writeFileAtomicSync(
  path: string,
  text: string,
  { mode = OWNER_ONLY, flush = false }: AtomicWriteOptions = {},
): void {
  writeFileSync(`${path}.part`, text, { mode, flush });
  renameSync(`${path}.part`, path);
}

/** Flushes a file to the disk, or the entries of a directory after a rename. */
export async function flushPath(path: string): Promise<void> {
  const handle = await open(path);
  await handle.sync().finally(() => handle.close());
}

export function flushPathSync(path: string): void {
  const descriptor = openSync(path, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
