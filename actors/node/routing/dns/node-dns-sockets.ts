// Implements the DNS sockets over the machine's network.

import { createSocket, type Socket as DatagramSocket } from 'node:dgram';
import { connect, createServer, isIPv6, type Socket } from 'node:net';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import { parseResolver } from '../../../objects/routing/dns-settings.ts';
import { socketErrorCode } from '../tcp-proxy-listener.ts';
import type { DnsQueryHandler, DnsSockets } from './dns-sockets.ts';
import { createFairSlots } from './fair-slots.ts';

const PORT = 53;
/** Limits for TCP: query size, concurrent queries, connections shared among all clients, and idle time. */
const QUESTION_LIMIT = 4_096;
const PENDING_LIMIT = 16;
const STREAMS_LIMIT = 256;
const IDLE_TIMEOUT_MS = 10_000;
/** How long one server has to answer. */
const EXCHANGE_TIMEOUT_MS = 4_000;

export function createNodeDnsSockets(port = PORT, exchangeMs = EXCHANGE_TIMEOUT_MS): DnsSockets {
  return {
    listen: async (address, handle) => {
      const datagrams = await openDatagrams(address, port, handle);
      if (!datagrams.ok) return datagrams;
      const streams = await openStreams(address, port, handle);
      if (!streams.ok) {
        datagrams.value.close();
        return streams;
      }
      const close = (): void => {
        datagrams.value.close();
        streams.value.close();
      };
      return ok({ close });
    },
    exchange: (server, query, isDatagram, isReply) => {
      const { host, port: serverPort = port } = parseResolver(server);
      const exchange = isDatagram ? exchangeDatagrams : exchangeStream;
      return exchange(host, serverPort, query, exchangeMs, isReply);
    },
  };
}

const refused = (at: string, error: NodeJS.ErrnoException): Result<never> =>
  failed(new SkeinError(socketErrorCode(error), `cannot serve DNS at ${at}: ${error.message}`));

function openDatagrams(
  address: string,
  port: number,
  handle: DnsQueryHandler,
): Promise<Result<DatagramSocket>> {
  return new Promise((resolve) => {
    const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
    let isBound = false;
    socket.on('error', (error) => {
      if (!isBound) socket.close();
      resolve(refused(`${address}:${port}, UDP`, error));
    });
    socket.on('message', (query, client) => {
      if (query.length > QUESTION_LIMIT) return;
      handle(query, true, client.address).then(
        (reply) => {
          // If the socket is closed or the client is gone, the client will ask again.
          if (reply !== undefined) trySend(socket, reply, client.port, client.address);
        },
        () => undefined,
      );
    });
    socket.bind({ address, port, exclusive: true }, () => {
      isBound = true;
      resolve(ok(socket));
    });
  });
}

function trySend(socket: DatagramSocket, reply: Buffer, port: number, address: string): void {
  try {
    socket.send(reply, port, address, () => undefined);
  } catch {
    // Sending on a closed socket throws.
  }
}

function openStreams(
  address: string,
  port: number,
  handle: DnsQueryHandler,
): Promise<Result<{ readonly close: () => void }>> {
  return new Promise((resolve) => {
    const slots = createFairSlots(STREAMS_LIMIT);
    const server = createServer((socket) => {
      const leave = slots.take(socket.remoteAddress ?? '');
      socket.on('error', () => socket.destroy());
      if (leave === undefined) {
        socket.destroy();
        return;
      }
      socket.on('close', leave);
      socket.setTimeout(IDLE_TIMEOUT_MS, () => socket.destroy());
      serve(socket, handle).then(
        () => socket.end(),
        () => socket.destroy(),
      );
    });
    server.on('error', (error) => resolve(refused(`${address}:${port}, TCP`, error)));
    server.listen({ host: address, port, exclusive: true }, () => resolve(ok(server)));
  });
}

/**
 * Answers queries out of order, so that none waits for the previous one. Ends when the connection does, or when a query
 * is too long.
 */
async function serve(socket: Socket, handle: DnsQueryHandler): Promise<void> {
  const pending = new Set<Promise<void>>();
  const client = socket.remoteAddress ?? '';
  const answerOne = async (query: Buffer): Promise<void> => {
    const reply = await handle(query, false, client);
    if (reply !== undefined) await write(socket, framed(reply));
  };
  let held = Buffer.alloc(0);
  for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
    held = Buffer.concat([held, chunk as Buffer]);
    for (let next = firstOf(held); next !== undefined; next = firstOf(held)) {
      held = held.subarray(2 + next.length);
      // If the client is gone, its connection is closed, which ends the loop.
      const one = answerOne(next).catch(() => undefined);
      pending.add(one);
      void one.then(() => pending.delete(one));
      if (pending.size >= PENDING_LIMIT) await Promise.race(pending);
    }
    if (held.length >= 2 && held.readUInt16BE(0) > QUESTION_LIMIT) break;
  }
  await Promise.all(pending);
}

const write = (socket: Socket, bytes: Buffer): Promise<void> =>
  new Promise((resolve, reject) => {
    socket.write(bytes, (error) => (error ? reject(error) : resolve()));
  });

/** Over TCP each message is preceded by its length. */
function framed(message: Buffer): Buffer {
  const length = Buffer.alloc(2);
  length.writeUInt16BE(message.length, 0);
  return Buffer.concat([length, message]);
}

function firstOf(held: Buffer): Buffer | undefined {
  const length = held.length < 2 ? Infinity : held.readUInt16BE(0);
  return held.length < 2 + length ? undefined : held.subarray(2, 2 + length);
}

type IsReply = (reply: Buffer) => boolean;

/** Uses a new socket for each query, so that the source port is as hard to guess as the id. */
function exchangeDatagrams(
  server: string,
  port: number,
  query: Buffer,
  limitMs: number,
  isReply: IsReply,
): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket(isIPv6(server) ? 'udp6' : 'udp4');
    const settle = (reply?: Buffer): void => {
      clearTimeout(timer);
      socket.removeAllListeners('message');
      resolve(reply);
      try {
        socket.close();
      } catch {
        // The socket failed before it was open.
      }
    };
    const timer = setTimeout(settle, limitMs);
    socket.on('error', () => settle());
    socket.on('message', (reply) => {
      if (isReply(reply)) settle(reply);
    });
    // A connected socket receives only this server's packets, and fails at once if nothing listens there. The
    // `connect` callback would also be called with errors, such as a missing route, so events are used instead.
    socket.on('connect', () =>
      socket.send(query, (error) => {
        if (error !== null) settle();
      }),
    );
    socket.connect(port, server);
  });
}

function exchangeStream(
  server: string,
  port: number,
  query: Buffer,
  limitMs: number,
  isReply: IsReply,
): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host: server, port, noDelay: true });
    let held = Buffer.alloc(0);
    const settle = (reply?: Buffer): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(reply);
    };
    const timer = setTimeout(settle, limitMs);
    socket.on('error', () => settle());
    socket.on('close', () => settle());
    socket.on('data', (chunk: Buffer) => {
      held = Buffer.concat([held, chunk]);
      const reply = firstOf(held);
      if (reply !== undefined) settle(isReply(reply) ? reply : undefined);
    });
    socket.write(framed(query));
  });
}
