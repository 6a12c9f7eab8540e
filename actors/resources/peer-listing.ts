// Lists the cluster's peers: the mesh's view of each, and its membership record in the store. Pure.

import type { Member, MemberStatus, PeerId } from '../../mesh/index.ts';
import type { PeerRecord } from '../zone/pki/records.ts';

export interface ListedPeer extends Pick<Member, 'peer' | 'addresses' | 'facts' | 'factsMs'> {
  readonly name: string;
  /** `unseen` is a member that this peer has not met since it started. */
  readonly state: MemberStatus | 'unseen' | 'removed';
  readonly admittedAtMs: number | undefined;
  readonly endedAtMs: number | undefined;
}

/** All peers that the mesh sees or that are members in the log. Omits those that are gone from both, or have a successor. */
export function listPeers(
  members: readonly Member[],
  records: readonly PeerRecord[],
): readonly ListedPeer[] {
  const seen = new Map(members.map((member) => [member.peer, member]));
  const known = new Map(records.map((record) => [record.peer, record]));
  const isListed = (peer: PeerId): boolean =>
    seen.has(peer) || known.get(peer)?.endedAtMs === undefined;
  const all = [...new Set([...seen.keys(), ...known.keys()])]
    .filter(isListed)
    .map((peer) => listed(peer, seen.get(peer), known.get(peer)));
  const present = new Set(
    all.flatMap(({ name, endedAtMs }) => (endedAtMs === undefined ? name : [])),
  );
  return all.filter(({ name, endedAtMs }) => endedAtMs === undefined || !present.has(name));
}

function listed(
  peer: PeerId,
  member: Member | undefined,
  record: PeerRecord | undefined,
): ListedPeer {
  return {
    peer,
    name: member?.facts.name ?? record?.name ?? peer,
    state: stateOf(member, record),
    addresses: member?.addresses ?? record?.addresses ?? [],
    facts: member?.facts ?? (record === undefined ? {} : { zone: record.zone }),
    factsMs: member?.factsMs,
    admittedAtMs: record?.admittedAtMs,
    endedAtMs: record?.endedAtMs,
  };
}

function stateOf(member: Member | undefined, record: PeerRecord | undefined): ListedPeer['state'] {
  if (record?.endedAtMs !== undefined) return record.endedBy === 'removal' ? 'removed' : 'left';
  return member?.status ?? 'unseen';
}

/** Finds a peer by name. If several peers have had the name, the current member is meant. */
export const peerNamed = (peers: readonly ListedPeer[], name: string): ListedPeer | undefined =>
  peers.find((peer) => peer.name === name && peer.endedAtMs === undefined) ??
  peers.find((peer) => peer.name === name);
