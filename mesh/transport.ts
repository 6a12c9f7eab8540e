// The network interface of the mesh: libp2p in production, a fault-injecting transport in the simulator.

import type { Duplex } from 'node:stream';
import type { Lane, Result } from '../runtime/index.ts';

export type { Lane } from '../runtime/index.ts';

/** A peer's id: the libp2p peer id of its Ed25519 key, as text. */
export type PeerId = string;

/** The largest datagram payload: with Skein's and UDP's headers it fits the smallest usual MTU (IPv6's 1,280). */
export const DATAGRAM_LIMIT_BYTES = 1_100;

/**
 * A `lost` link is a reason to probe the peer, never proof of its failure. An `ended` link was closed because neither
 * side used it.
 */
export type LinkChange = 'up' | 'lost' | 'ended';

/** How this peer reaches another peer, or why it cannot. */
export interface LinkReport {
  readonly peer: PeerId;
  /** `none` means that there is no link right now; `reason` says how the last attempt ended. */
  readonly path: 'direct' | 'relayed' | 'none';
  /** The relay, for a relayed link. */
  readonly via?: PeerId | undefined;
  /** Since when the link has had this path, on the local monotonic clock. */
  readonly sinceMs: number;
  /** Whether datagrams are known to pass both ways. */
  readonly hasDatagrams: boolean;
  /** The last measured round trip; undefined when there is no link. */
  readonly roundTripMs?: number | undefined;
  /** Why there is no direct link: one reason for each address that was tried. */
  readonly reason?: string | undefined;
}

export interface TransportHandlers {
  /** Called for a frame from an admitted peer. */
  readonly frame: (from: PeerId, lane: Lane, frame: Uint8Array) => void;
  /** Called for a datagram from an admitted peer. It may have overtaken frames, and may come twice. */
  readonly datagram: (from: PeerId, bytes: Uint8Array) => void;
  /**
   * Called for a broadcast hint on an allowed topic, which an admitted peer has forwarded for any publisher. The result
   * decides whether the hint is forwarded; only forwarded hints reach peers without a link to the publisher. Refuse
   * hints that no honest peer would forward.
   */
  readonly published: (
    from: PeerId,
    topic: string,
    data: Uint8Array,
  ) => 'pass on' | 'drop' | 'refuse';
  /**
   * Called when the link to an admitted peer changes, but not when a better link replaces it. `address` is the dialled
   * address; undefined if the other peer dialled or the link is relayed.
   */
  readonly link: (peer: PeerId, change: LinkChange, address?: string) => void;
  /** Called when another admitted peer opens a byte stream. */
  readonly stream: (from: PeerId, protocol: string, header: unknown, stream: Duplex) => void;
}

export interface Transport {
  readonly self: PeerId;
  readonly start: (handlers: TransportHandlers) => Promise<void>;
  readonly stop: () => Promise<void>;
  /**
   * The current `host:port` addresses at which other peers reach this peer. If this peer seems impossible to dial,
   * relays are added: see relay-hint.ts.
   */
  readonly addresses: () => readonly string[];
  /** Keeps a link to this peer at any of these addresses, and redials with a jittered backoff until `disconnect`. */
  readonly connect: (peer: PeerId, addresses: readonly string[]) => void;
  /**
   * Sets the addresses of a peer that needs no permanent link: `send` and `open` dial the peer on demand, and the link
   * is closed after long disuse. Replaces `connect`; an open link stays while it is used.
   */
  readonly reach: (peer: PeerId, addresses: readonly string[]) => void;
  /** Closes the link and forgets the peer. */
  readonly disconnect: (peer: PeerId) => void;
  /** Whether there is a link right now. */
  readonly isLinked: (peer: PeerId) => boolean;
  /**
   * Sends a frame at most once, in order for each peer and lane. False when the lane's queue is full, or when there is
   * no link and none can be opened. A frame that waits for a new link is dropped if the dial fails.
   */
  readonly send: (to: PeerId, lane: Lane, frame: Uint8Array) => boolean;
  /**
   * Sends a small authenticated and encrypted datagram, without ordering, retransmission or queueing: for probes. At
   * most DATAGRAM_LIMIT_BYTES. False when there is no link or datagrams do not pass; use a frame on the control lane
   * then.
   */
  readonly sendDatagram: (to: PeerId, bytes: Uint8Array) => boolean;
  /**
   * Broadcasts to every peer soon, without retransmission; for at most tens of messages per second in the whole
   * cluster.
   */
  readonly publish: (topic: string, data: Uint8Array) => void;
  /** Opens a byte stream with back-pressure: for proxied bytes and snapshots. */
  readonly open: (to: PeerId, protocol: string, header: unknown) => Promise<Result<Duplex>>;
  /** All peers that `connect` or `reach` named, sorted by peer id. */
  readonly links: () => readonly LinkReport[];
}
