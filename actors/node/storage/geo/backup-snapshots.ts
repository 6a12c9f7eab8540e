// The snapshots of geo-replicated volumes that backups and restores use. Their names begin with `b-`.
//
//   b-at-…        of a scheduled backup; the newest stays as the parent of the next
//   b-once-N      while `skein backup --volumes` reads it
//   b-restore-N   link N of a chain that is being restored

import { SkeinError, unwrap } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { SnapshotStore } from '../../../objects/storage/snapshot-store.ts';
import type { GeoVolumes } from './geo-attacher.ts';

export const BACKUP_PREFIX = 'b-';
export const SCHEDULED_PREFIX = 'b-at-';
const RESTORE_PREFIX = 'b-restore-';

/** The first byte of the stream for a scheduled backup. */
export const STREAM_TYPE = { standby: 0, full: 1, incremental: 2 } as const;

type Volumes = Pick<GeoVolumes, 'snapshots' | 'writableTerm'>;
type StorageVolume = Stored<'PersistentVolume'>;

/** Returns the names. Throws. */
export async function removeSnapshots(
  snapshots: SnapshotStore,
  id: string,
  isDoomed: (name: string) => boolean,
): Promise<readonly string[]> {
  const names = unwrap(await snapshots.inspect(id)).snapshots.filter(isDoomed);
  for (const name of names) unwrap(await snapshots.removeSnapshot(id, name));
  return names;
}

/**
 * The term of the tree to back up, or undefined if the volume is a standby. Throws if the volume has lost its data or
 * its role is unknown, because a backup without it must not count as complete.
 */
export async function termToBackUp(
  { snapshots, writableTerm }: Volumes,
  volume: StorageVolume,
): Promise<number | undefined> {
  const term = await writableTerm(volume);
  if (term.ok) return term.value;
  const stored = unwrap(await snapshots.inspect(volume.metadata.name));
  const { code } = term.error;
  const isLost = code === 'not-found' && stored.terms.length + stored.snapshots.length === 0;
  if (isLost || code === 'unavailable' || code === 'timeout') throw term.error;
  return undefined;
}

/** Takes a snapshot, and yields a byte of `STREAM_TYPE` and the send stream. It is full if the parent is gone. */
export async function* sendScheduledSnapshot(
  volumes: Volumes,
  volume: StorageVolume,
  name: string,
  parent: string | undefined,
): AsyncGenerator<Uint8Array> {
  const { snapshots } = volumes;
  const id = volume.metadata.name;
  const keepOnly = (...kept: readonly (string | undefined)[]) =>
    removeSnapshots(
      snapshots,
      id,
      (one) => one.startsWith(SCHEDULED_PREFIX) && !kept.includes(one),
    );
  const term = await termToBackUp(volumes, volume);
  if (term === undefined) {
    await keepOnly();
    return yield Uint8Array.of(STREAM_TYPE.standby);
  }
  await keepOnly(name, parent);
  unwrap(await snapshots.takeSnapshot(id, term, name));
  const base = unwrap(await snapshots.inspect(id)).snapshots.find((one) => one === parent);
  yield Uint8Array.of(base === undefined ? STREAM_TYPE.full : STREAM_TYPE.incremental);
  yield* snapshots.send(id, name, base);
  await keepOnly(name);
}

/** Yields what `read` makes of the directory of a temporary snapshot. */
export async function* readTemporarySnapshot(
  snapshots: SnapshotStore,
  { id, term, number }: { readonly id: string; readonly term: number; readonly number: number },
  read: (directory: string) => AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const name = `b-once-${number}`;
  unwrap(await snapshots.removeSnapshot(id, name));
  unwrap(await snapshots.takeSnapshot(id, term, name));
  try {
    yield* read(snapshots.snapshotPath(id, name));
    if (!unwrap(await snapshots.inspect(id)).snapshots.includes(name)) {
      throw new SkeinError('unavailable', `volume ${id} ran out of space for its snapshot`);
    }
  } finally {
    await snapshots.removeSnapshot(id, name);
  }
}

/** The position of a send stream in a chain, which begins with the full one. */
export interface ChainLink {
  readonly index: number;
  readonly count: number;
}

/** Receives one link of a chain. After the last link, copies the files into the tree. Throws. */
export async function restoreLink(
  snapshots: SnapshotStore,
  { id, term }: { readonly id: string; readonly term: number },
  { index, count }: ChainLink,
  stream: AsyncIterable<Uint8Array>,
): Promise<void> {
  const name = `${RESTORE_PREFIX}${index}`;
  const keepOnly = (kept?: string) =>
    removeSnapshots(snapshots, id, (one) => one.startsWith(RESTORE_PREFIX) && one !== kept);
  await keepOnly(`${RESTORE_PREFIX}${index - 1}`);
  const received = await snapshots.receive(id, name, stream);
  if (received.ok && index < count - 1) return;
  const done = received.ok ? await snapshots.copySnapshot(id, name, term) : received;
  await keepOnly();
  if (!done.ok && done.error.code === 'too-large') {
    const remedy = 'delete the claim and restore it again, or raise its size';
    throw new SkeinError('invalid', `volume ${id} has no space for the backup: ${remedy}`);
  }
  unwrap(done);
}
