// The snapshot file: written aside in checksummed chunks, synced, then renamed; never loaded when broken.
//
//   8 bytes magic, 4 version, 4 zero, then frames: 4 length, 4 crc32c chained to the frame before, data.
//   The first frame is the meta, the last is empty: without it the file was cut.

import { SkeinError } from '../../runtime/index.ts';
import type { SnapshotMeta } from '../raft/types.ts';
import { crc32c } from './crc32c.ts';
import type { Disk, DiskFile } from './disk.ts';
import type { SnapshotChunks } from './log-storage.ts';

/**
 * The version of the snapshot format. Raise it when data in the file changes its meaning; a release refuses versions
 * that it does not know.
 */
export const SNAPSHOT_FORMAT_VERSION = 1;
const magic = Buffer.from('SKEINSNP');
const PREAMBLE_BYTES = 16;
const FRAME_HEADER_BYTES = 8;
/** The largest chunk of a snapshot; a larger one is refused with `too-large`. */
export const maxSnapshotChunkBytes = 16 << 20;

export function snapshotName(meta: SnapshotMeta): string {
  return `snapshot-${String(meta.index).padStart(16, '0')}-${meta.term}.snap`;
}

/** The index in a snapshot's file name; undefined for other files. */
export function snapshotIndexOf(name: string): number | undefined {
  const match = /^snapshot-(\d{16})-\d+\.snap$/.exec(name);
  return match === null ? undefined : Number(match[1]);
}

/** When it resolves, the snapshot survives any crash. */
export function writeSnapshot(
  disk: Disk,
  directory: string,
  meta: SnapshotMeta,
  chunks: SnapshotChunks,
): Promise<void> {
  return writeSnapshotAs(disk, directory, snapshotName(meta), meta, chunks);
}

/** Writes a snapshot under a custom name, which is ignored when a log is opened. */
export async function writeSnapshotAs(
  disk: Disk,
  directory: string,
  name: string,
  meta: SnapshotMeta,
  chunks: SnapshotChunks,
): Promise<void> {
  const path = `${directory}/${name}`;
  const aside = `${path}.tmp`;
  const file = await disk.open(aside, 'write');
  try {
    await writeFrames(file, meta, chunks);
    await file.sync();
  } catch (error) {
    await file.close();
    await disk.remove(aside);
    throw error;
  }
  await file.close();
  await disk.rename(aside, path);
  await disk.syncDirectory(directory);
}

async function writeFrames(
  file: DiskFile,
  meta: SnapshotMeta,
  chunks: SnapshotChunks,
): Promise<void> {
  const preamble = Buffer.alloc(PREAMBLE_BYTES);
  magic.copy(preamble);
  preamble.writeUInt32LE(SNAPSHOT_FORMAT_VERSION, magic.length);
  await file.write(0, preamble);
  let offset = PREAMBLE_BYTES;
  let crc = 0;
  const put = async (data: Uint8Array) => {
    const frame = Buffer.allocUnsafe(FRAME_HEADER_BYTES + data.length);
    frame.writeUInt32LE(data.length, 0);
    frame.set(data, FRAME_HEADER_BYTES);
    crc = crc32c(data, 0, data.length, crc32c(frame, 0, 4, crc));
    frame.writeUInt32LE(crc, 4);
    await file.write(offset, frame);
    offset += frame.length;
  };
  await put(Buffer.from(JSON.stringify(meta)));
  for await (const chunk of chunks) {
    if (chunk.length > maxSnapshotChunkBytes) {
      throw new SkeinError(
        'too-large',
        `a snapshot chunk of ${chunk.length} bytes is over the limit of ${maxSnapshotChunkBytes}: use smaller chunks`,
        { bytes: chunk.length, limit: maxSnapshotChunkBytes },
      );
    }
    if (chunk.length > 0) await put(chunk);
  }
  await put(new Uint8Array(0));
}

/** Returns the snapshot's chunks, each checked first. Throws `corrupt` or `unsupported`. */
export async function* readChunks(disk: Disk, path: string): AsyncGenerator<Uint8Array> {
  const frames = readFrames(disk, path);
  await frames.next();
  yield* frames;
}

/** Reads a whole snapshot, passes on each valid chunk, and returns the meta. Throws `corrupt` or `unsupported`. */
export async function verifySnapshot(
  disk: Disk,
  path: string,
  show: (chunk: Uint8Array) => void,
): Promise<SnapshotMeta> {
  let meta: SnapshotMeta | undefined;
  for await (const frame of readFrames(disk, path)) {
    if (meta === undefined) meta = JSON.parse(Buffer.from(frame).toString()) as SnapshotMeta;
    else show(frame);
  }
  if (meta === undefined) throw corruptSnapshot(path, PREAMBLE_BYTES, 'it has no metadata');
  return meta;
}

/** The data of a frame, with the header of the next one. */
interface Frame {
  readonly data: Uint8Array;
  readonly next: Buffer;
}

/** Reads the next frame ahead, while the caller works on the one before. */
async function* readFrames(disk: Disk, path: string): AsyncGenerator<Uint8Array> {
  const file = await disk.open(path, 'read');
  let reading: Promise<Frame> | undefined;
  try {
    const start = Buffer.from(await file.read(0, PREAMBLE_BYTES + FRAME_HEADER_BYTES));
    checkPreamble(path, start);
    let offset = PREAMBLE_BYTES;
    let crc = 0;
    let header: Buffer = start.subarray(PREAMBLE_BYTES);
    for (;;) {
      reading ??= readFrame(file, path, offset, header);
      const { data, next } = await reading;
      crc = crc32c(data, 0, data.length, crc32c(header, 0, 4, crc));
      if (crc !== header.readUInt32LE(4)) {
        throw corruptSnapshot(path, offset, 'a chunk fails its checksum');
      }
      if (data.length === 0) return;
      offset += FRAME_HEADER_BYTES + data.length;
      header = next;
      reading = readFrame(file, path, offset, header);
      // If the caller stops reading, nobody handles this promise's rejection.
      reading.catch(() => undefined);
      yield data;
    }
  } finally {
    await reading?.catch(() => undefined);
    await file.close();
  }
}

async function readFrame(
  file: DiskFile,
  path: string,
  offset: number,
  header: Buffer,
): Promise<Frame> {
  if (header.length < FRAME_HEADER_BYTES) throw corruptSnapshot(path, offset, 'it is truncated');
  const length = header.readUInt32LE(0);
  if (length > maxSnapshotChunkBytes)
    throw corruptSnapshot(path, offset, 'a chunk length exceeds the limit');
  const more = length === 0 ? 0 : FRAME_HEADER_BYTES;
  const read = Buffer.from(await file.read(offset + FRAME_HEADER_BYTES, length + more));
  if (read.length < length) throw corruptSnapshot(path, offset, 'it is truncated');
  return { data: read.subarray(0, length), next: read.subarray(length) };
}

function checkPreamble(path: string, preamble: Buffer): void {
  if (preamble.length < PREAMBLE_BYTES || !preamble.subarray(0, magic.length).equals(magic)) {
    throw corruptSnapshot(path, 0, 'it does not begin with the magic bytes of a snapshot');
  }
  const version = preamble.readUInt32LE(magic.length);
  if (version !== SNAPSHOT_FORMAT_VERSION) {
    throw new SkeinError(
      'unsupported',
      `${path} has snapshot format version ${version}, this program reads version ${SNAPSHOT_FORMAT_VERSION}: ` +
        'start the program that wrote it, or a newer one',
      { path, version },
    );
  }
}

function corruptSnapshot(path: string, offset: number, what: string): SkeinError {
  return new SkeinError('corrupt', `${path} is corrupt at offset ${offset}: ${what}`, {
    path,
    offset,
  });
}
