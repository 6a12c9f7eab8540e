// The provisioner's backend for geo-replicated volumes: one file system in the snapshot store for each volume.

import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { GEO_PROVISIONER, geoVolume } from '../../../objects/storage/geo-volumes.ts';
import type { SnapshotStore } from '../../../objects/storage/snapshot-store.ts';
import {
  localVolumeName,
  referenceTo,
  storageBytes,
  storageClassOf,
} from '../../../objects/storage/volume-claims.ts';
import type { VolumeBackend } from '../local/volume-backend.ts';

export const geoBackend = (snapshots: SnapshotStore): VolumeBackend => ({
  provisioner: GEO_PROVISIONER,
  make: async (claim, node, reclaimPolicy) => {
    const missing = await snapshots.whyUnsupported();
    if (missing !== undefined) return failed(new SkeinError('unsupported', missing));
    const id = localVolumeName(claim);
    const { resources, accessModes = [] } = claim.spec ?? {};
    const created = await snapshots.create(id, storageBytes(resources?.requests));
    const made = created.ok ? await snapshots.createLive(id, 0) : created;
    if (!made.ok) return made;
    const storage = resources?.requests?.['storage'] ?? '0';
    const className = storageClassOf(claim);
    const claimRef = referenceTo(claim);
    return ok(geoVolume({ id, node, storage, className, accessModes, reclaimPolicy, claimRef }));
  },
  reserve: snapshots.create,
  undelete: snapshots.undelete,
  describe: snapshots.trash.describe,
  remove: async (id, keepsData) => {
    if (!keepsData) return snapshots.remove(id);
    const stored = await snapshots.inspect(id);
    if (!stored.ok) return stored.error.code === 'not-found' ? ok(undefined) : stored;
    // The policy Retain protects the data that pods wrote here, and not a standby's snapshots.
    return stored.value.terms.length === 0 ? snapshots.remove(id) : ok(undefined);
  },
  removeEmpty: async (wanted) => {
    const ids = await snapshots.list();
    if (!ids.ok) return ids;
    for (const id of ids.value.filter((one) => !wanted().has(one))) {
      const empty = await snapshots.isEmpty(id);
      if (!empty.ok || !empty.value || wanted().has(id)) continue;
      const removed = await snapshots.remove(id);
      if (!removed.ok) return removed;
    }
    return ok(undefined);
  },
});
