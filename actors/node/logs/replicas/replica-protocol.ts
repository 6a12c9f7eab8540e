// The log replication protocol between a peer and the holder of its replicas.
//
//   begin --> what is there already
//   take: new bytes of some files --> how much of each is there now

import { z } from 'zod';
import { question, type ActorRef, type Protocol } from '../../../../runtime/index.ts';

/** The compressed size of a batch as defined in `replica-batch.ts`. */
const BATCH_LIMIT_BYTES = 2 * 1024 * 1024;

/** Why the replica holder refused a request. */
export interface Refusal {
  readonly refused: string;
}

export const heldFiles = z.object({
  /** The replica has everything written up to this time. */
  upToMs: z.number(),
  /** How many bytes of the backlog since `upToMs` may be sent. */
  roomBytes: z.number().nonnegative(),
  /** The received size of each incomplete file, by file name. */
  growing: z.record(z.string(), z.number().int().nonnegative()),
  /** Files that are complete and end after `upToMs`. */
  whole: z.array(z.string()),
});
export type HeldFiles = Readonly<z.infer<typeof heldFiles>>;

const refusal = z.object({ refused: z.string() });
export const beginReply = z.union([refusal, heldFiles]);
/** How many bytes the replica now has of each file in the batch. */
export const takeReply = z.union([refusal, z.array(z.number().int().nonnegative())]);

export type LogReplicationRequest =
  | {
      readonly type: 'begin';
      readonly peer: string;
      /** The name of the sending peer's node. */
      readonly node: string;
      /** The sending peer's log retention time, if it has an age limit. */
      readonly keptMs?: number | undefined;
      readonly replyTo: ActorRef<HeldFiles | Refusal>;
    }
  | {
      readonly type: 'take';
      readonly peer: string;
      readonly batch: Uint8Array;
      readonly replyTo: ActorRef<readonly number[] | Refusal>;
    };

const peer = z.string().regex(/^[\w-]{1,128}$/);

export const logReplicationProtocol: Protocol<LogReplicationRequest> = {
  path: 'log-copies',
  lane: 'bulk',
  messages: {
    begin: {
      faultOf: question(
        z.object({ peer, node: z.string().max(253), keptMs: z.number().positive().optional() }),
      ),
      senderOf: (message) => message.peer,
    },
    take: {
      faultOf: question(
        z.object({
          peer,
          batch: z.instanceof(Uint8Array).refine(({ length }) => length <= BATCH_LIMIT_BYTES),
        }),
      ),
      senderOf: (message) => message.peer,
    },
  },
};
