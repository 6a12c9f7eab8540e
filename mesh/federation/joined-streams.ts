// Joins two byte streams, with back-pressure; each direction ends by itself, and an abort on one side aborts the other.

import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

export function joinStreams(one: Duplex, other: Duplex): void {
  // Either stream may already be destroyed, and will emit no further event.
  if (one.destroyed || other.destroyed) {
    one.destroy();
    other.destroy();
    return;
  }
  passOnClose(one, other);
  passOnClose(other, one);
  one.pipe(other);
  other.pipe(one);
}

/** Closes `other` when `one` closes: after its last bytes if `one` was complete, and with a reset if `one` failed. */
export function passOnClose(one: Duplex, other: Duplex): void {
  one.on('error', () => one.destroy());
  one.on('close', () => {
    const wasComplete = one.readableEnded && one.writableFinished;
    if (one.errored) reset(other);
    else if (wasComplete && !other.writableFinished) other.once('finish', () => other.destroy());
    else other.destroy();
  });
}

/** The other side of a TCP socket that is merely destroyed reads an orderly end. */
function reset(stream: Duplex & Partial<Pick<Socket, 'resetAndDestroy'>>): void {
  try {
    // libuv refuses to reset a socket that is shutting down.
    if (stream.writable) stream.resetAndDestroy?.();
  } catch {
    // TLS and Unix sockets have the method, but cannot be reset.
  }
  stream.destroy();
}
