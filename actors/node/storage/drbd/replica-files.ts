// Adapter: the backing files of volume replicas, their loop devices, and their mount points.

import { readdirSync, statSync } from 'node:fs';
import { readFile, rm, statfs, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import { REPLICATED_MOUNTS } from '../../../objects/storage/replicated-volumes.ts';
import type { TrashDirectory } from '../../containers/volumes/disk/trash-directory.ts';
import { leastSizeBytes } from './drbd-commands.ts';
import { runStepCommand } from './step-command.ts';

/** The timeout for one command. A step runs a few of them. */
const COMMAND_TIMEOUT_MS = 12_000;

export const run = (program: string, ...args: readonly string[]): Promise<Result<string>> =>
  runStepCommand(program, args, COMMAND_TIMEOUT_MS);

/** Runs the steps in order, and stops at the first that fails. */
export async function inOrder(
  ...steps: readonly (() => Promise<Result<unknown>>)[]
): Promise<Result<unknown>> {
  for (const step of steps) {
    const done = await step();
    if (!done.ok) return done;
  }
  return ok(undefined);
}

export interface ReplicaFile {
  readonly number: number;
  readonly id: string;
  readonly volume: string;
  readonly path: string;
}

/** In place of the id of a replica whose file is not complete yet. */
export const BEGUN = 'begun';

/** NUMBER.ID.VOLUME */
const FILE = /^(\d+)\.([0-9a-z-]+)\.(.+)$/;

export const listReplicaFiles = (directory: string): readonly ReplicaFile[] =>
  readdirSync(directory).flatMap((name) => {
    const [, number, id, volume] = FILE.exec(name) ?? [];
    if (volume === undefined) return [];
    return [{ number: Number(number), id: id!, volume, path: join(directory, name) }];
  });

async function loopsOf(file: string): Promise<Result<readonly string[]>> {
  const output = await run('losetup', '--noheadings', '--output', 'NAME', '--associated', file);
  return output.ok ? ok(output.value.split(/\s+/).filter((name) => name !== '')) : output;
}

/** The loop device of a file, which is made if there is none. */
export async function loopOf(file: string): Promise<Result<string>> {
  const known = await loopsOf(file);
  if (!known.ok) return known;
  const [first] = known.value;
  if (first !== undefined) return ok(first);
  const made = await run('losetup', '--show', '--find', file);
  if (!made.ok) return made;
  const loop = made.value.trim();
  // Some file systems, such as tmpfs, do not support direct I/O. The loop device then works without it.
  await run('losetup', '--direct-io=on', loop);
  return ok(loop);
}

export async function freeLoops(file: string): Promise<Result<unknown>> {
  const known = await loopsOf(file);
  return known.ok ? inOrder(...known.value.map((loop) => () => run('losetup', '-d', loop))) : known;
}

export async function removeFile(file: string): Promise<Result<unknown>> {
  const freed = await freeLoops(file);
  if (freed.ok) await rm(file, { force: true });
  return freed;
}

/** Moves a replica's file into the trash. An incomplete file is erased. */
export async function discardFile(
  { id, volume, path }: ReplicaFile,
  trash: TrashDirectory,
): Promise<Result<unknown>> {
  if (id === BEGUN) return removeFile(path);
  const freed = await freeLoops(path);
  if (freed.ok) await trash.put(volume, path, { leastBytes: leastSizeBytes(statSync(path).size) });
  return freed;
}

/**
 * Preallocates the whole file, so that a replica cannot fail because others have filled the disk. Allocates nothing if
 * there is not enough space, because even a briefly full disk harms all of its users.
 */
export async function preallocate(file: string, bytes: number): Promise<Result<unknown>> {
  const { bavail, bsize } = await statfs(dirname(file));
  const missing = bytes - (statSync(file, { throwIfNoEntry: false })?.size ?? 0) - bavail * bsize;
  if (missing <= 0) return run('fallocate', '--length', String(bytes), file);
  const why = `the disk of ${dirname(file)} lacks ${Math.ceil(missing / 2 ** 20)} MiB for this replica`;
  return failed(new SkeinError('too-large', why));
}

/** Changes the size of a file and of its loop device. */
export async function resizeFile(file: string, bytes: number): Promise<Result<unknown>> {
  const isLarger = bytes > statSync(file).size;
  return inOrder(
    () => (isLarger ? preallocate(file, bytes) : run('truncate', '--size', String(bytes), file)),
    async () => {
      const loop = await loopOf(file);
      return loop.ok ? run('losetup', '--set-capacity', loop.value) : loop;
    },
  );
}

/** Whether the directory's file system can make a point-in-time copy of a file. */
export async function supportsReflinks(directory: string): Promise<boolean> {
  const [from, to] = ['.clone-from', '.clone-to'].map((name) => join(directory, name));
  try {
    await writeFile(from!, Buffer.alloc(4_096, 1));
    return (await run('cp', '--reflink=always', from!, to!)).ok;
  } finally {
    for (const path of [from!, to!]) await rm(path, { force: true });
  }
}

/** A replicated volume's mount point. The pods' users can traverse all of its parent directories. */
export const mountOf = (volume: string): string => join(REPLICATED_MOUNTS, volume);

/** Not in the peer's own thread: reading the mount table blocks while any mount is in progress. */
export async function mountedAmong(volumes: readonly string[]): Promise<readonly string[]> {
  const table = volumes.length === 0 ? '' : await readFile('/proc/self/mountinfo', 'utf8');
  return volumes.filter((volume) => table.includes(` ${mountOf(volume)} `));
}

export const isMounted = async (volume: string): Promise<boolean> =>
  (await mountedAmong([volume])).length > 0;

/**
 * DRBD devices and ports are machine-wide, so only one peer on a machine may manage them. The lock is released when the
 * process exits.
 */
export function claimMachine(): Promise<boolean> {
  const claim = createServer((socket) => socket.destroy());
  return new Promise((resolve) => {
    claim.once('error', () => resolve(false));
    claim.listen('\0skein-copies', () => {
      claim.unref();
      resolve(true);
    });
  });
}
