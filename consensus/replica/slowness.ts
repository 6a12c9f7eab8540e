// What a replica does about lag and a slow disk: it stretches timeouts, logs, and transfers leadership.

import { quorumLagMs, timeoutFactorOf } from './lag.ts';
import type { Replica, ReplicaContext } from './replica.ts';
import { peerOf } from './routes.ts';
import { durableSuccessor } from './voters.ts';

/**
 * Called with each tick. A follower allows only for its own lag, so that healthy followers still replace a starved
 * leader quickly.
 */
export function considerLag(replica: Replica, ctx: ReplicaContext, nowMs: number): void {
  const { lag, raft, self } = replica;
  lag.tick(nowMs - replica.tickDueMs, nowMs);
  const { role, conf } = raft.status();
  const lagMs = role === 'leader' ? quorumLagMs(lag, self.replica, conf.voters) : lag.ownMs();
  if (lagMs > 0 && replica.lagMs === 0) {
    ctx.log.warn('this peer or its quorum stalls repeatedly: Raft timeouts are extended', {
      lagMs,
    });
  } else if (lagMs === 0 && replica.lagMs > 0) ctx.log.info('Raft timeouts are back to normal');
  replica.lagMs = lagMs;
  raft.setTimeoutFactor(timeoutFactorOf(lagMs));
}

/** Called with each tick. */
export function considerDisk(replica: Replica, ctx: ReplicaContext, nowMs: number): void {
  const { diskWatch, writes } = replica;
  if (diskWatch.tick(writes.hasRoom(), nowMs)) {
    ctx.log.warn('slow disk: a write to the Raft log has not completed', {
      waitedMs: diskWatch.hangingMs(),
      slowWrites: diskWatch.report()?.total,
    });
  }
  if (diskWatch.hangingMs() > 0 && writes.hasRoom()) leaveSlowDisk(replica, ctx, nowMs);
}

export function writeEnded(replica: Replica, ctx: ReplicaContext): void {
  const tookMs = replica.diskWatch.writeEnded(ctx.clock.monotonicMs());
  if (tookMs !== undefined) ctx.log.info('slow disk: the write has completed', { tookMs });
}

/**
 * Transfers leadership away from a slow disk. A leader applies only entries that are on its own disk, so that disk
 * stalls all writes of the zone while heartbeats prevent an election. A commit index beyond the leader's durable index
 * proves that a majority works without it.
 */
function leaveSlowDisk(replica: Replica, ctx: ReplicaContext, nowMs: number): void {
  const { raft, voterWatch } = replica;
  const { role, commit, stable, transferee } = raft.status();
  if (role !== 'leader' || commit <= stable || transferee !== 0) return;
  const to = durableSuccessor(replica);
  if (to === undefined || !voterWatch.mayYield(nowMs)) return;
  ctx.log.warn('slow disk: transferring leadership', { to: peerOf(replica, to) });
  raft.transferLeader(to);
}
