// One link to another member: an admitted connection with its lanes, and whether this peer keeps it permanently.
//
//   rising --all lanes open--> present --a better one is present, or both sides have no use for it--> retired --> closed
//      \                          |                                                    (what was sent still arrives)
//       \----- broken ------------+-- broken, timed out or replaced --> closed, and the mesh is notified

import type { Connection } from '@libp2p/interface';
import type { Timer } from '../../runtime/index.ts';
import type { DatagramSession } from '../datagram/datagram-session.ts';
import type { IncarnationClaim } from '../identity/clone-detection.ts';
import type { Lane as LaneName, PeerId } from '../transport.ts';
import type { ManagedLane } from '../dedicated/dedicated-links.ts';
import type { DialTry } from './dial-reasons.ts';
import type { Lane } from './lane.ts';
import type { LinkTerms } from './link-terms.ts';

export const LANES: readonly LaneName[] = ['control', 'log', 'bulk'];

/** How a connection was made. */
export interface LinkPath {
  readonly connection: Connection;
  /** The relay that the connection uses; undefined for a direct connection. */
  readonly via: PeerId | undefined;
  /** The address that was dialled; undefined when the other side dialled, or for a relayed connection. */
  readonly address: string | undefined;
}

export interface Link extends LinkPath {
  readonly peer: PeerId;
  readonly terms: LinkTerms;
  readonly lanes: Map<LaneName, Lane>;
  /** Undefined on a relayed link. */
  readonly datagrams: DatagramSession | undefined;
  /** The Raft log's lane, if the lane may have a dedicated connection; undefined until the lane is open. */
  express: ManagedLane | undefined;
  /** Undefined until all lanes are open. */
  upSinceMs: number | undefined;
  /** A lane has ended while a better link is being opened; this link is kept until the better link is open. */
  isEnding: boolean;
  receivedMs: number;
  usedMs: number;
  askedMs: number;
  /** The number of the last requested echo, and when it was requested. */
  echo: number;
  echoedMs: number;
  roundTripMs: number | undefined;
  retiredMs: number;
  /** The last signed statement of the process at the other end, for clone detection. */
  life: IncarnationClaim | undefined;
  /** When the other end last reported another process with this peer's identity. */
  cloneReportedMs: number;
}

/** The dial state of a peer to which this peer needs a link, until `disconnect`. */
export interface WantedLink {
  addresses: readonly string[];
  /** True for a permanent link; false for an on-demand link, which is needed only while there is something to send. */
  isKept: boolean;
  /** The number of failed attempts since the last direct link. */
  failures: number;
  /** An on-demand peer is not dialled again before this time. */
  notBeforeMs: number;
  timer: Timer | undefined;
  isDialling: boolean;
  /** The peer's addresses changed since the search began. */
  isChanged: boolean;
  /** This side's handshake in progress; only one runs at a time. */
  greeting: Promise<void> | undefined;
  /** This side has sent its hello. */
  isGreeting: boolean;
  /** Why each address failed, the latest first. */
  tries: readonly DialTry[];
  /** Called when the link is usable. */
  waiters: ((connection: Connection | undefined) => void)[];
  /** Since when the peer has had no link. */
  downSinceMs: number;
}

export function createWantedLink(nowMs: number): WantedLink {
  return {
    addresses: [],
    isKept: false,
    failures: 0,
    notBeforeMs: 0,
    timer: undefined,
    isDialling: false,
    isChanged: false,
    greeting: undefined,
    isGreeting: false,
    tries: [],
    waiters: [],
    downSinceMs: nowMs,
  };
}

export function createLink(
  peer: PeerId,
  path: LinkPath,
  terms: LinkTerms,
  datagrams: DatagramSession | undefined,
  nowMs: number,
): Link {
  return {
    ...path,
    peer,
    terms,
    lanes: new Map(),
    datagrams,
    express: undefined,
    upSinceMs: undefined,
    isEnding: false,
    receivedMs: nowMs,
    usedMs: nowMs,
    askedMs: -Infinity,
    echo: 0,
    echoedMs: -Infinity,
    roundTripMs: undefined,
    retiredMs: Infinity,
    life: undefined,
    cloneReportedMs: -Infinity,
  };
}

/** Whether the link is relayed and the new path is direct, so that the link should be replaced. */
export const givesWay = (link: Link, to: Pick<LinkPath, 'via'>): boolean =>
  link.via !== undefined && to.via === undefined;
