// The primary side of one volume: takes a snapshot for each pull, and keeps only those that a standby may build on.

import { failed, ok, SkeinError, unwrap, type Result } from '../../../../runtime/index.ts';
import { ownZone } from '../../../objects/federation/charter.ts';
import { standbysOf } from '../../../objects/federation/primary-record.ts';
import {
  isReplicationSnapshot,
  snapshotName,
  takenMsOf,
  termOf,
  type PullRequest,
} from '../../../objects/storage/geo-protocol.ts';
import { promote } from './geo-access.ts';
import type { OfferedSnapshot } from './snapshot-transfer.ts';
import { hasLostClaim, isInUse, replicationOf } from './volume-replication.ts';
import type { GeoDependencies, LocalVolume } from './volume-replication.ts';
import { isRestorePending } from '../../../objects/storage/pending-restore.ts';

/** Calls must not overlap. */
export interface PrimaryVolume {
  readonly offer: (zone: string, request: PullRequest) => Promise<Result<OfferedSnapshot>>;
  /** Deletes the snapshots that none of these zones needs. */
  readonly prune: (standbys: readonly string[]) => Promise<void>;
}

export function createPrimaryVolume(deps: GeoDependencies, volume: LocalVolume): PrimaryVolume {
  const { volumes, store, clock } = deps;
  const { id } = volume;
  /** By standby zone: the snapshot that it has, and the one in transit. */
  const pinned = new Map<string, readonly (string | undefined)[]>();
  /** The snapshots from before this run. A standby that has not pulled since may have any of them. */
  let inherited: readonly string[] | undefined;

  const snapshots = async (): Promise<readonly string[]> => {
    const found = unwrap(await volumes.inspect(id)).snapshots.filter(isReplicationSnapshot);
    inherited ??= found;
    return found;
  };

  const prune: PrimaryVolume['prune'] = async (standbys) => {
    const found = await snapshots();
    const needed = standbys.flatMap((zone) => pinned.get(zone) ?? inherited!);
    for (const name of found.filter((one) => !needed.includes(one)))
      unwrap(await volumes.removeSnapshot(id, name));
  };

  const offer: PrimaryVolume['offer'] = async (zone, { has, isFull }) => {
    const { writers, claim } = replicationOf(deps, volume) ?? {};
    if (
      !claim ||
      !writers ||
      writers.zone !== ownZone(store.view) ||
      !standbysOf(writers).includes(zone)
    )
      return failed(new SkeinError('conflict', `volume ${id} is not replicated to zone ${zone}`));
    // After a failover to such a snapshot, the pods would start on empty or partial data.
    if (isRestorePending(deps.view.get('PersistentVolumeClaim', volume.namespace, volume.claim)))
      return failed(
        new SkeinError('conflict', `claim ${volume.claim} waits for its data from a backup`),
      );
    // Decided before the snapshot is taken: under this charter, no pod can mount the volume again.
    const { stoppedAt } = writers.move ?? {};
    const isFinal =
      stoppedAt !== undefined && !(await isInUse(deps, volume)) && !hasLostClaim(deps, volume);
    const finalAt = isFinal ? stoppedAt : undefined;
    const term = unwrap(await promote(volumes, id, claim.promoted));
    const found = await snapshots();
    const parent = has.findLast((name) => found.includes(name));
    const isCurrent =
      parent !== undefined &&
      parent === has.at(-1) &&
      termOf(parent) === term &&
      !unwrap(await volumes.hasChanged(id, term, parent));
    const takenMs = Math.max(
      clock.wallMs(),
      ...[...found, ...has].map((one) => takenMsOf(one) + 1),
    );
    const snapshot = isCurrent ? parent : snapshotName(term, takenMs);
    pinned.set(zone, [parent, snapshot]);
    await prune(standbysOf(writers));
    if (!isCurrent) unwrap(await volumes.takeSnapshot(id, term, snapshot));
    const base = isFull ? undefined : parent;
    return ok({
      offer: { snapshot, isDelta: base !== undefined, finalAt, ...deps.proof(volume.namespace) },
      bytes: isCurrent ? undefined : volumes.send(id, snapshot, base),
    });
  };

  return { offer, prune };
}
