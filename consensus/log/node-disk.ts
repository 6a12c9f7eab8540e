// Implements the disk port with Node's file system.

import * as fs from 'node:fs';
import * as files from 'node:fs/promises';
import { dirname, resolve } from 'node:path';

import { flushPath, SkeinError, unreachable } from '../../runtime/index.ts';
import { diskFull, type Access, type Disk, type DiskFile } from './disk.ts';
import { lockDirectory } from './node-directory-lock.ts';

const zeros = Buffer.alloc(1 << 20);

/**
 * O_DSYNC saves a second system call for each write. On macOS it stops at the drive's cache; there only fsync, which
 * Node turns into F_FULLFSYNC, reaches the disk itself.
 */
const hasTrustedDsync = process.platform === 'linux';

/** The real disk. */
export function nodeDisk(): Disk {
  return {
    makeDirectory,
    list: (directory) => files.readdir(directory),
    open,
    sizeBytes: async (path) => (await files.stat(path)).size,
    preallocate,
    rename: (from, to) => files.rename(from, to),
    remove: (path) => files.unlink(path),
    removeDirectory: (path) => files.rmdir(path),
    syncDirectory: flushPath,
    lock: lockDirectory,
  };
}

/** A new directory is durable only once its parent has been synced. */
async function makeDirectory(path: string): Promise<void> {
  const topmost = await files.mkdir(path, { recursive: true, mode: 0o700 });
  if (topmost === undefined) return;
  let made = resolve(path);
  for (;;) {
    await flushPath(dirname(made));
    if (made === resolve(topmost)) return;
    made = dirname(made);
  }
}

async function open(path: string, access: Access): Promise<DiskFile> {
  const handle = await files.open(path, flagsOf(access), 0o600).catch(rethrowFor(path));
  const syncsItself = access !== 'write-through' || hasTrustedDsync;
  // Some file systems assign blocks late, so a full disk may show only here.
  const sync = () => settle((done) => fs.fsync(handle.fd, done)).catch(rethrowFor(path));
  return {
    read: (offset, length) => readFully(handle.fd, offset, length),
    write: async (offset, bytes) => {
      await writeFully(handle.fd, path, offset, bytes);
      if (!syncsItself) await sync();
    },
    sync,
    close: () => handle.close(),
  };
}

function flagsOf(access: Access): number {
  const { O_RDONLY, O_RDWR, O_CREAT, O_DSYNC } = fs.constants;
  switch (access) {
    case 'read':
      return O_RDONLY;
    case 'write':
      return O_RDWR | O_CREAT;
    case 'write-through':
      return hasTrustedDsync ? O_RDWR | O_DSYNC : O_RDWR;
    default:
      return unreachable(access);
  }
}

/**
 * Checks the free space first. Otherwise repeated attempts would fill the disk to its last byte each time, to the harm
 * of all other programs. A quota shows only in the attempt itself.
 */
async function preallocate(path: string, bytes: number): Promise<void> {
  const { bavail, bsize } = await files.statfs(dirname(path));
  if (bavail * bsize < bytes) throw diskFull(path);
  const handle = await files.open(path, 'wx', 0o600).catch(rethrowFor(path));
  try {
    for (let at = 0; at < bytes; at += zeros.length) {
      const chunk = zeros.subarray(0, Math.min(zeros.length, bytes - at));
      await writeFully(handle.fd, path, at, chunk);
    }
    await settle((done) => fs.fsync(handle.fd, done)).catch(rethrowFor(path));
  } catch (error) {
    await files.unlink(path);
    throw error;
  } finally {
    await handle.close();
  }
}

/** Uses callbacks instead of a FileHandle's promises, because this is the hot path. */
function settle(start: (done: (error: Error | null) => void) => void): Promise<void> {
  return new Promise((done, reject) => {
    start((error) => (error ? reject(error) : done()));
  });
}

async function writeFully(
  fd: number,
  path: string,
  offset: number,
  bytes: Uint8Array,
): Promise<void> {
  let written = 0;
  while (written < bytes.length) {
    written += await new Promise<number>((done, reject) => {
      fs.write(fd, bytes, written, bytes.length - written, offset + written, (error, count) => {
        if (error) reject(isOutOfSpace(error) ? diskFull(path, error) : error);
        else if (count === 0)
          reject(new SkeinError('unavailable', `a write to ${path} wrote no bytes`));
        else done(count);
      });
    });
  }
}

/** Rethrows an error, and marks one from a full disk. */
function rethrowFor(path: string): (error: NodeJS.ErrnoException) => never {
  return (error) => {
    throw isOutOfSpace(error) ? diskFull(path, error) : error;
  };
}

function isOutOfSpace(error: NodeJS.ErrnoException): boolean {
  return error.code === 'ENOSPC' || error.code === 'EDQUOT';
}

async function readFully(fd: number, offset: number, length: number): Promise<Uint8Array> {
  const target = Buffer.allocUnsafeSlow(length);
  let filled = 0;
  while (filled < length) {
    const count = await new Promise<number>((done, reject) => {
      fs.read(fd, target, filled, length - filled, offset + filled, (error, bytesRead) => {
        if (error) reject(error);
        else done(bytesRead);
      });
    });
    if (count === 0) break;
    filled += count;
  }
  return target.subarray(0, filled);
}
