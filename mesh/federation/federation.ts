// What a peer sees of the other zones: who is heard, and streams to any of them.
//
// A zone has a log, keys and a mesh of its own. Ties join zones: each service of a tie is a kind of byte stream, and
// nothing else passes between zones.

import type { Duplex } from 'node:stream';
import type { Result } from '../../runtime/index.ts';

/**
 * All that one zone may ask of another.
 *
 *   news     who is there, told every second
 *   vote     the charter, and leases of zones
 *   follow   shared objects, and how many copies run
 *   offer    would these copies fit, and at which price?
 *   connect  bytes to a Service or to the API, which decides for itself who may
 *   write    a write to a namespace that the other zone keeps, for a user whom this zone knows
 */
export const TIE_SERVICES = ['news', 'vote', 'follow', 'offer', 'connect', 'write'] as const;
export type TieService = (typeof TIE_SERVICES)[number];

/** What a zone tells of itself. */
export interface ZoneNews {
  readonly zone: string;
  /** The version of the charter that it knows. */
  readonly charter: number;
  /** The level of its log. */
  readonly level: number;
  /** Without a quorum its pods and Services go on, but nothing is written there. */
  readonly hasQuorum: boolean;
  readonly alivePeers: number;
  readonly peers: number;
  readonly freeCpuMillis: number;
  /** The price of an hour of its cheapest machine with room; absent when nobody set one. */
  readonly price?: string | undefined;
  /** Where its voters can be dialled: `host:port`. */
  readonly addresses: readonly string[];
}

/** What a peer tells its own zone of another one, while it hears that. */
export interface ToldTie {
  /** Absent unless it has a link there itself. */
  readonly roundTripMs?: number | undefined;
  readonly news?: ZoneNews | undefined;
  /** `host:port` of this peer as that zone sees it. */
  readonly observedAddress?: string | undefined;
}

/** Another zone as this peer sees it now. */
export interface ZoneSight {
  readonly name: string;
  /** Whether newer news came within the last seconds. */
  readonly isHeard: boolean;
  /** Since when that is so, on the local monotonic clock. */
  readonly sinceMs: number;
  /** The newest; undefined when none ever came. */
  readonly news: ZoneNews | undefined;
  /** Undefined while nobody of this zone is linked to it directly. */
  readonly roundTripMs: number | undefined;
}

export interface Ties {
  /** All other zones of the charter, by name; none without a charter. */
  readonly zones: () => readonly ZoneSight[];
  /** Called when a zone comes, goes, falls silent or is heard again. Returns a function that stops it. */
  readonly onZones: (changed: () => void) => () => void;
  /** Opens a stream to a peer of that zone, whichever answers first. Errors: not-found (no such zone), unavailable. */
  readonly open: (zone: string, service: TieService, header: unknown) => Promise<Result<Duplex>>;
  /** Sets the one handler of a service; it must check the header. Returns a function that removes it. */
  readonly handle: (
    service: TieService,
    handler: (from: string, header: unknown, stream: Duplex) => void,
  ) => () => void;
}
