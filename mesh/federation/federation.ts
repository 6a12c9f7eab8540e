// The federation interface of a peer: which other zones are reachable, and streams to any of them.
//
// A zone has its own Raft log, keys and mesh. Federation links join zones: each service of a link is a kind of byte
// stream, and nothing else passes between zones.

import type { Duplex } from 'node:stream';
import type { Result } from '../../runtime/index.ts';

/**
 * The services that one zone may request from another.
 *
 *   news     heartbeats and zone statuses, every second
 *   vote     the charter, and leases of zones
 *   follow   mirrored objects, and how many replicas run
 *   offer    would these replicas fit, and at which price?
 *   connect  a connection to a Service, or to the API, which does its own authorisation
 *   write    a write to a namespace whose home is the other zone, for a user whom this zone knows
 */
export const FEDERATION_SERVICES = ['news', 'vote', 'follow', 'offer', 'connect', 'write'] as const;
export type FederationService = (typeof FEDERATION_SERVICES)[number];

/** The status that a zone publishes about itself. */
export interface ZoneStatusReport {
  readonly zone: string;
  /** The version of the charter that it knows. */
  readonly charter: number;
  /** The format level of its Raft log. */
  readonly level: number;
  /** Without a quorum its pods and Services keep running, but it accepts no writes. */
  readonly hasQuorum: boolean;
  readonly alivePeers: number;
  readonly peers: number;
  readonly freeCpuMillis: number;
  /** The hourly price of its cheapest machine with free capacity; absent if no price is set. */
  readonly price?: string | undefined;
  /** Where its voters can be dialled: `host:port`. */
  readonly addresses: readonly string[];
}

/** What a peer publishes in its own zone about another zone, while that zone is reachable. */
export interface PublishedReachability {
  /** Absent unless it has a link there itself. */
  readonly roundTripMs?: number | undefined;
  readonly news?: ZoneStatusReport | undefined;
  /** `host:port` of this peer as that zone sees it. */
  readonly observedAddress?: string | undefined;
}

/** Another zone as this peer sees it now. */
export interface ZoneObservation {
  readonly name: string;
  /** Whether the zone is reachable: a heartbeat from it arrived within the last few seconds. */
  readonly isHeard: boolean;
  /** Since when that is so, on the local monotonic clock. */
  readonly sinceMs: number;
  /** Its newest status; undefined if none has ever arrived. */
  readonly news: ZoneStatusReport | undefined;
  /** Undefined while no peer of this zone has a direct link to it. */
  readonly roundTripMs: number | undefined;
}

export interface FederationLinks {
  /** All other zones of the charter, by name; none without a charter. */
  readonly zones: () => readonly ZoneObservation[];
  /** Called when a zone joins, leaves, or becomes unreachable or reachable. Returns a function that stops it. */
  readonly onZones: (changed: () => void) => () => void;
  /** Opens a stream to a peer of that zone, whichever answers first. Errors: not-found (no such zone), unavailable. */
  readonly open: (
    zone: string,
    service: FederationService,
    header: unknown,
  ) => Promise<Result<Duplex>>;
  /** Sets the one handler of a service; it must check the header. Returns a function that removes it. */
  readonly handle: (
    service: FederationService,
    handler: (from: string, header: unknown, stream: Duplex) => void,
  ) => () => void;
}
