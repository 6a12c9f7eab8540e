// Moves the geo-replicated volumes of a namespace to another zone, and follows the move.

import type { Client } from '../client/client.ts';
import type { MoveRequest } from '../../actors/index.ts';
import type { OperationContext } from '../client/session.ts';
import { progressText } from './move-text.ts';
import { waitFor } from '../client/waiting.ts';
import type { Move } from '../../actors/index.ts';

/** Longer than a zone waits before it sends the volumes back, and long enough for the recovery of a database. */
const START_TIMEOUT_MS = 300_000;

export const requestMove = (client: Client, name: string, spec: MoveRequest): Promise<Move> =>
  client.api.moves.create({ metadata: { name }, spec });

function progressLines(move: Move): readonly (string | undefined)[] {
  const { spec, status } = move;
  const { transferError, waitsFor } = status.standbys.find(({ zone }) => zone === spec.to) ?? {};
  const lines = [progressText(move)];
  if (!spec.failover && transferError !== undefined) lines.push(`Retrying: ${transferError}.`);
  if (status.phase === 'CatchingUp' && waitsFor !== undefined) lines.push(`Waiting: ${waitsFor}.`);
  return lines;
}

/** Prints the progress until the move has ended. */
export const followMove = ({ client, terminal }: OperationContext, started: Move): Promise<Move> =>
  waitFor(client, terminal.interrupted, () => client.api.moves.get(started.metadata.name), {
    initial: started,
    until: ({ spec, status }) => status.phase === 'Replicating' || spec.to !== started.spec.to,
    progress: progressLines,
  });

/** Resolves when the workloads are ready, when the volumes have gone back, or at the timeout. */
export function awaitWorkloads(context: OperationContext, namespace: string): Promise<Move> {
  const { client, terminal } = context;
  const read = async (): Promise<Move> =>
    followMove(context, await client.api.moves.get(namespace));
  return waitFor(client, terminal.interrupted, read, {
    until: ({ status }) => status.phase === 'Replicating' && status.notReady === undefined,
    timeoutMs: START_TIMEOUT_MS,
  });
}
