// The backends of the node's provisioner, which keep volumes on its own disk, and the backend for directories.

import type { PersistentVolume } from 'kubernetes-types/core/v1.d.ts';
import { ok, type Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import {
  LOCAL_PROVISIONER,
  localVolume,
  localVolumeName,
} from '../../../objects/storage/volume-claims.ts';
import type { VolumeTrash } from '../../../objects/storage/volume-trash.ts';
import type { VolumeDisk } from '../../containers/volumes/volume-disk.ts';

/** Every call is idempotent. */
export interface VolumeBackend {
  readonly provisioner: string;
  /** Creates the claim's empty volume on the disk, and returns its object. */
  readonly make: (
    claim: Stored<'PersistentVolumeClaim'>,
    node: string,
    reclaimPolicy: string,
  ) => Promise<Result<PersistentVolume>>;
  /** Present if volumes have a fixed size. Reserves the space of a PersistentVolume that exists. */
  readonly reserve?: (name: string, capacityBytes: number) => Promise<Result<void>>;
  /** Gives a volume the data of an entry of the trash. Errors: not-found, if the entry is gone. */
  readonly undelete: (id: string, name: string) => Promise<Result<void>>;
  readonly describe: VolumeTrash['describe'];
  /** Called before the PersistentVolume is deleted. The data goes into the trash. */
  readonly remove: (name: string, keepsData: boolean) => Promise<Result<void>>;
  /** Removes the volumes that contain nothing and are not wanted. */
  readonly removeEmpty: (wanted: () => ReadonlySet<string>) => Promise<Result<void>>;
}

export const directoryBackend = (disk: VolumeDisk): VolumeBackend => ({
  provisioner: LOCAL_PROVISIONER,
  make: async (claim, node, reclaimPolicy) => {
    const path = await disk.makeClaim(localVolumeName(claim));
    return path.ok ? ok(localVolume(claim, node, path.value, reclaimPolicy)) : path;
  },
  undelete: disk.undeleteClaim,
  describe: disk.trash.describe,
  remove: (name, keepsData) =>
    keepsData ? Promise.resolve(ok(undefined)) : disk.removeClaim(name),
  removeEmpty: (wanted) => disk.removeEmptyClaims(wanted()),
});
