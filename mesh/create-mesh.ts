// Composes the mesh of one peer over a transport and plugs it into the actor system.

import type { Duplex } from 'node:stream';
import { SkeinError } from '../runtime/index.ts';
import type { ActorSystem, Carried, Clock, Logger } from '../runtime/index.ts';
import type { AddressBook, AddressBookEntry } from './links/address-book.ts';
import { createAddressBookWriter } from './links/address-book-writer.ts';
import { ENVELOPE_V2 } from './messages/envelope.ts';
import { createHintBudget } from './facts/hint-budget.ts';
import { createGossipGate } from './gossip-gate.ts';
import { decodeGossip, decodeHint, originOf } from './gossip-message.ts';
import { limitLines } from './log-rate-limit.ts';
import type { FindMember } from './links/found-member.ts';
import { withAnnouncedAddresses } from './links/known-addresses.ts';
import type { JoinGrant } from './identity/membership-authority.ts';
import { meshActor } from './mesh-actor.ts';
import { HINT_TOPIC, type MeshCounters, type MeshMessage } from './mesh-state.ts';
import { createMeshView } from './mesh-view.ts';
import type { Mesh, NodeFacts } from './mesh.ts';
import { createRemoteRouter } from './messages/remote-router.ts';
import type { RemoteRouter, RouterCounters } from './messages/remote-router.ts';
import type { PeerSigner } from './identity/peer-signer.ts';
import { LAN, type MeshTiming } from './timing.ts';
import type { PeerId, Transport, TransportHandlers } from './transport.ts';

/** The most messages that wait for the mesh actor while the transport starts. */
const EARLY_LIMIT = 10_000;

export interface MeshOptions {
  readonly transport: Transport;
  /** Must sign as the transport's `self`. */
  readonly signer: PeerSigner;
  /** Its `peer` must be the transport's `self`. */
  readonly system: ActorSystem;
  readonly clock: Clock;
  readonly log: Logger;
  readonly addressBook: AddressBook;
  /** Peers to dial first besides those in the address book, from the grant of a join. */
  readonly peers?: JoinGrant['peers'];
  /** Looks up the member at a user-supplied address. Used while this peer has no links. */
  readonly findMember?: FindMember | undefined;
  /**
   * Called with other addresses at which this peer's identity has announced itself: a previous run, or another process
   * with its key.
   */
  readonly selfElsewhere?: ((addresses: readonly string[]) => void) | undefined;
  /** The facts that this peer publishes from the start. */
  readonly facts?: NodeFacts;
  /** Whether the Raft log has revoked this peer's membership. Default: never. */
  readonly isRevoked?: (peer: PeerId) => boolean;
  /**
   * Subscribes to membership revocations, as this peer applies them from the Raft log. Returns a function that
   * unsubscribes.
   */
  readonly onRevoked?: (revoked: (peer: PeerId) => void) => () => void;
  /** The actor protocols that use another lane than `control`. Default: none. */
  readonly protocols?: readonly Carried[];
  /** The default is LAN. */
  readonly timing?: MeshTiming;
}

/** The mesh, with its counters. */
export interface CountingMesh extends Mesh {
  readonly counters: () => RouterCounters & MeshCounters;
}

type StreamHandler = (from: PeerId, header: unknown, stream: Duplex) => void;

/** Starts the transport. Rejects like `Transport.start` and `AddressBook.load`. */
export async function createMesh(options: MeshOptions): Promise<CountingMesh> {
  const { transport, system, log } = options;
  if (system.peer !== transport.self) {
    throw new SkeinError(
      'invalid',
      `the actor system belongs to ${system.peer} and the transport to ${transport.self}: both must be the same peer`,
    );
  }
  const isRevoked = options.isRevoked ?? (() => false);
  const view = createMeshView((error) =>
    log.error('a membership listener failed', { why: String(error) }),
  );
  const router = createRemoteRouter(transport, system, view, log, options.protocols ?? []);
  const counters: MeshCounters = {
    malformed: 0,
    excess: 0,
    gossipSent: 0,
    gossipBytesSent: 0,
    refutations: 0,
    factsRefused: 0,
    factsBytesSent: 0,
    hintsSent: 0,
    hintsIgnored: 0,
  };
  const hints = createHintBudget();
  const addressBook = createAddressBookWriter(options.addressBook, options.clock, log);
  const streams = new Map<string, StreamHandler>();
  const bookEntries = merged(await options.addressBook.load(), options.peers ?? [], transport.self);

  // Links may open while the transport still starts; their messages wait here for the actor.
  const early: MeshMessage[] = [];
  let toActor = (message: MeshMessage): void => {
    if (early.length < EARLY_LIMIT) early.push(message);
  };
  const acceptsHint = (origin: string): boolean => {
    // Publishers divide the hint budget by the same member count, except that this count omits suspected members.
    const isAccepted = hints.receive(origin, options.clock.monotonicMs(), view.outlook().alive);
    if (!isAccepted) counters.hintsIgnored += 1;
    return isAccepted;
  };
  const tell = (message: MeshMessage): void => toActor(message);
  await transport.start(createHandlers({ tell, acceptsHint, router, streams, counters, options }));
  const actor = system.spawn('mesh', meshActor, {
    transport,
    signer: options.signer,
    timing: options.timing ?? LAN,
    view,
    book: addressBook,
    bookEntries,
    facts: options.facts ?? {},
    isRevoked,
    counters,
    hints,
    findMember: options.findMember,
    selfElsewhere: options.selfElsewhere,
  });
  toActor = actor.tell;
  early.forEach(actor.tell);
  const forget = options.onRevoked?.((peer) => actor.tell({ type: 'revoked', peer }));
  system.connect(router.resolver);

  return {
    self: transport.self,
    members: view.members,
    member: view.member,
    memberNamed: view.memberNamed,
    onMember: view.onMember,
    outlook: view.outlook,
    onOutlook: view.onOutlook,
    setFacts: (facts) => actor.tell({ type: 'set-facts', facts }),
    setLastFacts: (facts) =>
      new Promise((onSent) => actor.tell({ type: 'last-facts', facts, told: onSent })),
    resolver: router.resolver,
    openStream: transport.open,
    links: transport.links,
    handleStream: (protocol, handler) => {
      if (streams.has(protocol)) {
        throw new SkeinError('already-exists', `streams of ${protocol} have a handler already`);
      }
      streams.set(protocol, handler);
      return () => streams.delete(protocol);
    },
    leave: () => new Promise((left) => actor.tell({ type: 'leave', left })),
    stop: async () => {
      forget?.();
      await addressBook.close();
      await transport.stop();
    },
    counters: () => ({
      ...router.counters,
      ...counters,
    }),
  };
}

interface HandlerDependencies {
  readonly tell: (message: MeshMessage) => void;
  /** Counts a hint from this origin; false when it exceeds the budget. */
  readonly acceptsHint: (origin: string) => boolean;
  readonly router: RemoteRouter;
  readonly streams: ReadonlyMap<string, StreamHandler>;
  readonly counters: MeshCounters;
  readonly options: Pick<MeshOptions, 'clock' | 'log'>;
}

function createHandlers(deps: HandlerDependencies): TransportHandlers {
  const { tell, acceptsHint, router, streams, counters } = deps;
  const { clock, log } = deps.options;
  const gate = createGossipGate();
  const sayMalformed = limitLines(log.warn, clock);
  /** A frame in a newer format is ignored; a malformed frame in the current format closes the link. */
  const malformed = (from: PeerId, error: SkeinError): void => {
    counters.malformed += 1;
    const fields = { from, code: error.code, error: error.message };
    if (error.code !== 'corrupt') return log.debug('frame not understood', fields);
    sayMalformed('malformed frame', fields);
    tell({ type: 'cut', peer: from });
  };
  const admits = (from: PeerId, bytes: number): boolean => {
    const isAdmitted = gate.admitsMessage(from, bytes, clock.monotonicMs());
    if (!isAdmitted) counters.excess += 1;
    return isAdmitted;
  };
  return {
    frame: (from, lane, frame) => {
      if (frame[0] === ENVELOPE_V2) {
        const fault = router.incoming(from, frame);
        if (fault !== undefined) malformed(from, fault);
        return;
      }
      if (!admits(from, frame.length)) return;
      const message = decodeGossip(frame);
      if (!message.ok) malformed(from, message.error);
      else if (lane === 'control')
        tell({ type: 'gossip', from, message: message.value, isDatagram: false });
    },
    datagram: (from, bytes) => {
      if (!admits(from, bytes.length)) return;
      const message = decodeGossip(bytes);
      if (message.ok) tell({ type: 'gossip', from, message: message.value, isDatagram: true });
      else counters.malformed += 1;
    },
    published: (from, topic, data) => {
      if (topic !== HINT_TOPIC) return 'refuse';
      if (!gate.admitsHint(from, clock.monotonicMs())) {
        counters.excess += 1;
        return 'drop';
      }
      const hint = decodeHint(data);
      if (hint.ok) {
        if (!acceptsHint(originOf(hint.value))) return 'drop';
        tell({ type: 'hint', from, hint: hint.value });
        return 'pass on';
      }
      malformed(from, hint.error);
      return hint.error.code === 'corrupt' ? 'refuse' : 'drop';
    },
    link: (peer, change, address) => {
      if (change === 'lost') router.linkLost(peer);
      if (change !== 'up') gate.linkDown(peer, clock.monotonicMs());
      tell({ type: 'link', peer, change, address });
    },
    stream: (from, protocol, header, stream) => {
      const handler = streams.get(protocol);
      if (handler !== undefined) handler(from, header, stream);
      else
        stream.destroy(
          new SkeinError('unsupported', `this peer has no handler for streams of ${protocol}`),
        );
    },
  };
}

function merged(
  addressBook: readonly AddressBookEntry[],
  peers: JoinGrant['peers'],
  self: PeerId,
): readonly AddressBookEntry[] {
  const entries = new Map(addressBook.map((entry) => [entry.peer, entry]));
  for (const { peer, addresses } of peers) {
    const known = entries.get(peer);
    const all = [...new Set([...addresses, ...(known?.addresses ?? [])])];
    entries.set(peer, withAnnouncedAddresses(known, peer, all, 0));
  }
  entries.delete(self);
  return [...entries.values()];
}
