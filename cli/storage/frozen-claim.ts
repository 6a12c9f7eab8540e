// Reads a claim's data as of one point in time, if its storage can take a snapshot.
//
//   snapshot --ready--> a claim that begins with it --read--> both deleted

import { randomBytes } from 'node:crypto';
import type { Invocation } from '../shell/command.ts';
import { pathOf, type Resource } from '../client/resources.ts';
import { waitUntil, type ApiObject } from '../client/watch.ts';
import type { HeldClaim } from './claim-pods.ts';

const SNAPSHOT_MS = 120_000;
const GROUP = 'snapshot.storage.k8s.io';

export interface SavedClaim {
  readonly namespace: string;
  readonly name: string;
  readonly spec: {
    readonly volumeName?: string;
    readonly storageClassName?: string;
    readonly accessModes?: readonly string[];
  };
  /** The capacity of the claim's volume. */
  readonly storage: string;
  /** True while the claim's data has not been restored from a backup yet. */
  readonly isPending: boolean;
  /** Set if another zone has the claim's current data. */
  readonly otherZone?: string | undefined;
}

interface SnapshotStatus {
  readonly readyToUse?: boolean;
  readonly error?: { readonly message?: string };
}

/** `act` gets the claim itself if no snapshot can be taken of it. */
export async function withSnapshot<T>(
  invocation: Invocation,
  claim: SavedClaim,
  act: (claim: HeldClaim, isFrozen: boolean) => Promise<T>,
): Promise<T> {
  const { client, resources } = await invocation.session();
  const known = await resources();
  const snapshots = known.ofKind(`${GROUP}/v1`, 'VolumeSnapshot');
  const { namespace } = claim;
  const live = { namespace, name: claim.name, isReadOnly: true, volumeName: claim.spec.volumeName };
  if (snapshots === undefined) return act(live, false);
  const claims = known.named('persistentvolumeclaims');
  const name = `skein-backup-${randomBytes(4).toString('hex')}`;
  const remove = (resource: Resource): Promise<unknown> =>
    client.json({ method: 'DELETE', path: pathOf(resource, namespace, name) });
  await client.json({
    method: 'POST',
    path: pathOf(snapshots, namespace),
    body: {
      apiVersion: `${GROUP}/v1`,
      kind: 'VolumeSnapshot',
      metadata: { name },
      spec: { source: { persistentVolumeClaimName: claim.name } },
    },
  });
  try {
    if (!(await isTaken(invocation, snapshots, namespace, name))) return await act(live, false);
    const { storageClassName, accessModes } = claim.spec;
    await client.json({
      method: 'POST',
      path: pathOf(claims, namespace),
      body: {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { name },
        spec: {
          storageClassName,
          accessModes,
          resources: { requests: { storage: claim.storage } },
          dataSource: { apiGroup: GROUP, kind: 'VolumeSnapshot', name },
        },
      },
    });
    try {
      return await act({ namespace, name, isReadOnly: true }, true);
    } finally {
      await remove(claims);
    }
  } finally {
    await remove(snapshots);
  }
}

/** False if the storage cannot take a snapshot, or not in time. */
async function isTaken(
  { session, terminal }: Invocation,
  resource: Resource,
  namespace: string,
  name: string,
): Promise<boolean> {
  const { client } = await session();
  let isReady = false;
  const isDecided = (snapshot: ApiObject | undefined): boolean => {
    const { readyToUse = false, error } = (snapshot?.status ?? {}) as SnapshotStatus;
    isReady = readyToUse;
    return snapshot === undefined || readyToUse || error !== undefined;
  };
  const { interrupted } = terminal;
  const wait = { resource, namespace, name, timeoutMs: SNAPSHOT_MS, interrupted };
  await waitUntil(client, wait, isDecided, `snapshot ${name}`).catch((error: unknown) => {
    if (interrupted.aborted) throw error;
  });
  return isReady;
}
