// Sends watch events in batches and short time slices, since writing to a thousand sockets would block the event loop.
//
//   event --> waits at its watcher --(its turn)--> socket

import type { ServerResponse } from 'node:http';
import { createPace, type Clock } from '../../../runtime/index.ts';
import type { EventSink } from '../request/api-request.ts';
import { bytesOfEvent } from '../watch/wire.ts';
import { drained, isGone } from './drain.ts';
import type { SendBudget } from './send-budget.ts';

/** Returns the function that sends a watch's events, once its headers are sent. */
export type WatchOutbox = (response: ServerResponse) => EventSink;

/** Create one outbox for all watchers of a server. */
export function createWatchOutbox(clock: Clock, budget: SendBudget): WatchOutbox {
  /** The watchers with waiting events, first come, first served. */
  const sends = new Set<() => void>();
  let isSending = false;

  const sendAll = async (): Promise<void> => {
    const pace = createPace(clock);
    for (const send of sends) {
      sends.delete(send);
      send();
      const rest = pace.rest();
      if (rest !== undefined) await rest;
    }
    isSending = false;
  };
  const soon = (send: () => void): void => {
    sends.add(send);
    if (isSending) return;
    isSending = true;
    // Sends in a later turn of the event loop, so that the code that reported the change is not blocked.
    clock.setTimer(0, () => void sendAll());
  };

  return (response) => {
    // For HTTP/1.1, encoded chunks are written to the socket directly. Node would encode each chunk again for every
    // watcher.
    const socket = response.chunkedEncoding ? response.socket : null;
    const pace = createPace(clock);
    response.once('close', budget.enterWatch());
    let waiting: Uint8Array[] = [];
    let waitingBytes = 0;

    const send = (): void => {
      if (waiting.length === 0 || isGone(response)) return;
      const bytes = waiting.length === 1 ? waiting[0]! : Buffer.concat(waiting);
      waiting = [];
      waitingBytes = 0;
      (socket ?? response).write(bytes);
    };
    return {
      event: (event) => {
        if (isGone(response) || response.writableEnded) return false;
        const { whole, chunk } = bytesOfEvent(event);
        const bytes = socket === null ? whole : chunk;
        waiting.push(bytes);
        waitingBytes += bytes.length;
        if (waitingBytes + response.writableLength > budget.watchBytes()) {
          response.destroy();
          return false;
        }
        soon(send);
        return true;
      },
      ready: async () => {
        send();
        await drained(response, budget.watchBytes() / 16);
        await pace.rest();
      },
      end: () => {
        send();
        if (!response.writableEnded) response.end();
      },
    };
  };
}
