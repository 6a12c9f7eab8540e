// Decides which peers are full peers, with a replica of the whole state, and which are light peers. Pure.
//
//   joins --the zone has too few full peers, and the state fits--> full --state too large, or too many--> light
//     '--otherwise--> light --the zone has too few full peers, and the state fits easily--> full

import { z } from 'zod';
import type { StoreView } from '../store/store.ts';
import { defineRecord } from '../store/typed-record.ts';

/** In a zone of up to this many peers, every peer with enough memory is a full peer. Larger zones keep as many. */
const FULL_PEERS = 48;
/** A zone gets another full peer for each this many peers, once that is more. */
const PEERS_PER_FULL_PEER = 80;
/** Full peers that return after they were replaced stay full, up to this surplus. */
const SURPLUS = 1.2;
/** The most peers that change their role at a time, since each of them restarts. */
const CHANGES_LIMIT = 2;
/** A peer is released for lack of memory only if this many others hold the state, so that a quorum survives a failure. */
const REMAINING_MIN = 3;
/** A full peer that is dead for this long is replaced. A restart may take two minutes. */
const REPLACE_AFTER_MS = 150_000;
/** The state's size as a fraction of a peer's limit. The gaps keep a peer from changing its role back and forth. */
const FILL = { promoteBelow: 0.5, admitBelow: 0.7, releaseAbove: 0.8 } as const;

export const fullPeersRecord = defineRecord(
  '/skein/zone/full-peers',
  z.object({ count: z.number().optional() }),
);

/** The number of full peers that an administrator has set; undefined if the zone chooses it. */
export const fullPeersSetting = (view: Pick<StoreView, 'get'>): number | undefined =>
  fullPeersRecord.read(view)?.count;

export const wantedFullPeers = (peers: number, setting: number | undefined): number =>
  Math.max(setting ?? FULL_PEERS, Math.ceil(peers / PEERS_PER_FULL_PEER));

/** What a peer of the zone gossips about itself. */
export interface PeerTraits {
  readonly peer: string;
  readonly domain: string;
  readonly isLight: boolean;
  /** The largest state for which the peer has memory. */
  readonly maxStateBytes: number;
}

export interface RoleCandidate extends Omit<PeerTraits, 'isLight'> {
  readonly alive: boolean;
  readonly deadForMs: number;
  readonly isVoter: boolean;
  readonly isLeader: boolean;
}

/** The zone without its witnesses, which always hold the whole state and serve no light peers. */
export interface ZoneRoles {
  readonly full: readonly RoleCandidate[];
  readonly light: readonly RoleCandidate[];
  /** The peers that were promoted or admitted, and have no replica yet. */
  readonly expected: ReadonlySet<string>;
  readonly stateBytes: number;
  readonly setting: number | undefined;
}

const wantedIn = ({ full, light, expected, setting }: ZoneRoles): number =>
  wantedFullPeers(full.length + light.length + expected.size, setting);

const presentIn = ({ full }: ZoneRoles): readonly RoleCandidate[] =>
  full.filter(({ deadForMs }) => deadForMs <= REPLACE_AFTER_MS);

/** Whether a peer that asks to join as a replica may. */
export function admitsReplica(zone: ZoneRoles, peer: string, maxStateBytes: number): boolean {
  if (zone.stateBytes >= maxStateBytes * FILL.admitBelow) {
    // Peers of one size all fill up together. A replacement of that size must still be able to join.
    const hasEqual = presentIn(zone).some((other) => other.maxStateBytes <= maxStateBytes);
    if (!hasEqual || roomyIn(zone).length >= REMAINING_MIN) return false;
  }
  const others = new Set([...presentIn(zone).map((other) => other.peer), ...zone.expected]);
  return others.has(peer) || others.size < wantedIn(zone);
}

const roomyIn = ({ full, stateBytes }: ZoneRoles): readonly RoleCandidate[] =>
  full.filter(({ alive, maxStateBytes }) => alive && stateBytes < maxStateBytes * FILL.admitBelow);

/** The light peers to promote now: first from the failure domains with the fewest full peers, then the largest. */
export function peersToPromote(zone: ZoneRoles): readonly string[] {
  const { light, expected, stateBytes } = zone;
  const present = presentIn(zone);
  const count = Math.min(CHANGES_LIMIT, wantedIn(zone) - present.length) - expected.size;
  if (count <= 0) return [];
  const inDomain = new Map<string, number>();
  for (const { domain } of present) inDomain.set(domain, (inDomain.get(domain) ?? 0) + 1);
  const crowdOf = ({ domain }: RoleCandidate): number => inDomain.get(domain) ?? 0;
  return light
    .filter(({ alive, maxStateBytes }) => alive && stateBytes < maxStateBytes * FILL.promoteBelow)
    .sort((a, b) => crowdOf(a) - crowdOf(b) || bySize(b, a))
    .slice(0, count)
    .map(({ peer }) => peer);
}

/** The full peers to release now. A voter is released alone, and only while all voters are alive. */
export function peersToRelease(zone: ZoneRoles): readonly string[] {
  const { full, stateBytes, setting } = zone;
  const living = full.filter(({ alive }) => alive);
  const isCramped = ({ maxStateBytes }: RoleCandidate): boolean =>
    stateBytes > maxStateBytes * FILL.releaseAbove;
  const cramped = roomyIn(zone).length >= REMAINING_MIN ? living.filter(isCramped) : [];
  const allowed = Math.floor(wantedIn(zone) * (setting === undefined ? SURPLUS : 1));
  const rankOf = ({ isVoter, isLeader }: RoleCandidate): number =>
    Number(isVoter) + Number(isLeader);
  const ranked = (cramped.length > 0 ? cramped : living)
    .toSorted((a, b) => rankOf(a) - rankOf(b) || bySize(a, b))
    .slice(0, Math.min(CHANGES_LIMIT, cramped.length || Math.max(0, living.length - allowed)));
  const withoutVote = ranked.filter(({ isVoter }) => !isVoter);
  const isCalm = full.every(({ alive, isVoter }) => alive || !isVoter);
  const released = withoutVote.length > 0 || !isCalm ? withoutVote : ranked.slice(0, 1);
  return released.map(({ peer }) => peer);
}

function bySize(a: RoleCandidate, b: RoleCandidate): number {
  if (a.maxStateBytes !== b.maxStateBytes) return a.maxStateBytes < b.maxStateBytes ? -1 : 1;
  return a.peer < b.peer ? -1 : 1;
}
