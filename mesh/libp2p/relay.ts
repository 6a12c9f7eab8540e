// Relayed links: members that cannot dial each other connect through a third member, which sees only encrypted bytes.
//
//   dialler                     relay                        target
//     | ---- for target --------> |                             |
//     |                           | ---- from dialler --------> |     only over direct links to admitted members
//     |                           | <--- ready ---------------- |
//     | <--- ready -------------- |                             |
//     | <===== noise, yamux, the handshake of any link =======> |     carried as bytes, in fair portions

import { setMaxListeners } from 'node:events';
import type { Connection, IncomingStreamData } from '@libp2p/interface';
import type { Multiaddr } from '@multiformats/multiaddr';
import { z } from 'zod';
import { abortWithin, asSkeinError, SkeinError, type Logger } from '../../runtime/index.ts';
import type { PeerId } from '../transport.ts';
import { carryBytes } from './fair-relaying.ts';
import { createGreetedStream, type GreetedStream } from './greeted-stream.ts';
import type { MemberNode } from './node.ts';
import { cameThrough, overStream } from './relayed-connection.ts';

/** The protocol from the dialler to the relay, and the protocol from the relay to the target. */
export type RelayProtocols = readonly [string, string];

/** The relay protocols between members of one zone; the target is named by its peer id. */
export const RELAY_PROTOCOLS: RelayProtocols = ['/skein/relay/1', '/skein/relayed/1'];

/** The most connections that this peer relays for one member, which needs one for each peer that it cannot dial. */
const RELAYED_PER_PEER_LIMIT = 1_024;

/** The most relayed connections in all. */
const RELAYED_LIMIT = 8_192;

/** The most characters in a relay's reason. */
const REFUSAL_LIMIT = 512;

/** The time limit for each step of a relayed dial, and for encryption. */
const RELAY_TIMEOUT_MS = 5_000;

const OUTBOUND = { maxOutboundStreams: RELAYED_PER_PEER_LIMIT };
const LOG_PART = 'skein:relay';
/** For operations that only a deadline limits. */
const neverAborted = new AbortController().signal;
setMaxListeners(0, neverAborted);

const request = z.object({ for: z.string().max(128) });
const announcement = z.object({ from: z.string().max(128) });
const answer = z.union([
  z.object({ ready: z.literal(true) }),
  z.object({ refused: z.string().max(REFUSAL_LIMIT) }),
]);

export interface RelayOptions {
  readonly node: MemberNode;
  readonly log: Logger;
  readonly protocols: RelayProtocols;
  /** The connection of a usable direct link to the target that a dialler requests. */
  readonly direct: (target: string) => Connection | undefined;
  /** Whether a connection is a direct link, over which relay requests and relayed connections are accepted. */
  readonly isDirect: (connection: Connection) => boolean;
  /** The address of the other end on the dialling side. */
  readonly addressOf: (relay: PeerId, target: string) => Multiaddr;
}

export interface Relay {
  readonly start: () => Promise<void>;
  /**
   * Dials `target` through the peer at the other end of `connection`. Rejects with unavailable and the relay's reason.
   */
  readonly dial: (
    connection: Connection,
    target: string,
    signal: AbortSignal,
  ) => Promise<Connection>;
  /** The number of connections that this peer relays. */
  readonly carried: () => number;
}

export function createRelay(options: RelayOptions): Relay {
  const { node, log, direct, isDirect } = options;
  const [toRelay, toTarget] = options.protocols;
  const { wire } = node.services;
  const carriedFor = new Map<PeerId, number>();
  let carried = 0;
  let numbered = 0;

  const count = (peers: readonly PeerId[], by: 1 | -1): void => {
    carried += by;
    for (const peer of peers) carriedFor.set(peer, (carriedFor.get(peer) ?? 0) + by);
    for (const peer of peers) if (carriedFor.get(peer) === 0) carriedFor.delete(peer);
  };

  /** Throws the reason when this peer refuses to relay. */
  const check = (from: PeerId, target: PeerId): Connection => {
    const onward = direct(target);
    if (onward === undefined || target === from)
      throw new SkeinError('unavailable', 'the relay has no direct link to the target');
    const isFull =
      carried >= RELAYED_LIMIT ||
      [from, target].some((peer) => (carriedFor.get(peer) ?? 0) >= RELAYED_PER_PEER_LIMIT);
    if (isFull) throw new SkeinError('overloaded', 'the relay has reached its connection limit');
    return onward;
  };

  const carry = async ({ connection, stream }: IncomingStreamData): Promise<void> => {
    const from = connection.remotePeer.toString();
    if (!isDirect(connection)) throw notDirect();
    const signal = abortWithin(neverAborted, RELAY_TIMEOUT_MS);
    const asked = createGreetedStream(stream, signal);
    const { for: target } = await asked.read(request);
    const onward = await openOnward(from, target, signal).catch(asSkeinError);
    if (onward instanceof SkeinError) {
      asked.write({ refused: onward.message.slice(0, REFUSAL_LIMIT) });
      await asked.sink([]);
      return;
    }
    asked.write({ ready: true });
    count([from, target], 1);
    log.debug('relaying', { from, to: target });
    try {
      await carryBytes(asked, onward);
    } finally {
      count([from, target], -1);
    }
  };

  /** Rejects with the reason why this peer refuses to relay, or why the target refuses. */
  const openOnward = async (
    from: PeerId,
    target: PeerId,
    signal: AbortSignal,
  ): Promise<GreetedStream> => {
    const found = check(from, target);
    const stream = await found.newStream(toTarget, { signal, ...OUTBOUND });
    const onward = createGreetedStream(stream, signal);
    try {
      onward.write({ from });
      const response = await onward.read(answer);
      if ('refused' in response) throw new SkeinError('unavailable', response.refused);
      return onward;
    } catch (error) {
      onward.abort(asSkeinError(error));
      throw error;
    }
  };

  const takeIn = async ({ connection, stream }: IncomingStreamData): Promise<void> => {
    const relay = connection.remotePeer.toString();
    if (!isDirect(connection)) throw notDirect();
    const signal = abortWithin(neverAborted, RELAY_TIMEOUT_MS);
    const greeting = createGreetedStream(stream, signal);
    // The dialler named in the message is not trusted: the Noise handshake authenticates the dialler.
    await greeting.read(announcement);
    greeting.write({ ready: true });
    numbered += 1;
    const raw = overStream(greeting, cameThrough(relay, numbered), wire.logger(LOG_PART));
    try {
      await wire.upgradeInbound(raw, signal);
    } catch (error) {
      raw.abort(asSkeinError(error));
      throw error;
    }
  };

  const handle =
    (act: (data: IncomingStreamData) => Promise<void>) =>
    (data: IncomingStreamData): void => {
      act(data).catch((error: unknown) => {
        log.debug('relayed connection aborted', { why: String(error) });
        data.stream.abort(asSkeinError(error));
      });
    };

  return {
    start: async () => {
      const limits = {
        maxInboundStreams: RELAYED_PER_PEER_LIMIT,
        maxOutboundStreams: RELAYED_PER_PEER_LIMIT,
      };
      await node.handle(toRelay, handle(carry), limits);
      await node.handle(toTarget, handle(takeIn), limits);
    },
    dial: async (connection, target, signal) => {
      const stream = await connection.newStream(toRelay, { signal, ...OUTBOUND });
      const greeting = createGreetedStream(stream, signal);
      try {
        greeting.write({ for: target });
        const response = await greeting.read(answer);
        if ('refused' in response) throw new SkeinError('unavailable', response.refused);
        const remote = options.addressOf(connection.remotePeer.toString(), target);
        const raw = overStream(greeting, remote, wire.logger(LOG_PART));
        return await wire.upgradeOutbound(raw, signal);
      } catch (error) {
        greeting.abort(asSkeinError(error));
        throw error;
      }
    },
    carried: () => carried,
  };
}

const notDirect = (): SkeinError =>
  new SkeinError('unauthorized', 'a relay works only over the direct link of a member');
