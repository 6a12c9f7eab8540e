// The actor that receives replicas of other peers' pod logs, and advertises by gossip whose replicas it holds.

import type { Mesh } from '../../../../mesh/index.ts';
import { receiverChecksOf } from '../../../../runtime/index.ts';
import type { Actor, Context, Result } from '../../../../runtime/index.ts';
import { logReplicationProtocol, type LogReplicationRequest } from './replica-protocol.ts';
import type { HeldLogReplicas } from './held-replicas.ts';

export interface LogReceiverOptions {
  readonly mesh: Pick<Mesh, 'setFacts'>;
  readonly held: HeldLogReplicas;
}

type LogReceiverMessage =
  | LogReplicationRequest
  | { readonly type: 'done'; readonly answer: () => void };

interface LogReceiverState extends LogReceiverOptions {
  /** What was last advertised, as text. */
  readonly lastReported: string;
}

export const logReceiverActor: Actor<LogReceiverMessage, LogReceiverState, LogReceiverOptions> = {
  ...receiverChecksOf(logReplicationProtocol),
  start: (options) => advertiseReplicas({ ...options, lastReported: '' }),
  receive: (state, message, ctx) => {
    const { held } = state;
    switch (message.type) {
      case 'begin': {
        const { peer, node, keptMs, replyTo } = message;
        answer(ctx, () => held.begin(peer, node, keptMs), replyTo.tell);
        return state;
      }
      case 'take': {
        const { peer, batch, replyTo } = message;
        answer(ctx, () => held.take(peer, batch), replyTo.tell);
        return state;
      }
      case 'done':
        message.answer();
        return advertiseReplicas(state);
    }
  },
};

function answer<T>(
  ctx: Context<LogReceiverMessage>,
  work: () => Promise<T>,
  respond: (reply: T | { readonly refused: string }) => void,
): void {
  const reply = (outcome: Result<T>): void =>
    respond(outcome.ok ? outcome.value : { refused: outcome.error.message });
  ctx.run(work, (outcome) => ({ type: 'done', answer: () => reply(outcome) }));
}

function advertiseReplicas(state: LogReceiverState): LogReceiverState {
  const logCopies = state.held.nodes();
  const serialized = JSON.stringify(logCopies);
  if (serialized !== state.lastReported) state.mesh.setFacts({ logCopies });
  return { ...state, lastReported: serialized };
}
