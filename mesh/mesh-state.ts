// The state of the mesh actor, and the functions its parts share to send and to update the view.

import { shuffled, type Context, type Result } from '../runtime/index.ts';
import type { AddressBookEntry } from './links/address-book.ts';
import type { AddressBookWriter } from './links/address-book-writer.ts';
import type { FindMember, FoundMember } from './links/found-member.ts';
import type { Dissemination } from './membership/dissemination.ts';
import type { ExchangeState } from './facts/exchange-state.ts';
import type { Facts } from './facts/facts.ts';
import type { FailureDetector } from './membership/failure-detector.ts';
import { encodeGossip, type GossipMessage, type Hint } from './gossip-message.ts';
import type { HintBudget } from './facts/hint-budget.ts';
import type { MemberUpdate } from './membership/member-claim.ts';
import type { Lag } from './lag.ts';
import type { Membership } from './membership/membership.ts';
import type { MeshView } from './mesh-view.ts';
import type { NodeFacts } from './mesh.ts';
import type { PartitionDetector } from './membership/partition-detection.ts';
import type { Overlay } from './links/overlay.ts';
import type { PeerSet } from './peer-set.ts';
import type { PeerSigner } from './identity/peer-signer.ts';
import type { MeshTiming } from './timing.ts';
import { DATAGRAM_LIMIT_BYTES, type LinkChange, type PeerId, type Transport } from './transport.ts';

/** The membership updates that fit into a probe without exceeding a datagram. */
const UPDATES_PER_PROBE = { count: 32, bytes: 900 };

/** The only topic on which hints are published. */
export const HINT_TOPIC = 'skein/hints/2';

export interface MeshArgs {
  readonly transport: Transport;
  readonly signer: PeerSigner;
  readonly timing: MeshTiming;
  readonly view: MeshView;
  readonly book: AddressBookWriter;
  readonly bookEntries: readonly AddressBookEntry[];
  readonly facts: NodeFacts;
  readonly isRevoked: (peer: PeerId) => boolean;
  readonly counters: MeshCounters;
  readonly hints: HintBudget;
  /** Looks up the member at a user-supplied address. */
  readonly findMember?: FindMember | undefined;
  /** Called with the addresses in a claim that has this peer's signature but was not made by this run. */
  readonly selfElsewhere?: ((addresses: readonly string[]) => void) | undefined;
}

/** Counters, which only ever grow. */
export interface MeshCounters {
  malformed: number;
  /** Gossip and hints that exceeded the rate for one peer. */
  excess: number;
  gossipSent: number;
  gossipBytesSent: number;
  refutations: number;
  /** Deltas of facts without a valid signature of their origin. */
  factsRefused: number;
  factsBytesSent: number;
  hintsSent: number;
  /** Hints beyond the budget of their origin or of the cluster; they are not passed on either. */
  hintsIgnored: number;
}

export type MeshMessage =
  | {
      readonly type: 'gossip';
      readonly from: PeerId;
      readonly message: GossipMessage;
      readonly isDatagram: boolean;
    }
  | { readonly type: 'hint'; readonly from: PeerId; readonly hint: Hint }
  | {
      readonly type: 'link';
      readonly peer: PeerId;
      readonly change: LinkChange;
      /** The address that was dialled, if this side dialled. */
      readonly address?: string | undefined;
    }
  /** The peer sent a malformed frame: its link is closed and opened again. */
  | { readonly type: 'cut'; readonly peer: PeerId }
  /** The Raft log has revoked the membership of this peer. */
  | { readonly type: 'revoked'; readonly peer: PeerId }
  | { readonly type: 'set-facts'; readonly facts: NodeFacts }
  | { readonly type: 'leave'; readonly left: () => void }
  | { readonly type: 'last-facts'; readonly facts: NodeFacts; readonly told: () => void }
  | { readonly type: 'flushed'; readonly left: () => void }
  /** A timer of the actor. When `dueMs` is long past, this process was paused. */
  | {
      readonly type: 'due';
      readonly what:
        | 'round'
        | 'probes'
        | 'suspicions'
        | 'updates'
        | 'facts'
        | 'sync'
        | 'links'
        | 'knock';
      readonly dueMs: number;
    }
  | { readonly type: 'found'; readonly outcome: Result<FoundMember> };

/** The state of this peer's links. */
export interface Links {
  /** Peers to which the transport keeps a permanent link, with their addresses. */
  readonly kept: Map<PeerId, readonly string[]>;
  /** Peers with a link right now, whether permanent or on demand. */
  readonly up: PeerSet;
  /** The linked peers that are alive or suspect, with which this peer gossips. */
  readonly partners: PeerSet;
  /** Peers in the address book that are not members, or are considered dead; they are dialled now and then. */
  readonly missing: PeerSet;
}

export type MeshContext = Context<MeshMessage>;

export interface MeshState extends MeshArgs {
  readonly membership: Membership;
  readonly lag: Lag;
  readonly detector: FailureDetector;
  readonly overlay: Overlay;
  readonly outlook: PartitionDetector;
  readonly links: Links;
  readonly dissemination: Dissemination;
  /** Reported deaths that still have to be checked, at most REPORTED_DEATHS_LIMIT. */
  readonly questions: Map<PeerId, MemberUpdate>;
  readonly known: Facts;
  readonly exchange: ExchangeState;
  /** The entries of the address book: peers that are members or may return. */
  readonly addresses: Map<PeerId, AddressBookEntry>;
  isGossipScheduled: boolean;
  isLinksTimed: boolean;
  /** Since when this peer has had no links, although there should be other members. */
  aloneSinceMs: number | undefined;
  /** Whether this peer has had no links for so long that all other peers may have moved to new addresses. */
  isLost: boolean;
  /** Whether a lookup of the member at the user-supplied address is in progress. */
  isAsking: boolean;
  /** Why the last lookup at the user-supplied address found no member. */
  whyNotFound: string | undefined;
  /** When the timer for suspicions fires. */
  suspicionsDueMs: number | undefined;
  /** When the last pause of this process was handled. */
  stalledMs: number;
}

/** Each timer message carries its due time, so that a late timer reveals a pause of this process. */
export function schedule(
  ctx: MeshContext,
  what: Extract<MeshMessage, { type: 'due' }>['what'],
  delayMs: number,
): void {
  const dueMs = ctx.clock.monotonicMs() + delayMs;
  ctx.after(what, delayMs, { type: 'due', what, dueMs });
}

/** Sends a gossip message as a frame. False if the message certainly cannot be delivered. */
export function sendGossip(state: MeshState, to: PeerId, message: GossipMessage): boolean {
  return sendFrame(state, to, encodeGossip(message), message.type);
}

/** Sends a datagram if the message fits and datagrams pass, else a frame; `none` when neither can be sent. */
export function sendQuick(
  state: MeshState,
  to: PeerId,
  message: GossipMessage,
): 'datagram' | 'frame' | 'none' {
  const bytes = encodeGossip(message);
  if (sendDatagram(state, to, bytes)) return 'datagram';
  return sendFrame(state, to, bytes, message.type) ? 'frame' : 'none';
}

/** Sends a datagram and a frame; false when neither can be sent. */
export function sendTwice(state: MeshState, to: PeerId, message: GossipMessage): boolean {
  const bytes = encodeGossip(message);
  const isQuick = sendDatagram(state, to, bytes);
  return sendFrame(state, to, bytes, message.type) || isQuick;
}

function sendDatagram(state: MeshState, to: PeerId, bytes: Uint8Array): boolean {
  if (bytes.length > DATAGRAM_LIMIT_BYTES || !state.transport.sendDatagram(to, bytes)) return false;
  count(state, bytes);
  return true;
}

function sendFrame(
  state: MeshState,
  to: PeerId,
  bytes: Uint8Array,
  type: GossipMessage['type'],
): boolean {
  if (!state.transport.send(to, 'control', bytes)) return false;
  count(state, bytes);
  if (type.startsWith('facts')) state.counters.factsBytesSent += bytes.length;
  return true;
}

function count({ counters }: MeshState, bytes: Uint8Array): void {
  counters.gossipSent += 1;
  counters.gossipBytesSent += bytes.length;
}

/** Beyond the budget the hint is not even built, since regular gossip spreads the same change a little later. */
export function publishHint(state: MeshState, makeHint: () => Hint, ctx: MeshContext): void {
  if (!state.hints.publish(ctx.clock.monotonicMs(), state.membership.size())) return;
  state.counters.hintsSent += 1;
  state.transport.publish(HINT_TOPIC, encodeGossip(makeHint()));
}

/** The membership updates for a message to `to`. A suspicion of `to` itself comes first. */
export function updatesFor(state: MeshState, to: PeerId): readonly MemberUpdate[] {
  const fresh = state.dissemination.take(state.membership.size(), UPDATES_PER_PROBE);
  const doubt = doubtOf(state, to);
  if (doubt === undefined) return fresh;
  return [doubt, ...fresh.filter((update) => update.peer !== to)];
}

function doubtOf(state: MeshState, of: PeerId): MemberUpdate | undefined {
  const own = state.membership.claim(of);
  if (own !== undefined && own.status !== 'alive') return own;
  return state.questions.get(of);
}

/** With fewer linked neighbours than this, gossip uses other links as well. */
const MIN_NEIGHBOURS = 3;

/**
 * Some random living overlay neighbours to gossip with. Gossip over on-demand links would keep those links open
 * forever.
 */
export function gossipPartners(
  state: MeshState,
  count: number,
  ctx: MeshContext,
): readonly PeerId[] {
  const { overlay, links } = state;
  const near = [...overlay.neighbours()].filter((peer) => links.up.has(peer));
  if (near.length < MIN_NEIGHBOURS) return links.partners.sample(ctx.random, count);
  return shuffled(ctx.random, near).slice(0, count);
}

/** Living peers with a link right now. */
export function reachable(state: MeshState): readonly PeerId[] {
  return state.links.partners.all();
}
