// Reads a claim's data as of one point in time, if its storage can take a snapshot.
//
//   snapshot --ready--> a claim that begins with it --read--> both deleted

import type { Resource } from '../client/resources.ts';
import { waitUntil, type ApiObject } from '../client/watch.ts';
import type { HeldClaim, NamedClaim } from '../storage/claim-pods.ts';
import type { PersistentVolumeClaimSpec } from 'kubernetes-types/core/v1.d.ts';
import type { OperationContext } from '../client/session.ts';
import { type StorageContext, undo } from '../storage/storage-context.ts';
import type { VolumeSnapshot } from '../client/api/storage-resources.ts';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import { TEMPORARY_LABEL } from '../../actors/index.ts';
import { asTemporary, whileRenewed } from '../client/temporary-objects.ts';
import { randomHex } from '../../runtime/index.ts';

const SNAPSHOT_TIMEOUT_MS = 120_000;
const GROUP = 'snapshot.storage.k8s.io';

export interface SavedClaim extends NamedClaim {
  readonly spec: PersistentVolumeClaimSpec;
  /** The capacity of the claim's volume. */
  readonly storage: string;
  /** True while the claim's data has not been restored from a backup yet. */
  readonly isPending: boolean;
  /** Set if another zone has the claim's current data. */
  readonly otherZone?: string | undefined;
}

/** `act` gets the claim itself if no snapshot can be taken of it. */
export async function withSnapshot<T>(
  context: StorageContext,
  claim: SavedClaim,
  act: (claim: HeldClaim, isFrozen: boolean) => Promise<T>,
): Promise<T> {
  const { client } = context;
  const { namespace } = claim;
  const snapshots = client.api.volumeSnapshots(namespace);
  const resource = (await context.resources()).ofKind(snapshots.apiVersion, snapshots.kind);
  const live = { namespace, name: claim.name, isReadOnly: true, volumeName: claim.spec.volumeName };
  if (resource === undefined) return act(live, false);

  const name = `skein-backup-${randomHex(client.random, 4)}`;
  // If the command is killed, the zone deletes this Lease, and with it the snapshot and the claim.
  const leases = client.api.leases(namespace);
  const { metadata } = await leases.create(asTemporary({ metadata: { name } }, 'backup'));
  const owner = { apiVersion: leases.apiVersion, kind: leases.kind, name, uid: metadata.uid };
  const owned = { name, labels: { [TEMPORARY_LABEL]: 'backup' }, ownerReferences: [owner] };
  try {
    return await whileRenewed(
      client.clock,
      (patch) => leases.patch(name, patch),
      () => readSnapshot(context, { claim, live, resource, metadata: owned }, act),
    );
  } finally {
    await undo(client, () => leases.deleteIfPresent(name));
  }
}

interface PlannedSnapshot {
  readonly claim: SavedClaim;
  readonly live: HeldClaim;
  readonly resource: Resource;
  /** Of the snapshot, and of the claim that begins with it. */
  readonly metadata: ObjectMeta & { readonly name: string };
}

async function readSnapshot<T>(
  context: StorageContext,
  { claim, live, resource, metadata }: PlannedSnapshot,
  act: (claim: HeldClaim, isFrozen: boolean) => Promise<T>,
): Promise<T> {
  const { client } = context;
  const { namespace } = claim;
  const { name } = metadata;
  const snapshots = client.api.volumeSnapshots(namespace);
  const claims = client.api.persistentVolumeClaims(namespace);
  await snapshots.create({
    metadata,
    spec: { source: { persistentVolumeClaimName: claim.name } },
  });
  try {
    if (!(await isTaken(context, resource, namespace, name))) return await act(live, false);
    const { storageClassName, accessModes } = claim.spec;
    await claims.create({
      metadata,
      spec: {
        storageClassName,
        accessModes,
        resources: { requests: { storage: claim.storage } },
        dataSource: { apiGroup: GROUP, kind: snapshots.kind, name },
      },
    });
    try {
      return await act({ namespace, name, isReadOnly: true }, true);
    } finally {
      await undo(client, () => claims.deleteIfPresent(name));
    }
  } finally {
    await undo(client, () => snapshots.deleteIfPresent(name));
  }
}

/** False if the storage cannot take a snapshot, or not in time. */
async function isTaken(
  { client, terminal }: OperationContext,
  resource: Resource,
  namespace: string,
  name: string,
): Promise<boolean> {
  let isReady = false;
  const isDecided = (snapshot: ApiObject | undefined): boolean => {
    const { readyToUse = false, error } = (snapshot as VolumeSnapshot | undefined)?.status ?? {};
    isReady = readyToUse;
    return snapshot === undefined || readyToUse || error !== undefined;
  };
  const { interrupted } = terminal;
  const wait = { resource, namespace, name, timeoutMs: SNAPSHOT_TIMEOUT_MS, interrupted };
  await waitUntil(client, wait, isDecided, `snapshot ${name}`).catch((error: unknown) => {
    if (interrupted.aborted) throw error;
  });
  return isReady;
}
