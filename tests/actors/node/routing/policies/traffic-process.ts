// The program that runs in the namespaces of pod-networks.ts: it accepts connections on all ports of all pods, or makes
// connections.

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

export interface Attempt {
  readonly from: string;
  readonly to: string;
  readonly port: number;
  readonly protocol: string;
}

/** `yes`, or what the kernel said. */
export type Outcome = string;

const PORTS = [80, 81];

const tryTcp = ({ from: localAddress, to: host, port }: Attempt): Promise<Outcome> =>
  new Promise((resolve) => {
    const socket = connect({ host, port, localAddress });
    socket.once('connect', () => {
      socket.resetAndDestroy();
      resolve('yes');
    });
    socket.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
  });

/** Conntrack remembers answered UDP requests for a while, so each uses a new port. */
let udpPort = 20_000;

/** A connected socket hears of refusals. */
const tryUdp = ({ from, to, port }: Attempt): Promise<Outcome> =>
  new Promise((resolve) => {
    const socket = createSocket('udp4');
    const end = (outcome: Outcome): void => {
      socket.close();
      resolve(outcome);
    };
    socket.once('message', () => end('yes'));
    socket.once('error', (error: NodeJS.ErrnoException) => end(error.code ?? error.message));
    socket.bind(udpPort++, from, () => socket.connect(port, to, () => socket.send('?')));
  });

async function serve(addresses: readonly string[]): Promise<void> {
  const servers = PORTS.map((port) =>
    createServer((socket) => socket.on('error', () => {})).listen(port),
  );
  // One for each address, so that it is the one that answers.
  const echoes = addresses.flatMap((address) =>
    PORTS.map((port) => {
      const socket = createSocket('udp4');
      socket.on('message', (message, client) => socket.send(message, client.port, client.address));
      return socket.bind(port, address);
    }),
  );
  await Promise.all([...servers, ...echoes].map((server) => once(server, 'listening')));
}

process.on('message', (attempts: readonly Attempt[]) => {
  const outcomes = attempts.map((one) => (one.protocol === 'UDP' ? tryUdp(one) : tryTcp(one)));
  void Promise.all(outcomes).then((all) => process.send!(all));
});
process.on('disconnect', () => process.exit(0));
await serve(process.argv.slice(2));
process.send!('ready');
