// Handles a full disk on a Raft replica: frees space, reports to the leader, and leads only if no other replica can.

import { SkeinError } from '../../runtime/index.ts';
import { diskFullReason } from '../log/disk.ts';
import { postStatus } from './replica-status.ts';
import { createDiskFullTable, lacksSpaceForQuorum } from './disk-full-table.ts';
import type { RemoteMessage } from './protocol.ts';
import type { Replica, ReplicaContext, DiskSpace } from './replica.ts';
import { leadingPeer, peersOf } from './routes.ts';
import { raftTiming, DISK_REPORT_INTERVAL_MS, SPACE_CHECK_INTERVAL_MS, TICK_MS } from './timing.ts';
import { successor } from './voters.ts';

export function createDiskSpace(): DiskSpace {
  return {
    table: createDiskFullTable(),
    isShort: false,
    short: new Set(),
    soughtAtMs: Number.NEGATIVE_INFINITY,
    told: undefined,
    shortLeadSinceMs: undefined,
    refusal: undefined,
  };
}

/** Called with each tick, and after a search for disk space. */
export function considerDiskSpace(replica: Replica, ctx: ReplicaContext): void {
  const { diskSpace, writes } = replica;
  const nowMs = ctx.clock.monotonicMs();
  const isShort = !writes.hasRoom();
  if (isShort !== diskSpace.isShort) diskSpaceChanged(replica, ctx, isShort);
  if (isShort && nowMs - diskSpace.soughtAtMs >= SPACE_CHECK_INTERVAL_MS) {
    diskSpace.soughtAtMs = nowMs;
    ctx.run(writes.seekRoom, () => ({ type: 'room-sought' }));
  }
  tellLeader(replica, nowMs);
  checkQuorumSpace(replica, nowMs);
  handOverIfShort(replica, nowMs);
}

function diskSpaceChanged(replica: Replica, ctx: ReplicaContext, isShort: boolean): void {
  const { raft, diskSpace } = replica;
  diskSpace.isShort = isShort;
  raft.setReluctant(isShort);
  if (isShort) ctx.log.warn('the disk is too full for the Raft log: free some space');
  else ctx.log.info('the disk has space for the Raft log again');
}

/**
 * Reports the disk state to the leader: at once when the state or the leader changes, and repeatedly while the disk is
 * full, since messages may be lost.
 */
function tellLeader(replica: Replica, nowMs: number): void {
  const { diskSpace, self } = replica;
  const { isShort, told } = diskSpace;
  const peer = leadingPeer(replica);
  if (peer === undefined || peer === self.peer) return;
  // The leader assumes that a replica without a report has space, so no report is needed.
  if (!isShort && told === undefined) return;
  if (isShort && told?.peer === peer && nowMs - told.atMs < DISK_REPORT_INTERVAL_MS) return;
  diskSpace.told = isShort ? { peer, atMs: nowMs } : undefined;
  replica.replicaAt(peer).tell({ type: 'room', from: self, hasRoom: !isShort });
}

/** Another replica reports whether its disk has space. */
export function handleDiskReport(
  replica: Replica,
  { from, hasRoom }: Extract<RemoteMessage, { type: 'room' }>,
  nowMs: number,
): void {
  replica.diskSpace.table.told(from.replica, hasRoom, nowMs);
  checkQuorumSpace(replica, nowMs);
}

/** A leader refuses writes when no majority can store them; otherwise they would wait in vain. */
function checkQuorumSpace(replica: Replica, nowMs: number): void {
  const { raft, diskSpace, self } = replica;
  const { role, conf } = raft.status();
  diskSpace.table.told(self.replica, !diskSpace.isShort, nowMs);
  const short = diskSpace.table.short(nowMs);
  const isChanged = [...short].join() !== [...diskSpace.short].join();
  diskSpace.short = short;
  const isRefusing = role === 'leader' && lacksSpaceForQuorum(conf, short);
  diskSpace.refusal = isRefusing
    ? majorityFull(peersOf(replica, short).map(replica.nameOf))
    : undefined;
  if (isChanged) postStatus(replica);
}

function majorityFull(fullDisks: readonly string[]): SkeinError {
  const peers = fullDisks.join(', ');
  return new SkeinError(
    'overloaded',
    `the zone accepts no writes, because the disks of most of its voters are full: free some space on ${peers}`,
    { reason: diskFullReason, peers },
  );
}

/**
 * Transfers leadership away from a full disk. First waits for other replicas to report full disks too, since disks with
 * the same log fill up together.
 */
function handOverIfShort(replica: Replica, nowMs: number): void {
  const { raft, diskSpace } = replica;
  const { role, transferee } = raft.status();
  const isDue = role === 'leader' && diskSpace.isShort;
  diskSpace.shortLeadSinceMs = isDue ? (diskSpace.shortLeadSinceMs ?? nowMs) : undefined;
  if (diskSpace.shortLeadSinceMs === undefined || transferee !== 0) return;
  if (nowMs - diskSpace.shortLeadSinceMs < raftTiming.electionTicks * TICK_MS) return;
  const heir = successor(replica);
  if (heir !== undefined && !diskSpace.short.has(heir)) raft.transferLeader(heir);
}
