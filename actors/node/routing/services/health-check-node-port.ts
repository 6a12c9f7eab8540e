// Answers load balancers that ask whether this machine has pods of a Service with the traffic policy `Local`.

import type { Duplex } from 'node:stream';
import type { Route } from '../route-table.ts';

/** As the proxy of Kubernetes says it: 200 with ready pods here, else 503. Whatever is asked. */
export function healthAnswer(route: Route | undefined): string {
  const localEndpoints = route?.outside.readyHere ?? 0;
  const service = { namespace: route?.namespace ?? '', name: route?.service ?? '' };
  const body = JSON.stringify({ service, localEndpoints });
  return [
    `HTTP/1.1 ${localEndpoints > 0 ? '200 OK' : '503 Service Unavailable'}`,
    'Content-Type: application/json',
    `Content-Length: ${Buffer.byteLength(body)}`,
    'Connection: close',
    '',
    body,
  ].join('\r\n');
}

export function answerHealth(route: Route | undefined, connection: Duplex): void {
  connection.on('error', () => connection.destroy());
  // Many only connect to see whether somebody listens.
  connection.once('end', () => connection.end());
  connection.once('data', () => {
    connection.end(healthAnswer(route));
    connection.resume();
  });
}
