// Keeps two processes out of one data directory, with plain files that a kill -9 leaves harmless.
//
// Node has no flock. Every process that wants the directory first creates a file named after itself (pid, boot and
// start time), then looks for others. If two come at once, at least one sees the other, so never both continue. A name
// is never used again, so anybody may remove the file of a process that has ended. Processes in different pid
// namespaces do not see each other.

import { readdir, readFile, unlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { runProgram, SkeinError, unwrap } from '../../runtime/index.ts';

const lockName = /^lock\.(\d+)\.([0-9a-z-]+)$/;

/** Locks the directory for this process, or rejects with `conflict` and the pid of its holder. */
export async function lockDirectory(directory: string): Promise<() => Promise<void>> {
  const started = await startOf(process.pid);
  if (started === undefined)
    throw new Error(`cannot read the start time of process ${process.pid}`);
  const own = `lock.${process.pid}.${started}`;
  const path = join(directory, own);
  try {
    await writeFile(path, '', { flag: 'wx', mode: 0o600 });
  } catch (error) {
    if (codeOf(error) === 'EEXIST') throw refused(directory, process.pid);
    throw error;
  }
  for (const name of await readdir(directory)) {
    const other = lockName.exec(name);
    if (other === null || name === own) continue;
    const pid = Number(other[1]);
    if ((await startOf(pid)) === other[2]) {
      await unlink(path);
      throw refused(directory, pid);
    }
    await removeIfThere(join(directory, name));
  }
  return () => removeIfThere(path);
}

function refused(directory: string, pid: number): SkeinError {
  return new SkeinError(
    'conflict',
    `${directory} is in use by process ${pid}: stop it (a service with systemctl stop skein), or give this peer another directory`,
    { directory, pid },
  );
}

async function removeIfThere(path: string): Promise<void> {
  try {
    await unlink(path);
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw error;
  }
}

/**
 * Identifies a process by its start time, so that a later process with the same pid differs; undefined when it has
 * ended.
 */
async function startOf(pid: number): Promise<string | undefined> {
  return process.platform === 'linux' ? linuxStartOf(pid) : posixStartOf(pid);
}

async function linuxStartOf(pid: number): Promise<string | undefined> {
  try {
    const boot = await readFile('/proc/sys/kernel/random/boot_id', 'utf8');
    const stat = await readFile(`/proc/${pid}/stat`, 'utf8');
    // Field 22 of proc_pid_stat(5). It is counted after the command name, which may contain anything but ends with
    // `)`.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const isZombie = fields[0] === 'Z' || fields[0] === 'X';
    return isZombie ? undefined : `${boot.slice(0, 8)}-${fields[19]}`;
  } catch (error) {
    if (codeOf(error) === 'ENOENT' || codeOf(error) === 'ESRCH') return undefined;
    throw error;
  }
}

async function posixStartOf(pid: number): Promise<string | undefined> {
  const output = await runProgram('ps', ['-p', String(pid), '-o', 'lstart='], {
    env: { TZ: 'UTC' },
  });
  // ps exits 1 when there is no such process.
  if (!output.ok && output.error.details['exitCode'] === 1) return undefined;
  const started = Date.parse(`${unwrap(output).trim()} UTC`);
  return Number.isNaN(started) ? undefined : String(started);
}

function codeOf(error: unknown): unknown {
  return error instanceof Error && 'code' in error ? error.code : undefined;
}
