// Cluster membership by SWIM: alive, suspect and dead, with incarnations, refutation and shared suspicion.
//
//              no answer                 nobody refuted in time
//     alive -------------> suspect --------------------------------> dead
//       ^  ^                  |                                        |
//       |  |  refuted: higher |                  came back with a      |
//       |  +--- incarnation --+                  higher incarnation    |
//       +--------------------------------------------------------------+
//     alive or suspect -- announces it --> left -- higher incarnation --> alive
//
// Only a peer itself can raise its incarnation, because the claim needs its signature. Pure: time is passed in with
// each call, and changes are returned as data.

import { createBucketHashes, type BucketHashes } from '../bucket-hash.ts';
import { isSignedClaim, signClaim, type MemberUpdate } from './member-claim.ts';
import type { MemberStatus } from '../mesh.ts';
import { createPeerSet, type PeerSet } from '../peer-set.ts';
import type { PeerSigner } from '../identity/peer-signer.ts';
import { createSuspicions } from './suspicion.ts';
import type { MeshTiming } from '../timing.ts';
import type { PeerId } from '../transport.ts';

/** The most members that are kept, including dead members; claims about further peers are ignored. */
export const MEMBER_LIMIT = 16_384;

/** This peer's record of a member. */
export interface MemberRecord {
  readonly peer: PeerId;
  readonly status: MemberStatus;
  readonly incarnation: number;
  readonly addresses: readonly string[];
  readonly signature: Uint8Array;
  /** When the member got its current status, on the local monotonic clock. */
  readonly sinceMs: number;
}

export interface MemberChange {
  readonly record: MemberRecord;
  readonly was: MemberStatus | undefined;
}

/** The effects of a claim. Every list is empty if the claim brought nothing new. */
export interface MembershipOutcome {
  readonly changes: readonly MemberChange[];
  /** The membership updates to forward. */
  readonly broadcast: readonly MemberUpdate[];
  /** Peers that another peer newly suspects, and that this peer should probe too. */
  readonly doubted: readonly PeerId[];
  /** Claims that are not believed without a check: they are sent to their subject, which is then probed. */
  readonly questioned: readonly MemberUpdate[];
  /**
   * Set when this peer had to refute a claim of its death, which means that this peer or the claim's author is slow.
   */
  readonly refuted: MemberUpdate | undefined;
}

export interface MembershipOptions {
  readonly peer: PeerId;
  readonly incarnation: number;
  readonly addresses: readonly string[];
  readonly signer: PeerSigner;
  /**
   * Whether a suspicion of `peer` by `by` counts as a confirmation: `by` must observe `peer`, as far as this peer
   * knows.
   */
  readonly areNear: (peer: PeerId, by: PeerId) => boolean;
}

export interface Membership {
  readonly get: (peer: PeerId) => MemberRecord | undefined;
  /** All known members, including this peer. */
  readonly records: () => Iterable<MemberRecord>;
  /** All members that are alive or suspect, without this peer. */
  readonly living: PeerSet;
  /** The number of members that are alive or suspect, including this peer. */
  readonly size: () => number;
  /** The number of suspected members. */
  readonly suspected: () => number;
  /** Hashes of the claims that other peers should have too; a suspect counts as alive. */
  readonly hashes: BucketHashes;
  readonly apply: (update: MemberUpdate, nowMs: number) => MembershipOutcome;
  /**
   * Applies a claim from another peer's stored state, which may be old. So a claim that a live member is dead is
   * checked first.
   */
  readonly compare: (update: MemberUpdate, nowMs: number) => MembershipOutcome;
  /**
   * Call when this peer cannot reach `peer`. If this peer is unhealthy, `peer` gets `timeoutFactor` times as long to
   * refute.
   */
  readonly suspect: (peer: PeerId, nowMs: number, timeoutFactor: number) => MembershipOutcome;
  /** Declares suspects dead once their suspicion has timed out. */
  readonly expire: (nowMs: number) => MembershipOutcome;
  /** When `expire` has to be called next; undefined when there is nothing to wait for. */
  readonly nextDeadlineMs: () => number | undefined;
  /** Removes the members that have been dead for long, and returns them. Scans all members. */
  readonly forget: (nowMs: number) => readonly PeerId[];
  /** Extends all suspicions by the time for which this process was paused. */
  readonly excuse: (stalledMs: number) => void;
  /** While cautious, as during a suspected partition, all suspicions use the maximum timeout. */
  readonly setCautious: (isCautious: boolean) => void;
  /** Makes a new claim about this peer, because it moved or leaves. */
  readonly announce: (change: {
    readonly addresses?: readonly string[];
    readonly status?: 'alive' | 'left';
  }) => MembershipOutcome;
  /** Ends a peer's membership because the peer was removed, not because it is unreachable. */
  readonly remove: (peer: PeerId, nowMs: number) => MembershipOutcome;
  /** The current suspicions that this peer raised itself. */
  readonly doubts: () => readonly MemberUpdate[];
  /** The current claim about a peer, to send to other peers and to that peer itself. */
  readonly claim: (peer: PeerId) => MemberUpdate | undefined;
}

const RANK: Readonly<Record<MemberStatus, number>> = { alive: 0, suspect: 1, dead: 2, left: 3 };

const NOTHING: MembershipOutcome = {
  changes: [],
  broadcast: [],
  doubted: [],
  questioned: [],
  refuted: undefined,
};

/** A refutation raises the incarnation a little; a restart sets it to the wall clock. */
const CONTRADICTION_STEP_LIMIT = 100;
/**
 * A refutation within this time comes from a slow peer; a later refutation comes from a peer that was cut off and is
 * back.
 */
const CONTRADICTION_LATE_MS = 10_000;

/** Whether this claim is a refutation by a peer that was slow to answer. */
const isContradiction = (
  known: MemberRecord | undefined,
  incarnation: number,
  nowMs: number,
): boolean =>
  (known?.status === 'suspect' || known?.status === 'dead') &&
  incarnation - known.incarnation <= CONTRADICTION_STEP_LIMIT &&
  nowMs - known.sinceMs <= CONTRADICTION_LATE_MS;

const isHere = (status: MemberStatus): boolean => status === 'alive' || status === 'suspect';

export function createMembership(options: MembershipOptions, timing: MeshTiming): Membership {
  const { peer: self, signer, areNear } = options;
  const members = new Map<PeerId, MemberRecord>();
  const living = createPeerSet();
  const hashes = createBucketHashes();
  const suspicions = createSuspicions(timing, () => living.size() + 1);

  const put = (record: MemberRecord): MemberChange => {
    const { peer, status, incarnation } = record;
    const was = members.get(peer)?.status;
    members.set(peer, record);
    if (status !== 'suspect') suspicions.end(peer);
    if (peer !== self && isHere(status)) living.add(peer);
    else living.remove(peer);
    hashes.set(peer, `${incarnation} ${status === 'suspect' ? 'alive' : status}`);
    return { record, was };
  };

  const signed = (
    status: 'alive' | 'left',
    incarnation: number,
    addresses: readonly string[],
  ): MemberRecord => {
    const signature = signClaim(signer, self, { status, incarnation, addresses });
    return { peer: self, status, incarnation, addresses, signature, sinceMs: 0 };
  };

  let own = signed('alive', options.incarnation, options.addresses);
  put(own);

  const toUpdate = (record: MemberRecord, by?: PeerId): MemberUpdate => ({
    peer: record.peer,
    status: record.status,
    incarnation: record.incarnation,
    addresses: record.addresses,
    signature: record.signature,
    ...(by === undefined ? {} : { by }),
  });

  const say = (next: MemberRecord): Pick<MembershipOutcome, 'changes' | 'broadcast'> => {
    own = next;
    return { changes: [put(own)], broadcast: [toUpdate(own)] };
  };

  const refute = (claim: MemberUpdate): MembershipOutcome => {
    const incarnation = Math.max(own.incarnation, claim.incarnation) + 1;
    return { ...NOTHING, ...say(signed('alive', incarnation, own.addresses)), refuted: claim };
  };

  const applyToSelf = (update: MemberUpdate): MembershipOutcome => {
    if (own.status === 'left') return NOTHING;
    const isOfNow = update.incarnation === own.incarnation && update.status !== 'alive';
    // The claim is from an earlier run of this peer, whose clock was ahead: nobody else could have signed it.
    const isOfBefore = update.incarnation > own.incarnation && isSignedClaim(signer, update);
    return isOfNow || isOfBefore ? refute(update) : NOTHING;
  };

  /** A known incarnation needs no second check of its signature, unless the claim says that the peer has left. */
  const isProven = (update: MemberUpdate, known: MemberRecord | undefined): boolean =>
    known !== undefined && update.incarnation === known.incarnation && update.status !== 'left'
      ? true
      : isSignedClaim(signer, update);

  const isNewer = (update: MemberUpdate, known: MemberRecord | undefined): boolean =>
    known === undefined ||
    update.incarnation > known.incarnation ||
    (update.incarnation === known.incarnation && RANK[update.status] > RANK[known.status]);

  const take = (
    update: MemberUpdate,
    known: MemberRecord | undefined,
    nowMs: number,
  ): MembershipOutcome => {
    const { peer, status, incarnation, by } = update;
    // For a known incarnation, the stored addresses and signature are kept, since the claim's values were not verified.
    const isSame = incarnation === known?.incarnation && status !== 'left';
    const { addresses, signature } = isSame ? known : update;
    const record = {
      peer,
      status,
      incarnation,
      addresses,
      // Copied, because the claim is part of a larger buffer, which would otherwise stay in memory.
      signature: isSame ? signature : new Uint8Array(signature),
      sinceMs: nowMs,
    };
    if (status === 'alive' && isContradiction(known, incarnation, nowMs)) {
      suspicions.refuted(peer, nowMs);
    }
    const change = put(record);
    if (status === 'suspect') suspicions.begin(peer, by ?? peer, nowMs);
    const doubted = status === 'suspect' ? [peer] : [];
    return { ...NOTHING, changes: [change], broadcast: [toUpdate(record, by)], doubted };
  };

  /**
   * Handles another peer's report that a live member is dead. The member becomes a suspect until it has had time to
   * refute.
   */
  const applyReportedDeath = (
    update: MemberUpdate,
    known: MemberRecord,
    nowMs: number,
  ): MembershipOutcome => {
    const doubt: MemberUpdate = { ...update, status: 'suspect' };
    const outcome = isNewer(doubt, known) ? take(doubt, known, nowMs) : NOTHING;
    const isDue = suspicions.reportedDead(update.peer, nowMs);
    return isDue ? take(update, members.get(update.peer), nowMs) : outcome;
  };

  const apply = (update: MemberUpdate, nowMs: number): MembershipOutcome => {
    const { peer, status, by } = update;
    if (peer === self) return applyToSelf(update);
    const known = members.get(peer);
    if (known === undefined && members.size >= MEMBER_LIMIT) return NOTHING;
    if (isNewer(update, known)) {
      if (!isProven(update, known)) return NOTHING;
      const isHearsay = status === 'dead' && known !== undefined && isHere(known.status);
      return isHearsay ? applyReportedDeath(update, known, nowMs) : take(update, known, nowMs);
    }
    const confirms =
      status === 'suspect' &&
      known?.status === 'suspect' &&
      update.incarnation === known.incarnation &&
      by !== undefined &&
      (by === self || areNear(peer, by)) &&
      suspicions.confirm(peer, by);
    return confirms ? { ...NOTHING, broadcast: [toUpdate(known, by)] } : NOTHING;
  };

  const compare = (update: MemberUpdate, nowMs: number): MembershipOutcome => {
    const known = members.get(update.peer);
    const isDoubt = update.status === 'suspect' || update.status === 'dead';
    const isQuestion = isDoubt && update.peer !== self && known?.status === 'alive';
    if (!isQuestion || !isNewer(update, known)) return apply(update, nowMs);
    const outcome =
      update.incarnation > known.incarnation
        ? apply({ ...update, status: 'alive', by: undefined }, nowMs)
        : NOTHING;
    const isBelieved = members.get(update.peer)?.incarnation === update.incarnation;
    return isBelieved ? { ...outcome, questioned: [update] } : outcome;
  };

  const suspect = (peer: PeerId, nowMs: number, timeoutFactor: number): MembershipOutcome => {
    const known = members.get(peer);
    // No peer replies to a peer that has left, so after leaving, a missing reply proves nothing.
    if (own.status === 'left') return NOTHING;
    if (known === undefined || peer === self || !isHere(known.status)) return NOTHING;
    const outcome = apply(toUpdate({ ...known, status: 'suspect' }, self), nowMs);
    suspicions.stretch(peer, timeoutFactor);
    return { ...outcome, doubted: [] };
  };

  const expire = (nowMs: number): MembershipOutcome => {
    const changes = suspicions
      .due(nowMs)
      .map((peer) => put({ ...members.get(peer)!, status: 'dead', sinceMs: nowMs }));
    const broadcast = changes.map(({ record }) => toUpdate(record, self));
    return { ...NOTHING, changes, broadcast };
  };

  const forget = (nowMs: number): readonly PeerId[] => {
    const forgotten: PeerId[] = [];
    for (const { peer, status, sinceMs } of members.values()) {
      if (peer === self || isHere(status)) continue;
      // A dead member is excluded from synchronisation long before it is forgotten. Otherwise two peers would keep
      // restoring each other's record of it.
      if (nowMs - sinceMs >= timing.forgetMs / 2) hashes.set(peer, undefined);
      if (nowMs - sinceMs < timing.forgetMs) continue;
      members.delete(peer);
      suspicions.forget(peer);
      forgotten.push(peer);
    }
    return forgotten;
  };

  return {
    get: (peer) => members.get(peer),
    records: () => members.values(),
    living,
    size: () => living.size() + 1,
    suspected: suspicions.size,
    hashes,
    apply,
    compare,
    suspect,
    expire,
    nextDeadlineMs: suspicions.nextDeadlineMs,
    forget,
    excuse: suspicions.excuse,
    setCautious: suspicions.setCautious,
    announce: ({ addresses = own.addresses, status = 'alive' }) => ({
      ...NOTHING,
      ...say(signed(status, own.incarnation + 1, addresses)),
    }),
    remove: (peer, nowMs) => {
      const known = members.get(peer);
      if (known === undefined || known.status === 'left' || peer === self) return NOTHING;
      const change = put({ ...known, status: 'left', sinceMs: nowMs });
      // A removal is not gossiped: each peer learns of it from the Raft log, and the removed peer has not signed it.
      hashes.set(peer, undefined);
      return { ...NOTHING, changes: [change] };
    },
    doubts: () => suspicions.voicedBy(self).map((peer) => toUpdate(members.get(peer)!, self)),
    claim: (peer) => {
      const known = members.get(peer);
      // A suspicion is attributed to its first observer, since only direct observations may confirm a suspicion.
      return known === undefined ? undefined : toUpdate(known, suspicions.firstObserver(peer));
    },
  };
}
