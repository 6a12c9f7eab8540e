// Presents a stream through a relay as the raw connection that libp2p encrypts, in place of a socket.

import type { Logger, MultiaddrConnection } from '@libp2p/interface';
import { multiaddr, type Multiaddr } from '@multiformats/multiaddr';
import type { Uint8ArrayList } from 'uint8arraylist';
import type { PeerId } from '../transport.ts';
import type { Bytes, GreetedStream } from './greeted-stream.ts';

/** The target's address on the dialling side; only the target peer is accepted at this address. */
export const dialledThrough = (relay: PeerId, target: PeerId): Multiaddr =>
  multiaddr(`/p2p/${relay}/p2p-circuit/p2p/${target}`);

/**
 * The dialler's address on the accepting side. The Noise handshake authenticates the dialler; the number distinguishes
 * connections over one relay.
 */
export const cameThrough = (relay: PeerId, number: number): Multiaddr =>
  multiaddr(`/p2p/${relay}/p2p-circuit/memory/${number}`);

/** The relay in a relayed connection's address; undefined for a direct address. */
export function relayOf(address: Multiaddr): PeerId | undefined {
  return /^\/p2p\/([^/]+)\/p2p-circuit(\/|$)/.exec(address.toString())?.[1];
}

/**
 * Nobody else may use `stream` after this; its greeting must have been read. The connection counts as closed when both
 * directions have ended.
 */
export function overStream(
  stream: GreetedStream,
  remoteAddr: Multiaddr,
  log: Logger,
): MultiaddrConnection {
  let openDirections = 2;
  const close = (): void => {
    raw.timeline.close ??= Date.now();
  };
  const endOne = (): void => {
    openDirections -= 1;
    if (openDirections === 0) close();
  };
  const read = async function* (): AsyncGenerator<Uint8Array | Uint8ArrayList> {
    try {
      yield* stream.source();
    } finally {
      endOne();
    }
  };
  const raw: MultiaddrConnection = {
    remoteAddr,
    log,
    timeline: { open: Date.now() },
    source: read(),
    sink: async (source) => {
      try {
        await stream.sink(source as Bytes);
      } finally {
        endOne();
      }
    },
    close: () => {
      stream.abort(new Error('closed'));
      close();
      return Promise.resolve();
    },
    abort: (error) => {
      stream.abort(error);
      close();
    },
  };
  return raw;
}
