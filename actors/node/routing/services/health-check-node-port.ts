// Serves the `healthCheckNodePort`, at which load balancers ask whether this machine has pods of a Service with the
// traffic policy `Local`.

import type { Duplex } from 'node:stream';
import type { Route } from '../route-table.ts';

/** The same response as kube-proxy's, to any request: 200 if there are ready local pods, otherwise 503. */
export function healthResponse(route: Route | undefined): string {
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
  // Many health checkers only connect, and send no request.
  connection.once('end', () => connection.end());
  connection.once('data', () => {
    connection.end(healthResponse(route));
    connection.resume();
  });
}
