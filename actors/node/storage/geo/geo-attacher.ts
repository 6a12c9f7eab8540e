// Attaches geo-replicated volumes for this machine's pods: mounts the file system, and returns its writable tree.

import { ok, type Result } from '../../../../runtime/index.ts';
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

export const createGeoAttacher = (
  snapshots: SnapshotStore,
  writableTerm: WritableTerm,
): VolumeAttacher => ({
  name: 'geo-replicated',
  volumeFor: ({ volume }) =>
    volume !== undefined && isGeoVolume(volume)
      ? ok({ id: volume.metadata.name, details: {} })
      : undefined,
  attach: async ({ id }, { volume }) => {
    const term = await writableTerm(volume!);
    if (!term.ok) return term;
    return ok({ path: snapshots.livePath(id, term.value), isOwned: true });
  },
  // The file system stays mounted, for snapshots and transfers.
  takeAway: () => Promise.resolve(ok(undefined)),
});
