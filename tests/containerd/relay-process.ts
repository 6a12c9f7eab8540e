// The program behind relay.ts: it runs in a machine's network namespace and accepts connections on sockets that were
// opened outside it.

import { connect, type Server, type Socket } from 'node:net';

export interface RelayTarget {
  readonly host: string;
  readonly port: number;
}

function forward(from: Socket, target: RelayTarget): void {
  const to = connect({ ...target, allowHalfOpen: true, noDelay: true });
  for (const [one, other] of [
    [from, to],
    [to, from],
  ] as const) {
    one.on('error', () => other.destroy());
    one.on('close', () => other.destroySoon());
    one.pipe(other);
  }
}

process.on('message', (target: RelayTarget, server: Server) => {
  Object.assign(server, { allowHalfOpen: true });
  server.on('connection', (from: Socket) => forward(from, target));
  process.send!('taken');
});
process.on('disconnect', () => process.exit(0));
