// Finds programs on this machine, and reads their versions.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { runProgram } from '../../../runtime/index.ts';

const SYSTEM_DIRECTORIES = [
  '/usr/local/sbin',
  '/usr/local/bin',
  '/usr/sbin',
  '/usr/bin',
  '/sbin',
  '/bin',
];
const CNI_DIRECTORIES = ['/opt/cni/bin', '/usr/lib/cni', '/usr/libexec/cni'];
const VERSION_TIMEOUT_MS = 10_000;

/**
 * A program's path, looked up as a systemd service would: root's own PATH is ignored. An absolute path is used as
 * given.
 */
export const findProgram = (name: string): string | undefined =>
  (name.startsWith('/') ? ['/'] : [...SYSTEM_DIRECTORIES, ...CNI_DIRECTORIES])
    .map((directory) => join(directory, name))
    .find((path) => existsSync(path));

/** The first version number that the program prints for this flag; undefined if it prints none. */
export async function versionOf(path: string, flag: string): Promise<string | undefined> {
  const output = await runProgram(path, [flag], { timeoutMs: VERSION_TIMEOUT_MS });
  return output.ok ? /\d+\.\d+(\.\d+)?/.exec(output.value)?.[0] : undefined;
}
