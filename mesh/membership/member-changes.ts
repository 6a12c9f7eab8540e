// Applies membership updates: adjusts the overlay, the links and the view, and forwards the updates.

import { unreachable } from '../../runtime/index.ts';
import type { DetectorEffect } from './failure-detector.ts';
import { followMember, sameTexts } from '../links/link-policy.ts';
import type { MemberUpdate } from './member-claim.ts';
import { scheduleUpdates } from './member-updates.ts';
import type { MemberChange, MembershipOutcome } from './membership.ts';
import type { Member } from '../mesh.ts';
import {
  gossipPartners,
  updatesFor,
  publishHint,
  reachable,
  schedule,
  sendGossip,
  sendQuick,
  sendTwice,
} from '../mesh-state.ts';
import type { MeshContext, MeshState } from '../mesh-state.ts';
import type { PeerId } from '../transport.ts';

/** A refutation is sent directly to this many peers, besides spreading by gossip. */
const REFUTATION_FANOUT = 8;

/** However unhealthy this peer is, its suspicions last at most this many times as long. */
const TIMEOUT_FACTOR_LIMIT = 4;

/**
 * The most reported deaths that wait to be checked; dropped reports return with the next comparison of member lists.
 */
const REPORTED_DEATHS_LIMIT = 1024;

/** How many reported deaths are checked in each round of probes. */
const DEATH_CHECKS_PER_ROUND = 2;

/** Multiplies the time to answer for peers to which a link may have to be opened first. */
const UNLINKED_TIMEOUT_FACTOR = 4;

/**
 * How many observers broadcast a death that they detected: the first observers of the dead peer, in an order that all
 * peers agree on.
 */
const DEATH_PUBLISHERS = 2;

/** Applies the effects of a membership claim to the view and the links, and queues updates for other peers. */
export function applyOutcome(state: MeshState, outcome: MembershipOutcome, ctx: MeshContext): void {
  for (const change of outcome.changes) onChange(state, change, ctx);
  for (const update of outcome.broadcast) state.dissemination.add(update);
  if (outcome.broadcast.length > 0) scheduleUpdates(state, ctx);
  if (outcome.refuted !== undefined) {
    state.counters.refutations += 1;
    const { by, addresses } = outcome.refuted;
    if (!sameTexts(addresses, state.transport.addresses())) state.selfElsewhere?.(addresses);
    if (by !== undefined) state.detector.doubted(by, ctx.clock.monotonicMs());
    // The refutation must reach the peers that suspect this peer before they declare it dead.
    for (const peer of gossipPartners(state, REFUTATION_FANOUT, ctx)) {
      sendGossip(state, peer, { type: 'updates', updates: outcome.broadcast });
    }
  }
  for (const peer of outcome.doubted) verifySuspicion(state, peer, ctx);
  for (const claim of outcome.questioned) {
    if (state.questions.size < REPORTED_DEATHS_LIMIT) state.questions.set(claim.peer, claim);
  }
  if (outcome.changes.length > 0) detectPartition(state, ctx);
  timeSuspicions(state, ctx);
}

/** Applies another peer's claims about members: recent updates, or, with `compare`, that peer's stored state. */
export function applyClaims(
  state: MeshState,
  how: 'apply' | 'compare',
  updates: readonly MemberUpdate[],
  ctx: MeshContext,
): void {
  const nowMs = ctx.clock.monotonicMs();
  for (const update of updates) {
    if (update.status !== 'left' && state.isRevoked(update.peer)) continue;
    applyOutcome(state, state.membership[how](update, nowMs), ctx);
  }
}

/**
 * Applies updates from `from`. If an update marks this peer as suspect or dead, `from` is sent this peer's current
 * claim, which only this peer can sign.
 */
export function applyUpdates(
  state: MeshState,
  from: PeerId,
  updates: readonly MemberUpdate[],
  ctx: MeshContext,
): void {
  const { self } = state.transport;
  applyClaims(state, 'apply', updates, ctx);
  const isDoubted = updates.some(({ peer, status }) => peer === self && status !== 'alive');
  if (!isDoubted) return;
  sendQuick(state, from, { type: 'updates', updates: [state.membership.claim(self)!] });
}

/** Carries out the failure detector's decisions. A ping that cannot be sent counts as failed. */
export function perform(
  state: MeshState,
  effects: readonly DetectorEffect[],
  ctx: MeshContext,
): void {
  const todo = [...effects];
  for (let effect = todo.shift(); effect !== undefined; effect = todo.shift()) {
    todo.push(...performOne(state, effect, ctx));
  }
  const dueMs = state.detector.nextWakeMs();
  if (dueMs === undefined) ctx.cancel('probes');
  else schedule(ctx, 'probes', Math.max(0, dueMs - ctx.clock.monotonicMs()));
}

function performOne(
  state: MeshState,
  effect: DetectorEffect,
  ctx: MeshContext,
): readonly DetectorEffect[] {
  switch (effect.type) {
    case 'ping':
      return ping(state, effect, ctx);
    case 'ping-request': {
      const { seq, target } = effect;
      const isSent = sendGossip(state, effect.to, { type: 'ping-request', seq, target });
      return isSent ? [] : state.detector.nack(seq, effect.to);
    }
    case 'ack':
      sendGossip(state, effect.to, { type: 'ack', seq: effect.seq, updates: [] });
      return [];
    case 'nack':
      sendGossip(state, effect.to, { type: 'nack', seq: effect.seq });
      return [];
    case 'failed':
      onFailed(state, effect.peer, ctx);
      return [];
    default:
      return unreachable(effect);
  }
}

function ping(
  state: MeshState,
  { to, seq, way }: Extract<DetectorEffect, { type: 'ping' }>,
  ctx: MeshContext,
): readonly DetectorEffect[] {
  const message = { type: 'ping', seq, updates: updatesFor(state, to) } as const;
  state.questions.delete(to);
  switch (way) {
    case 'datagram': {
      const sent = sendQuick(state, to, message);
      if (sent === 'frame') state.detector.fellBack(seq);
      return sent === 'none' ? state.detector.unreachable(seq, ctx.clock.monotonicMs()) : [];
    }
    case 'frame':
      // Without a link, the probe simply runs into its timeout; a missing link is reported in other ways.
      sendGossip(state, to, message);
      return [];
    case 'both': {
      const isSent = sendTwice(state, to, message);
      return isSent ? [] : state.detector.unreachable(seq, ctx.clock.monotonicMs());
    }
    default:
      return unreachable(way);
  }
}

function onFailed(state: MeshState, peer: PeerId, ctx: MeshContext): void {
  // A peer without any link in a cluster of several is probably cut off itself.
  if (state.membership.living.size() > 1 && reachable(state).length === 0) {
    state.detector.stranded();
  }
  const timeoutFactor = Math.min(TIMEOUT_FACTOR_LIMIT, 1 + state.detector.health());
  const outcome = state.membership.suspect(peer, ctx.clock.monotonicMs(), timeoutFactor);
  applyOutcome(state, outcome, ctx);
  // The suspect is notified first, since its reply is the best evidence.
  if (outcome.broadcast.length > 0 && state.links.up.has(peer)) {
    sendTwice(state, peer, { type: 'updates', updates: outcome.broadcast });
  }
}

/**
 * False for a new member to which a link is still being opened, as the missing link proves nothing. A CPU-starved peer
 * takes longer to open links.
 */
export function canJudge(state: MeshState, peer: PeerId, nowMs: number): boolean {
  const { links, membership, timing, detector } = state;
  const graceMs = timing.linkGraceMs * (1 + detector.health());
  return links.up.has(peer) || nowMs - membership.get(peer)!.sinceMs >= graceMs;
}

/**
 * Handles another peer's suspicion of `peer`. Observers of `peer` probe it; other linked peers notify it, so that it
 * can refute.
 */
function verifySuspicion(state: MeshState, peer: PeerId, ctx: MeshContext): void {
  const nowMs = ctx.clock.monotonicMs();
  const isObserver = state.overlay.observersOf(peer).includes(state.transport.self);
  const probes =
    isObserver && canJudge(state, peer, nowMs) ? state.detector.probe(peer, nowMs) : [];
  if (probes.length > 0) perform(state, probes, ctx);
  else if (state.links.up.has(peer)) {
    sendQuick(state, peer, { type: 'updates', updates: [state.membership.claim(peer)!] });
  }
}

/** Sends a few peers that are reported dead the claim of their death, and checks whether they reply. */
export function checkReportedDeaths(state: MeshState, ctx: MeshContext): void {
  let checked = 0;
  for (const [peer, claim] of state.questions) {
    if (checked === DEATH_CHECKS_PER_ROUND) return;
    const record = state.membership.get(peer);
    const isOpen = record?.status === 'alive' && record.incarnation <= claim.incarnation;
    if (isOpen) {
      checked += 1;
      probeStranger(state, peer, ctx);
    }
    state.questions.delete(peer);
  }
}

/** In a partition, all observers of a peer may be on that peer's side. So each peer also probes random members. */
export function probeRandomPeers(state: MeshState, ctx: MeshContext): void {
  if (state.view.outlook().state !== 'partitioned') return;
  for (const peer of state.membership.living.sample(ctx.random, 1)) probeStranger(state, peer, ctx);
}

function probeStranger(state: MeshState, peer: PeerId, ctx: MeshContext): void {
  const nowMs = ctx.clock.monotonicMs();
  perform(state, state.detector.probe(peer, nowMs, UNLINKED_TIMEOUT_FACTOR), ctx);
}

function onChange(state: MeshState, { record, was }: MemberChange, ctx: MeshContext): void {
  const { peer, status } = record;
  if (peer !== state.transport.self) {
    state.outlook.note(peer, status, ctx.clock.monotonicMs());
    followMember(state, record, ctx);
    if (status === 'dead' && state.links.up.has(peer)) {
      // The peer may only have been frozen. This is the first message that it reads when it resumes, so it can then
      // refute.
      sendGossip(state, peer, { type: 'updates', updates: updatesFor(state, peer) });
    }
  }
  if (status !== was) {
    const fields = { peer, status, was, incarnation: record.incarnation };
    if (status === 'suspect') ctx.log.debug('member changed', fields);
    else ctx.log.info('member changed', fields);
  }
  const member = memberOf(state, peer);
  if (member !== undefined) state.view.put({ type: 'status', member, was });
}

/** Builds the view's entry for a peer. */
export function memberOf(state: MeshState, peer: PeerId): Member | undefined {
  const record = state.membership.get(peer);
  if (record === undefined) return undefined;
  const { status, incarnation, addresses } = record;
  const facts = state.known.get(peer);
  const factsMs = state.known.learnedMs(peer);
  return { peer, status, incarnation, addresses, facts, factsMs };
}

/**
 * Decides whether so many members are unreachable that the network may be partitioned, in which case suspicions last
 * longer.
 */
export function detectPartition(state: MeshState, ctx: MeshContext): void {
  const { membership, view } = state;
  const before = view.outlook().state;
  const alive = membership.size() - membership.suspected();
  const outlook = state.outlook.judge(alive, ctx.clock.monotonicMs());
  if (outlook.state !== before) {
    const { state: now, silent } = outlook;
    if (now === 'partitioned')
      ctx.log.warn('many peers became unreachable at once; assuming a partition', {
        alive,
        silent,
      });
    else ctx.log.info('the partition has healed', { alive, silent });
    membership.setCautious(now === 'partitioned');
  }
  view.putOutlook(outlook);
}

/** Broadcasts a death that this peer detected itself. Gossip spreads the same update, more slowly. */
export function publishDeaths(
  state: MeshState,
  outcome: MembershipOutcome,
  ctx: MeshContext,
): void {
  for (const update of outcome.broadcast) {
    if (update.status !== 'dead') continue;
    const heralds = state.overlay.observersOf(update.peer).slice(0, DEATH_PUBLISHERS);
    if (!heralds.includes(state.transport.self)) continue;
    publishHint(state, () => ({ type: 'updates', update }), ctx);
  }
}

function timeSuspicions(state: MeshState, ctx: MeshContext): void {
  const dueMs = state.membership.nextDeadlineMs();
  if (dueMs === state.suspicionsDueMs) return;
  state.suspicionsDueMs = dueMs;
  if (dueMs === undefined) ctx.cancel('suspicions');
  else schedule(ctx, 'suspicions', Math.max(0, dueMs - ctx.clock.monotonicMs()));
}
