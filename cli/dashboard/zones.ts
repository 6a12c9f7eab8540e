// The zones of the federation with their state, and the zone of an object.

import type { Health } from './health.ts';
import type { AnyObject } from './objects.ts';

/** An object of kind Zone in skein.dev/v1. */
export interface ZoneObject extends AnyObject {
  readonly spec?: { readonly serverName?: string; readonly witness?: boolean };
  readonly status?: {
    readonly state?: string;
    readonly silentSince?: string;
    readonly peers?: string;
    readonly writable?: boolean;
    readonly homeOf?: readonly string[];
    readonly votes?: boolean;
    readonly price?: string;
    readonly spending?: number;
    readonly roundTripMs?: number;
  };
}

export interface ShownZone {
  readonly name: string;
  /** Whether this zone serves the dashboard. */
  readonly isHere: boolean;
  readonly health: Health;
  readonly word: string;
  /** Since when the zone is unreachable, in RFC 3339. */
  readonly since: string | undefined;
  /** Such as `2 of 3`. Undefined while the number is not known. */
  readonly peers: string | undefined;
  readonly homeOf: readonly string[];
  /** Whether the zone votes on the membership of the federation. */
  readonly votes: boolean;
  /** The hourly price of all its live machines. */
  readonly spending?: number | undefined;
  /** The hourly price of its cheapest machine with free capacity. */
  readonly price: string | undefined;
  readonly roundTripMs: number | undefined;
}

/** Undefined in a zone that is not federated. */
export const zoneOf = ({ metadata }: AnyObject): string | undefined =>
  metadata?.annotations?.['skein.dev/zone'];

/** True also if the object or the page does not know its zone. */
export const isInZone = (object: AnyObject, zone: string | undefined): boolean =>
  zone === undefined || (zoneOf(object) ?? zone) === zone;

function stateOf({ spec, status = {} }: ZoneObject): Pick<ShownZone, 'health' | 'word'> {
  const { state, silentSince, writable, peers = '' } = status;
  if (state === 'silent' || silentSince !== undefined)
    return { health: 'fault', word: 'unreachable' };
  if (writable === false) return { health: 'fault', word: 'no quorum' };
  if (state === 'returning') return { health: 'busy', word: 'returning' };
  const [alive, all] = peers.split('/');
  if (alive !== all && peers !== '') return { health: 'attention', word: 'degraded' };
  if (state === 'drained') return { health: 'well', word: 'evacuated' };
  return { health: 'well', word: spec?.witness === true ? 'witness' : 'ready' };
}

/** Empty unless there are several zones. */
export const shownZones = (zones: readonly ZoneObject[]): readonly ShownZone[] =>
  (zones.length < 2 ? [] : zones).map((zone) => {
    const {
      silentSince: since,
      peers,
      homeOf = [],
      votes = false,
      price,
      roundTripMs,
    } = zone.status ?? {};
    return {
      name: zone.metadata?.name ?? '',
      isHere: zone.spec?.serverName === undefined,
      ...stateOf(zone),
      since,
      peers: since === undefined ? peers?.replace('/', ' of ') : undefined,
      homeOf,
      votes,
      price,
      ...(zone.status?.spending !== undefined && { spending: zone.status.spending }),
      roundTripMs: since === undefined ? roundTripMs : undefined,
    };
  });
