// Reads and writes small files that only their owner may read, replaced atomically.

import { randomBytes } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { replaceFile, SkeinError } from '../../runtime/index.ts';

/**
 * Written to a temporary file, synced and renamed, so that a reader sees either the old or the new text. Rejects with
 * unavailable.
 */
export async function writePrivateFile(path: string, text: string): Promise<void> {
  // Each temporary file has a unique name: a file left by a crash may have other permissions, and writers may overlap.
  const draft = `${path}.${randomBytes(4).toString('hex')}`;
  try {
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    const options = { flag: 'wx', mode: 0o600, flush: true };
    await replaceFile(path, () => writeFile(draft, text, options), draft);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    const sentence = `cannot write ${path}: ${reason}; check that its directory is writable and not full`;
    throw new SkeinError('unavailable', sentence, { path }, error);
  }
}
