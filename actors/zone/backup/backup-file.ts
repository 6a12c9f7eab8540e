// The format of a backup, which docs/reference/backup-format.md describes: written as a stream, read from a file.
//
//   SKEINBAK | version (4) | length (4) | header in JSON | chunks: length (4), sealed bytes | an empty chunk: the end
//
// The first chunk is the manifest, in JSON; the others are the state of the store. Numbers are little-endian.

import { z } from 'zod';
import type { DiskFile } from '../../../consensus/index.ts';
import { asSkeinError, SkeinError } from '../../../runtime/index.ts';
import type { ChangesSummary } from '../../objects/storage/change-stream.ts';
import {
  newFileKey,
  openFileKey,
  TAG_BYTES,
  type ChunkCipher,
  type KeyCache,
} from './backup-cipher.ts';
import { backupLock, type BackupLock } from './backup-key.ts';
import { restoredSeriesSchema, type RestoredSeries } from './backup-series.ts';

/**
 * The backup format version. Raise it when anything in the file changes its meaning, so that older releases refuse the
 * file with a clear error.
 */
const BACKUP_VERSION = 1;
/** The version of a claim's file that contains the send stream of a snapshot. */
export const SNAPSHOT_VERSION = 2;
/** The version of a claim's file that contains a change stream, which is the newest version. */
export const CHANGES_VERSION = 3;
const MAGIC = Buffer.from('SKEINBAK');
const PREFIX_BYTES = MAGIC.length + 8;
const LENGTH_BYTES = 4;
const HEADER_LIMIT_BYTES = 64 << 10;
/** The maximum size of a chunk before compression. Chunks of the state have at most 1 MiB. */
const CHUNK_LIMIT_BYTES = 64 << 20;

/** The unencrypted metadata of a backup. */
export interface BackupLabel {
  /** The name of the cluster. */
  readonly cluster: string;
  /** Present if the cluster was restored. */
  readonly series?: RestoredSeries | undefined;
  readonly zone: string;
  /** RFC 3339 */
  readonly createdAt: string;
  /** The store revision that the backup captures. */
  readonly revision: number;
}

const header = z.object({
  cluster: z.string(),
  series: restoredSeriesSchema.optional(),
  zone: z.string(),
  createdAt: z.string(),
  revision: z.number(),
  lock: backupLock,
  /** The key of the chunks, which the passphrase opens. */
  key: z.string(),
});

type Header = z.infer<typeof header>;

/** Encrypts while it is read. `manifest` is a JSON value. Throws `invalid` for a bad lock. */
export async function* writeBackup(
  label: BackupLabel,
  lock: BackupLock,
  manifest: unknown,
  state: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  version = BACKUP_VERSION,
): AsyncGenerator<Uint8Array> {
  const { sealed, sealing } = newFileKey(lock);
  const preamble = preambleOf({ ...label, lock, key: sealed }, version);
  const cipher = sealing(preamble);
  yield preamble;
  yield framed(await cipher(Buffer.from(JSON.stringify(manifest)), false));
  for await (const chunk of state) yield framed(await cipher(chunk, false));
  yield framed(await cipher(new Uint8Array(), true));
}

function preambleOf(header: Header, version: number): Buffer {
  const headerBytes = Buffer.from(JSON.stringify(header));
  const prefix = Buffer.alloc(PREFIX_BYTES);
  MAGIC.copy(prefix);
  prefix.writeUInt32LE(version, MAGIC.length);
  prefix.writeUInt32LE(headerBytes.length, MAGIC.length + 4);
  return Buffer.concat([prefix, headerBytes]);
}

function framed(chunk: Uint8Array): Buffer {
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32LE(chunk.length);
  return Buffer.concat([length, chunk]);
}

export type ReadableFile = Pick<DiskFile, 'read' | 'close'>;

/** A disk or a bucket. */
export interface FileSource {
  readonly open: (path: string, access: 'read') => Promise<ReadableFile>;
  /** Saves the derivation of a key for each file. */
  readonly keys?: KeyCache;
}

export interface OpenBackup<M> {
  readonly label: BackupLabel;
  readonly manifest: M;
  /**
   * The store's state, in chunks. Throws `corrupt` for a damaged or truncated file, so do not use any chunk before all
   * have been read.
   */
  readonly state: AsyncIterable<Uint8Array>;
  readonly close: () => Promise<void>;
}

/** Reads the unencrypted metadata. Errors: not-found, invalid (not a backup), unsupported (a newer format), corrupt. */
export async function readLabel(disk: FileSource, path: string): Promise<BackupLabel> {
  const file = await openFile(disk, path);
  try {
    const { lock: _lock, key: _key, ...label } = (await readHeader(file, path)).header;
    return label;
  } finally {
    await file.close();
  }
}

/** Errors: those of `readLabel`; unauthorized (a wrong passphrase). `M` is what was written as manifest. */
export async function openBackup<M>(
  disk: FileSource,
  path: string,
  passphrase: string,
): Promise<OpenBackup<M>> {
  const file = await openFile(disk, path);
  try {
    const { header, preamble } = await readHeader(file, path);
    const { lock, key, ...label } = header;
    const cipher = await openFileKey(passphrase, lock, key, preamble, CHUNK_LIMIT_BYTES, disk.keys);
    const chunks = readChunks(file, path, preamble.length, cipher);
    const first = await chunks.next();
    if (first.done === true) throw damaged(path, preamble.length, 'it has no manifest');
    const manifest = JSON.parse(Buffer.from(first.value).toString()) as M;
    return { label, manifest, state: chunks, close: file.close };
  } catch (error) {
    await file.close();
    throw error;
  }
}

async function openFile(disk: FileSource, path: string): Promise<ReadableFile> {
  try {
    return await disk.open(path, 'read');
  } catch (error) {
    const { message } = asSkeinError(error);
    throw new SkeinError('not-found', `cannot read the backup ${path}: ${message}`, {}, error);
  }
}

async function readHeader(
  file: ReadableFile,
  path: string,
): Promise<{ readonly header: Header; readonly preamble: Buffer }> {
  const prefix = Buffer.from(await file.read(0, PREFIX_BYTES));
  if (!prefix.subarray(0, MAGIC.length).equals(MAGIC)) {
    throw new SkeinError('invalid', `${path} is not a backup: create one with \`skein backup\``);
  }
  if (prefix.length < PREFIX_BYTES) throw damaged(path, 0, 'the file is truncated');
  const version = prefix.readUInt32LE(MAGIC.length);
  if (version < BACKUP_VERSION || version > CHANGES_VERSION) {
    throw new SkeinError(
      'unsupported',
      `${path} has format version ${version}, but this release reads up to version ${CHANGES_VERSION}: use the release that wrote it, or a newer one`,
    );
  }
  const length = prefix.readUInt32LE(MAGIC.length + 4);
  if (length > HEADER_LIMIT_BYTES)
    throw damaged(path, MAGIC.length + 4, 'the header length is invalid');
  const headerBytes = Buffer.from(await file.read(PREFIX_BYTES, length));
  if (headerBytes.length < length) throw damaged(path, PREFIX_BYTES, 'the file is truncated');
  try {
    return {
      header: header.parse(JSON.parse(headerBytes.toString())),
      preamble: Buffer.concat([prefix, headerBytes]),
    };
  } catch (error) {
    throw damaged(path, PREFIX_BYTES, 'its header is not readable', error);
  }
}

async function* readChunks(
  file: ReadableFile,
  path: string,
  from: number,
  open: ChunkCipher,
): AsyncGenerator<Uint8Array> {
  let offset = from;
  for (;;) {
    const length = Buffer.from(await file.read(offset, LENGTH_BYTES));
    if (length.length < LENGTH_BYTES) throw damaged(path, offset, 'the file is truncated');
    const bytes = length.readUInt32LE();
    if (bytes < TAG_BYTES || bytes > CHUNK_LIMIT_BYTES) {
      throw damaged(path, offset, 'the header length is invalid');
    }
    const sealed = await file.read(offset + LENGTH_BYTES, bytes);
    if (sealed.length < bytes) throw damaged(path, offset, 'the file is truncated');
    const isLast = bytes === TAG_BYTES;
    const chunk = await open(sealed, isLast).catch((error: unknown) => {
      throw damaged(path, offset, 'a chunk failed its integrity check', error);
    });
    offset += LENGTH_BYTES + bytes;
    if (!isLast) {
      yield chunk;
      continue;
    }
    if ((await file.read(offset, 1)).length > 0)
      throw damaged(path, offset, 'there is data after the last chunk');
    return;
  }
}

const damaged = (path: string, offset: number, what: string, cause?: unknown): SkeinError =>
  new SkeinError(
    'corrupt',
    `the backup ${path} is damaged at offset ${offset}: ${what}; copy it again, or use another backup`,
    { path, offset },
    cause,
  );

/** The manifest in the backup file of a volume. */
export interface VolumeManifest {
  readonly namespace: string;
  readonly claim: string;
  /** Present if the file has a send stream instead of a tar archive. `parent` is the backup that it builds on. */
  readonly snapshot?: { readonly parent?: string };
  /** Present if it has a change stream. */
  readonly changes?: { readonly parent?: string | undefined; readonly usedBytes: number };
}

/** The folder beside a backup that has the data of its claims. */
export const volumeFolder = (backup: string): string => `${backup}.volumes`;

export const claimFileName = (namespace: string, claim: string): string => `${namespace}.${claim}`;

export const volumeFile = (backup: string, namespace: string, claim: string): string =>
  `${volumeFolder(backup)}/${claimFileName(namespace, claim)}`;

/** Begins the name of an empty file that names the backup that this one builds on. */
export const PARENT_PREFIX = 'after+';
/** Begins the name of an empty file that names a claim's file whose copy is torn. */
export const TORN_PREFIX = 'torn+';
/** The same for a torn copy that contains the dump of a hook, and so counts as good. */
export const DUMP_PREFIX = 'dump+';
/** Begins the name of an empty file that identifies the schedule, and so the passphrase, in all of its zones. */
export const SCHEDULE_PREFIX = 'schedule+';
/** An empty file in a folder with a schedule's marker: nothing more will be added. */
export const DONE_MARKER = 'done+';
/** Begins the name of a file with a blob of an image. */
export const BLOB_PREFIX = 'blob+';

export const blobFileName = (digest: string): string => BLOB_PREFIX + digest.replace(':', '-');

/** The prefix of the marker that a copy needs. */
export function markerPrefixOf({ consistency, hasDump }: ChangesSummary): string | undefined {
  if (consistency !== 'torn') return undefined;
  return hasDump === true ? DUMP_PREFIX : TORN_PREFIX;
}

const VOLUME_CHUNK_BYTES = 128 << 10;

/** Joins the small chunks of `tar`, because each costs a round of compression and encryption. */
export async function* inLargeChunks(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of bytes) {
    chunks.push(chunk);
    length += chunk.length;
    if (length < VOLUME_CHUNK_BYTES) continue;
    yield Buffer.concat(chunks);
    chunks = [];
    length = 0;
  }
  if (length > 0) yield Buffer.concat(chunks);
}
