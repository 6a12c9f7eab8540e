// Applies a chain of change streams to a directory. Files that the streams do not name stay.

import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  closeSync,
  constants,
  fstatSync,
  ftruncateSync,
  lchownSync,
  linkSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmdirSync,
  symlinkSync,
  unlinkSync,
  utimesSync,
} from 'node:fs';
import {
  FRAME,
  OFFSET_BYTES,
  type Change,
  type ChangesHeader,
  type FileMetadata,
} from '../../../../objects/storage/change-stream.ts';
import { writeAll, type Reader } from './buffered-files.ts';
import { BATCH_LIMIT, writeAttributes } from './extended-attributes.ts';
import { inDirectory, openRoot, pathOf, pin, unlessMissing } from './open-paths.ts';

const IS_ROOT = process.getuid?.() === 0;
const PERMISSIONS = 0o7777;

interface Filling {
  readonly root: number;
  /** The directory of the last change, which most often is that of the next one. */
  parent: { readonly path: string; readonly descriptor: number } | undefined;
  /** The file that data frames belong to. */
  file: { readonly descriptor: number; readonly change: Change & FileMetadata } | undefined;
  /** These are applied last: creating a file changes its directory's time, and writing one drops its capabilities. */
  readonly directories: Map<string, FileMetadata>;
  readonly attributes: Map<string, readonly string[]>;
  /** The files in which zeros have replaced data. */
  readonly zeroed: Set<string>;
}

/** Follows no symbolic link. Undefined if there is no such file. */
function pinPath({ root }: Filling, path: string): number | undefined {
  let at = openRoot(pathOf(root));
  for (const name of path === '' ? [] : path.split('/')) {
    if (name === '' || name === '.' || name === '..')
      throw new Error(`the backup has the invalid path ${JSON.stringify(path)}`);
    const directory = at;
    const next = fstatSync(directory).isDirectory()
      ? unlessMissing(() => pin(inDirectory(directory, name)))
      : undefined;
    closeSync(directory);
    if (next === undefined) return undefined;
    at = next;
  }
  return at;
}

/** Undefined if the path's directory does not exist. */
function locate(filling: Filling, path: string): Buffer | undefined {
  const slash = path.lastIndexOf('/');
  const parent = path.slice(0, Math.max(0, slash));
  const name = path.slice(slash + 1);
  if (name === '' || name === '.' || name === '..')
    throw new Error(`the backup has the invalid path ${JSON.stringify(path)}`);
  if (filling.parent?.path !== parent) {
    if (filling.parent !== undefined) closeSync(filling.parent.descriptor);
    filling.parent = undefined;
    const descriptor = pinPath(filling, parent);
    if (descriptor === undefined) return undefined;
    if (!fstatSync(descriptor).isDirectory()) {
      closeSync(descriptor);
      return undefined;
    }
    filling.parent = { path: parent, descriptor };
  }
  return inDirectory(filling.parent.descriptor, name);
}

function remove(location: Buffer): void {
  const pinned = unlessMissing(() => pin(location));
  if (pinned === undefined) return;
  const isDirectory = fstatSync(pinned).isDirectory();
  if (isDirectory)
    for (const name of readdirSync(pathOf(pinned), 'latin1')) remove(inDirectory(pinned, name));
  closeSync(pinned);
  (isDirectory ? rmdirSync : unlinkSync)(location);
}

function setMetadata(descriptor: number, { mode, uid, gid, mtimeMs }: FileMetadata): void {
  const path = pathOf(descriptor);
  if (IS_ROOT) chownSync(path, uid, gid);
  chmodSync(path, mode & PERMISSIONS);
  utimesSync(path, new Date(mtimeMs), mtimeMs < 0 ? new Date(mtimeMs) : mtimeMs / 1_000);
}

function closeFile(filling: Filling): void {
  if (filling.file === undefined) return;
  setMetadata(filling.file.descriptor, filling.file.change);
  closeSync(filling.file.descriptor);
  filling.file = undefined;
}

function openExisting(location: Buffer): number {
  const pinned = pin(location);
  if (!fstatSync(pinned).isFile()) throw new Error('a file was replaced during the restore');
  if (!IS_ROOT) chmodSync(pathOf(pinned), 0o600);
  const descriptor = openSync(pathOf(pinned), constants.O_WRONLY);
  closeSync(pinned);
  return descriptor;
}

/** Node has no call for this. A program takes only names in UTF-8, so the file gets its name afterwards. */
function createSpecial(directory: number, location: Buffer, mode: number, device: number): void {
  const draft = `${pathOf(directory)}/.skein-restore-${process.pid}`;
  const type = mode & constants.S_IFMT;
  const numbers = [(device >>> 8) & 0xfff, (device & 0xff) | ((device >>> 12) & 0xfff00)].map(
    String,
  );
  execFileSync(
    'mknod',
    type === constants.S_IFIFO
      ? [draft, 'p']
      : [draft, type === constants.S_IFBLK ? 'b' : 'c', ...numbers],
  );
  renameSync(draft, location);
}

function createLink(filling: Filling, location: Buffer, target: string): void {
  const slash = target.lastIndexOf('/');
  const directory = pinPath(filling, target.slice(0, Math.max(0, slash)));
  if (directory === undefined || !fstatSync(directory).isDirectory())
    throw new Error(`the target of a link is missing: ${target}`);
  linkSync(inDirectory(directory, target.slice(slash + 1)), location);
  closeSync(directory);
}

function applyChange(filling: Filling, change: Change): void {
  const { path } = change;
  if (change.type === 'attributes') return void filling.attributes.set(path, change.lines);
  filling.attributes.delete(path);
  if (change.type === 'directory') filling.directories.set(path, change);
  if (path === '') return;
  const location = locate(filling, path);
  // The files of a directory are removed after a file has taken its place.
  if (location === undefined && change.type === 'remove') return;
  if (location === undefined) throw new Error(`the directory of ${path} is missing`);
  const isKept =
    change.type === 'directory'
      ? lstatSync(location, { throwIfNoEntry: false })?.isDirectory() === true
      : change.type === 'file' && !change.isNew;
  if (!isKept) remove(location);
  if (change.type === 'directory' && !isKept) mkdirSync(location, 0o700);
  if (change.type === 'link') createLink(filling, location, change.target);
  if (change.type === 'file') {
    const descriptor = isKept ? openExisting(location) : openSync(location, 'wx', 0o600);
    filling.file = { descriptor, change };
    ftruncateSync(descriptor, change.size);
  }
  if (change.type === 'symlink') {
    symlinkSync(Buffer.from(change.target, 'latin1'), location);
    if (IS_ROOT) lchownSync(location, change.uid, change.gid);
    lutimesSync(location, new Date(change.mtimeMs), new Date(change.mtimeMs));
  }
  if (change.type === 'special') {
    createSpecial(filling.parent!.descriptor, location, change.mode, change.device);
    const pinned = pin(location);
    if (!fstatSync(pinned).isSymbolicLink()) setMetadata(pinned, change);
    closeSync(pinned);
  }
}

function applyData({ file, zeroed }: Filling, payload: Buffer): void {
  if (file === undefined) throw new Error('the backup has data without a file');
  const bytes = payload.subarray(OFFSET_BYTES);
  writeAll(file.descriptor, bytes, payload.readUIntLE(0, OFFSET_BYTES));
  if (bytes[0] === 0 && bytes.subarray(1).equals(bytes.subarray(0, -1)))
    zeroed.add(file.change.path);
}

/** Skips a path that has been removed since, or has become a symbolic link. */
function pinIfPresent(filling: Filling, path: string): number | undefined {
  const pinned = pinPath(filling, path);
  if (pinned === undefined || !fstatSync(pinned).isSymbolicLink()) return pinned;
  closeSync(pinned);
  return undefined;
}

function finish(filling: Filling): void {
  for (const path of filling.zeroed) {
    const file = pinIfPresent(filling, path);
    if (file === undefined) continue;
    const stats = fstatSync(file);
    // Without the program, the zeros only take space.
    if (stats.isFile()) spawnSync('fallocate', ['--dig-holes', pathOf(file)]);
    setMetadata(file, stats);
    closeSync(file);
  }
  // Children first, because a parent's mode may shut out a peer that is not root.
  for (const [path, metadata] of [...filling.directories].sort(([a], [b]) => b.length - a.length)) {
    const directory = pinIfPresent(filling, path);
    if (directory === undefined) continue;
    if (fstatSync(directory).isDirectory()) setMetadata(directory, metadata);
    closeSync(directory);
  }
  const paths = [...filling.attributes.keys()];
  for (let start = 0; start < paths.length; start += BATCH_LIMIT) {
    const batch = new Map<number, readonly string[]>();
    for (const path of paths.slice(start, start + BATCH_LIMIT)) {
      const file = pinIfPresent(filling, path);
      if (file !== undefined) batch.set(file, filling.attributes.get(path)!);
    }
    writeAttributes(batch);
    for (const file of batch.keys()) closeSync(file);
  }
}

/** Throws unless the input is a complete chain, which begins with a full stream. */
export function applyChanges(root: string, input: Reader): void {
  const filling: Filling = {
    root: openRoot(root),
    parent: undefined,
    file: undefined,
    directories: new Map(),
    attributes: new Map(),
    zeroed: new Set(),
  };
  let state: string | undefined;
  let lastType: number | undefined;
  for (let frame = input.readFrame(); frame !== undefined; frame = input.readFrame()) {
    const { type, payload } = frame;
    lastType = type;
    if (type === FRAME.data) {
      applyData(filling, payload);
      continue;
    }
    closeFile(filling);
    if (type === FRAME.change) applyChange(filling, JSON.parse(payload.toString()) as Change);
    if (type !== FRAME.header) continue;
    const { id, parent } = JSON.parse(payload.toString()) as ChangesHeader;
    if (parent !== state)
      throw new Error('a backup of the chain does not build on the one before it');
    state = id;
  }
  if (lastType !== FRAME.summary) throw new Error('the stream ended early');
  finish(filling);
  execFileSync('sync', ['-f', root]);
}
