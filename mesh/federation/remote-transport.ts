// Links to peers of other zones, as a port: libp2p in production, a faulty one in the simulator.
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
  /** The name of its cluster. */
  readonly cluster: string;
  /** The raw Ed25519 keys that sign its passes: the present one, and the one that will replace it. */
  readonly membershipKeys: readonly Uint8Array[];
  /** `host:port` of its peers, as the charter has them. */
  readonly addresses: readonly string[];
}

/** The remote end of a direct link, as this peer sees it. */
export interface ObservedAddress {
  readonly host: string;
  /** Only if this peer dialled: the source port of an incoming connection cannot be dialled. */
  readonly port?: number | undefined;
}

export interface RemoteLink {
  readonly peer: PeerId;
  /** The name of its zone. */
  readonly zone: string;
  /** Its bytes go through a third zone, which cannot read them. */
  readonly isRelayed: boolean;
  /** Undefined for a relayed link. */
  readonly remote?: ObservedAddress | undefined;
  readonly open: (service: string, header: unknown) => Promise<Result<Duplex>>;
  readonly close: () => void;
}

export interface RemoteHandlers {
  /** A link is usable, whoever dialled. */
  readonly up: (link: RemoteLink) => void;
  readonly down: (link: RemoteLink) => void;
  readonly stream: (link: RemoteLink, service: string, header: unknown, stream: Duplex) => void;
  /** The zones that may connect, read again for each link. */
  readonly zones: () => readonly KnownZone[];
}

export interface RemoteTransport {
  /** Links are refused until then. */
  readonly start: (handlers: RemoteHandlers) => void;
  /** Tries the addresses until a peer of this zone answers, or of any zone if it is undefined. Also calls `up`. */
  readonly dial: (
    zone: string | undefined,
    addresses: readonly string[],
  ) => Promise<Result<RemoteLink>>;
  /** The same through a peer of a third zone that has a direct link there. */
  readonly dialThrough: (relay: RemoteLink, zone: string) => Promise<Result<RemoteLink>>;
  readonly stop: () => void;
}
