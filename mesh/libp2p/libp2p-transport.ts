// Implements the Transport over libp2p, with TCP, noise, yamux and gossipsub.

import { networkInterfaces } from 'node:os';
import type { Duplex } from 'node:stream';
import { TopicValidatorResult, type IncomingStreamData } from '@libp2p/interface';
import { z } from 'zod';
import { asSkeinError, assert, failed, SkeinError } from '../../runtime/index.ts';
import type { Clock, Logger, Random, Result } from '../../runtime/index.ts';
import { createDatagrams, type Datagrams } from '../datagram/datagrams.ts';
import { createDedicatedLinks } from '../dedicated/dedicated-links.ts';
import { putLaneOn } from '../dedicated/dedicated-socket.ts';
import { dialChannel } from '../dedicated/tls-channel.ts';
import { openUdpSocket } from '../datagram/udp-datagram-socket.ts';
import { createPeerSigner } from '../identity/ed25519-peer-signer.ts';
import type { Identity } from '../identity/identity.ts';
import { JOIN_PROTOCOL } from '../identity/join-transcript.ts';
import type { MembershipAuthority } from '../identity/membership-authority.ts';
import { createCloneDetector } from '../identity/clone-detection.ts';
import { HINT_TOPIC } from '../mesh-state.ts';
import { formatRelayHint } from '../links/relay-hint.ts';
import type { AuthorityKeys } from '../identity/token.ts';
import type { RemoteTransport } from '../federation/remote-transport.ts';
import type { PeerId, Transport, TransportHandlers } from '../transport.ts';
import { createConnectionGate, type ConnectionGate } from './connection-gate.ts';
import { createGatedRegistrar } from './gated-registrar.ts';
import { createRemoteZoneLinks, type RemoteZoneLinks } from './remote-zone-links.ts';
import { openHeaded, readHeaded } from './headed-stream.ts';
import { addressesToAnnounce } from '../links/own-addresses.ts';
import { fromMultiaddr, parseHostPort, toMultiaddr } from './multiaddrs.ts';
import { createJoinAcceptor } from './join-acceptor.ts';
import { createLinks, type Links } from './links.ts';
import type { MemberVerdict } from './member-handshake.ts';
import { createMemberNode, startNode, STREAMS_LIMIT, type MemberNode } from './node.ts';
import { libp2pKey } from './peer-ids.ts';
import { createSharedPort, type SharedPort } from './shared-port.ts';

const STREAM_PROTOCOL = '/skein/stream/1';

/** The gossipsub topics on which hints are accepted; messages on other topics are not even decoded. */
const TOPICS: readonly string[] = [HINT_TOPIC];

/** Gossipsub's names for the verdicts. */
const VERDICTS = {
  'pass on': TopicValidatorResult.Accept,
  drop: TopicValidatorResult.Ignore,
  refuse: TopicValidatorResult.Reject,
} as const;

export interface Libp2pTransportOptions {
  readonly identity: Identity;
  /** The `host:port` to listen on; port 0 takes any free port. `[::]` with a port includes IPv4. */
  readonly listen: string;
  /** The machine's addresses to announce for a wildcard, the preferred one first. Default: all of its interfaces. */
  readonly hosts?: () => readonly string[];
  /**
   * The `host:port` at which other peers reach this peer, if it differs from the listen address; empty if this peer
   * cannot be dialled.
   */
  readonly announce?: readonly string[];
  readonly cluster: string;
  /** The cluster's public keys. They are read for each handshake, since the authority may be replaced. */
  readonly authority: () => AuthorityKeys;
  /**
   * This peer's membership certificate. It is read for each handshake, so that a renewed certificate is used at once.
   */
  readonly certificate: () => Uint8Array;
  /**
   * Makes a pass, the short-lived certificate that this peer shows to other zones; see
   * mesh/federation/remote-transport.ts.
   */
  readonly pass?: () => Uint8Array | undefined;
  readonly membership: Pick<MembershipAuthority, 'redeem' | 'redeemTie' | 'standing'>;
  /**
   * When this process started, plus a random fraction, to distinguish two processes with one identity. Default: now.
   */
  readonly startedMs?: number;
  /** Called with the start time of another live process that has this identity. */
  readonly twin?: (startedMs: number) => void;
  /** Called on each handshake with the other peer's verdict on this peer's membership. */
  readonly onVerdict?: (verdict: MemberVerdict) => void;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

export interface Libp2pTransport extends Transport {
  /** The transport for peers of other zones, over the same port. */
  readonly guests: RemoteTransport;
  /** The libp2p node and the connection gate, for measurements; undefined until started. */
  readonly inside: () => Pick<Running, 'node' | 'gate'> | undefined;
}

interface Running {
  readonly node: MemberNode;
  readonly gate: ConnectionGate;
  readonly links: Links;
  readonly datagrams: Datagrams;
  readonly port: SharedPort;
}

const streamHeader = z.object({ protocol: z.string().max(256), header: z.unknown() });

export function createLibp2pTransport(options: Libp2pTransportOptions): Libp2pTransport {
  const self = options.identity.peer;
  let running: Running | undefined;
  let known: readonly string[] = options.announce ?? [];
  const remoteZones = createRemoteZoneLinks(options);

  return {
    self,
    start: async (handlers) => {
      assert(running === undefined, 'the transport is started twice');
      running = await startTransport(options, handlers, remoteZones);
    },
    stop: async () => {
      const was = running;
      running = undefined;
      was?.links.stop();
      was?.datagrams.stop();
      was?.port.stop();
      await was?.node.stop();
    },
    addresses: () => {
      // A stopped transport keeps its last addresses; otherwise it would look as if the peer had moved.
      if (running !== undefined) {
        const own = options.announce ?? listened(running.node, options.hosts?.());
        known = [...own, ...running.links.hints().map(formatRelayHint)];
      }
      return known;
    },
    connect: (peer, addresses) => running?.links.connect(peer, addresses),
    reach: (peer, addresses) => running?.links.reach(peer, addresses),
    disconnect: (peer) => running?.links.disconnect(peer),
    isLinked: (peer) => running?.links.isLinked(peer) ?? false,
    send: (to, lane, frame) => running?.links.send(to, lane, frame) ?? false,
    sendDatagram: (to, bytes) => running?.links.sendDatagram(to, bytes) ?? false,
    publish: (topic, data) => {
      running?.node.services.pubsub.publish(topic, data).catch((error: unknown) => {
        options.log.debug('hint not published', { topic, why: String(error) });
      });
    },
    open: async (to, protocol, header) => {
      const links = running?.links;
      return links === undefined ? notLinked(to) : await openStream(links, to, protocol, header);
    },
    links: () => running?.links.report() ?? [],
    guests: remoteZones,
    inside: () => running,
  };
}

async function startTransport(
  options: Libp2pTransportOptions,
  handlers: TransportHandlers,
  remoteZones: RemoteZoneLinks,
): Promise<Running> {
  const { clock, random, log, identity } = options;
  const gate = createConnectionGate(clock);
  const registrar = createGatedRegistrar(gate.isAdmitted, clock);
  const wanted = parseHostPort(options.listen);
  const listen = await toMultiaddr(wanted);
  // libp2p's IPv6 sockets accept no IPv4.
  const isDualStack = wanted.host === '::' && wanted.port !== 0;
  const ipv4 = isDualStack ? [await toMultiaddr({ ...wanted, host: '0.0.0.0' })] : [];
  const dedicated = createDedicatedLinks({ clock, log, dial: dialChannel, putOn: putLaneOn });
  const port = createSharedPort(gate, dedicated.find);
  const node = await createMemberNode({
    key: libp2pKey(identity.signing),
    listen: [...ipv4, listen],
    gater: gate.gater,
    registrar,
    topics: TOPICS,
    clock,
    port,
  });
  const datagrams = createDatagrams({ self: identity.peer, clock, random, log });
  const cloneDetector = createCloneDetector({
    self: identity.peer,
    signer: createPeerSigner(identity),
    startedMs: options.startedMs ?? clock.wallMs() + random.float(),
    twin: (startedMs) => options.twin?.(startedMs),
  });
  const links = createLinks({
    node,
    self: identity.peer,
    clock,
    random,
    log,
    gate,
    registrar,
    terms: (remote) => ({
      credentials: {
        cluster: options.cluster,
        authorityKey: options.authority().membershipKey,
        certificate: options.certificate(),
      },
      remote,
      wallMs: clock.wallMs(),
      standing: options.membership.standing,
      ...(options.onVerdict === undefined ? {} : { onVerdict: options.onVerdict }),
      datagram: datagrams.offer(),
      life: cloneDetector,
      express: true,
    }),
    life: cloneDetector,
    datagrams,
    express: dedicated,
    datagram: handlers.datagram,
    frame: handlers.frame,
    dialsOut: options.announce?.length === 0,
    streamProtocol: STREAM_PROTOCOL,
    link: handlers.link,
  });
  await links.start();
  const joins = createJoinAcceptor({
    self: identity.peer,
    clock,
    log,
    gate,
    authority: options.authority,
    certificate: options.certificate,
    startedMs: options.startedMs,
    redeem: options.membership.redeem,
    redeemTie: options.membership.redeemTie,
  });
  await remoteZones.attend(node, gate);
  await node.handle(JOIN_PROTOCOL, joins, { maxInboundStreams: 1 });
  await node.handle(
    STREAM_PROTOCOL,
    (data) => acceptStream(data, links, gate, handlers, clock, log),
    {
      maxInboundStreams: STREAMS_LIMIT,
      maxOutboundStreams: STREAMS_LIMIT,
    },
  );
  try {
    await startNode(node, options.listen);
  } catch (error) {
    links.stop();
    throw error;
  }
  const at = {
    host: fromMultiaddr(listen)!.host,
    port: fromMultiaddr(node.services.wire.listened()[0]!)!.port,
  };
  await datagrams.start((received) => openUdpSocket(at, received, log));
  const { pubsub } = node.services;
  for (const topic of TOPICS) {
    // Hints are handled in the validator, so that gossipsub neither forwards nor caches hints that this peer refuses.
    pubsub.topicValidators.set(
      topic,
      (from, message) => VERDICTS[handlers.published(from.toString(), topic, message.data)],
    );
    pubsub.subscribe(topic);
  }
  return { node, gate, links, datagrams, port };
}

/**
 * The addresses that other peers may dial. They are read from the sockets, because libp2p hides public addresses until
 * they are verified.
 */
function listened(node: MemberNode, hosts: readonly string[] | undefined): readonly string[] {
  const found = node.services.wire.listened().flatMap((address) => fromMultiaddr(address) ?? []);
  return addressesToAnnounce(
    found,
    hosts === undefined ? networkInterfaces() : { all: hosts.map((address) => ({ address })) },
  );
}

async function openStream(
  links: Links,
  to: PeerId,
  protocol: string,
  header: unknown,
): Promise<Result<Duplex>> {
  const connection = await links.obtain(to);
  if (connection === undefined) return notLinked(to);
  return await openHeaded(connection, STREAM_PROTOCOL, { protocol, header }, () =>
    links.recordActivity(to),
  );
}

function acceptStream(
  { connection, stream }: IncomingStreamData,
  links: Links,
  gate: ConnectionGate,
  handlers: TransportHandlers,
  clock: Clock,
  log: Logger,
): void {
  const from = connection.remotePeer.toString();
  if (!gate.isAdmitted(connection)) {
    stream.abort(new SkeinError('unauthorized', 'not admitted'));
    return;
  }
  readHeaded(stream, streamHeader, clock, () => links.recordActivity(from)).then(
    ({ header: { protocol, header }, stream: bytes }) =>
      handlers.stream(from, protocol, header, bytes),
    (error: unknown) => {
      log.debug('stream refused', { from, why: String(error) });
      stream.abort(asSkeinError(error));
    },
  );
}

function notLinked(to: PeerId): Result<never> {
  return failed(new SkeinError('unavailable', `no link to peer ${to} right now`, { peer: to }));
}
