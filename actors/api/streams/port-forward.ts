// Shared code of both port-forwarding protocols: parses the ports and joins a pod's connection to a client's stream.

import type { Duplex } from 'node:stream';
import type { Result } from '../../../runtime/index.ts';
import { badRequest } from '../status.ts';

/** Connects to a port of the pod. */
export type PortDialer = (port: number) => Promise<Result<Duplex>>;

/** The most ports in one request over WebSocket channels. */
const PORTS_LIMIT = 64;

const LARGEST_PORT = 65_535;

/** Parses a port; undefined when it is invalid. */
export function portNumber(text: string): number | undefined {
  const port = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  return port >= 1 && port <= LARGEST_PORT ? port : undefined;
}

/** The ports in the query. Throws 400. */
export function forwardedPorts(query: URLSearchParams): readonly number[] {
  const texts = query.getAll('ports').flatMap((text) => text.split(','));
  if (texts.length > PORTS_LIMIT) {
    throw badRequest(
      `query parameter "ports" has ${texts.length} ports; ${PORTS_LIMIT} are allowed`,
    );
  }
  return texts.map((text) => {
    const port = portNumber(text.trim());
    if (port !== undefined) return port;
    throw badRequest(
      `query parameter "ports" holds ${JSON.stringify(text.slice(0, 32))}: ` +
        `a port is a number from 1 to ${LARGEST_PORT}`,
    );
  });
}

/** The message to the client when a connection failed or broke. */
export const forwardingError = (port: number, why: string): string =>
  `error forwarding port ${port}: ${why}`;

/**
 * Connects both streams: an end is passed on, and a reset breaks the other side. Resolves once both are closed.
 */
export async function joinConnection(stream: Duplex, connection: Duplex): Promise<void> {
  stream.pipe(connection);
  connection.pipe(stream);
  connection.on('error', () => stream.destroy());
  stream.on('error', () => connection.destroy());
  const gone = (one: Duplex, other: Duplex): Promise<void> =>
    new Promise((resolve) => {
      const cut = (): void => {
        // One side broke before everything was transferred, so the other is closed as well.
        if (!one.readableEnded || !one.writableFinished) other.destroy();
        resolve();
      };
      if (one.closed) cut();
      else one.once('close', cut);
    });
  await Promise.all([gone(stream, connection), gone(connection, stream)]);
}
