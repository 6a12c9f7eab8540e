// Collects the content of a backup: a snapshot of the zone's state, and the keys that are needed to restore the zone.

import type { Mesh } from '../../../mesh/index.ts';
import { currentAddresses } from '../../zone/federation/charter/own-entry.ts';
import type { StoreView } from '../../../consensus/index.ts';
import { failed, ok, SkeinError, type Clock, type Result } from '../../../runtime/index.ts';
import { qualifiedName } from '../../kinds/meta/meta.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { SecretKey } from '../../objects/store/sealing/secret-cipher.ts';
import { encodeAuthority, type Authority } from '../../zone/pki/certificate-authority.ts';
import { base64 } from '../../zone/pki/base64.ts';
import {
  clusterKey,
  clusterRecord,
  storedPeers,
  type ClusterRecord,
} from '../../zone/pki/records.ts';
import {
  backedUpImages,
  isBackedUp,
  type BackedUpImage,
} from '../../zone/backup/backup-contents.ts';
import type { BackupLock } from '../../zone/backup/backup-key.ts';
import { writeBackup, type BackupLabel } from '../../zone/backup/backup-file.ts';
import { seriesRecord } from '../../zone/backup/backup-series.ts';
import type { OpenedParts } from '../peer-parts.ts';

/** What a backup contains beside the state, encrypted like it. */
export interface BackupManifest {
  readonly cluster: ClusterRecord;
  /** The keys that admit peers and sign certificates, in base64. */
  readonly authority: string;
  /** The keys that decrypt Secrets, in base64. */
  readonly secretKeys?: readonly { readonly id: string; readonly key: string }[];
  /** The Raft term. */
  readonly term: number;
  /** The zone's members at the time of the backup. */
  readonly peers: readonly { readonly name: string; readonly addresses: readonly string[] }[];
  /** The claims that have a volume. */
  readonly claims: readonly string[];
  /** The loaded images that workloads use. Absent in backups that were made below format level 5. */
  readonly images?: readonly BackedUpImage[];
}

export interface BackupSource {
  readonly parts: Pick<OpenedParts, 'store' | 'objects' | 'zoneLog' | 'secretKeys' | 'mesh'>;
  readonly zone: string;
  /** The cluster's CA and signing keys. Undefined unless this peer holds them. */
  readonly authority: () => Authority | undefined;
  readonly clock: Clock;
}

/** The timeout for catching up with the writes that were committed before the request. */
const BARRIER_MS = 5_000;

export interface Backup {
  readonly label: BackupLabel;
  /** The backup's encrypted bytes, generated as they are read. */
  readonly bytes: AsyncIterable<Uint8Array>;
}

/** Errors: unavailable (no quorum, or this peer does not hold the cluster's CA keys), invalid (the encryption key). */
export async function takeBackup(
  { parts, zone, authority, clock }: BackupSource,
  lock: BackupLock,
): Promise<Result<Backup>> {
  const { store, objects, zoneLog, secretKeys } = parts;
  const current = await store.barrier(BARRIER_MS);
  if (!current.ok) return current;
  const held = authority();
  const cluster = store.view.get(clusterKey);
  if (held === undefined || cluster === undefined) return failed(withoutAuthority());
  // Everything is read in one turn of the event loop, so it is consistent.
  const manifest: BackupManifest = {
    cluster: clusterRecord.decode(cluster),
    authority: base64(encodeAuthority(held)),
    secretKeys: (secretKeys?.all() ?? []).map(({ id, key }) => ({ id, key: base64(key) })),
    term: store.status().term,
    peers: membersIn(store.view, parts.mesh),
    claims: claimsWithData(objects.view),
    images: backedUpImages(objects.view, store.view),
  };
  const label: BackupLabel = {
    cluster: manifest.cluster.name,
    series: seriesRecord.read(store.view),
    zone,
    createdAt: new Date(clock.wallMs()).toISOString(),
    revision: store.view.revision(),
  };
  return ok({ label, bytes: writeBackup(label, lock, manifest, zoneLog.snapshot()) });
}

/** The keys that decrypt the Secrets of a backup, which contains them encrypted as in the store. */
export const secretKeysIn = ({ secretKeys = [] }: BackupManifest): readonly SecretKey[] =>
  secretKeys.map(({ id, key }) => ({ id, key: Buffer.from(key, 'base64') }));

const withoutAuthority = (): SkeinError =>
  new SkeinError(
    'unavailable',
    "this peer does not hold the cluster's keys, which a backup must contain: use a voter, see skein peers",
    { reason: 'no-authority' },
  );

/** A peer's record has the addresses with which it joined; the mesh knows the current ones. */
const membersIn = (view: StoreView, mesh: Pick<Mesh, 'member'>): BackupManifest['peers'] =>
  storedPeers(view)
    .filter(({ endedAtMs }) => endedAtMs === undefined)
    .map(({ peer, name, addresses }) => ({
      name,
      addresses: currentAddresses(mesh.member(peer)?.addresses ?? addresses, addresses),
    }));

const claimsWithData = (view: Pick<ObjectView, 'list'>): readonly string[] =>
  view
    .list('PersistentVolumeClaim')
    .filter((claim) => (claim.spec?.volumeName ?? '') !== '' && isBackedUp(claim))
    .map(qualifiedName);
