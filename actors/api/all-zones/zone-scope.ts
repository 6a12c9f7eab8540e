// Which zones a request covers: the header that asks for other zones, and the zones that have a namespace. Pure.

import { createHash } from 'node:crypto';
import type { StoreView } from '../../../consensus/index.ts';
import { entryIn, isPrivate, zonesAmong, type Charter } from '../../objects/federation/charter.ts';
import type { ApiRequest } from '../request/api-request.ts';

/** In a request: the scope. In a response: the zones that were asked. */
export const ZONES_HEADER = 'skein-zones';

/** `all` covers everything in every zone. `spread` covers this zone, and its spread namespaces in the other zones. */
export type ZoneScope = 'all' | 'spread';

export function scopeOf({ headers, query, kubeletOf }: ApiRequest): ZoneScope | undefined {
  // A browser cannot set headers on a WebSocket.
  const scope = headers[ZONES_HEADER] ?? (headers['upgrade'] && query.get(ZONES_HEADER));
  return kubeletOf === undefined && (scope === 'all' || scope === 'spread') ? scope : undefined;
}

/** The federation as one request sees it. */
export interface FederationView {
  readonly scope: ZoneScope;
  readonly self: string;
  readonly charter: Charter;
  readonly records: Pick<StoreView, 'get'>;
}

export interface SpreadZones {
  readonly home: string;
  readonly zones: readonly string[];
}

/** Undefined for a namespace that is not spread, or that is private in this zone. */
export function spreadZonesOf(
  { charter, records }: FederationView,
  namespace: string,
): SpreadZones | undefined {
  const shared = entryIn(charter, namespace);
  if (shared === undefined || isPrivate(records, namespace)) return undefined;
  const { home } = shared;
  return { home, zones: [...new Set([home, ...zonesAmong(charter, shared)])].sort() };
}

/** The spread namespaces that this zone has in common with another. */
export const namespacesWith = (view: FederationView, zone: string): readonly string[] =>
  Object.keys(view.charter.namespaces)
    .filter((namespace) => {
      const { zones = [] } = spreadZonesOf(view, namespace) ?? {};
      return zones.includes(zone) && zones.includes(view.self);
    })
    .sort();

/** The zones to ask about a namespace, or with '' about all namespaces, in order of their names. */
export function zonesFor(view: FederationView, namespace: string): readonly string[] {
  const { scope, self, charter } = view;
  const every = Object.keys(charter.zones).sort();
  const spread = spreadZonesOf(view, namespace)?.zones;
  if (spread?.includes(self) === true) return spread;
  if (scope === 'all') return every;
  return every.filter(
    (zone) => zone === self || (namespace === '' && namespacesWith(view, zone).length > 0),
  );
}

/** Of the zones that have a mirrored object, the zone whose object is shown. */
export function shownZone(
  { scope, self }: FederationView,
  { home }: SpreadZones,
  candidates: readonly string[],
): string | undefined {
  const preferred = scope === 'all' ? [home, self] : [self, home];
  return preferred.find((zone) => candidates.includes(zone)) ?? candidates[0];
}

/** A short text that changes whenever a list would have to be read from other zones. */
export const stampOf = (
  { scope, self, charter }: FederationView,
  reachable: readonly string[],
): string =>
  createHash('sha256')
    .update(JSON.stringify([scope, self, charter.epoch, charter.version, reachable]))
    .digest('base64url')
    .slice(0, 8);
