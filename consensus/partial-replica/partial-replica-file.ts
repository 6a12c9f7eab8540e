// Stores a light peer's partial replica, so that the peer can restart and serve traffic without a full peer.
//
//   frame: length (32 bits), CRC-32C (32 bits), one part of an update in MessagePack
//
// Updates are appended, and the file is rewritten once it is much larger than the partial replica. It is only a cache:
// what cannot be read or written is fetched from a full peer again.

import { asSkeinError, pack, unpack, type Logger } from '../../runtime/index.ts';
import { crc32c } from '../log/crc32c.ts';
import type { Disk, DiskFile } from '../log/disk.ts';
import { discardLog } from '../log/set-aside.ts';
import { LIGHT_MARKER, SLICE_FILE } from './light-marker.ts';
import {
  charactersOf,
  PART_CHARACTERS,
  updatePart,
  updateRowOf,
} from './partial-replica-update.ts';
import type { UpdatePart, UpdateRow } from './partial-replica-update.ts';
import type { PartialReplica } from './partial-replica.ts';

const HEADER_BYTES = 8;
const FRAME_LIMIT_BYTES = 8 * 1024 * 1024;
/** The file may be this much larger than twice the partial replica. */
const SLACK_BYTES = 1024 * 1024;

export interface PartialReplicaFile {
  /** Stores an update that was just applied to the partial replica. Does not wait for the disk. */
  readonly append: (parts: readonly UpdatePart[]) => void;
  readonly stats: () => { readonly bytes: number; readonly syncs: number };
  /** Waits for the disk, and releases the directory. */
  readonly close: () => Promise<void>;
}

/**
 * Locks the directory, deletes the Raft log in it, and loads the stored partial replica. Errors: conflict, if it is
 * locked.
 */
export async function openPartialReplicaFile(
  disk: Disk,
  directory: string,
  partial: PartialReplica,
  log: Logger,
): Promise<PartialReplicaFile> {
  // Lock before deleting anything: the Raft log in this directory could belong to a peer that is running.
  const release = await disk.lock(directory);
  // This runs at every start, so a deletion that a crash interrupted is completed.
  await discardLog(disk, directory, 'this peer became a light peer', [LIGHT_MARKER, SLICE_FILE]);
  const path = `${directory}/${SLICE_FILE}`;
  if ((await disk.list(directory)).includes(SLICE_FILE)) {
    // The file is only a cache: a full peer sends again whatever cannot be read.
    await load(disk, path, partial).catch((error: unknown) =>
      log.warn("cannot read this peer's partial replica", { why: asSkeinError(error).message }),
    );
  }
  const stats = { bytes: 0, syncs: 0 };
  let file: DiskFile | undefined;
  /** The parts to append; undefined if the whole file must be written, as after a start, when it may end in a torn frame. */
  let queue: UpdatePart[] | undefined;
  let queuedBytes = 0;
  /** Whether an update has arrived that no write has picked up yet. */
  let isDue = false;
  /** Whether the last write failed. A full disk is then logged once, and not for every update. */
  let hasFailed = false;
  let writing: Promise<void> | undefined;

  const write = async (parts: Iterable<UpdatePart>): Promise<void> => {
    for (const part of parts) {
      const frame = frameOf(part);
      await file!.write(stats.bytes, frame);
      stats.bytes += frame.length;
    }
    await file!.sync();
    stats.syncs += 1;
  };
  const rewrite = async (parts: Iterable<UpdatePart>): Promise<void> => {
    const old = file;
    const aside = `${path}.tmp`;
    file = undefined;
    await old?.close();
    // A failed rewrite may have left a longer file, whose old frames would follow the new ones with valid checksums.
    if ((await disk.list(directory)).includes(`${SLICE_FILE}.tmp`)) await disk.remove(aside);
    file = await disk.open(aside, 'write');
    stats.bytes = 0;
    await write(parts);
    // `write` has synced the file, so a crash leaves either the old file or the complete new one.
    await disk.rename(aside, path);
    await disk.syncDirectory(directory);
  };
  const drain = async (): Promise<void> => {
    while (isDue) {
      // No `await` may come between emptying the queue and `partsOf`. The rewritten file then has exactly the updates
      // so far, and the queue exactly the later ones.
      const parts = queue;
      queue = [];
      queuedBytes = 0;
      isDue = false;
      try {
        await (parts === undefined ? rewrite(partsOf(partial)) : write(parts));
        hasFailed = false;
      } catch (error) {
        if (!hasFailed)
          log.warn("cannot store this peer's partial replica", {
            why: asSkeinError(error).message,
          });
        // The file now lacks an update. Appending later ones would store a position whose changes are not all there,
        // and a resumed stream would never send the missing ones.
        queue = undefined;
        hasFailed = true;
        // An outdated partial replica could bring back pods that this peer has already reported as gone.
        await disk.remove(path).catch(() => undefined);
      }
    }
    writing = undefined;
  };

  return {
    append: (parts) => {
      for (const { rows } of parts) for (const row of rows) queuedBytes += charactersOf(row);
      const isLong = stats.bytes + queuedBytes > 2 * partial.bytes() + SLACK_BYTES;
      // A complete update makes all earlier frames useless. Counting the queued bytes also bounds the queue in memory
      // while the disk is slow.
      if (isLong || parts.at(-1)?.end?.isComplete === true) queue = undefined;
      queue?.push(...parts);
      isDue = true;
      // Only one `drain` runs at a time, since two would write at the same offset.
      writing ??= drain();
    },
    stats: () => stats,
    close: async () => {
      await writing;
      await file?.close();
      await release();
    },
  };
}

function frameOf({ rows, end }: UpdatePart): Uint8Array {
  const data = pack(end === undefined ? { rows } : { rows, end });
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32LE(data.length, 0);
  header.writeUInt32LE(crc32c(data, 0, data.length), 4);
  return Buffer.concat([header, data]);
}

/** The partial replica at the time of the call, as one complete update. */
function partsOf(partial: PartialReplica): Iterable<UpdatePart> {
  const entries = partial.entries();
  const position = partial.position()!;
  return (function* (): Generator<UpdatePart> {
    let rows: UpdateRow[] = [];
    let characters: number = 0;
    for (const entry of entries) {
      rows.push(updateRowOf(entry));
      characters += charactersOf(rows.at(-1)!);
      if (characters < PART_CHARACTERS) continue;
      yield { rows };
      rows = [];
      characters = 0;
    }
    yield { rows, end: { position, isComplete: true } };
  })();
}

/** Applies the updates up to the first frame that is torn or damaged. */
async function load(disk: Disk, path: string, partial: PartialReplica): Promise<void> {
  const file = await disk.open(path, 'read');
  try {
    let rows: UpdateRow[] = [];
    for (let at = 0; ;) {
      const header = Buffer.from(await file.read(at, HEADER_BYTES));
      const length = header.length < HEADER_BYTES ? 0 : header.readUInt32LE(0);
      // The checksum does not cover the length. Zeros at the end of a torn file would pass as an empty frame, and a
      // damaged length could allocate gigabytes.
      if (length === 0 || length > FRAME_LIMIT_BYTES) return;
      const data = await file.read(at + HEADER_BYTES, length);
      // Stop instead of skipping the frame: later updates are valid only on top of this one.
      if (crc32c(data, 0, data.length) !== header.readUInt32LE(4)) return;
      const { data: part } = updatePart.safeParse(unpack(data));
      if (part === undefined) return;
      at += HEADER_BYTES + length;
      rows.push(...part.rows);
      // The rows of an unfinished update belong to no revision, so they are dropped if the file ends here.
      if (part.end === undefined) continue;
      partial.apply(rows, part.end);
      rows = [];
    }
  } finally {
    await file.close();
  }
}
