// Whether this zone may write the shared namespaces whose home it is, and the records that say so.
//
//   no        the newest charter here names another home, or this one has given the namespace away
//   surely    and most voting zones have lately said that they know no other charter: nobody else is its home
//   alone     and they have not. It goes on, with a warning: others may have named another home meanwhile, and then
//             what is written here is a late edit there
//
// The log learns of it some seconds late. So this decides on writes and their warnings; what may never run twice counts
// the leases themselves.

import type { StoreView } from '../../../consensus/index.ts';
import { charterOf, ownZone, zonesPrefix } from './charter.ts';
import type { Charter } from './charter.ts';

/** Bound to a lease that the zone holds here: it is heard. */
export const heardPrefix = `${zonesPrefix}heard/`;
export const heardKey = (zone: string): string => `${heardPrefix}${zone}`;
/** There since this zone has seen the lease of the other end. */
export const silentPrefix = `${zonesPrefix}silent/`;
export const silentKey = (zone: string): string => `${silentPrefix}${zone}`;
/** How far this zone has followed that home: JSON with the epoch of its log and the revision there. */
export const followedPrefix = `${zonesPrefix}followed/`;
/** What this zone has had whole of that home: JSON with the namespaces as keys. */
export const coveredPrefix = `${zonesPrefix}covered/`;
/** What this zone gives away, from before it asks for that until a newer charter is known. */
export const givenKey = `${zonesPrefix}given`;
/** There while most voting zones confirm this one; bound to the lease of the duty that asks them. */
export const confirmedKey = `${zonesPrefix}confirmed`;

export interface Given {
  /** Of the charter by which it was the home. */
  readonly version: number;
  readonly namespaces: readonly string[];
}

export type HomeRight = 'surely' | 'alone' | 'no';

export interface HomeFacts {
  readonly self: string;
  /** The newest that is known to be decided. */
  readonly charter: Charter;
  readonly given: Given | undefined;
  /** Whether most voting zones still hold its lease, and none of these knows a newer charter. */
  readonly isConfirmed: boolean;
}

/** The rule, for whoever has the facts. */
export function homeRight(
  { self, charter, given, isConfirmed }: HomeFacts,
  namespace: string,
): HomeRight {
  const isNamed =
    Object.hasOwn(charter.namespaces, namespace) && charter.namespaces[namespace]!.home === self;
  const isGiven =
    given !== undefined && given.version >= charter.version && given.namespaces.includes(namespace);
  if (!isNamed || isGiven) return 'no';
  return isConfirmed ? 'surely' : 'alone';
}

type Records = Pick<StoreView, 'get'>;

export function givenBy(view: Records): Given | undefined {
  const kv = view.get(givenKey);
  return kv === undefined ? undefined : (JSON.parse(kv.value) as Given);
}

/** May this zone write that namespace? `no` for one that is not shared, too. */
export function holdsHome(view: Records, namespace: string): HomeRight {
  const [charter, self] = [charterOf(view), ownZone(view)];
  if (charter === undefined || self === undefined) return 'no';
  const isConfirmed = view.get(confirmedKey) !== undefined;
  return homeRight({ self, charter, given: givenBy(view), isConfirmed }, namespace);
}
