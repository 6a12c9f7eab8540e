// The charter: the record of which zones are federated, which of them vote, and the home zone of each spread namespace.
//
// Each zone stores the newest decided charter, and acts on no other. zone/federation/charter/ implements how zones
// agree on the next one.

import type { z } from 'zod';
import { defineRecord, type StoreView } from '../../../consensus/index.ts';
import type { Result } from '../../../runtime/index.ts';
import { charterShape } from './charter-schema.ts';
import { keepsPrivate } from './private-namespaces.ts';
import type { AskWriterLease } from './zone-writer-leases.ts';
import type { DelegatedDomain } from '../global-dns/delegated-domain.ts';
import { zonesPrefix } from './record-prefixes.ts';

export interface ZoneEntry {
  /** The unique name of the zone's cluster. */
  readonly cluster: string;
  /** The Ed25519 key that signs its members' certificates, in base64. */
  readonly membershipKey: string;
  /** The certificate authority of the zone's API, in PEM. */
  readonly apiAuthority: string;
  /** The membership key and API certificate authority that will replace the current ones. */
  readonly next?: Pick<ZoneEntry, 'membershipKey' | 'apiAuthority'>;
  /** Current and former addresses of the zone's voters: `host:port`, newest first. */
  readonly addresses: readonly string[];
  /** The zone votes but runs no pods. */
  readonly isWitness?: true;
  /** The zone is drained or being drained: other zones run its replicas. */
  readonly isDrained?: true;
}

export interface SpreadNamespace {
  /** The home zone: the only zone that accepts writes for the namespace. */
  readonly home: string;
  /** The charter version that named the home zone. Anything that an earlier home zone published is superseded. */
  readonly term: number;
  /** The charter version that began this spread. Absent in a spread that is older than 0.5.0. */
  readonly since?: number | undefined;
  /** The zones that have the namespace, including the home zone. Absent means all zones. */
  readonly zones?: readonly string[];
  /** The zones that will leave once other zones run their replicas. */
  readonly leaving?: readonly string[];
  /**
   * The zones that have a private namespace of this name, and so take no part. Each zone adds and removes its own name.
   * The field only informs the other zones: a zone refuses by its own store.
   */
  readonly refusedBy?: readonly string[];
  readonly writers?: PrimaryRecord;
  /**
   * The last volumes that left the primary record after a takeover, with the zone that had them then.
   */
  readonly endedVolumes?: readonly { readonly id: string; readonly zone: string }[];
}

/** Where a namespace's geo-replicated volumes are written. `primary-record.ts` interprets it. */
export interface PrimaryRecord {
  /** The primary zone. It is independent of the home zone. */
  readonly zone: string;
  readonly standby?: string | undefined;
  readonly claims: Readonly<Record<string, ReplicatedClaim>>;
  /** The StatefulSets that use such claims, and therefore run in the primary zone. */
  readonly statefulSets: readonly string[];
  /**
   * Present while failover is automatic, which makes the writers depend on writer leases. `version` is the charter
   * version since which that has been so with these voters and this primary zone; it is set automatically. The
   * field's name is stored: read it with `automaticFailoverOf`.
   */
  readonly fence?: { readonly maxDataLossMs: number; readonly version: number } | undefined;
  readonly move?: PrimaryMove | undefined;
  readonly takeover?: Takeover | undefined;
}

export interface ReplicatedClaim {
  /** The name of its PersistentVolume in every zone. */
  readonly id: string;
  readonly storage: string;
  readonly className: string;
  readonly accessModes: readonly string[];
  readonly reclaimPolicy: string;
  /**
   * The uids by which the home zone knows the claim, if it is shared, and the namespace. A deletion record of either
   * ends the volume, even in a zone that never had the claim.
   */
  readonly claimUid?: string | undefined;
  readonly namespaceUid?: string | undefined;
  /** The claim was added after the others, and no standby has had it yet. A failover does not wait for it. */
  readonly isNew?: true | undefined;
  /**
   * The last takeover: the term of the writable tree, and the oldest snapshot from which it may be created, or
   * `NO_SNAPSHOT` or `EMPTY_ACCEPTED`.
   */
  readonly promoted?:
    | { readonly term: number; readonly snapshot: string; readonly isLossless: boolean }
    | undefined;
}

/** Change it only through `transition` in `move-phases.ts`. */
export interface PrimaryMove {
  readonly to: string;
  /** The charter version since which the writers must be stopped. */
  readonly stoppedAt?: number | undefined;
  /** An administrator accepts the loss of data if the primary does not send its final snapshots. */
  readonly isForced?: true | undefined;
  /** The volumes go back, because no pod started after the last move. */
  readonly isReturn?: true | undefined;
}

/** The last change of the primary zone. Times are in milliseconds since the Unix epoch, by the new primary's clock. */
export interface Takeover {
  /** The charter version that decided it. */
  readonly version: number;
  readonly from: string;
  readonly type: 'move' | 'automatic' | 'forced';
  readonly isReturn?: true | undefined;
  /** The old writers had stopped by this time. */
  readonly fencedMs: number;
  /** Writes since this time may be lost. Absent if nothing was lost; `UNKNOWN_SINCE_MS` if there is no bound. */
  readonly lostSinceMs?: number | undefined;
  /** By voting zone: a revision of its store at which it had granted no writer lease. */
  readonly freeAt?: Readonly<Record<string, number>> | undefined;
}

/**
 * Records that a surviving zone continued without the other zones' votes, because an operator declared those zones
 * lost.
 */
export interface CharterRecovery {
  readonly zone: string;
  /**
   * The last version of the previous epoch that the surviving zone knew. A zone with a later version of that epoch has
   * diverged.
   */
  readonly after: number;
  /** The time of the recovery in milliseconds since the Unix epoch, by the surviving zone's clock. */
  readonly atMs: number;
}

export interface Charter {
  /** Incremented when a surviving zone continues without the others' votes. */
  readonly epoch: number;
  /** The recoveries that started each epoch after the first. */
  readonly recoveries?: readonly CharterRecovery[];
  /** Incremented with each decision. */
  readonly version: number;
  readonly voters: readonly string[];
  /** During a change of voters: the old voters, a majority of which must also agree. */
  readonly votersBefore?: readonly string[];
  readonly zones: Readonly<Record<string, ZoneEntry>>;
  readonly namespaces: Readonly<Record<string, SpreadNamespace>>;
  /** The domains that peers serve as authoritative name servers. */
  readonly domains?: readonly DelegatedDomain[];
}

/** The charter client, which agrees on the next charter with the other zones. */
export interface CharterClient {
  /**
   * `next` derives the next charter from the newest decided one, or returns an error; it may be called again with a
   * newer charter. The version, the epoch and the terms of home zones are set automatically. A zone without a charter
   * creates one. Resolves once this zone has stored the decided charter. Errors: those of `next`; invalid, too-large
   * (over a limit); unavailable (names the zones that did not respond, and the remedy); conflict (too many concurrent
   * changes: retry).
   *
   * If this zone gives namespaces away, it stops their writes, awaits `refresh`, and then calls `next` again.
   */
  readonly change: (
    next: (charter: Charter) => Result<Charter>,
    refresh?: () => Promise<void>,
  ) => Promise<Result<Charter>>;
  /**
   * Adopts the charter of other zones, in which this zone is called `self`. A zone gives up its own charter only if it
   * is alone in it. Errors: conflict (it is not alone), invalid (the charter does not name it), unavailable.
   */
  readonly adopt: (charter: Charter, self: string) => Promise<Result<void>>;
  /**
   * Removes a zone, by the votes of the other zones. Each namespace whose home zone is removed moves to the zone that
   * has mirrored it furthest; a namespace that no other zone has is no longer shared. Errors: as for `change`;
   * not-found; conflict, while the zone is reachable and is a home zone.
   */
  readonly remove: (zone: string) => Promise<Result<Charter>>;
  /**
   * Continues with this zone as the only voter, when most voting zones are permanently lost. Errors: conflict while a
   * majority of them responds, unavailable.
   */
  readonly recover: () => Promise<Result<Charter>>;
  readonly askWriterLease: AskWriterLease;
}

export const charterKey = `${zonesPrefix}charter`;
/** The name of this zone in the charter. */
export const ownZoneKey = `${zonesPrefix}self`;

type Records = Pick<StoreView, 'get'>;

export const charterSchema = charterShape as z.ZodType<Charter>;
export const charterRecord = defineRecord(charterKey, charterSchema);

/** Undefined in a zone that is not federated. */
export const charterOf = charterRecord.read;

export const ownZone = (view: Records): string | undefined => view.get(ownZoneKey)?.value;

/** How this zone takes part in a namespace. */
export interface Spread extends SpreadNamespace {
  /** The name of this zone. */
  readonly self: string;
  readonly isHome: boolean;
  /** The names of the zones that run the namespace. */
  readonly among: readonly string[];
}

/** A namespace may be named like a property of `Object.prototype`. */
export const entryIn = (
  charter: Charter | undefined,
  namespace: string,
): SpreadNamespace | undefined =>
  charter !== undefined && Object.hasOwn(charter.namespaces, namespace)
    ? charter.namespaces[namespace]
    : undefined;

/** Whether the charter has a spread of this name, which must not affect this zone's own namespace. */
export function isPrivate(view: Records, namespace: string): boolean {
  const home = entryIn(charterOf(view), namespace)?.home;
  return home !== undefined && keepsPrivate(view, { namespace, self: ownZone(view) ?? '', home });
}

/** The charter's entry for this zone's namespace of that name. Use it for all but the agreement on the charter. */
export const entryOf = (view: Records, namespace: string): SpreadNamespace | undefined =>
  isPrivate(view, namespace) ? undefined : entryIn(charterOf(view), namespace);

/** The zones that the spread names, whether or not they refuse it. */
const namedZones = (charter: Charter, { zones }: SpreadNamespace): readonly string[] =>
  (zones ?? Object.keys(charter.zones))
    .filter((zone) => charter.zones[zone]?.isWitness === undefined)
    .sort();

/** The zones that run the namespace. */
export const zonesAmong = (charter: Charter, shared: SpreadNamespace): readonly string[] =>
  namedZones(charter, shared).filter((zone) => shared.refusedBy?.includes(zone) !== true);

/** The named zones that keep a namespace of that name private: by the charter, and for this zone by its store. */
export function refusingZones(view: Records, namespace: string): readonly string[] {
  const charter = charterOf(view);
  const shared = entryIn(charter, namespace);
  if (charter === undefined || shared === undefined) return [];
  const refuses = (zone: string): boolean =>
    zone === ownZone(view) ? isPrivate(view, namespace) : shared.refusedBy?.includes(zone) === true;
  return [...new Set([shared.home, ...namedZones(charter, shared)])].filter(refuses);
}

/** Undefined for a namespace that only this zone has, or that this zone does not take part in. */
export function spreadOf(view: Records, namespace: string): Spread | undefined {
  const self = ownZone(view);
  const charter = charterOf(view);
  const shared = entryOf(view, namespace);
  if (self === undefined || charter === undefined || shared === undefined) return undefined;
  const among = zonesAmong(charter, shared);
  if (!among.includes(self) && shared.home !== self) return undefined;
  return { ...shared, self, isHome: shared.home === self, among };
}

/** Whether this zone and `zone` both have the namespace. Zones tell each other about no other namespace. */
export function isSpreadTo(view: Records, namespace: string, zone: string): boolean {
  const spread = spreadOf(view, namespace);
  return spread !== undefined && (spread.home === zone || spread.among.includes(zone));
}
