// Zone leases: which zones this zone can reach, and until when other zones are sure to consider this zone reachable.
// Pure.
//
//   holder          renews every 8 s, counts from before it sent the request, and stops 10 % early
//   granting zone   an ordinary lease of 30 s in its store, with the key `heard`; after it expires, the key `silent`

import { unchangedKey, type StoreView, type Transaction } from '../../../../consensus/index.ts';
import { charterKey, charterOf, type Charter } from '../../../objects/federation/charter.ts';
import {
  reachableKey,
  reachableRecords,
  unreachableKey,
  unreachableRecords,
} from '../../../objects/federation/home-zone.ts';
import { compareCharters, type CharterStamp } from './lineage.ts';
import { mayHaveLostVotes, haveVotersChanged, newestCharters } from './vote.ts';

export const ZONE_LEASE_MS = 30_000;
export const ZONE_RENEWAL_INTERVAL_MS = 8_000;
/** The fraction of the lease duration that the holder relies on, to allow for clock drift. */
const SAFE_LEASE_FRACTION = 0.9;

type Records = Pick<StoreView, 'get'>;

/** A zone's response after it has renewed another zone's lease. */
export interface LeaseAnswer {
  /** The newest charter that the responding zone has accepted, decided or not. */
  readonly newest: number;
  /** The responding zone's decided charter, if the holder does not know it. */
  readonly known?: Charter | undefined;
}

/**
 * Builds the response to a lease renewal; call it after renewing. Undefined if this zone's charter has diverged from
 * the lease holder's, or this zone may have lost its votes.
 */
export function leaseAnswer(view: Records, holder: CharterStamp): LeaseAnswer | undefined {
  const known = charterOf(view);
  if (known === undefined || mayHaveLostVotes(view)) return undefined;
  const relation = compareCharters(holder, known);
  if (relation === 'parted') return undefined;
  const newest = newestCharters(view).at(-1)!.version;
  return { newest, ...(relation === 'newer' && { known }) };
}

/**
 * Until when the lease is valid. It is void if the granting zone has accepted a charter unknown to the holder, because
 * that charter may name another home zone.
 */
export const sureUntilMs = (askedAtMs: number, response: LeaseAnswer, known: Charter) =>
  response.newest > known.version ? undefined : askedAtMs + ZONE_LEASE_MS * SAFE_LEASE_FRACTION;

/** The transaction to write when a zone becomes reachable, for the first time or again. */
export const markReachable = (
  view: Records,
  zone: string,
  lease: number,
  nowMs: number,
): Transaction => ({
  compare: [unchangedKey(view, reachableKey(zone)), unchangedKey(view, unreachableKey(zone))],
  success: [
    { ...reachableRecords.at(zone).put({ sinceMs: nowMs }), lease },
    ...(view.get(unreachableKey(zone)) === undefined
      ? []
      : [{ type: 'delete', key: unreachableKey(zone) } as const]),
  ],
});

/** Since when the duty has been watching for expired leases. The watch restarts when the voters change. */
export interface LeaseWatch {
  readonly charter: Charter;
  readonly sinceMs: number;
}

export const watchOn = (
  watch: LeaseWatch | undefined,
  charter: Charter,
  nowMs: number,
): LeaseWatch =>
  watch === undefined || haveVotersChanged(watch.charter, charter)
    ? { charter, sinceMs: nowMs }
    : { charter, sinceMs: watch.sinceMs };

/** The zones whose lease in this zone has expired, reported only after a full lease duration of watching. */
export function newlyUnreachable(
  view: Records,
  { charter, sinceMs }: LeaseWatch,
  self: string,
  nowMs: number,
): readonly string[] {
  if (nowMs - sinceMs < ZONE_LEASE_MS) return [];
  return Object.keys(charter.zones).filter(
    (zone) =>
      zone !== self &&
      view.get(reachableKey(zone)) === undefined &&
      view.get(unreachableKey(zone)) === undefined,
  );
}

/** Marks a zone unreachable. The transaction commits only under the charter that was current during the watch. */
export const markUnreachable = (view: Records, zone: string, nowMs: number): Transaction => ({
  compare: [charterKey, reachableKey(zone), unreachableKey(zone)].map((key) =>
    unchangedKey(view, key),
  ),
  success: [unreachableRecords.at(zone).put({ sinceMs: nowMs })],
});
