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
 *   custom   the custom kinds of the other zone, and requests for their objects
 *   image    a blob of a loaded image that a spread namespace uses
 *   data     snapshots and the status of geo-replicated volumes
 *   users    invited users and revoked certificates
 */
export const FEDERATION_SERVICES = [
  'news',
  'vote',
  'follow',
  'offer',
  'connect',
  'write',
  'custom',
  'image',
  'data',
  'users',
] as const;
export type FederationService = (typeof FEDERATION_SERVICES)[number];

/** A machine that clients reach at public addresses. */
export interface PublicEndpoint {
  readonly node: string;
  readonly addresses: readonly string[];
}

/** The status that a zone publishes about itself. */
export interface ZoneStatusReport {
  readonly zone: string;
  /** The version of the charter that the zone has. */
  readonly charter: number;
  /** The recoveries of that charter, which tell whether two zones have diverged. Absent if there were none. */
  readonly recoveries?:
    | readonly { readonly zone: string; readonly after: number; readonly atMs: number }[]
    | undefined;
  /** The format level of the zone's Raft log. */
  readonly level: number;
  /** Without a quorum the zone's pods and Services keep running, but the zone accepts no writes. */
  readonly hasQuorum: boolean;
  readonly alivePeers: number;
  readonly peers: number;
  readonly freeCpuMillis: number;
  /** The hourly price of the zone's cheapest machine with free capacity; absent if no price is set. */
  readonly price?: string | undefined;
  /** The hourly price of all its live machines; absent if no price is set. */
  readonly spending?: number | undefined;
  /** The id of the zone's last rolling upgrade, once that is complete. */
  readonly upgraded?: string | undefined;
  /** The `host:port` addresses at which the zone's voters can be dialled. */
  readonly addresses: readonly string[];
  /** Absent if the zone has none. */
  readonly endpoints?: readonly PublicEndpoint[] | undefined;
}

/** A peer's report about a reachable remote zone, gossiped within the peer's own zone. */
export interface PublishedReachability {
  /** Absent unless the reporting peer has its own link to the remote zone. */
  readonly roundTripMs?: number | undefined;
  readonly news?: ZoneStatusReport | undefined;
  /** The `host:port` of the reporting peer as the remote zone sees it. */
  readonly observedAddress?: string | undefined;
}

/** Another zone as this peer sees it now. */
export interface ZoneObservation {
  readonly name: string;
  /** Whether the zone is reachable: a heartbeat from it arrived within the last few seconds. */
  readonly isReachable: boolean;
  /** When the zone's reachability last changed, on the local monotonic clock. */
  readonly sinceMs: number;
  /** The zone's newest status; undefined if no status has ever arrived. */
  readonly report: ZoneStatusReport | undefined;
  /** Undefined while no peer of the local zone has a direct link to the remote zone. */
  readonly roundTripMs: number | undefined;
  /** Set while the peers at the zone's addresses refuse this zone as no member of their federation. */
  readonly isRefused?: true;
  /** Set if the zone's report has a format level that this release refuses. The zone then counts as unreachable. */
  readonly isTooOld?: true;
}

export interface FederationLinks {
  /** All other zones of the charter, by name; none without a charter. */
  readonly zones: () => readonly ZoneObservation[];
  /** Called when a zone joins or leaves, or its reachability or quorum changes. Returns a function that stops it. */
  readonly onZones: (changed: () => void) => () => void;
  /**
   * Opens a stream to whichever peer of the named zone responds first. Errors: not-found (no such zone), unavailable.
   */
  readonly open: (
    zone: string,
    service: FederationService,
    header: unknown,
  ) => Promise<Result<Duplex>>;
  /**
   * Sets the only handler of a service. The handler must validate the header. Returns a function that removes the
   * handler.
   */
  readonly handle: (
    service: FederationService,
    handler: (from: string, header: unknown, stream: Duplex) => void,
  ) => () => void;
}
