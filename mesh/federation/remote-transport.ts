// The interface for links to peers of other zones: libp2p in production, a fault-injecting transport in the simulator.
//
// A remote peer shows a pass: a certificate valid for a day, which only holders of its zone's signing keys can make.
// So a machine that was removed there, or never had the keys, is refused. A remote peer gets streams of the federation
// services, and nothing that members get: no gossip, no actor messages, no Raft log.

import type { Duplex } from 'node:stream';
import type { Result } from '../../runtime/index.ts';
import type { PeerId } from '../transport.ts';

/** Another zone, as the charter names it. */
export interface KnownZone {
  readonly name: string;
  /** The name of the zone's cluster. */
  readonly cluster: string;
  /**
   * The raw Ed25519 keys that sign the zone's passes (short-lived peer certificates): the current key and its
   * successor.
   */
  readonly membershipKeys: readonly Uint8Array[];
  /** The `host:port` addresses of the zone's peers, as recorded in the charter. */
  readonly addresses: readonly string[];
}

/** The remote end of a direct link, as this peer sees it. */
export interface ObservedAddress {
  readonly host: string;
  /** Set only if this peer dialled: the source port of an incoming connection cannot be dialled. */
  readonly port?: number | undefined;
}

export interface RemoteLink {
  readonly peer: PeerId;
  /** The name of the remote peer's zone. */
  readonly zone: string;
  /** Whether the link is relayed through a third zone, which cannot read the traffic. */
  readonly isRelayed: boolean;
  /** Undefined for a relayed link. */
  readonly remote?: ObservedAddress | undefined;
  readonly open: (service: string, header: unknown) => Promise<Result<Duplex>>;
  readonly close: () => void;
}

export interface RemoteHandlers {
  /** Called when a link becomes usable, whichever side dialled. */
  readonly up: (link: RemoteLink) => void;
  readonly down: (link: RemoteLink) => void;
  readonly stream: (link: RemoteLink, service: string, header: unknown, stream: Duplex) => void;
  /** The zones that may connect, read again for each link. */
  readonly zones: () => readonly KnownZone[];
}

export interface RemoteTransport {
  /** Links from other zones are refused until this is called. */
  readonly start: (handlers: RemoteHandlers) => void;
  /** Tries the addresses until a peer of the given zone responds, or of any zone if none is given. Also calls `up`. */
  readonly dial: (
    zone: string | undefined,
    addresses: readonly string[],
  ) => Promise<Result<RemoteLink>>;
  /** Dials a zone through a peer of a third zone that has a direct link to the target zone. */
  readonly dialThrough: (relay: RemoteLink, zone: string) => Promise<Result<RemoteLink>>;
  readonly stop: () => void;
}
