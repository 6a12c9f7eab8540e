// A peer's connection to the keeper of one pod.

import type { Socket } from 'node:net';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import { createLineReader } from '../keeper/keeper-protocol.ts';
import type { InstanceStatus, KeeperCommand, KeeperReply } from '../keeper/keeper-protocol.ts';
import { openKeeperSocket } from './keeper-socket.ts';

/** The most unanswered requests to one keeper. */
const PENDING_LIMIT = 1_000;

export interface KeeperClient {
  /** Resolves with the keeper's answer. Errors: invalid (refused), unavailable (the keeper is gone), overloaded. */
  readonly request: (command: KeeperCommand) => Promise<Result<readonly InstanceStatus[]>>;
  readonly close: () => void;
}

export interface KeeperEvents {
  readonly changed: (status: InstanceStatus) => void;
  /** The connection has ended although this side did not close it. */
  readonly lost: () => void;
}

/** Connects to the keeper in `podPath`. Errors: unavailable. */
export function connectKeeper(
  podPath: string,
  events: KeeperEvents,
): Promise<Result<KeeperClient>> {
  const reached = openKeeperSocket(podPath);
  if (!reached.ok) return Promise.resolve(reached);
  const pending = new Map<number, (reply: Result<readonly InstanceStatus[]>) => void>();
  const socket = reached.value;
  let nextId = 1;
  let isClosed = false;
  const gone = (): Result<never> =>
    failed(new SkeinError('unavailable', `the keeper in ${podPath} is gone`, { podPath }));

  const receive = (line: string): void => {
    const reply = JSON.parse(line) as KeeperReply;
    if (reply.type === 'changed') return events.changed(reply.status);
    // Output comes only on the separate connections of attachments.
    if (reply.type === 'output' || reply.type === 'output-end') return undefined;
    const settle = pending.get(reply.id);
    pending.delete(reply.id);
    if (reply.type === 'done') settle?.(ok(reply.instances));
    else settle?.(failed(new SkeinError('invalid', reply.message, { podPath })));
  };
  const client: KeeperClient = {
    request: (command) =>
      new Promise((resolve) => {
        if (socket.destroyed) return resolve(gone());
        if (pending.size >= PENDING_LIMIT) {
          return resolve(
            failed(
              new SkeinError(
                'overloaded',
                `${PENDING_LIMIT} requests to the keeper are already pending`,
              ),
            ),
          );
        }
        const id = nextId++;
        pending.set(id, resolve);
        socket.write(`${JSON.stringify({ ...command, id })}\n`);
      }),
    close: () => {
      isClosed = true;
      socket.destroy();
    },
  };

  return new Promise((resolve) => {
    readLines(socket, receive);
    socket.on('error', (error) => {
      resolve(failed(new SkeinError('unavailable', `no keeper answers in ${podPath}`, {}, error)));
    });
    socket.on('connect', () => resolve(ok(client)));
    socket.on('close', () => {
      for (const settle of pending.values()) settle(gone());
      pending.clear();
      if (!isClosed) events.lost();
    });
  });
}

/** If a keeper sends an invalid line, only this connection ends. */
export function readLines(socket: Socket, receive: (line: string) => void): void {
  const read = createLineReader(receive);
  socket.setEncoding('utf8');
  socket.on('data', (chunk: string) => {
    try {
      read(chunk);
    } catch (error) {
      socket.destroy(error as Error);
    }
  });
}
