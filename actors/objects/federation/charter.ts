// The charter: which zones there are, which of them vote, and which one writes each shared namespace.
//
// Each zone keeps the newest decided charter in its own log, and acts on nothing else. How zones agree on the next one
// is the business of zone/federation/charter/.

import type { KeyValue, StoreView } from '../../../consensus/index.ts';
import type { Result } from '../../../runtime/index.ts';

export interface ZoneEntry {
  /** The name of its cluster, which is unique. */
  readonly cluster: string;
  /** The Ed25519 key that signs its members' certificates, in base64. */
  readonly membershipKey: string;
  /** The authority of its API, in PEM. */
  readonly apiAuthority: string;
  /** The keys that are going to replace these. */
  readonly next?: Pick<ZoneEntry, 'membershipKey' | 'apiAuthority'>;
  /** Where its voters can be dialled, or could before: `host:port`, newest first. */
  readonly addresses: readonly string[];
  /** It votes and runs nothing. */
  readonly isWitness?: true;
  /** Its machines are being emptied, or stay empty: others run its copies. */
  readonly isDrained?: true;
}

export interface SharedNamespace {
  /** The one zone that writes it. */
  readonly home: string;
  /** The version of the charter that named the home. What an earlier home said counts no more. */
  readonly term: number;
  /** The zones that have it, with the home. Absent: all. */
  readonly zones?: readonly string[];
  /** Those of them that leave once others run their copies. */
  readonly leaving?: readonly string[];
}

/** A survivor went on without the votes of the others, because a person said that they are lost. */
export interface Recovery {
  readonly zone: string;
  /** The last version from before that it knew. Who has a later one went on, too. */
  readonly after: number;
  /** Milliseconds since the Unix epoch, by the clock of that zone. */
  readonly atMs: number;
}

export interface Charter {
  /** Grows when a survivor goes on without the others' votes. */
  readonly epoch: number;
  /** How each later epoch began. */
  readonly recoveries?: readonly Recovery[];
  /** Grows by one with each decision. */
  readonly version: number;
  readonly voters: readonly string[];
  /** While the voters change: those before, most of whom must agree, too. */
  readonly votersBefore?: readonly string[];
  readonly zones: Readonly<Record<string, ZoneEntry>>;
  readonly namespaces: Readonly<Record<string, SharedNamespace>>;
}

/** Agrees on the next charter with the other zones. */
export interface CharterDesk {
  /**
   * `next` makes the next charter of the newest decided one, or fails with the reason why not; it may be called again
   * with a newer one. Its version, its epoch and the terms of homes are set for it. A zone that has no charter founds
   * one. Resolves when this zone's log has the decided charter.
   * Errors: those of `next`; invalid, too-large (over a limit); unavailable (which zones did not answer, and the
   * remedy); conflict (others keep changing it: ask again).
   */
  readonly change: (next: (charter: Charter) => Result<Charter>) => Promise<Result<Charter>>;
  /**
   * Takes the charter of other zones, which names this one `self`. A zone gives its own up only if it is alone in it.
   * Errors: conflict (it is not alone), invalid (the charter does not name it), unavailable.
   */
  readonly adopt: (charter: Charter, self: string) => Promise<Result<void>>;
  /**
   * Takes a zone out, by the votes of the others. Its homes go to who has followed them furthest; what nobody else has
   * is shared no more. Errors: as for `change`; not-found; conflict, while the zone is heard and has homes.
   */
  readonly remove: (zone: string) => Promise<Result<Charter>>;
  /**
   * Goes on with the vote of this zone alone, when most voting zones are lost for good. Errors: conflict while most of
   * them answer, unavailable.
   */
  readonly recover: () => Promise<Result<Charter>>;
}

/** All that a zone knows of others has this prefix. */
export const zonesPrefix = '/skein/zones/';
export const charterKey = `${zonesPrefix}charter`;
/** The name of this zone in the charter. */
export const ownZoneKey = `${zonesPrefix}self`;

type Records = Pick<StoreView, 'get'>;

/** Charters are read for each decision of a controller, and change a few times a month. */
const readBefore = new WeakMap<KeyValue, Charter>();

/** Undefined in a zone that is tied to no other. */
export function charterOf(view: Records): Charter | undefined {
  const kv = view.get(charterKey);
  if (kv === undefined) return undefined;
  const known = readBefore.get(kv) ?? (JSON.parse(kv.value) as Charter);
  readBefore.set(kv, known);
  return known;
}

export const ownZone = (view: Records): string | undefined => view.get(ownZoneKey)?.value;

/** How this zone takes part in a namespace. */
export interface Sharing extends SharedNamespace {
  /** The name of this zone. */
  readonly self: string;
  readonly isHome: boolean;
  /** The zones that run it, by name. */
  readonly among: readonly string[];
}

/** Undefined for a namespace that only this zone has, or that this zone does not take part in. */
export function sharingOf(view: Records, namespace: string): Sharing | undefined {
  const self = ownZone(view);
  const charter = charterOf(view);
  if (self === undefined || charter === undefined) return undefined;
  // A namespace may have the name of what all objects inherit.
  if (!Object.hasOwn(charter.namespaces, namespace)) return undefined;
  const shared = charter.namespaces[namespace]!;
  const allowed = shared.zones ?? Object.keys(charter.zones);
  const among = allowed.filter((zone) => charter.zones[zone]?.isWitness === undefined).sort();
  if (!among.includes(self) && shared.home !== self) return undefined;
  return { ...shared, self, isHome: shared.home === self, among };
}
