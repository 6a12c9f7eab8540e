// Whether this zone may accept writes as the home zone of a shared namespace, and the records that decide it.
//
//   no        this zone's newest charter names another home zone, or this zone has handed the namespace over
//   surely    this is the home zone, and a majority of voting zones has recently confirmed that it knows no other
//             charter, so no other zone is the home zone
//   alone     this is the home zone, but unconfirmed. It accepts writes with a warning: the other zones may have named
//             another home zone meanwhile, and then these writes are unreplicated writes
//
// The store learns of changes some seconds late. So this decides only writes and their warnings; anything that must
// never run twice tracks the leases directly.

import type { StoreView } from '../../../consensus/index.ts';
import { charterOf, ownZone, zonesPrefix } from './charter.ts';
import type { Charter } from './charter.ts';

/** Attached to the lease that another zone holds here: it exists while that zone is reachable. */
export const heardPrefix = `${zonesPrefix}heard/`;
export const heardKey = (zone: string): string => `${heardPrefix}${zone}`;
/** Exists once this zone has seen the other zone's lease expire. */
export const silentPrefix = `${zonesPrefix}silent/`;
export const silentKey = (zone: string): string => `${silentPrefix}${zone}`;
/** How far this zone has mirrored a home zone: JSON with the epoch and revision of that zone's Raft log. */
export const followedPrefix = `${zonesPrefix}followed/`;
/** The namespaces of a home zone that this zone has mirrored completely: JSON with the namespaces as keys. */
export const coveredPrefix = `${zonesPrefix}covered/`;
/** The namespaces that this zone is handing over, from before it proposes the change until it knows a newer charter. */
export const givenKey = `${zonesPrefix}given`;
/** Exists while a majority of voting zones confirms this zone's lease; attached to the lease of the charter duty. */
export const confirmedKey = `${zonesPrefix}confirmed`;

export interface Given {
  /** The version of the charter under which this zone was the home zone. */
  readonly version: number;
  readonly namespaces: readonly string[];
}

export type HomeRight = 'surely' | 'alone' | 'no';

export interface HomeFacts {
  readonly self: string;
  /** The newest charter that is known to be decided. */
  readonly charter: Charter;
  readonly given: Given | undefined;
  /** Whether this zone still holds a lease at a majority of voting zones, none of which knows a newer charter. */
  readonly isConfirmed: boolean;
}

/** The rule of `holdsHome`, as a function of the facts alone. */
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

/** Whether this zone may write the namespace. Also `no` for a namespace that is not shared. */
export function holdsHome(view: Records, namespace: string): HomeRight {
  const [charter, self] = [charterOf(view), ownZone(view)];
  if (charter === undefined || self === undefined) return 'no';
  const isConfirmed = view.get(confirmedKey) !== undefined;
  return homeRight({ self, charter, given: givenBy(view), isConfirmed }, namespace);
}
