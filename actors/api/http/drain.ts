// Waits until a slow client has read most of a response, so that unsent data stays bounded.

import type { ServerResponse } from 'node:http';
import type { Writable } from 'node:stream';

/** For HTTP/2, only the stream shows that a response is destroyed, not the response itself. */
export const isGone = (response: ServerResponse): boolean => {
  const { stream } = response as { readonly stream?: { readonly destroyed: boolean } };
  return response.destroyed || stream?.destroyed === true;
};

/**
 * The object whose `drain` event counts: for HTTP/1.1 the socket, which may hold data of other responses, too; for
 * HTTP/2 the response.
 */
const outletOf = (response: ServerResponse): Writable =>
  'stream' in response ? response : (response.socket ?? response);

/**
 * Resolves when the client has read everything, or when at most `mostBytes` are unsent. Rejects when the client is
 * gone.
 */
export function drained(response: ServerResponse, mostBytes: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const gone = (): void => reject(new Error('the client has disconnected'));
    if (isGone(response)) return gone();
    if (response.writableLength < mostBytes) return resolve();
    const outlet = outletOf(response);
    const onDrain = (): void => {
      response.off('close', onClose);
      resolve();
    };
    const onClose = (): void => {
      outlet.off('drain', onDrain);
      gone();
    };
    outlet.once('drain', onDrain);
    response.once('close', onClose);
    // Node hands a response's chunks to the socket on the next tick. The response counts bytes and the socket counts
    // characters, so the socket may never fill, and then it emits no `drain`.
    process.nextTick(() => {
      if (outlet === response || outlet.writableNeedDrain || isGone(response)) return;
      outlet.off('drain', onDrain);
      onDrain();
    });
  });
}
