// The addresses of a zone's peers and of the other zones, from which a login keeps its kubeconfig current. Pure.

import type { StoreStatus, StoreView } from '../../../consensus/index.ts';
import type { Member, ZoneObservation } from '../../../mesh/index.ts';
import { charterOf, ownZone } from '../../objects/federation/charter.ts';
import { isRemoved } from '../../zone/federation/distribution/zone-outages.ts';
import { clusterRecord, storedPeers } from '../../zone/pki/records.ts';
import { trustedApis } from '../../zone/pki/rotation/rotation.ts';
import { listPeers, type ListedPeer } from '../peer-listing.ts';

const PEERS_LIMIT = 32;

export interface DirectoryPeer {
  readonly name: string;
  readonly isAlive: boolean;
  /** For clients outside the peers' network. Absent until the responding peer has met this one. */
  readonly server?: string | undefined;
  readonly internalServer?: string | undefined;
}

export interface DirectoryZone {
  readonly name: string;
  /** The certificate authorities of its API, in PEM. */
  readonly authority: string;
  /** Of its voters' federation links. */
  readonly addresses: readonly string[];
  /** Whether it responds, and has a quorum. */
  readonly isWorking: boolean;
}

export interface ZoneDirectory {
  readonly zone: string;
  /** The name of the responding peer. */
  readonly peer: string;
  readonly authority: string;
  readonly hasLeader: boolean;
  /** Whether the other zones have removed this one. */
  readonly isRemoved: boolean;
  /** The live members first, and among them the voters. */
  readonly peers: readonly DirectoryPeer[];
  /** Whether `peers` has all members. */
  readonly isComplete: boolean;
  readonly otherZones: readonly DirectoryZone[];
}

export interface DirectoryFacts {
  readonly records: StoreView;
  readonly status: Pick<StoreStatus, 'leader' | 'voters'>;
  readonly members: readonly Member[];
  readonly zones: readonly ZoneObservation[];
  /** The names of this peer and its zone. */
  readonly own: Pick<ZoneDirectory, 'peer' | 'zone'>;
}

export function authorityIn(records: Pick<StoreView, 'get'>): string {
  const cluster = clusterRecord.read(records);
  return cluster === undefined ? '' : trustedApis(cluster);
}

function listMembers({ records, status, members }: DirectoryFacts): readonly DirectoryPeer[] {
  const rank = ({ peer, state }: ListedPeer): number =>
    (state === 'alive' ? 0 : 2) + (status.voters.includes(peer) ? 0 : 1);
  return listPeers(members, storedPeers(records))
    .filter(({ endedAtMs }) => endedAtMs === undefined)
    .sort((a, b) => rank(a) - rank(b) || (a.name < b.name ? -1 : 1))
    .map(({ name, state, facts: { api, publicApi } }) => ({
      name,
      isAlive: state === 'alive',
      server: publicApi ?? (api || undefined),
      internalServer: api || undefined,
    }));
}

function listOtherZones({ records, zones }: DirectoryFacts): readonly DirectoryZone[] {
  return Object.entries(charterOf(records)?.zones ?? {})
    .filter(([name]) => name !== ownZone(records))
    .map(([name, { apiAuthority, next, addresses }]) => {
      const { isReachable = false, report } = zones.find((zone) => zone.name === name) ?? {};
      const authority = next === undefined ? apiAuthority : `${apiAuthority}\n${next.apiAuthority}`;
      return { name, authority, addresses, isWorking: isReachable && report?.hasQuorum !== false };
    });
}

export function zoneDirectory(facts: DirectoryFacts): ZoneDirectory {
  const { records, status, zones, own } = facts;
  const peers = listMembers(facts);
  return {
    zone: ownZone(records) ?? own.zone,
    peer: own.peer,
    authority: authorityIn(records),
    hasLeader: status.leader !== undefined,
    isRemoved: isRemoved(records, zones),
    peers: peers.slice(0, PEERS_LIMIT),
    isComplete: peers.length <= PEERS_LIMIT,
    otherZones: listOtherZones(facts),
  };
}
