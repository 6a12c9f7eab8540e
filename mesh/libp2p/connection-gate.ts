// The connection gate: limits what a connection may cost before it is admitted, and decides which are admitted.
//
//   TCP accepted --> noise proves the id --> certificates shown, or a token redeemed
//      |  counted, bytes and time limited until admitted          |
//      +--> over a limit or the deadline: aborted                 +--> admitted, or closed
//
// libp2p's connection gater sees only peer ids, but admission needs an exchange of messages. So the gater accepts
// unknown ids, within the limits of this file. Gossipsub and identify must not see them, and learn of a connection only
// when both sides have admitted each other: see gated-registrar.ts.

import type { Connection, ConnectionGater, MultiaddrConnection } from '@libp2p/interface';
import { SkeinError, type Clock, type Timer } from '../../runtime/index.ts';

/**
 * The most connections that may wait for admission at once. At the limit, a new connection evicts the longest-waiting
 * connection of the address that has the most. An honest peer is admitted in tens of milliseconds, long before it could
 * be evicted.
 */
const UNADMITTED_LIMIT = 256;

/**
 * The most unadmitted connections from one address, which many peers may share behind a NAT. Further connections are
 * refused unread.
 */
const UNADMITTED_PER_HOST_LIMIT = 64;

/**
 * The most bytes that an unadmitted connection may send: Noise, two handshakes and a certificate request fit easily.
 */
const UNADMITTED_LIMIT_BYTES = 64 * 1024;

/** The time from accepting a connection to its admission. */
const ADMISSION_TIMEOUT_MS = 5_000;

/** The admission timeout for joins, which wait until a Raft majority has stored the use of the token. */
const JOIN_TIMEOUT_MS = 20_000;

/** How long a refused connection stays open so that the refusal can arrive; then its slot is freed. */
const REFUSAL_TIMEOUT_MS = 1_000;

/** One of the slots for connections that wait for admission. */
export interface Slot {
  readonly leave: () => void;
}

export interface ConnectionGate {
  readonly gater: ConnectionGater;
  /**
   * Gives a slot to a connection that bypasses libp2p, within the same limits. Undefined if no slot is free. `abort` is
   * called when the connection must close.
   */
  readonly enter: (
    from: { readonly host: string; readonly port: number },
    abort: (error: Error) => void,
  ) => Slot | undefined;
  /** Removes the limits from this connection. */
  readonly admit: (connection: Connection) => void;
  /** Removes the limits from the connection of a peer of another zone, which is not a member. */
  readonly receive: (connection: Connection) => void;
  readonly isAdmitted: (connection: Connection) => boolean;
  /** Gives a connection that redeems a token more time. */
  readonly extend: (connection: Connection) => void;
  /** Call this after a refusal was sent over the connection. */
  readonly dismiss: (connection: Connection) => void;
  readonly forget: (connection: Connection) => void;
  /** The number of connections that wait for admission. */
  readonly waiting: () => number;
  /** The number of connections refused or aborted so far. */
  readonly refused: () => number;
}

interface Waiting {
  readonly host: string;
  bytes: number;
  deadline: Timer;
  /** True while the connection redeems a join token; it cannot be evicted meanwhile. */
  isJoining: boolean;
  isAdmitted: boolean;
  readonly abort: (error: Error) => void;
}

export function createConnectionGate(clock: Clock): ConnectionGate {
  // Inbound connections by remote address; host and port are unique among open connections.
  const waiting = new Map<string, Waiting>();
  const admitted = new Set<string>();
  let refused = 0;

  const end = (key: string): void => {
    waiting.get(key)?.deadline.cancel();
    waiting.delete(key);
  };

  const expire = (key: string, afterMs: number): Timer =>
    clock.setTimer(afterMs, () => {
      const entry = waiting.get(key);
      if (entry === undefined) return;
      refused += 1;
      waiting.delete(key);
      entry.abort(new SkeinError('unauthorized', `not admitted within ${afterMs} ms`));
    });

  /** The waiting connections by host, the longest waiting first. */
  const grouped = (): ReadonlyMap<string, readonly string[]> => {
    const byHost = new Map<string, string[]>();
    for (const [key, { host }] of waiting) {
      byHost.getOrInsert(host, []).push(key);
    }
    return byHost;
  };

  const freeSlot = (byHost: ReadonlyMap<string, readonly string[]>): boolean => {
    const most = [...byHost.values()].sort((a, b) => b.length - a.length);
    for (const keys of most) {
      const oldest = keys.find((key) => !waiting.get(key)!.isJoining);
      if (oldest === undefined) continue;
      const { abort } = waiting.get(oldest)!;
      refused += 1;
      end(oldest);
      abort(new SkeinError('overloaded', 'too many connections wait to be admitted'));
      return true;
    }
    return false;
  };

  /** Undefined if there is no free slot. */
  const wait = (key: string, host: string, abort: (error: Error) => void): Waiting | undefined => {
    const byHost = grouped();
    const isFull = waiting.size >= UNADMITTED_LIMIT;
    const hasMany = (byHost.get(host)?.length ?? 0) >= UNADMITTED_PER_HOST_LIMIT;
    if (hasMany || (isFull && !freeSlot(byHost))) {
      refused += 1;
      return undefined;
    }
    const entry: Waiting = {
      host,
      bytes: 0,
      isJoining: false,
      isAdmitted: false,
      deadline: expire(key, ADMISSION_TIMEOUT_MS),
      abort,
    };
    waiting.set(key, entry);
    return entry;
  };

  const denyInboundConnection = (maConn: MultiaddrConnection): boolean => {
    const key = maConn.remoteAddr.toString();
    const entry = wait(key, key.split('/')[2] ?? '', (error) => maConn.abort(error));
    if (entry === undefined) return true;
    countBytes(maConn, entry, () => {
      refused += 1;
      end(key);
    });
    return false;
  };

  const keyOf = (connection: Connection): string =>
    connection.remoteAddr.toString().replace(/\/p2p\/[^/]+$/, '');

  const within = (connection: Connection, limitMs: number, isJoining: boolean): void => {
    const key = keyOf(connection);
    const entry = waiting.get(key);
    if (entry === undefined) return;
    entry.isJoining = isJoining;
    entry.deadline.cancel();
    entry.deadline = expire(key, limitMs);
  };

  const lift = (connection: Connection): void => {
    if (connection.direction !== 'inbound') return;
    const key = keyOf(connection);
    const entry = waiting.get(key);
    if (entry !== undefined) entry.isAdmitted = true;
    end(key);
  };

  return {
    // Private addresses are usual here, but libp2p refuses to dial them by default.
    gater: { denyInboundConnection, denyDialMultiaddr: () => false },
    enter: ({ host, port }, abort) => {
      const key = `${host} ${port}`;
      const entry = wait(key, host, abort);
      return entry && { leave: () => (waiting.get(key) === entry ? end(key) : undefined) };
    },
    admit: (connection) => {
      admitted.add(connection.id);
      lift(connection);
    },
    receive: lift,
    isAdmitted: (connection) => admitted.has(connection.id),
    extend: (connection) => {
      within(connection, JOIN_TIMEOUT_MS, true);
    },
    dismiss: (connection) => {
      within(connection, REFUSAL_TIMEOUT_MS, false);
    },
    forget: (connection) => {
      admitted.delete(connection.id);
      if (connection.direction === 'inbound') end(keyOf(connection));
    },
    waiting: () => waiting.size,
    refused: () => refused,
  };
}

/** Closes the connection when it sends too much before it is admitted. */
function countBytes(maConn: MultiaddrConnection, entry: Waiting, tooMuch: () => void): void {
  const source = maConn.source;
  maConn.source = (async function* () {
    for await (const chunk of source) {
      if (!entry.isAdmitted) {
        entry.bytes += chunk.byteLength;
        if (entry.bytes > UNADMITTED_LIMIT_BYTES) {
          tooMuch();
          const error = new SkeinError(
            'too-large',
            `more than ${UNADMITTED_LIMIT_BYTES} bytes before it was admitted`,
          );
          maConn.abort(error);
          throw error;
        }
      }
      yield chunk;
    }
  })();
}
