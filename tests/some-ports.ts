// Loopback ports for tests that listen on a fixed port, stop, and need that port to be free again.

import { createServer } from 'node:net';
import { freePorts } from '../cli/machines/demo/ports.ts';

/** Below the ephemeral port range (from 32,768 on Linux), so that no outgoing connection takes a port meanwhile. */
const RANGE = { first: 20_000, last: 32_000 } as const;
/** Tests run in several processes: each has a block of its own. */
const BLOCK_PORTS = 400;

/** Tries to listen on the port, which reserves it until this process exits. */
const hold = (port: number): Promise<boolean> =>
  new Promise((done) => {
    const server = createServer().unref();
    server.once('error', () => done(false));
    server.listen({ host: '127.0.0.1', port, exclusive: true }, () => done(true));
  });

/** A process reserves a block by listening on its first port. */
async function takeBlock(): Promise<number> {
  for (let first = RANGE.first; first + BLOCK_PORTS <= RANGE.last; first += BLOCK_PORTS) {
    if (await hold(first)) return first + 1;
  }
  throw new Error(`all ports from ${RANGE.first} to ${RANGE.last} are taken: too many tests run`);
}

let taking: Promise<number> | undefined;
let next = 0;

/** Consecutive ports that are free now, and are not handed out again until the block wraps around. */
export async function somePorts(count: number): Promise<readonly number[]> {
  const first = await (taking ??= takeBlock());
  if (next < first || next + count > first + BLOCK_PORTS - 1) next = first;
  const from = next;
  next += count;
  const ports = await freePorts(from, count);
  next = Math.max(next, ports.at(-1)! + 1);
  return ports;
}
