// A machine-wide lock for one-time test setup, such as packages: the first process does the work and the others wait.

import { connect, createServer, type Socket } from 'node:net';

/** One loopback port per lock. The process that listens on it holds the lock, and releases it if it dies. */
const TURNS = {
  packages: 19_990,
  images: 19_991,
  clients: 19_992,
  releases: 19_993,
  go: 19_994,
  packaging: 19_995,
  acceptance: 19_996,
  'released-data': 19_997,
} as const;

type End = () => void;

/** Undefined if the lock is already held. */
const take = (port: number): Promise<End | undefined> =>
  new Promise((done, failed) => {
    const waiting = new Set<Socket>();
    const server = createServer((socket) => waiting.add(socket.on('error', () => undefined)));
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') done(undefined);
      else failed(error);
    });
    server.listen({ host: '127.0.0.1', port, exclusive: true }, () =>
      done(() => {
        server.close();
        for (const socket of waiting) socket.destroy();
      }),
    );
  });

const turnEnds = (port: number): Promise<void> =>
  new Promise((done) => {
    const socket = connect({ host: '127.0.0.1', port });
    socket.on('error', () => undefined).on('close', () => done());
    socket.resume();
  });

/** Runs `work` while holding the machine-wide lock for `thing`. */
export async function oneAtATime<T>(thing: keyof typeof TURNS, work: () => Promise<T>): Promise<T> {
  const port = TURNS[thing];
  for (;;) {
    const end = await take(port);
    if (end === undefined) {
      await turnEnds(port);
      continue;
    }
    try {
      return await work();
    } finally {
      end();
    }
  }
}
