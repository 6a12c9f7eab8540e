// The API resources that a real peer gets from its host: membership, leaving and backups.

import assert from 'node:assert/strict';
import type { ExtraResources } from '../../../../actors/api/extra-resources.ts';
import { formatBehalf } from '../../../../actors/objects/store/write-origin.ts';
import { blobReader } from '../../../../actors/resources/backup/image-blobs.ts';
import { backups } from '../../../../actors/resources/backup/backup-resource.ts';
import {
  scheduledBackups,
  type ScheduledBackupOptions,
} from '../../../../actors/peer/backup/scheduled-backups.ts';
import type { BackupWork } from '../../../../actors/zone/backup/backup-actor.ts';
import type { OpenedParts, PeerParts } from '../../../../actors/resources/peer-parts.ts';
import { skeinResources } from '../../../../actors/resources/skein-resources.ts';
import {
  clusterRecord,
  nameKey,
  peerRecords,
  sealedAuthorityKey,
} from '../../../../actors/zone/pki/records.ts';
import type { Operation } from '../../../../consensus/index.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { Clock, Logger, Result } from '../../../../runtime/index.ts';
import type { Cluster } from '../../cluster.ts';
import { removePeer } from '../../../../actors/zone/pki/peer-removal.ts';

/** A backup contains the zone's keys, and nothing here verifies them. */
const AUTHORITY = { membershipSeed: new Uint8Array(32), api: { certificate: '', key: '' } };

export interface Host {
  readonly name: string;
  readonly zone: string;
  readonly clock: Clock;
  readonly log: Logger;
  readonly leave: (leavesData: boolean) => Promise<Result<void>>;
}

const notSimulated = async (): Promise<Result<never>> =>
  failed(new SkeinError('unsupported', 'this is not simulated'));

/** A join token has no secret, and only says what it is for. */
export const hostResources = (parts: PeerParts, host: Host): ExtraResources => [
  ...skeinResources(parts, {
    ...host,
    version: '0.1.0',
    records: { ...parts, clock: host.clock },
    tokens: () => [],
    rotation: () => ({ waitingFor: [], away: [] }),
    createToken: async ({ zone, newZone, ttlMs }) =>
      ok({
        token: `simulated.${newZone === undefined ? 'peer' : 'zone'}.${zone}`,
        expiresAtMs: host.clock.wallMs() + ttlMs,
      }),
    revokeToken: notSimulated,
    createBearer: notSimulated,
    requestRotation: notSimulated,
    removePeer: (name, behalf) => removePeer(name, parts, host.clock, behalf),
  }),
  backups({
    ...host,
    parts,
    authority: () => AUTHORITY,
    holderApi: () => undefined,
    readBlob: blobReader(parts, () => parts.work, host.clock),
  }),
];

/** Only a directory can be their destination, because the simulator has no network. */
export function hostBackups(
  parts: OpenedParts,
  host: Omit<Host, 'leave'> & Pick<ScheduledBackupOptions, 'work' | 'random'>,
): BackupWork {
  const readBlob = blobReader(parts, host.work, host.clock);
  const work = scheduledBackups({ ...host, parts, authority: () => AUTHORITY, readBlob });
  return {
    ...work,
    open: (to, ...rest) => {
      if (!to.startsWith('/')) throw new Error('buckets are not simulated');
      return work.open(to, ...rest);
    },
  };
}

/** Writes at the zone's leader, which may write anything. Resolves with whether that succeeded. */
export async function writeAsLeader(
  cluster: Cluster,
  success: readonly Operation[],
): Promise<boolean> {
  const leader = cluster.up().find(({ life }) => life.peer.store.status().role === 'leader');
  const written = await leader?.life.peer.store.transact(
    { compare: [], success },
    { onBehalfOf: formatBehalf({ type: 'leader' }) },
  );
  return written?.ok === true;
}

/** The records that joining writes in a real zone. */
export const membershipOf = (name: string, zone: string): readonly Operation[] => [
  peerRecords.at(name).put({ peer: name, name, zone, sealingKey: '', admittedAtMs: 0 }),
  { type: 'put', key: nameKey(name), value: name },
  { type: 'put', key: sealedAuthorityKey(name), value: '' },
];

export async function admitMembers(cluster: Cluster, zone: string): Promise<void> {
  const records = [
    clusterRecord.put({ name: zone, membershipKey: '', apiAuthority: '' }),
    ...cluster.members().flatMap(({ name }) => membershipOf(name, zone)),
  ];
  assert.ok(await writeAsLeader(cluster, records), `failed to admit the members of ${zone}`);
}
