// Holds a command's output back from WebSocket clients that read before they are ready for it.
//
// kubectl and client-go before 1.34 begin to read while they still make their streams. They drop what comes for a
// stream that is not there yet, and may report success all the same. The protocol has no word for "ready". A client's
// first message proves it; the answer to a ping shows that it has begun, and a short wait does the rest.

import type { WebSocket } from 'ws';
import type { Clock } from '../../../runtime/index.ts';
import type { ChannelProtocol } from './channel-protocol.ts';

const FIRST_CAREFUL_MINOR = 34;

/** The wait after the client's pong, in which a busy machine gets to run the client's other thread. */
export const SETTLING_MS = 100;

/** A client that answers no ping is not one of the affected clients, and gets its output after this time. */
export const PONG_TIMEOUT_MS = 2_000;

/** client-go speaks only v5 and always sends a name, but only kubectl's name tells its version. */
export function mayBeHasty(protocol: ChannelProtocol, userAgent: string | undefined): boolean {
  if (protocol !== 'v5.channel.k8s.io' || userAgent === undefined) return false;
  const minor = /^kubectl(?:\.exe)?\/v1\.(\d+)\./.exec(userAgent)?.[1];
  return minor === undefined || Number(minor) < FIRST_CAREFUL_MINOR;
}

/** Resolves when output can be sent, or the client is gone. */
export function untilSettled(socket: WebSocket, clock: Clock): Promise<void> {
  return new Promise((resolve) => {
    const settled = (): void => {
      timer.cancel();
      socket.off('pong', begun).off('message', settled).off('close', settled);
      resolve();
    };
    const begun = (): void => {
      timer.cancel();
      timer = clock.setTimer(SETTLING_MS, settled);
    };
    let timer = clock.setTimer(PONG_TIMEOUT_MS, settled);
    socket.once('pong', begun).once('message', settled).once('close', settled);
    socket.ping();
  });
}
