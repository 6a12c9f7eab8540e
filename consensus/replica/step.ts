// Passes another replica's message to Raft.

import { SkeinError } from '../../runtime/index.ts';
import { unpackEntries } from './entry-packing.ts';
import type { WireMessage } from './protocol.ts';
import type { Replica, ReplicaContext } from './replica.ts';

/**
 * A message from another replica may be malformed or meant for an earlier incarnation; that must not stop this replica.
 */
export function stepChecked(replica: Replica, message: WireMessage, ctx: ReplicaContext): void {
  // While the disk is behind, drop the append like a lost message. The leader sends the entries again.
  if (message.type === 'append' && message.entries?.length > 0 && replica.writes.isFull()) return;
  try {
    if (message.type === 'append') {
      const entries = unpackEntries(message.entries, message.prevIndex + 1);
      replica.raft.step({ ...message, entries });
    } else replica.raft.step(message);
  } catch (error) {
    if (!(error instanceof SkeinError) || error.code !== 'invalid') throw error;
    ctx.log.warn('rejected a Raft message', { why: error.message });
  }
}
