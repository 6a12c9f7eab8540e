// Joins two byte streams, with back-pressure; each direction ends by itself, and an abort on one side aborts the other.

import type { Duplex } from 'node:stream';

export function joinStreams(one: Duplex, other: Duplex): void {
  // Either stream may already be destroyed, and will emit no further event.
  if (one.destroyed || other.destroyed) {
    one.destroy();
    other.destroy();
    return;
  }
  follow(one, other);
  follow(other, one);
  one.pipe(other);
  other.pipe(one);
}

function follow(one: Duplex, other: Duplex): void {
  one.on('error', () => one.destroy());
  one.on('close', () => {
    if (!other.writableFinished || !other.readableEnded) other.destroy();
  });
}
