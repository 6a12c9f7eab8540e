// Port forwarding over SPDY: the client opens an error stream and a data stream for each connection.

import type { Duplex } from 'node:stream';
import { asSkeinError, failed, type Clock, type Timer } from '../../../runtime/index.ts';
import { forwardingError, joinConnection, portNumber, type PortDialer } from './port-forward.ts';
import type { SpdyHeaders } from '../../objects/spdy/spdy-headers.ts';
import { serveSpdy } from '../../objects/spdy/spdy-connection.ts';

/** The second stream of a connection must follow the first within this time. */
const PAIR_TIMEOUT_MS = 30_000;

/** The longest id of a connection. */
const ID_LENGTH_LIMIT = 64;

/** The streams of one connection that exist so far. */
interface Pair {
  readonly port: number;
  readonly streams: Map<string, Duplex>;
  readonly late: Timer;
}

/** Runs until the client disconnects. Resolves with the reason when the session broke. */
export async function forwardPortsSpdy(
  connection: Duplex,
  dial: PortDialer,
  clock: Clock,
): Promise<string | undefined> {
  const pairs = new Map<string, Pair>();

  const pairOf = (id: string, port: number): Pair =>
    pairs.getOrInsertComputed(id, () => {
      const streams = new Map<string, Duplex>();
      const late = clock.setTimer(PAIR_TIMEOUT_MS, () => {
        pairs.delete(id);
        for (const stream of streams.values()) stream.destroy();
      });
      return { port, streams, late };
    });
  const take = (headers: SpdyHeaders, stream: Duplex): void => {
    const type = headers.get('streamtype') ?? '';
    const id = headers.get('requestid') ?? '';
    const port = portNumber(headers.get('port') ?? '');
    const isKnown = (type === 'error' || type === 'data') && id !== '';
    if (!isKnown || id.length > ID_LENGTH_LIMIT || port === undefined) {
      stream.destroy();
      return;
    }
    const pair = pairOf(id, port);
    if (pair.streams.has(type) || pair.port !== port) {
      stream.destroy();
      return;
    }
    pair.streams.set(type, stream);
    if (pair.streams.size < 2) return;
    pair.late.cancel();
    pairs.delete(id);
    void forward(port, pair.streams.get('data')!, pair.streams.get('error')!, dial);
  };

  const why = await serveSpdy(connection, clock, take).closed;
  for (const { late } of pairs.values()) late.cancel();
  return why;
}

async function forward(
  port: number,
  data: Duplex,
  errors: Duplex,
  dial: PortDialer,
): Promise<void> {
  // The client sends nothing on the error stream.
  errors.resume();
  const dialled = await dial(port).catch((error: unknown) => failed(asSkeinError(error)));
  if (!dialled.ok) {
    errors.end(forwardingError(port, dialled.error.message));
    data.resume();
    data.end();
    return;
  }
  if (data.destroyed) {
    dialled.value.destroy();
    errors.end();
    return;
  }
  await joinConnection(data, dialled.value);
  // kubectl exits at any text on an error stream, so a broken connection only resets its data stream. If the pod is
  // gone, the next connection reports that.
  errors.end();
}
