// Passes another replica's message to Raft.

import { SkeinError } from '../../runtime/index.ts';
import type { Append } from '../raft/messages.ts';
import { unpackEntries } from './entry-packing.ts';
import type { WireAppend, WireMessage } from './protocol.ts';
import type { Replica, ReplicaContext } from './replica.ts';

export function stepChecked(replica: Replica, message: WireMessage, ctx: ReplicaContext): void {
  // While the disk is behind, drop the append like a lost message. The leader sends the entries again.
  if (message.type === 'append' && message.entries?.length > 0 && replica.writes.isFull()) return;
  ignoringMalformed(ctx, () =>
    replica.raft.step(message.type === 'append' ? unpackAppend(message) : message),
  );
}

export const unpackAppend = (append: WireAppend): Append => ({
  ...append,
  entries: unpackEntries(append.entries, append.prevIndex + 1),
});

/**
 * A message from another replica may be malformed or meant for an earlier incarnation; that must not stop this replica.
 */
export function ignoringMalformed(ctx: ReplicaContext, step: () => void): void {
  try {
    step();
  } catch (error) {
    if (!(error instanceof SkeinError) || error.code !== 'invalid') throw error;
    ctx.log.warn('rejected a Raft message', { why: error.message });
  }
}
