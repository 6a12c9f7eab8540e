// Delays a command's output for WebSocket clients that start reading before their streams are set up.
//
// kubectl and client-go before 1.34 start reading while they are still creating their streams. They drop data for a
// stream that does not exist yet, and may still report success. The protocol has no "ready" message. A client's first
// message proves that it is ready; a pong shows that it has started reading, and a short delay covers the rest.

import type { WebSocket } from 'ws';
import type { Clock } from '../../../runtime/index.ts';
import type { ChannelProtocol } from './channel-protocol.ts';

const FIRST_CAREFUL_MINOR = 34;

/** The delay after the client's pong, so that the client's other thread gets to run even on a busy machine. */
export const SETTLING_MS = 100;

/** A client that does not answer pings is not an affected client-go version, and gets its output after this time. */
export const PONG_TIMEOUT_MS = 2_000;

/**
 * Whether the client may read too early. client-go speaks only v5 and always sends a user agent, but only kubectl's
 * user agent includes the version.
 */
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
