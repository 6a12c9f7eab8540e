// Hides connections from gossipsub and identify until their peers are admitted.
//
// Gossipsub learns of peers in two ways: a topology callback after identify, and an incoming stream. Here the
// first is never registered with libp2p but called by the transport for admitted links; the second is answered
// with a reset on a connection that is not admitted. So no unadmitted connection can become a pubsub peer,
// whatever it sends. (A gater cannot do this: it must let unknown ids in, for they come to join.)

import type { GossipSubComponents } from '@chainsafe/libp2p-gossipsub';
import type { Connection, PeerId, StreamHandler, Topology } from '@libp2p/interface';
import type { Uint8ArrayList } from 'uint8arraylist';
import { SkeinError, wait, type Clock } from '../../runtime/index.ts';
import { createTokenBucket, type Rate, type TokenBucket } from '../token-bucket.ts';

/**
 * The byte rate at which gossipsub and identify read from one connection; the sender is held back beyond it. Gossipsub
 * remembers every message for minutes, even refused messages. This limit bounds that memory to some tens of MB for the
 * worst peer. The hints of a whole cluster, tens a second, need a few KB/s.
 */
const SERVICE_BYTES: Rate = { burst: 256 * 1024, perSecond: 16 * 1024 };

/** libp2p does not export this type. */
export type Registrar = GossipSubComponents['registrar'];

export interface GatedRegistrar {
  /** Wraps the node's registrar; services get the wrapped one. */
  readonly wrap: (registrar: Registrar) => Registrar;
  /** Call this when both sides have admitted each other, so that the services see the connection. */
  readonly connected: (peer: PeerId, connection: Connection) => void;
  readonly disconnected: (peer: PeerId) => void;
}

export function createGatedRegistrar(
  isAdmitted: (connection: Connection) => boolean,
  clock: Clock,
): GatedRegistrar {
  // One topology for each protocol of a service; gossipsub registers one for each of its versions.
  const topologies = new Map<string, Topology>();

  // Stored by connection, so that a new stream does not get a new budget.
  const allowances = new WeakMap<Connection, TokenBucket>();

  const guarded =
    (handler: StreamHandler): StreamHandler =>
    async (data) => {
      const { connection, stream } = data;
      if (!isAdmitted(connection)) {
        stream.abort(new SkeinError('unauthorized', 'not admitted'));
        return;
      }
      const allowance = allowances.getOrInsertComputed(connection, () =>
        createTokenBucket(SERVICE_BYTES),
      );
      stream.source = paced(stream.source, allowance, clock);
      await handler(data);
    };

  return {
    wrap: (registrar) => ({
      getProtocols: () => registrar.getProtocols(),
      getHandler: (protocol) => registrar.getHandler(protocol),
      getTopologies: (protocol) => registrar.getTopologies(protocol),
      handle: (protocol, handler, options) => registrar.handle(protocol, guarded(handler), options),
      unhandle: (protocols, options) => registrar.unhandle(protocols, options),
      register: (protocol, topology) => {
        topologies.set(protocol, topology);
        return Promise.resolve(protocol);
      },
      unregister: (id) => {
        topologies.delete(id);
      },
    }),
    connected: (peer, connection) => {
      // All versions of gossipsub share one topology object, which is notified once and negotiates the version itself.
      for (const topology of new Set(topologies.values())) topology.onConnect?.(peer, connection);
    },
    disconnected: (peer) => {
      for (const topology of new Set(topologies.values())) topology.onDisconnect?.(peer);
    },
  };
}

/** Passes the chunks on, no faster than the budget allows. */
async function* paced(
  source: AsyncIterable<Uint8ArrayList>,
  allowance: TokenBucket,
  clock: Clock,
): AsyncGenerator<Uint8ArrayList> {
  for await (const chunk of source) {
    yield chunk;
    const waitMs = allowance.owe(chunk.byteLength, clock.monotonicMs());
    if (waitMs > 0) await wait(clock, waitMs);
  }
}
