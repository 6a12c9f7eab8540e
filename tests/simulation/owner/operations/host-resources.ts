// The API resources that a real peer gets from its host: membership, leaving and backups. Tokens are not simulated.

import { ok } from 'node:assert/strict';
import type { ExtraResources } from '../../../../actors/api/extra-resources.ts';
import { formatBehalf } from '../../../../actors/objects/store/write-origin.ts';
import { backups } from '../../../../actors/resources/backup/backup-resource.ts';
import type { PeerParts } from '../../../../actors/resources/peer-parts.ts';
import { skeinResources } from '../../../../actors/resources/skein-resources.ts';
import { clusterRecord, nameKey, peerRecords } from '../../../../actors/zone/pki/records.ts';
import type { Operation } from '../../../../consensus/index.ts';
import { failed, SkeinError } from '../../../../runtime/index.ts';
import type { Clock, Logger, Result } from '../../../../runtime/index.ts';
import type { Cluster } from '../../cluster.ts';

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
  failed(new SkeinError('unsupported', 'admission is not simulated'));

export const hostResources = (parts: PeerParts, host: Host): ExtraResources => [
  ...skeinResources(parts, {
    ...host,
    version: '0.1.0',
    records: { ...parts, clock: host.clock },
    admitsEphemeral: () => false,
    tokens: () => [],
    rotation: () => ({ waitingFor: [], away: [] }),
    createToken: notSimulated,
    revokeToken: notSimulated,
    createBearer: notSimulated,
    requestRotation: notSimulated,
    removePeer: notSimulated,
  }),
  backups({ ...host, parts, authority: () => AUTHORITY, holderApi: () => undefined }),
];

/** Writes the records that bootstrapping and joining write in a real zone. */
export async function admitMembers(cluster: Cluster, zone: string): Promise<void> {
  const leader = cluster.up().find(({ life }) => life.peer.store.status().role === 'leader');
  const memberships = cluster
    .members()
    .flatMap(({ name }): readonly Operation[] => [
      peerRecords.at(name).put({ peer: name, name, zone, sealingKey: '', admittedAtMs: 0 }),
      { type: 'put', key: nameKey(name), value: name },
    ]);
  const success = [
    clusterRecord.put({ name: zone, membershipKey: '', apiAuthority: '' }),
    ...memberships,
  ];
  const written = await leader?.life.peer.store.transact(
    { compare: [], success },
    { onBehalfOf: formatBehalf({ type: 'leader' }) },
  );
  ok(written?.ok, `failed to admit the members of ${zone}`);
}
