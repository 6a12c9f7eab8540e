// Manages the datagram sessions of all links: each side's key material, and the dispatch of arriving datagrams.

import type { Clock, Logger, Random } from '../../runtime/index.ts';
import type { PeerId } from '../transport.ts';
import { SECRET_BYTES, deriveLinkKeys } from './datagram-cipher.ts';
import { createDatagramSession, type DatagramSession } from './datagram-session.ts';
import type { DatagramSocket, Received } from './datagram-socket.ts';
import { sessionIdOf, sessionIdText } from './sealed-datagram.ts';

/** The most links with datagram sessions at once; further links work without datagrams. */
const SESSIONS_LIMIT = 4_096;

/** The datagram parameters that each side sends in the handshake of a link. */
export interface DatagramOffer {
  /** The UDP port; 0 if the peer has no UDP socket, or has not opened it yet. */
  readonly port: number;
  /** SECRET_BYTES long, new with each offer. */
  readonly secret: Uint8Array;
}

/** Counts of received datagrams; they only ever grow. */
export interface DatagramCounters {
  genuine: number;
  /** Datagrams of no known session, dropped before anything was decrypted. */
  unknown: number;
  replayed: number;
  forged: number;
}

export interface DatagramLink {
  readonly peer: PeerId;
  readonly own: DatagramOffer;
  readonly other: DatagramOffer;
  /** The other side's IP address, as the link knows it. */
  readonly host: string;
  readonly received: (bytes: Uint8Array) => void;
}

export interface Datagrams {
  readonly offer: () => DatagramOffer;
  /** Starts datagrams for a new link, until the link ends. Undefined at the limit. */
  readonly open: (link: DatagramLink) => DatagramSession | undefined;
  readonly counters: Readonly<DatagramCounters>;
  /** Starts with the socket that `open` returns; without a socket, datagrams are disabled. */
  readonly start: (
    open: (received: Received) => Promise<DatagramSocket | undefined>,
  ) => Promise<void>;
  readonly stop: () => void;
}

export interface DatagramsOptions {
  readonly self: PeerId;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

export function createDatagrams(options: DatagramsOptions): Datagrams {
  const { self, clock, random, log } = options;
  const sessions = new Map<string, DatagramSession>();
  const counters: DatagramCounters = { genuine: 0, unknown: 0, replayed: 0, forged: 0 };
  let socket: DatagramSocket | undefined;

  const received: Received = (bytes, from) => {
    const id = sessionIdOf(bytes);
    const session = id === undefined ? undefined : sessions.get(id);
    if (session === undefined) counters.unknown += 1;
    else counters[session.receive(bytes, from)] += 1;
  };

  return {
    counters,
    offer: () => ({ port: socket?.port ?? 0, secret: random.bytes(SECRET_BYTES) }),
    open: ({ peer, own, other, host, received: deliver }) => {
      if (sessions.size >= SESSIONS_LIMIT) {
        log.warn('too many datagram sessions; this link gets none', {
          peer,
          limit: SESSIONS_LIMIT,
        });
        return undefined;
      }
      const keys = deriveLinkKeys(
        { peer: self, secret: own.secret },
        { peer, secret: other.secret },
      );
      const id = sessionIdText(keys.in.sessionId);
      const session = createDatagramSession({
        keys,
        endpoint: other.port === 0 ? undefined : { host, port: other.port },
        clock,
        random,
        send: (bytes, to) => socket?.send(bytes, to),
        received: deliver,
      });
      const close = (): void => {
        session.close();
        sessions.delete(id);
      };
      sessions.set(id, session);
      return { ...session, close };
    },
    start: async (open) => {
      socket = await open(received);
    },
    stop: () => {
      socket?.close();
      socket = undefined;
    },
  };
}
