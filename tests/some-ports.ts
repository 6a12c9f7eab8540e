// Ports of loopback for whoever listens at a known place, stops, and must find that place free again.

import { createServer } from 'node:net';
import { freePorts } from '../cli/demo/ports.ts';

/** Below what kernels hand out for outgoing connections (Linux: 32,768 on), or one of those may sit there meanwhile. */
const RANGE = { first: 20_000, last: 32_000 } as const;
/** Tests run in several processes: each has a block of its own. */
const BLOCK_PORTS = 400;

/** Whether this process now listens there, and so nobody else can until it ends. */
const hold = (port: number): Promise<boolean> =>
  new Promise((done) => {
    const server = createServer().unref();
    server.once('error', () => done(false));
    server.listen({ host: '127.0.0.1', port, exclusive: true }, () => done(true));
  });

/** The first port of a block is what holds it. */
async function takeBlock(): Promise<number> {
  for (let first = RANGE.first; first + BLOCK_PORTS <= RANGE.last; first += BLOCK_PORTS) {
    if (await hold(first)) return first + 1;
  }
  throw new Error(`all ports from ${RANGE.first} to ${RANGE.last} are taken: too many tests run`);
}

let taking: Promise<number> | undefined;
let next = 0;

/** In a row, free now, and given to nobody else before the block has gone round. */
export async function somePorts(count: number): Promise<readonly number[]> {
  const first = await (taking ??= takeBlock());
  if (next < first || next + count > first + BLOCK_PORTS - 1) next = first;
  const from = next;
  next += count;
  const ports = await freePorts(from, count);
  next = Math.max(next, ports.at(-1)! + 1);
  return ports;
}
