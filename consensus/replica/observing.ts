// The observer's side of relaying: a replica that the leader sends nothing fetches committed entries from a follower.
//
//   fetch --relay--> learn --pause, so that entries are batched--> fetch
//      \--no answer, or the source knows no leader--> the next source
//
// A replica need not know that it is an observer. It fetches whenever the leader is quiet, and only a source that
// knows it as an observer answers. So a learner that was released while it was down finds its way by itself.

import { isVoter, membersOf } from '../raft/conf-change/draft.ts';
import type { RemoteMessage } from './protocol.ts';
import type { Replica, ReplicaContext, Upstream } from './replica.ts';
import { peerOf } from './routes.ts';
import { ignoringMalformed, unpackAppend } from './step.ts';
import {
  FETCH_INTERVAL_MS,
  FETCH_TIMEOUT_MS,
  raftTiming,
  SEEK_AFTER_TICKS,
  TICK_MS,
} from './timing.ts';

/** A learner that gets nothing from the leader for this many ticks may have been released. */
const RELEASED_AFTER_TICKS = raftTiming.learnerHeartbeatTicks + 2;

export const createUpstream = (): Upstream => ({
  source: undefined,
  attempts: 0,
  askedAtMs: Number.NEGATIVE_INFINITY,
  lastSeenMs: Number.NEGATIVE_INFINITY,
  leaderSeenAtTick: 0,
  directed: [],
});

/** Called with each tick: starts to fetch, and tries the next source if the present one does not answer. */
export function considerFetching(replica: Replica, nowMs: number): void {
  const { upstream, health } = replica;
  if (!isLeftAlone(replica)) {
    upstream.source = undefined;
    return;
  }
  const { source, askedAtMs, lastSeenMs } = upstream;
  const isWaiting = nowMs - Math.max(askedAtMs, lastSeenMs) < FETCH_TIMEOUT_MS;
  if (source !== undefined && isWaiting && health.isAlive(source)) return;
  upstream.source = nextSource(replica);
  fetch(replica, nowMs);
}

/** Whether the leader seems not to replicate to this replica. */
function isLeftAlone({ raft, self, ticks, upstream, hasLeft }: Replica): boolean {
  const { role, conf } = raft.status();
  const quietTicks = ticks - upstream.leaderSeenAtTick;
  if (role === 'leader' || hasLeft) return false;
  if (conf.voters.length === 0) return upstream.directed.length > 0;
  if (isVoter(conf, self.replica)) return quietTicks >= SEEK_AFTER_TICKS;
  return !conf.learners.includes(self.replica) || quietTicks >= RELEASED_AFTER_TICKS;
}

/** The peers of the live members other than the leader; the leader's if there are none. */
export function sourcesOf(replica: Replica): readonly string[] {
  const { conf, leader, id: self } = replica.raft.status();
  const live = (ids: readonly number[]): string[] =>
    ids
      .flatMap((id) => peerOf(replica, id) ?? [])
      .filter((peer) => peer === replica.self.peer || replica.health.isAlive(peer));
  const followers = live(membersOf(conf).filter((id) => id !== leader));
  return followers.length > 0 || leader === self ? followers : live([leader]);
}

/** Replica ids are random, so they spread the observers evenly over the sources. */
function nextSource(replica: Replica): string | undefined {
  const { upstream, self } = replica;
  const known = [...sourcesOf(replica), ...upstream.directed];
  const sources = [...new Set(known)].filter((peer) => peer !== self.peer);
  return sources[(self.replica + upstream.attempts++) % sources.length];
}

export function fetch(replica: Replica, nowMs: number): void {
  const { upstream, raft, self, writes } = replica;
  // While the disk is behind, nothing is asked for. The timeout repeats the fetch.
  if (upstream.source === undefined || writes.isFull()) return;
  upstream.askedAtMs = nowMs;
  replica
    .replicaAt(upstream.source)
    .tell({ type: 'fetch', from: self, after: raft.status().commit });
}

export function relayReceived(
  replica: Replica,
  { from, append, leader, ticksSinceContact }: Extract<RemoteMessage, { type: 'relay' }>,
  ctx: ReplicaContext,
): void {
  const { upstream, raft } = replica;
  ignoringMalformed(ctx, () =>
    raft.learn({ message: unpackAppend(append), leader, ticksSinceContact }),
  );
  if (from.peer !== upstream.source) return;
  const nowMs = ctx.clock.monotonicMs();
  upstream.lastSeenMs = nowMs;
  const isCutOff = leader === 0 || ticksSinceContact > raftTiming.electionTicks;
  if (!isCutOff) upstream.directed = [];
  const isUnfit = isCutOff || !sourcesOf(replica).includes(from.peer);
  if (isUnfit) upstream.source = nextSource(replica);
  const pauseMs = isUnfit ? TICK_MS : upstream.askedAtMs + FETCH_INTERVAL_MS - nowMs;
  if (pauseMs > 0) ctx.after('fetch', pauseMs, { type: 'fetch-due' });
  else fetch(replica, nowMs);
}
