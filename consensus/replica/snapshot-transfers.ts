// Transfers a snapshot to a replica that is too far behind.
//
// This uses an actor of its own at the receiver, so that the mesh carries the snapshot beside the log and never before
// it.

import { receiverChecksOf, type Actor, type ActorRef } from '../../runtime/index.ts';
import type { ReplicaId } from '../raft/types.ts';
import type { Announcement, RemoteMessage, SnapshotChunk } from './protocol.ts';
import { snapshotsProtocol } from './replica-protocol.ts';
import type { Replica, ReplicaContext } from './replica.ts';
import { peerOf } from './routes.ts';
import type { ChunkRequest } from './snapshot-receiver.ts';
import type { SenderStep } from './snapshot-sender.ts';
import { ignoringMalformed, stepChecked } from './step.ts';

/** Receives chunks on the bulk lane and passes them to this peer's replica. */
export const snapshotChunksActor: Actor<
  SnapshotChunk,
  ActorRef<SnapshotChunk>,
  ActorRef<SnapshotChunk>
> = {
  // The mailbox holds more chunks than senders can have unacknowledged, since only one replica sends.
  mailboxLimit: 100,
  ...receiverChecksOf(snapshotsProtocol),
  start: (replica) => replica,
  receive: (replica, chunk) => {
    replica.tell(chunk);
    return replica;
  },
};

/**
 * Sends the newest snapshot to `message.to`, with the message that announces it.
 */
export function offerSnapshot(
  replica: Replica,
  ctx: ReplicaContext,
  message: Omit<Announcement, 'meta'>,
): void {
  const found = replica.log.readSnapshot();
  if (found === undefined || peerOf(replica, message.to) === undefined) {
    replica.raft.reportSnapshot(message.to, false);
    return;
  }
  const announcement = { ...message, meta: found.meta };
  const now = ctx.clock.monotonicMs();
  const steps = replica.sender.start(message.to, announcement, found.chunks, now);
  take(replica, ctx, message.to, steps);
}

export function chunkRead(
  replica: Replica,
  ctx: ReplicaContext,
  to: ReplicaId,
  read: number,
  data: Uint8Array | undefined,
): void {
  take(replica, ctx, to, replica.sender.read(to, read, data));
}

export function chunkWanted(
  replica: Replica,
  ctx: ReplicaContext,
  { from, index, chunk, isLate }: Extract<RemoteMessage, { type: 'snapshot-wanted' }>,
): void {
  const now = ctx.clock.monotonicMs();
  const steps = replica.sender.wanted(from.replica, index, chunk, isLate, now);
  take(replica, ctx, from.replica, steps);
}

/**
 * Handles a chunk: restores it into a new state, and announces the snapshot to Raft once it is
 * complete. When the snapshot is malformed or the disk is full, the chunk is not answered, and the snapshot is sent
 * again later.
 */
export function chunkReceived(replica: Replica, ctx: ReplicaContext, chunk: SnapshotChunk): void {
  if (!replica.writes.hasRoom()) return;
  const taken = replica.receiver.take(chunk, ctx.clock.monotonicMs());
  if (taken.type === 'refused') {
    const { index } = chunk.meta;
    ctx.log.warn('rejected a Raft snapshot; requesting it again', {
      index,
      from: chunk.from.peer,
      why: taken.error.message,
    });
  }
  if (taken.type !== 'wanted') return;
  askForChunk(replica, taken.want);
  const { announcement } = chunk;
  if (announcement.isRelayed === true) replica.upstream.lastSeenMs = ctx.clock.monotonicMs();
  if (!taken.isWhole) return;
  if (announcement.isRelayed !== true) return stepChecked(replica, announcement, ctx);
  ignoringMalformed(ctx, () =>
    replica.raft.learn({ message: announcement, leader: 0, ticksSinceContact: 0 }),
  );
}

/** Called with each tick: requests late chunks again, and gives up on receivers that have stopped responding. */
export function nudgeTransfers(replica: Replica, nowMs: number): void {
  const late = replica.writes.hasRoom() ? replica.receiver.due(nowMs) : undefined;
  if (late !== undefined) askForChunk(replica, late);
  for (const to of replica.sender.expired(nowMs)) replica.raft.reportSnapshot(to, false);
}

function askForChunk(replica: Replica, { from, ...wanted }: ChunkRequest): void {
  replica.replicaAt(from.peer).tell({ type: 'snapshot-wanted', from: replica.self, ...wanted });
}

function take(
  replica: Replica,
  ctx: ReplicaContext,
  to: ReplicaId,
  steps: readonly SenderStep[],
): void {
  for (const step of steps) takeStep(replica, ctx, to, step);
}

function takeStep(replica: Replica, ctx: ReplicaContext, to: ReplicaId, step: SenderStep): void {
  switch (step.type) {
    case 'read':
      ctx.run(step.next, (outcome) =>
        outcome.ok
          ? { type: 'chunk-read', to, read: step.read, data: outcome.value }
          : { type: 'broken', error: outcome.error },
      );
      return;
    case 'send': {
      const { announcement, chunk, data, isLast } = step;
      const peer = peerOf(replica, to);
      if (peer === undefined) return;
      const { meta } = announcement;
      const from = replica.self;
      const message = { from, meta, chunk, data, isLast, announcement };
      replica.chunksAt(peer).tell({ type: 'snapshot-chunk', ...message });
      return;
    }
    case 'done':
      replica.raft.reportSnapshot(to, true);
      return;
  }
}
