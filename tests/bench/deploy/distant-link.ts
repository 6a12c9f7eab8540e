// A TCP proxy that delays connections and their data, as a distant network does. It has no limit on bandwidth.
//
//   node distant-link.js ROUND_TRIP_MS PORT TARGET_HOST TARGET_PORT

import { connect, createServer, type Socket } from 'node:net';

const [roundTrip, port, host, targetPort] = process.argv.slice(2);
const delayMs = Number(roundTrip) / 2;

/** Timers of one duration fire in the order in which they were set. */
function forward(from: Socket, to: Socket): void {
  from.setNoDelay();
  from.on('data', (bytes) => setTimeout(() => to.write(bytes), delayMs));
  from.on('close', () => setTimeout(() => to.end(), delayMs));
  from.on('error', () => undefined);
}

createServer({ pauseOnConnect: true }, (near) => {
  near.on('error', () => undefined);
  // The handshake of TCP takes one round trip.
  setTimeout(() => {
    const far = connect(Number(targetPort), host);
    forward(near, far);
    forward(far, near);
    near.resume();
  }, 2 * delayMs);
}).listen(Number(port), '127.0.0.1', () => console.log('listening'));
