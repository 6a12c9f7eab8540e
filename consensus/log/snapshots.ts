// Manages the snapshots of one Raft log: the newest intact snapshot, and the previous one as a fallback.

import { SkeinError } from '../../runtime/index.ts';
import type { SnapshotMeta } from '../raft/types.ts';
import type { Disk } from './disk.ts';
import type { SnapshotChunks } from './log-storage.ts';
import {
  readChunks,
  snapshotIndexOf,
  snapshotName,
  verifySnapshot,
  writeSnapshot,
} from './snapshot-file.ts';

/** How many snapshots are kept on disk. */
export const KEPT_SNAPSHOTS = 2;

export interface Snapshots {
  readonly newest: () => SnapshotMeta | undefined;
  /** Resolves when the snapshot is durable and the newest. Older ones beyond `KEPT_SNAPSHOTS` are removed. */
  readonly save: (meta: SnapshotMeta, chunks: SnapshotChunks) => Promise<void>;
  /** Reads the newest snapshot. The chunks throw `corrupt` if the file was damaged after it was written. */
  readonly read: () =>
    | { readonly meta: SnapshotMeta; readonly chunks: AsyncIterable<Uint8Array> }
    | undefined;
  /** Removes all snapshots but the newest, because the log no longer continues from the older ones. */
  readonly forgetOlder: () => Promise<void>;
  readonly idle: () => Promise<void>;
}

/** The newest intact snapshot, and any newer snapshot that is damaged. */
export interface FoundSnapshots {
  readonly snapshots: Snapshots;
  readonly broken: SkeinError | undefined;
}

/**
 * Makes a function that receives a snapshot's chunks as they are checked. After a damaged snapshot it is called again
 * for the next one.
 */
export type SnapshotReader = () => (chunk: Uint8Array) => void;

/** Finds the newest whole snapshot. Throws `unsupported` for an unknown version. */
export async function openSnapshots(
  disk: Disk,
  directory: string,
  reader: SnapshotReader,
): Promise<FoundSnapshots> {
  const names = (await disk.list(directory))
    .filter((name) => snapshotIndexOf(name) !== undefined)
    .sort();
  let broken: SkeinError | undefined;
  let newest: SnapshotMeta | undefined;
  const brokenNames: string[] = [];
  for (const name of names.toReversed()) {
    try {
      newest = await verifySnapshot(disk, `${directory}/${name}`, reader());
      break;
    } catch (error) {
      if (!(error instanceof SkeinError) || error.code !== 'corrupt') throw error;
      broken ??= error;
      brokenNames.push(name);
    }
  }
  return { snapshots: createSnapshots(disk, directory, newest, brokenNames), broken };
}

function createSnapshots(
  disk: Disk,
  directory: string,
  found: SnapshotMeta | undefined,
  brokenNames: readonly string[],
): Snapshots {
  let newest = found;
  let saving: Promise<void> = Promise.resolve();
  const readers = new Map<string, number>();

  async function* readWhileRetained(name: string): AsyncGenerator<Uint8Array> {
    readers.set(name, (readers.get(name) ?? 0) + 1);
    try {
      yield* readChunks(disk, `${directory}/${name}`);
    } finally {
      const left = (readers.get(name) ?? 1) - 1;
      if (left === 0) readers.delete(name);
      else readers.set(name, left);
    }
  }

  /**
   * A snapshot that is being read is kept until the next snapshot is saved. Damaged snapshots do not count towards
   * `keep`.
   */
  const prune = async (keep: number) => {
    const current = newest === undefined ? undefined : snapshotName(newest);
    const names = (await disk.list(directory)).filter(
      (name) => snapshotIndexOf(name) !== undefined,
    );
    const isBroken = (name: string) => brokenNames.includes(name) && name !== current;
    const whole = names.filter((name) => !isBroken(name)).sort();
    const surplus = whole.slice(0, Math.max(0, whole.length - keep));
    for (const name of [...names.filter(isBroken), ...surplus]) {
      if (!readers.has(name)) await disk.remove(`${directory}/${name}`);
    }
    await disk.syncDirectory(directory);
  };

  /** Runs one task at a time; a failed one does not stop the next. */
  const inTurn = (work: () => Promise<void>): Promise<void> => {
    const turn = saving.then(work);
    saving = turn.catch(() => undefined);
    return turn;
  };

  return {
    newest: () => newest,
    save: (meta, chunks) =>
      inTurn(async () => {
        if (newest !== undefined && meta.index <= newest.index) {
          throw new SkeinError(
            'conflict',
            `a snapshot at ${meta.index} is not newer than the one at ${newest.index}`,
            { index: meta.index, newest: newest.index },
          );
        }
        await writeSnapshot(disk, directory, meta, chunks);
        newest = meta;
        await prune(KEPT_SNAPSHOTS);
      }),
    read: () =>
      newest === undefined
        ? undefined
        : { meta: newest, chunks: readWhileRetained(snapshotName(newest)) },
    forgetOlder: () => inTurn(() => prune(1)),
    idle: () => saving,
  };
}
