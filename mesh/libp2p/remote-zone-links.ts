// Federation links to peers of other zones, over the same port and libp2p node as links to members.
//
//   dialler --pass--> acceptor --pass--> dialler     both verified with the keys that the charter names
//           <==== streams of the federation services, opened by either side ====>

import type { Connection, IncomingStreamData, Stream } from '@libp2p/interface';
import { z } from 'zod';
import {
  abortWithin,
  asSkeinError,
  failed,
  hasReason,
  ok,
  reasonField,
  SkeinError,
} from '../../runtime/index.ts';
import type { Clock, Logger, Result } from '../../runtime/index.ts';
import { verifyEd25519 } from '../identity/ed25519-signer.ts';
import { verifyRemotePeer } from '../federation/remote-verification.ts';
import type {
  RemoteHandlers,
  RemoteLink,
  RemoteTransport,
  ObservedAddress,
} from '../federation/remote-transport.ts';
import type { ConnectionGate } from './connection-gate.ts';
import { firstOpen, within } from './dial-race.ts';
import { createFramedStream } from './framed-stream.ts';
import { openHeaded, readHeaded } from './headed-stream.ts';
import { fromMultiaddr, parseHostPort, toMultiaddr } from './multiaddrs.ts';
import { admitMuxerOf } from './muxer-guard.ts';
import { STREAMS_LIMIT, type MemberNode } from './node.ts';
import { createRelay, type Relay, type RelayProtocols } from './relay.ts';
import { cameThrough, relayOf } from './relayed-connection.ts';

const HELLO_PROTOCOL = '/skein/guest/1';
const SERVICE_PROTOCOL = '/skein/tie/1';

/** The timeout for a dial, and again for the handshake. */
const DIAL_TIMEOUT_MS = 5_000;

/** The relay protocols between zones; the target is named by its zone. */
const RELAY_PROTOCOLS: RelayProtocols = ['/skein/tie-relay/1', '/skein/tie-relayed/1'];

const hello = z.union([
  // `zone` is the zone that the dialler is trying to reach.
  z.object({ pass: z.instanceof(Uint8Array), zone: z.string().max(63).optional() }),
  z.object({ refused: z.string().max(1024), reason: z.string().max(64).optional() }),
]);
const request = z.object({ service: z.string().max(64), header: z.unknown() });

export interface RemoteZoneLinksOptions {
  /**
   * Makes a pass, this peer's certificate for other zones; undefined while the peer does not hold its zone's signing
   * keys.
   */
  readonly pass?: () => Uint8Array | undefined;
  readonly clock: Clock;
  readonly log: Logger;
}

export interface RemoteZoneLinks extends RemoteTransport {
  /** Lets the node accept peers of other zones. Call it before the node starts. */
  readonly attend: (node: MemberNode, gate: ConnectionGate) => Promise<void>;
}

function sourceOf({ remoteAddr }: Connection): ObservedAddress | undefined {
  const source = relayOf(remoteAddr) === undefined ? fromMultiaddr(remoteAddr) : undefined;
  // A socket that listens on `::` shows IPv4 clients as mapped addresses.
  return source && { host: source.host.replace(/^::ffff:(?=\d+\.)/, '') };
}

export function createRemoteZoneLinks({
  pass,
  clock,
  log,
}: RemoteZoneLinksOptions): RemoteZoneLinks {
  const links = new Map<string, { readonly link: RemoteLink; readonly connection: Connection }>();
  const stopping = new AbortController();
  let dialled = 0;
  let handlers: RemoteHandlers | undefined;
  let house:
    | { readonly node: MemberNode; readonly gate: ConnectionGate; readonly relay: Relay }
    | undefined;

  const directTo = (zone: string): Connection | undefined =>
    [...links.values()].find(({ link }) => link.zone === zone && !link.isRelayed)?.connection;

  /** This peer's certificate for other zones. Throws if this peer cannot sign a certificate. */
  const ownPass = (): Uint8Array => {
    const made = pass?.();
    if (made !== undefined) return made;
    throw new SkeinError(
      'unavailable',
      'this peer does not hold the keys of its zone: try a voter',
    );
  };

  /**
   * Returns the zone of the remote peer's certificate. Throws if the certificate belongs to no other zone of the
   * charter.
   */
  const authenticate = (shown: Uint8Array, connection: Connection): string => {
    const zones = handlers?.zones() ?? [];
    const peer = connection.remotePeer.toString();
    const verified = verifyRemotePeer(
      shown,
      { peer, zones, wallMs: clock.wallMs() },
      verifyEd25519,
    );
    if (!verified.ok) throw verified.error;
    return verified.value.name;
  };

  const begin = (
    connection: Connection,
    zone: string,
    stream: Stream,
    remote: ObservedAddress | undefined,
  ): RemoteLink => {
    house?.gate.receive(connection);
    admitMuxerOf(stream);
    const link: RemoteLink = {
      peer: connection.remotePeer.toString(),
      zone,
      isRelayed: relayOf(connection.remoteAddr) !== undefined,
      remote,
      open: (service, header) =>
        openHeaded(connection, SERVICE_PROTOCOL, { service, header }, () => undefined),
      close: () => connection.abort(new SkeinError('stopped', 'the federation link is closed')),
    };
    links.set(connection.id, { link, connection });
    handlers?.up(link);
    return link;
  };

  const greet = async (
    connection: Connection,
    zone: string | undefined,
    remote?: ObservedAddress,
  ): Promise<RemoteLink> => {
    const signal = abortWithin(stopping.signal, DIAL_TIMEOUT_MS);
    try {
      const stream = await connection.newStream(HELLO_PROTOCOL, { signal });
      const framed = createFramedStream(stream);
      signal.addEventListener('abort', () => framed.abort(new Error('handshake took too long')));
      framed.write({ pass: ownPass(), ...(zone !== undefined && { zone }) });
      const greeting = await framed.read(hello);
      framed.end();
      if ('refused' in greeting)
        throw new SkeinError('unauthorized', greeting.refused, reasonField(greeting.reason));
      const found = authenticate(greeting.pass, connection);
      if (found === (zone ?? found)) return begin(connection, found, stream, remote);
      throw new SkeinError('unauthorized', `the peer belongs to ${found}, not to ${zone}`);
    } catch (error) {
      connection.abort(asSkeinError(error));
      throw error;
    }
  };

  const onHello = async ({ connection, stream }: IncomingStreamData): Promise<void> => {
    const framed = createFramedStream(stream);
    try {
      const greeting = await framed.read(hello);
      if ('refused' in greeting)
        throw new SkeinError('corrupt', 'expected a greeting, got a refusal');
      const zone = authenticate(greeting.pass, connection);
      // The dialler meant another zone, whose address may be outdated or shared. Accepting would replace the working
      // link to the dialler with a link that is about to be closed.
      if (handlers?.zones().some(({ name }) => name === greeting.zone) === true) {
        throw new SkeinError('unauthorized', `this peer is not in zone ${greeting.zone}`);
      }
      framed.write({ pass: ownPass() });
      framed.end();
      begin(connection, zone, stream, sourceOf(connection));
    } catch (error) {
      const { message, details } = asSkeinError(error);
      log.debug('refused a peer of another zone', {
        peer: connection.remotePeer.toString(),
        why: message,
      });
      // The gate closes the connection when the refusal has had time to arrive.
      framed.write({ refused: message.slice(0, 1024), ...reasonField(details['reason']) });
      framed.end();
      house?.gate.dismiss(connection);
    }
  };

  const onStream = async ({ connection, stream }: IncomingStreamData): Promise<void> => {
    const link = links.get(connection.id)?.link;
    if (link === undefined || handlers === undefined) {
      throw new SkeinError('unauthorized', 'federation streams are only for peers of other zones');
    }
    const { header: asked, stream: bytes } = await readHeaded(
      stream,
      request,
      clock,
      () => undefined,
    );
    handlers.stream(link, asked.service, asked.header, bytes);
  };

  const handle =
    (act: (data: IncomingStreamData) => Promise<void>) =>
    (data: IncomingStreamData): void => {
      act(data).catch((error: unknown) => {
        const peer = data.connection.remotePeer.toString();
        log.debug('refused a stream from a peer of another zone', { peer, why: String(error) });
        data.stream.abort(asSkeinError(error));
      });
    };

  return {
    attend: async (node, gate) => {
      const relay = createRelay({
        node,
        log,
        protocols: RELAY_PROTOCOLS,
        direct: directTo,
        isDirect: ({ id }) => links.get(id)?.link.isRelayed === false,
        addressOf: (via) => cameThrough(via, (dialled += 1)),
      });
      await relay.start();
      house = { node, gate, relay };
      await node.handle(HELLO_PROTOCOL, handle(onHello), { maxInboundStreams: 1 });
      await node.handle(SERVICE_PROTOCOL, handle(onStream), {
        maxInboundStreams: STREAMS_LIMIT,
        maxOutboundStreams: STREAMS_LIMIT,
      });
      node.addEventListener('connection:close', ({ detail: connection }) => {
        const link = links.get(connection.id)?.link;
        links.delete(connection.id);
        if (link !== undefined) handlers?.down(link);
      });
    },
    start: (given) => {
      handlers = given;
    },
    dial: async (zone, addresses): Promise<Result<RemoteLink>> => {
      const node = house?.node;
      if (node === undefined) return failed(new SkeinError('unavailable', 'this peer is starting'));
      const errors: (readonly [address: string, SkeinError])[] = [];
      const won = await firstOpen<string, RemoteLink>({
        ways: addresses,
        clock,
        signal: stopping.signal,
        attempt: async (address, signal) => {
          const remote = parseHostPort(address);
          const where = await toMultiaddr(remote);
          const connection = await within(clock, signal, DIAL_TIMEOUT_MS, (own) =>
            node.services.wire.dial(where, own, () => undefined),
          );
          return await greet(connection, zone, remote);
        },
        failed: (address, error) => errors.push([address, asSkeinError(error)]),
        late: (link) => link.close(),
      });
      if (won !== undefined) return ok(won.opened);
      const why = errors.map(([address, { message }]) => `${address}: ${message}`);
      const isStranger = errors.some(([, error]) => hasReason(error, 'not-a-member'));
      const sentence = `no peer of ${zone === undefined ? 'another zone' : `zone ${zone}`} is reachable: ${why.join('; ')}`;
      return failed(
        new SkeinError('unavailable', sentence, {
          ...(zone !== undefined && { zone }),
          ...(isStranger && { reason: 'not-a-member' }),
        }),
      );
    },
    dialThrough: async ({ peer, zone: via }, zone) => {
      const direct = [...links.values()].find(({ link }) => link.peer === peer)?.connection;
      if (house === undefined || direct === undefined) {
        return failed(new SkeinError('unavailable', `there is no link to ${via}`));
      }
      const { relay } = house;
      try {
        const signal = abortWithin(stopping.signal, DIAL_TIMEOUT_MS);
        return ok(await greet(await relay.dial(direct, zone, signal), zone));
      } catch (error) {
        return failed(asSkeinError(error));
      }
    },
    stop: () => {
      stopping.abort(new SkeinError('stopped', 'this peer is stopping'));
      handlers = undefined;
      for (const { link } of links.values()) link.close();
    },
  };
}
