// All links to other members: opened on demand, admitted by a handshake, with three lanes each that close together.

import type { Socket } from 'node:net';
import type { Connection, IncomingStreamData } from '@libp2p/interface';
import { asSkeinError, SkeinError } from '../../runtime/index.ts';
import type { Clock, Logger, Random } from '../../runtime/index.ts';
import type { CloneDetector } from '../identity/clone-detection.ts';
import type { Datagrams } from '../datagram/datagrams.ts';
import type { DedicatedLinks } from '../dedicated/dedicated-links.ts';
import { DIAL_REASON } from '../links/dial-reason.ts';
import { createRelayHints, parseRelayHint } from '../links/relay-hint.ts';
import type { Lane as LaneName, LinkChange, LinkReport, PeerId } from '../transport.ts';
import type { ConnectionGate } from './connection-gate.ts';
import { createDialQueue } from './dial-queue.ts';
import { triesText } from './dial-reasons.ts';
import { createFramedStream } from './framed-stream.ts';
import type { GatedRegistrar } from './gated-registrar.ts';
import { createSearch, laneProtocol } from './link-search.ts';
import { createLinkSet } from './link-set.ts';
import { decideHello } from './link-table.ts';
import { createWantedLink, givesWay, LANES } from './link.ts';
import type { Link, LinkPath, WantedLink } from './link.ts';
import { MEMBER_PROTOCOL, welcome } from './member-handshake.ts';
import type { Greeting, HandshakeTerms } from './member-handshake.ts';
import { rememberOnlyMembers } from './member-peer-store.ts';
import type { MemberNode } from './node.ts';
import { redialPauseMs, upgradePauseMs } from './redial.ts';
import { createRelay, RELAY_PROTOCOLS } from './relay.ts';
import { dialledThrough, relayOf } from './relayed-connection.ts';
import { createWaitingFrames } from './waiting-frames.ts';

export { laneProtocol };

/** Two peers that learn of each other would both dial, so the peer with the larger id waits this long first. */
const COURTESY_MS = 1_000;

export interface LinksOptions {
  readonly node: MemberNode;
  readonly self: PeerId;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly gate: ConnectionGate;
  readonly registrar: GatedRegistrar;
  readonly terms: (remote: PeerId) => HandshakeTerms;
  readonly life: CloneDetector;
  /** Whether this peer announces no address, so that it can dial but cannot be dialled. */
  readonly dialsOut: boolean;
  /** The protocol of byte streams; a link that carries a byte stream counts as in use. */
  readonly streamProtocol: string;
  readonly datagrams: Datagrams;
  readonly express: DedicatedLinks<Socket>;
  readonly datagram: (from: PeerId, bytes: Uint8Array) => void;
  readonly frame: (from: PeerId, lane: LaneName, frame: Uint8Array) => void;
  readonly link: (peer: PeerId, change: LinkChange, address?: string) => void;
}

export interface Links {
  readonly connect: (peer: PeerId, addresses: readonly string[]) => void;
  readonly reach: (peer: PeerId, addresses: readonly string[]) => void;
  readonly disconnect: (peer: PeerId) => void;
  readonly isLinked: (peer: PeerId) => boolean;
  readonly send: (to: PeerId, lane: LaneName, frame: Uint8Array) => boolean;
  readonly sendDatagram: (to: PeerId, bytes: Uint8Array) => boolean;
  readonly report: () => readonly LinkReport[];
  /** The connection under a link, which is opened now if possible; undefined when the peer cannot be reached. */
  readonly obtain: (peer: PeerId) => Promise<Connection | undefined>;
  /** The relays to announce, when it seems that nobody can dial this peer. */
  readonly hints: () => readonly PeerId[];
  /** Call this when a byte stream over the link makes progress: the other side is alive. */
  readonly recordActivity: (peer: PeerId) => void;
  readonly start: () => Promise<void>;
  readonly stop: () => void;
}

export function createLinks(options: LinksOptions): Links {
  const { node, self, clock, random, log } = options;
  const wantedLinks = new Map<PeerId, WantedLink>();
  const waiting = createWaitingFrames();
  const line = createDialQueue<PeerId>(clock, () => set.all().length > 0);
  const hints = createRelayHints();
  /** Whether any inbound link so far was direct, and whether any was relayed. */
  let wasDialled = false;
  let wasRelayed = false;
  const isHidden = (): boolean => options.dialsOut || (wasRelayed && !wasDialled);
  let isStopped = false;

  const isBetter = (peer: PeerId, wanted: WantedLink, path: Pick<LinkPath, 'via'>): boolean =>
    wantedLinks.get(peer) === wanted && !isStopped && set.isBetter(peer, path);

  const onUp = (link: Link): void => {
    const { peer, connection } = link;
    if (link.via !== undefined) wasRelayed = true;
    else if (connection.direction === 'inbound') wasDialled = true;
    const wanted = wantedLinks.get(peer);
    if (wanted !== undefined && link.via === undefined) {
      wanted.failures = 0;
      wanted.tries = [];
    }
    options.link(peer, 'up', link.address);
    const frames = waiting.take(peer, clock.monotonicMs());
    for (const { lane, frame } of frames) link.lanes.get(lane)!.send(frame);
    for (const waiter of wanted?.waiters.splice(0) ?? []) waiter(connection);
    if (wanted !== undefined && link.via !== undefined) plan(peer, upgradePauseMs(1, random));
  };

  const noteDown = ({ peer }: Link): void => {
    const wanted = wantedLinks.get(peer);
    if (wanted !== undefined) wanted.downSinceMs = clock.monotonicMs();
  };

  const set = createLinkSet({
    ...options,
    isKept: (peer) => wantedLinks.get(peer)?.isKept ?? false,
    isUse: (protocol) => protocol === options.streamProtocol || RELAY_PROTOCOLS.includes(protocol),
    up: onUp,
    down: (link) => {
      noteDown(link);
      options.link(link.peer, 'lost');
    },
    ended: (link) => {
      noteDown(link);
      options.link(link.peer, 'ended');
    },
    vacant: (peer) => plan(peer, 0),
  });

  const direct = (peer: PeerId): Connection | undefined => {
    const link = set.present(peer);
    return link?.via === undefined ? link?.connection : undefined;
  };
  const neighbours = (): readonly PeerId[] =>
    set.all().flatMap(({ peer, via }) => (via === undefined ? [peer] : []));

  const relay = createRelay({
    node,
    log,
    protocols: RELAY_PROTOCOLS,
    direct,
    isDirect: (connection) => direct(connection.remotePeer.toString()) === connection,
    addressOf: dialledThrough,
  });

  const search = createSearch({
    ...options,
    relay,
    isBetter,
    neighbours,
    direct: async (peer) => {
      if (set.present(peer) === undefined) await obtain(peer);
      return direct(peer);
    },
    begin: set.begin,
    addLane: set.addLane,
    giveUp: (peer, connection, error) => {
      const link = set.over(peer, connection);
      if (link !== undefined) set.drop(link, error);
      else connection.abort(error);
    },
  });

  /** Schedules the next dial, as long as a link, or a better link, is needed. */
  const plan = (peer: PeerId, pauseMs: number): void => {
    const wanted = wantedLinks.get(peer);
    if (wanted === undefined || wanted.isDialling || isStopped) return;
    wanted.timer?.cancel();
    wanted.timer = clock.setTimer(pauseMs, () => {
      wanted.timer = undefined;
      const isNeeded =
        wanted.isKept ||
        waiting.has(peer) ||
        wanted.waiters.length > 0 ||
        set.present(peer) !== undefined;
      if (!isNeeded || !isBetter(peer, wanted, DIRECT)) return;
      wanted.isDialling = true;
      wanted.isChanged = false;
      const find = async (answered: () => void): Promise<void> => {
        if (isBetter(peer, wanted, DIRECT)) await search.find(peer, wanted, answered);
      };
      // An on-demand peer, for which a message is waiting, is dialled at once. Only dials for permanent links are
      // queued.
      (wanted.isKept ? line.stand(peer, find) : find(() => undefined)).then(
        () => onSearched(peer, wanted),
        (error: unknown) => {
          log.error('the search for a path to a peer failed', { peer, why: String(error) });
          onSearched(peer, wanted);
        },
      );
    });
  };

  const onSearched = (peer: PeerId, wanted: WantedLink): void => {
    wanted.isDialling = false;
    if (!isBetter(peer, wanted, DIRECT)) return;
    if (wanted.isChanged) {
      plan(peer, 0);
      return;
    }
    wanted.failures += 1;
    if (set.present(peer) !== undefined) {
      plan(peer, upgradePauseMs(wanted.failures, random));
      return;
    }
    const pauseMs = redialPauseMs(wanted.failures, random);
    wanted.notBeforeMs = clock.monotonicMs() + pauseMs;
    waiting.take(peer, Infinity);
    for (const waiter of wanted.waiters.splice(0)) waiter(undefined);
    if (wanted.isKept) plan(peer, pauseMs);
  };

  const obtain = (peer: PeerId): Promise<Connection | undefined> => {
    const link = set.present(peer);
    if (link !== undefined) {
      link.usedMs = clock.monotonicMs();
      return Promise.resolve(link.connection);
    }
    const wanted = wantedLinks.get(peer);
    const isPossible =
      wanted !== undefined && !wanted.isKept && mayDial(wanted, clock.monotonicMs());
    if (!isPossible || wanted.waiters.length >= WAITERS_LIMIT) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      wanted.waiters.push(resolve);
      plan(peer, 0);
    });
  };

  const want = (peer: PeerId, addresses: readonly string[], isKept: boolean): void => {
    if (peer === self) return;
    const known = wantedLinks.get(peer);
    const wanted = known ?? createWantedLink(clock.monotonicMs());
    const isNew = known === undefined || known.addresses.join() !== addresses.join();
    const isChanged = isNew || known.isKept !== isKept;
    wanted.addresses = addresses;
    wanted.isKept = isKept;
    if (isNew) {
      wanted.isChanged = true;
      wanted.notBeforeMs = 0;
      const still = new Set(addresses);
      wanted.tries = wanted.tries.filter(({ address }) => still.has(address));
    }
    wantedLinks.set(peer, wanted);
    // A peer without any link must dial first, because the other peers do not know of it yet. After the other peer
    // announces new addresses, it is dialled at once, regardless of the back-off.
    const isFirst = known !== undefined || set.all().length === 0 || self < peer;
    if (isChanged) plan(peer, isFirst ? 0 : COURTESY_MS);
  };

  const onHello = async ({ connection, stream }: IncomingStreamData): Promise<void> => {
    const peer = connection.remotePeer.toString();
    const path = { connection, via: relayOf(connection.remoteAddr), address: undefined };
    const framed = createFramedStream(stream);
    const terms = options.terms(peer);
    const accept = ({ datagram: other, life: claim, express }: Greeting): void => {
      const link = set.present(peer);
      const verdict = decideHello({
        self,
        remote: peer,
        upSinceMs: link?.upSinceMs,
        isBetter: link !== undefined && givesWay(link, path),
        isGreeting: wantedLinks.get(peer)?.isGreeting ?? false,
        nowMs: clock.monotonicMs(),
      });
      if (verdict === 'crossed') {
        throw new SkeinError('conflict', 'both peers dialled at once, and the other dial wins');
      }
      // From now on the dialler's lanes may arrive, even before its confirmation is read.
      const negotiated = { own: terms.datagram, other, hasExpress: express === true };
      set.begin(peer, path, negotiated).life = claim;
    };
    await welcome(framed, terms, { accept, twinOf: (claim) => set.twinOf(peer, claim) });
  };

  const handleHello = (data: IncomingStreamData): void => {
    onHello(data).catch((error: unknown) => {
      const peer = data.connection.remotePeer.toString();
      log.debug('link refused', { peer, why: String(error) });
      const link = set.over(peer, data.connection);
      if (link !== undefined) set.drop(link, asSkeinError(error));
      // The refusal is still being sent; the connection gate closes the connection after its deadline.
    });
  };

  const handleLane = (name: LaneName, { connection, stream }: IncomingStreamData): void => {
    const link = set.over(connection.remotePeer.toString(), connection);
    if (link !== undefined) set.addLane(link, name, stream);
    else stream.abort(new SkeinError('unauthorized', 'not admitted'));
  };

  const reportOf = (peer: PeerId, wanted: WantedLink): LinkReport => {
    const link = set.present(peer);
    const isDialled = wanted.addresses.some((address) => parseRelayHint(address) === undefined);
    const isUntried = isDialled || (link === undefined && wanted.failures === 0);
    const reason = triesText(wanted.tries) ?? (isUntried ? undefined : DIAL_REASON.noAddress);
    if (link === undefined) {
      const sinceMs = wanted.downSinceMs;
      return { peer, path: 'none', sinceMs, hasDatagrams: false, reason };
    }
    return {
      peer,
      path: link.via === undefined ? 'direct' : 'relayed',
      via: link.via,
      sinceMs: link.upSinceMs!,
      hasDatagrams: link.datagrams?.isOpen() === true,
      roundTripMs: link.roundTripMs,
      reason: link.via === undefined ? undefined : reason,
    };
  };

  return {
    connect: (peer, addresses) => want(peer, addresses, true),
    reach: (peer, addresses) => want(peer, addresses, false),
    disconnect: (peer) => {
      const wanted = wantedLinks.get(peer);
      wanted?.timer?.cancel();
      wantedLinks.delete(peer);
      waiting.take(peer, Infinity);
      for (const waiter of wanted?.waiters.splice(0) ?? []) waiter(undefined);
      set.dropAll(peer, new SkeinError('stopped', 'disconnected'));
    },
    isLinked: (peer) => set.present(peer) !== undefined,
    send: (to, lane, frame) => {
      const link = set.present(to);
      const nowMs = clock.monotonicMs();
      if (link !== undefined) {
        link.usedMs = nowMs;
        return link.lanes.get(lane)!.send(frame);
      }
      const wanted = wantedLinks.get(to);
      // A permanent link is being opened anyway, and its dial now skips the queue. The sender still learns at once that
      // the link does not exist yet.
      if (wanted?.isKept === true) line.hurry(to);
      if (wanted === undefined || wanted.isKept || !mayDial(wanted, nowMs)) return false;
      if (!waiting.add(to, lane, frame, nowMs)) return false;
      plan(to, 0);
      return true;
    },
    sendDatagram: (to, bytes) => set.present(to)?.datagrams?.send(bytes) === true,
    obtain,
    hints: () => {
      // A peer that this peer could dial can be dialled by other peers too, so it is suitable as a relay.
      const dialled = set.all().flatMap((link) => (link.address === undefined ? [] : [link.peer]));
      return isHidden() ? hints.choose(dialled, clock.monotonicMs()) : [];
    },
    recordActivity: (peer) => {
      const link = set.present(peer);
      if (link !== undefined) link.receivedMs = clock.monotonicMs();
    },
    report: () =>
      [...wantedLinks]
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([peer, wanted]) => reportOf(peer, wanted)),
    start: async () => {
      rememberOnlyMembers(node.peerStore, set.has);
      await node.handle(MEMBER_PROTOCOL, handleHello, { maxInboundStreams: 1 });
      for (const name of LANES) {
        await node.handle(laneProtocol(name), (data) => handleLane(name, data), {
          maxInboundStreams: 1,
        });
      }
      await relay.start();
      node.addEventListener('connection:close', ({ detail: connection }) => {
        set.closed(connection);
      });
      set.start();
    },
    stop: () => {
      isStopped = true;
      search.stop();
      set.stop();
      for (const wanted of wantedLinks.values()) {
        wanted.timer?.cancel();
        for (const waiter of wanted.waiters.splice(0)) waiter(undefined);
      }
      wantedLinks.clear();
      set.dropAll(undefined, new SkeinError('stopped', 'this peer is stopping'));
    },
  };
}

/** The most streams that may wait for one link. */
const WAITERS_LIMIT = 256;

const DIRECT: Pick<LinkPath, 'via'> = { via: undefined };

/** A peer that could not be reached a moment ago is not dialled again for each message. */
const mayDial = (wanted: WantedLink, nowMs: number): boolean =>
  wanted.isDialling || nowMs >= wanted.notBeforeMs;
