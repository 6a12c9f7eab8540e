// One pass over a volume: writes the changes since an index, and the next index.

import {
  closeSync,
  fstatSync,
  openSync,
  readdirSync,
  readlinkSync,
  readSync,
  statfsSync,
  type Stats,
} from 'node:fs';
import {
  FRAME,
  frameHead,
  OFFSET_BYTES,
  type Change,
  type FileMetadata,
} from '../../../../objects/storage/change-stream.ts';
import type { PassOutcome } from '../volume-archives.ts';
import {
  BLOCK_BYTES,
  isBefore,
  updateIndex,
  ZERO_CHECKSUM,
  type IndexEntry,
  type IndexUpdate,
} from './block-index.ts';
import type { Writer } from './buffered-files.ts';
import { BATCH_LIMIT, readAttributes } from './extended-attributes.ts';
import { inDirectory, openRoot, pathOf, pin, unlessMissing } from './open-paths.ts';

const READ_BYTES = 16 * BLOCK_BYTES;
/** Covers the resolution of file times, and a write that is under way. */
const SETTLE_MS = 2_000;
/** The magic numbers of ext2 to ext4, XFS and Btrfs. */
const RELIABLE_FILE_SYSTEMS = [0xef53, 0x58465342, 0x9123683e];

export interface PassTask {
  readonly root: string;
  readonly oldIndex: string | undefined;
  readonly newIndex: string;
  /** When the last flush of the volume's file system began. */
  readonly flushedMs: number;
}

interface Pass {
  readonly index: IndexUpdate;
  readonly out: Writer;
  readonly buffer: Buffer;
  /** Files with an earlier change time are settled. */
  readonly settledMs: number | undefined;
  /** The first path of each file with several links, by inode. */
  readonly linked: Map<string, string>;
  /** The files whose extended attributes are still to be read, by descriptor. */
  readonly examined: Map<number, string>;
  hasChanged: boolean;
  lacksAttributes: boolean;
}

const emit = ({ out }: Pass, change: Change): void => out.writeJson(FRAME.change, change);

const versionOf = ({ ino, size, ctimeMs }: Stats): string => `${ino} ${size} ${ctimeMs}`;

const metadataOf = ({ mode, uid, gid, mtimeMs }: Stats): FileMetadata => ({
  mode,
  uid,
  gid,
  mtimeMs,
});

function typeOf(stats: Stats): IndexEntry['type'] {
  if (stats.isFile()) return 'file';
  if (stats.isDirectory()) return 'directory';
  return stats.isSymbolicLink() ? 'symlink' : 'special';
}

/** Moves the old index to `path`, or to its end. The entries on the way are gone. Returns the entry of `path`. */
function advanceTo(pass: Pass, path: string | undefined): IndexEntry | undefined {
  const { index } = pass;
  let removed: string | undefined;
  for (let old = index.peek(); old !== undefined; old = index.peek()) {
    if (path !== undefined && isBefore(path, old.path)) break;
    index.take();
    if (old.path === path) return old;
    pass.hasChanged = true;
    if (removed !== undefined && old.path.startsWith(`${removed}/`)) continue;
    removed = old.path;
    emit(pass, { type: 'remove', path: removed });
  }
  return undefined;
}

/** A file that has shrunk meanwhile is read as if it ended with zeros. */
function readChunk(file: number, chunk: Buffer, position: number): void {
  for (let done = 0; done < chunk.length;) {
    const count = readSync(file, chunk, done, chunk.length - done, position + done);
    if (count === 0) return void chunk.fill(0, done);
    done += count;
  }
}

function emitData(pass: Pass, offset: number, bytes: Buffer): void {
  const position = Buffer.allocUnsafe(OFFSET_BYTES);
  position.writeUIntLE(offset, 0, OFFSET_BYTES);
  pass.hasChanged = true;
  for (const part of [frameHead(FRAME.data, OFFSET_BYTES + bytes.length), position, bytes])
    pass.out.write(part);
}

function emitBlocks(pass: Pass, pinned: number, size: number, isNew: boolean): void {
  if (size === 0) return;
  const { index, buffer } = pass;
  const file = openSync(pathOf(pinned), 'r');
  for (let position = 0; position < size; position += READ_BYTES) {
    const chunk = buffer.subarray(0, Math.min(READ_BYTES, size - position));
    readChunk(file, chunk, position);
    for (let at = 0; at < chunk.length; at += BLOCK_BYTES) {
      const block = chunk.subarray(at, at + BLOCK_BYTES);
      const checksum = index.checksumOf(block);
      if (!checksum.equals(isNew ? ZERO_CHECKSUM : index.oldChecksum()))
        emitData(pass, position + at, block);
      index.addChecksum(checksum);
    }
  }
  closeSync(file);
}

function emitAttributes(pass: Pass): void {
  const files = [...pass.examined.keys()];
  const found =
    files.length === 0 || pass.lacksAttributes
      ? new Map<number, string[]>()
      : readAttributes(files);
  if (found === undefined) pass.lacksAttributes = true;
  for (const [file, lines] of found ?? [])
    emit(pass, { type: 'attributes', path: pass.examined.get(file)!, lines });
  files.forEach(closeSync);
  pass.examined.clear();
}

/** Keeps the old entry if the file cannot have changed. */
function trySkip({ index }: Pass, old: IndexEntry | undefined, stats: Stats): boolean {
  if (old?.isSettled !== true || old.type !== typeOf(stats) || old.version !== versionOf(stats))
    return false;
  index.add(old);
  for (let block = 0; block < old.blocks; block++) index.addChecksum(index.oldChecksum());
  return true;
}

/** Emits a file or directory that may have changed. Takes over its descriptor. */
function examine(
  pass: Pass,
  path: string,
  pinned: number,
  stats: Stats,
  old: IndexEntry | undefined,
): void {
  const { size } = stats;
  const isFile = stats.isFile();
  addEntry(pass, path, stats, old);
  if (isFile) {
    const isNew = old?.type !== 'file';
    emit(pass, { type: 'file', path, size, isNew, ...metadataOf(stats) });
    emitBlocks(pass, pinned, size, isNew);
  } else emit(pass, { type: 'directory', path, ...metadataOf(stats) });
  pass.examined.set(pinned, path);
  if (pass.examined.size >= BATCH_LIMIT) emitAttributes(pass);
}

function addEntry(pass: Pass, path: string, stats: Stats, old: IndexEntry | undefined): void {
  const type = typeOf(stats);
  const version = versionOf(stats);
  pass.hasChanged ||= old?.type !== type || old.version !== version;
  const isSettled = pass.settledMs !== undefined && stats.ctimeMs < pass.settledMs;
  pass.index.add({
    path,
    type,
    version,
    isSettled,
    blocks: stats.isFile() ? Math.ceil(stats.size / BLOCK_BYTES) : 0,
  });
}

/** Emits a hard link if the pass has met the file under another name. */
function tryLink(pass: Pass, path: string, pinned: number, old: IndexEntry | undefined): boolean {
  // Large inode numbers do not fit a `number`.
  const stats = fstatSync(pinned, { bigint: true });
  const inode = `${stats.dev} ${stats.ino}`;
  const target = pass.linked.get(inode);
  if (target === undefined) {
    pass.linked.set(inode, path);
    return false;
  }
  pass.index.add({ path, type: 'link', version: target, isSettled: true, blocks: 0 });
  if (old?.type === 'link' && old.version === target) return true;
  pass.hasChanged = true;
  emit(pass, { type: 'link', path, target });
  return true;
}

function visitDirectory(pass: Pass, path: string, directory: number): void {
  const names = unlessMissing(() => readdirSync(pathOf(directory), 'latin1')) ?? [];
  for (const name of names.sort()) {
    // It belongs to the file system, and databases refuse a directory that has it.
    if (path === '' && name === 'lost+found') continue;
    visit(pass, path === '' ? name : `${path}/${name}`, inDirectory(directory, name));
  }
}

function visit(pass: Pass, path: string, location: Buffer): void {
  // Everything else is asked of the descriptor, because the name may be another file's a moment later.
  const pinned = unlessMissing(() => pin(location));
  if (pinned === undefined) return;
  const stats = fstatSync(pinned);
  const target = stats.isSymbolicLink() ? readTarget(location) : '';
  if (stats.isSocket() || target === undefined) return closeSync(pinned);
  const old = advanceTo(pass, path);
  const isLink = stats.isFile() && stats.nlink > 1 && tryLink(pass, path, pinned, old);
  if (stats.isDirectory()) return visitOpenDirectory(pass, path, pinned, stats, old);
  if (isLink || trySkip(pass, old, stats)) return closeSync(pinned);
  if (stats.isFile()) return examine(pass, path, pinned, stats, old);
  closeSync(pinned);
  addEntry(pass, path, stats, old);
  const common = { path, ...metadataOf(stats) };
  emit(
    pass,
    stats.isSymbolicLink()
      ? { type: 'symlink', target, ...common }
      : { type: 'special', device: stats.rdev, ...common },
  );
}

/** Undefined if the link has been removed or replaced. */
function readTarget(location: Buffer): string | undefined {
  try {
    return readlinkSync(location, 'latin1');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== 'ENOENT' && code !== 'EINVAL') throw error;
    return undefined;
  }
}

function visitOpenDirectory(
  pass: Pass,
  path: string,
  directory: number,
  stats: Stats,
  old: IndexEntry | undefined,
): void {
  if (!trySkip(pass, old, stats)) examine(pass, path, openRoot(pathOf(directory)), stats, old);
  visitDirectory(pass, path, directory);
  closeSync(directory);
}

export function runPass(
  { root, oldIndex, newIndex, flushedMs }: PassTask,
  out: Writer,
): PassOutcome {
  const startMs = performance.now();
  const isReliable = RELIABLE_FILE_SYSTEMS.includes(statfsSync(root).type >>> 0);
  const pass: Pass = {
    index: updateIndex(oldIndex, newIndex),
    out,
    buffer: Buffer.allocUnsafe(READ_BYTES),
    settledMs: isReliable ? flushedMs - SETTLE_MS : undefined,
    linked: new Map(),
    examined: new Map(),
    hasChanged: false,
    lacksAttributes: false,
  };
  const directory = openRoot(root);
  visitOpenDirectory(pass, '', directory, fstatSync(directory), advanceTo(pass, ''));
  advanceTo(pass, undefined);
  emitAttributes(pass);
  pass.index.finish();
  out.flush();
  const { hasChanged, lacksAttributes } = pass;
  return { hasChanged, lacksAttributes, workMs: performance.now() - startMs - out.waitedMs() };
}
