// Forwards a test's connections into the isolated network of its machines.
//
//     test --> 127.0.0.1:PORT, a socket opened here --handed over--> a process there --> HOST:PORT of a machine or pod

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import type { Machine } from './machine.ts';

const PROGRAM = fileURLToPath(new URL('relay-process.js', import.meta.url));

export interface Relay {
  /** Returns a `127.0.0.1:PORT` that is forwarded to that host and port. */
  readonly to: (host: string, port: number) => Promise<string>;
  readonly close: () => Promise<void>;
}

/** Reaches what `machine` reaches: all others too, and it lives on when the machine's programs are killed. */
export function createRelay(machine: Pick<Machine, 'inside'>): Relay {
  const [program, ...words] = [...machine.inside, process.execPath, PROGRAM];
  const child = spawn(program, words, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  const gone = once(child, 'exit');
  const known = new Map<string, Promise<string>>();
  /** Sockets are handed over one at a time, because the acknowledgement does not say which one was taken. */
  let before: Promise<unknown> = Promise.resolve();
  const open = async (host: string, port: number): Promise<string> => {
    const server = createServer();
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const own = (server.address() as AddressInfo).port;
    const taken = once(child, 'message');
    child.send({ host, port }, server);
    await taken;
    server.close();
    return `127.0.0.1:${own}`;
  };
  return {
    to: (host, port) => {
      const key = `${host}:${port}`;
      const opened = known.get(key) ?? before.then(() => open(host, port));
      before = opened;
      known.set(key, opened);
      return opened;
    },
    close: async () => {
      if (child.connected) child.disconnect();
      await gone;
    },
  };
}
