// Checks the type of a hostPath, and explains a mismatch. Pure.

/** Kubernetes' types; '' allows anything, even a missing path. */
export type HostPathType =
  | ''
  | 'BlockDevice'
  | 'CharDevice'
  | 'Directory'
  | 'DirectoryOrCreate'
  | 'File'
  | 'FileOrCreate'
  | 'Socket';

export type FileType = 'block' | 'character' | 'directory' | 'file' | 'socket' | 'other' | 'none';

const WANTED: Readonly<Record<Exclude<HostPathType, ''>, FileType>> = {
  BlockDevice: 'block',
  CharDevice: 'character',
  Directory: 'directory',
  DirectoryOrCreate: 'directory',
  File: 'file',
  FileOrCreate: 'file',
  Socket: 'socket',
};

const NAMES: Readonly<Record<FileType, string>> = {
  block: 'block device',
  character: 'character device',
  directory: 'directory',
  file: 'file',
  socket: 'socket file',
  other: 'file of a known type',
  none: 'file',
};

/** Decides whether to use a path, to create it first, or to refuse it with a message. */
export function decideHostPath(
  path: string,
  wanted: HostPathType,
  found: FileType,
): 'use' | 'make-directory' | 'make-file' | { readonly refusal: string } {
  if (wanted === '') return 'use';
  const needed = WANTED[wanted];
  if (found === needed) return 'use';
  if (found === 'none' && wanted === 'DirectoryOrCreate') return 'make-directory';
  if (found === 'none' && wanted === 'FileOrCreate') return 'make-file';
  return { refusal: `hostPath type check failed: ${path} is not a ${NAMES[needed]}` };
}
