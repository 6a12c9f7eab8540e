// Connects to a peer: dials all its addresses at once, tries relays if no address connects soon, then opens the lanes.
//
//   addresses, staggered --+--> first that opens --> hello --> lanes --> a direct link
//                          |
//  no response after 1.5 s +--> relays, staggered --> hello --> lanes --> a relayed link; direct dials continue

import { setMaxListeners } from 'node:events';
import type { Connection, Stream } from '@libp2p/interface';
import { abortWithin, asSkeinError, shuffled, SkeinError, wait } from '../../runtime/index.ts';
import type { Clock, Logger, Random } from '../../runtime/index.ts';
import { parseRelayHint } from '../links/relay-hint.ts';
import type { Lane as LaneName, PeerId } from '../transport.ts';
import { firstOpen, within } from './dial-race.ts';
import { reasonOf, withTry } from './dial-reasons.ts';
import { createFramedStream } from './framed-stream.ts';
import { parseHostPort, toMultiaddr } from './multiaddrs.ts';
import type { LinkTerms } from './link-terms.ts';
import { LANES, type Link, type LinkPath, type WantedLink } from './link.ts';
import { introduce, MEMBER_PROTOCOL, type HandshakeTerms } from './member-handshake.ts';
import type { MemberNode } from './node.ts';
import type { Relay } from './relay.ts';

/** The timeout for a dial, and again for the handshake with its lanes. */
const DIAL_TIMEOUT_MS = 5_000;

/** When no address has answered by then, relays are tried. */
const RELAY_AFTER_MS = 1_500;

/** How many relays are tried per search besides the relays that the peer announces; they are chosen again each time. */
const RELAYS_ASKED = 4;

/** After a pause of this process, the frames that arrived meanwhile are handled first. */
const DIRECT_LINK_WAIT_MS = 20;

export const laneProtocol = (lane: LaneName): string => `/skein/lane/${lane}/1`;

export interface SearchOptions {
  readonly node: MemberNode;
  readonly relay: Relay;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly terms: (remote: PeerId) => HandshakeTerms;
  /** Whether a link over this path is still needed, and better than the current link. */
  readonly isBetter: (peer: PeerId, wanted: WantedLink, path: Pick<LinkPath, 'via'>) => boolean;
  /** The peers with a direct link to this peer. */
  readonly neighbours: () => readonly PeerId[];
  /** The connection of a direct link, which is opened now if possible. */
  readonly direct: (peer: PeerId) => Promise<Connection | undefined>;
  readonly begin: (peer: PeerId, path: LinkPath, terms: LinkTerms) => Link;
  readonly addLane: (link: Link, name: LaneName, stream: Stream) => void;
  /** Closes the link that was started over this connection, or only the connection. */
  readonly giveUp: (peer: PeerId, connection: Connection, error: SkeinError) => void;
}

export interface Search {
  /**
   * Resolves when there is nothing more to try now, successful or not; `wanted` records the reasons. Never rejects.
   * Calls `answered` when something responds at one of the addresses.
   */
  readonly find: (peer: PeerId, wanted: WantedLink, answered: () => void) => Promise<void>;
  readonly stop: () => void;
}

export function createSearch(options: SearchOptions): Search {
  const { node, relay, clock, random, log, isBetter } = options;
  const { wire } = node.services;
  const stopping = new AbortController();
  // One dial for each peer may listen to this signal at the same time.
  setMaxListeners(0, stopping.signal);

  const note = (peer: PeerId, wanted: WantedLink, address: string, error: unknown): void => {
    // A conflict means that another link was faster, which is not a failure of this address.
    if (error instanceof SkeinError && error.code === 'conflict') return;
    wanted.tries = withTry(wanted.tries, { address, reason: reasonOf(error) });
    log.debug('dial failed', { peer, address, why: String(error) });
  };

  const sayHello = async (peer: PeerId, wanted: WantedLink, path: LinkPath): Promise<void> => {
    const { connection } = path;
    const signal = abortWithin(stopping.signal, DIAL_TIMEOUT_MS);
    try {
      if (!isBetter(peer, wanted, path)) throw superseded();
      const stream = createFramedStream(await connection.newStream(MEMBER_PROTOCOL, { signal }));
      signal.addEventListener('abort', () => stream.abort(new Error('handshake took too long')));
      if (!isBetter(peer, wanted, path)) throw superseded();
      wanted.isGreeting = true;
      const terms = options.terms(peer);
      const { datagram: other, life, express } = await introduce(stream, terms);
      wanted.isGreeting = false;
      if (!isBetter(peer, wanted, path)) throw superseded();
      const negotiated = { own: terms.datagram, other, hasExpress: express === true };
      const link = options.begin(peer, path, negotiated);
      link.life = life;
      const streams = await Promise.all(
        LANES.map((name) =>
          connection.newStream(laneProtocol(name), { signal, maxOutboundStreams: 1 }),
        ),
      );
      LANES.forEach((name, i) => options.addLane(link, name, streams[i]!));
    } catch (error) {
      options.giveUp(peer, connection, asSkeinError(error));
      throw error;
    } finally {
      wanted.isGreeting = false;
    }
  };

  /** Only one handshake at a time with each peer, so that simultaneous dials from both sides can be detected. */
  const greet = async (peer: PeerId, wanted: WantedLink, path: LinkPath): Promise<void> => {
    while (wanted.greeting !== undefined) await wanted.greeting.catch(() => undefined);
    const greeting = sayHello(peer, wanted, path);
    wanted.greeting = greeting;
    try {
      await greeting;
    } finally {
      wanted.greeting = undefined;
    }
  };

  const tryDirect = async (
    peer: PeerId,
    wanted: WantedLink,
    answered: () => void,
  ): Promise<void> => {
    const won = await firstOpen<string, Connection>({
      ways: wanted.addresses.filter((address) => parseRelayHint(address) === undefined),
      clock,
      signal: stopping.signal,
      attempt: async (address, signal) => {
        const where = await toMultiaddr(parseHostPort(address), peer);
        return await within(clock, signal, DIAL_TIMEOUT_MS, (own) =>
          wire.dial(where, own, answered),
        );
      },
      failed: (address, error) => note(peer, wanted, address, error),
      late: (connection) => connection.abort(superseded()),
    });
    if (won === undefined) return;
    const path = { connection: won.opened, via: undefined, address: won.way };
    await greet(peer, wanted, path).catch((error: unknown) => note(peer, wanted, won.way, error));
  };

  /** The relays that the peer announces, then some random neighbours of this peer. */
  const relaysTo = (peer: PeerId, wanted: WantedLink): readonly PeerId[] => {
    const named = wanted.addresses.flatMap((address) => parseRelayHint(address) ?? []);
    const others = options.neighbours().filter((one) => one !== peer && !named.includes(one));
    return [...named, ...shuffled(random, others).slice(0, RELAYS_ASKED)];
  };

  const tryRelays = async (peer: PeerId, wanted: WantedLink): Promise<void> => {
    const won = await firstOpen<PeerId, Connection>({
      ways: relaysTo(peer, wanted),
      clock,
      signal: stopping.signal,
      attempt: (via, signal) =>
        within(clock, signal, DIAL_TIMEOUT_MS, async (own) => {
          const connection = await options.direct(via);
          if (connection === undefined) throw notLinked(via);
          return await relay.dial(connection, peer, own);
        }),
      failed: (via, error) => log.debug('relay refused', { peer, relay: via, why: String(error) }),
      late: (connection) => connection.abort(superseded()),
    });
    if (won === undefined) return;
    const path = { connection: won.opened, via: won.way, address: undefined };
    await greet(peer, wanted, path).catch((error: unknown) =>
      log.debug('relayed link failed', { peer, relay: won.way, why: String(error) }),
    );
  };

  return {
    find: async (peer, wanted, answered) => {
      let isAnswered = false;
      const direct = tryDirect(peer, wanted, () => {
        isAnswered = true;
        answered();
      });
      await Promise.race([direct, wait(clock, RELAY_AFTER_MS)]);
      await Promise.race([direct, wait(clock, DIRECT_LINK_WAIT_MS)]);
      // The peer has responded and is only busy; a relay would add to its work.
      if (isAnswered) await direct;
      if (isBetter(peer, wanted, RELAYED)) await tryRelays(peer, wanted);
      await direct;
    },
    stop: () => stopping.abort(new SkeinError('stopped', 'this peer is stopping')),
  };
}

/** A placeholder path for any relay: worse than a direct link, better than no link. */
const RELAYED: Pick<LinkPath, 'via'> = { via: '' };

function superseded(): SkeinError {
  return new SkeinError('conflict', 'another link came first');
}

const notLinked = (relay: PeerId): SkeinError =>
  new SkeinError('unavailable', `no direct link to the relay ${relay}`, { relay });
