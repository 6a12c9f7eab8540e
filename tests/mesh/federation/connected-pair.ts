// Two ends of a connection in memory: when one breaks off, the other breaks too, as with real connections.

import { duplexPair, type Duplex } from 'node:stream';

export function connectedPair(): readonly [Duplex, Duplex] {
  const [near, far] = duplexPair();
  breakTogether(near, far);
  breakTogether(far, near);
  return [near, far];
}

function breakTogether(one: Duplex, other: Duplex): void {
  one.on('close', () => {
    if (!one.readableEnded || !one.writableFinished) other.destroy();
  });
}
