// Attaches geo-replicated volumes for this machine's pods: mounts the file system, and returns its writable tree.

import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isGeoVolume } from '../../../objects/storage/geo-volumes.ts';
import type { SnapshotStore } from '../../../objects/storage/snapshot-store.ts';
import type { VolumeAttacher } from '../../../objects/storage/volume-attacher.ts';

/** The term of the tree that pods may write to. An error keeps the pods from starting, and is shown in their Events. */
export type WritableTerm = (volume: Stored<'PersistentVolume'>) => Promise<Result<number>>;

/** The geo-replicated volumes of a node. */
export interface GeoVolumes {
  readonly snapshots: SnapshotStore;
  readonly attacher: VolumeAttacher;
  /** Fails on a standby. Backups use it too, so they save only what pods may write to. */
  readonly writableTerm: WritableTerm;
}

const noTree = (id: string, which: string): Result<never> =>
  failed(
    new SkeinError(
      'not-found',
      `volume ${id} has no writable data${which} on this node: it is a standby, or its file was lost and must be restored from a backup`,
    ),
  );

/** A volume without a tree is an error: an empty tree in its place would look like an empty database. */
export const highestTerm =
  (snapshots: SnapshotStore): WritableTerm =>
  async ({ metadata }) => {
    const id = metadata?.name ?? '';
    const stored = await snapshots.inspect(id);
    if (!stored.ok) return stored;
    const term = stored.value.terms.at(-1);
    return term === undefined ? noTree(id, '') : ok(term);
  };

export const createGeoAttacher = (
  snapshots: SnapshotStore,
  writableTerm: WritableTerm,
): VolumeAttacher => ({
  name: 'geo-replicated',
  volumeFor: ({ volume }) =>
    volume !== undefined && isGeoVolume(volume)
      ? ok({ id: volume.metadata?.name ?? '', details: {} })
      : undefined,
  attach: async ({ id }, { volume }) => {
    const term = await writableTerm(volume!);
    if (!term.ok) return term;
    const stored = await snapshots.inspect(id);
    if (!stored.ok) return stored;
    if (!stored.value.terms.includes(term.value)) return noTree(id, ` of term ${term.value}`);
    return ok({ path: snapshots.livePath(id, term.value), isOwned: true });
  },
  // The file system stays mounted, for snapshots and transfers.
  takeAway: () => Promise.resolve(ok(undefined)),
});
