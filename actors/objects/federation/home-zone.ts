// Whether this zone may accept writes as the home zone of a spread namespace, and the records that decide it.
//
//   no        this zone's newest charter names another home zone, or this zone has handed the namespace over
//   surely    this is the home zone, and a majority of voting zones has recently confirmed that it knows no other
//             charter, so no other zone is the home zone
//   alone     this is the home zone, but unconfirmed. It accepts writes with a warning: the other zones may have named
//             another home zone meanwhile, and then these writes are unreplicated writes
//
// The store learns of changes some seconds late. So this decides only writes and their warnings; anything that must
// never run twice tracks the leases directly.

import { z } from 'zod';
import {
  defineRecord,
  defineRecords,
  type RecordValue,
  type StoreView,
} from '../../../consensus/index.ts';
import { charterOf, isPrivate, ownZone, type Charter } from './charter.ts';
import { zonesPrefix } from './record-prefixes.ts';

/**
 * The prefix of keys that exist while another zone is reachable. Each is attached to the lease which that zone holds in
 * this zone.
 */
export const reachablePrefix = `${zonesPrefix}heard/`;
export const reachableKey = (zone: string): string => `${reachablePrefix}${zone}`;
/** The prefix of keys that are written when this zone sees another zone's lease expire. */
export const unreachablePrefix = `${zonesPrefix}silent/`;
export const unreachableKey = (zone: string): string => `${unreachablePrefix}${zone}`;

/**
 * The key that lists the namespaces this zone is handing over, from before it proposes the handover until it learns a
 * newer charter.
 */
export const handoverKey = `${zonesPrefix}given`;
/**
 * This key exists while a majority of voting zones confirms this zone's lease. It is attached to the lease of the
 * charter duty.
 */
export const confirmedKey = `${zonesPrefix}confirmed`;

const handoverSchema = z.object({
  /** The version of the charter under which this zone was the home zone. */
  version: z.number(),
  namespaces: z.array(z.string()),
});
export type Handover = RecordValue<typeof handoverSchema>;

export const handoverRecord = defineRecord<Handover>(handoverKey, handoverSchema);

const since = z.object({ sinceMs: z.number() });
export const reachableRecords = defineRecords(reachablePrefix, since);
export const unreachableRecords = defineRecords(unreachablePrefix, since);

export type HomeRight = 'surely' | 'alone' | 'no';

export interface HomeFacts {
  readonly self: string;
  /** The newest charter that is known to be decided. */
  readonly charter: Charter;
  readonly given: Handover | undefined;
  /** Whether this zone still holds a lease at a majority of voting zones, none of which knows a newer charter. */
  readonly isConfirmed: boolean;
}

/** The pure core of `holdsHome`: decides from the given facts whether this zone may write as the home zone. */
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

/** Whether this zone may write the namespace. Also `no` for a namespace that is not shared. */
export function holdsHome(view: Records, namespace: string): HomeRight {
  const charter = charterOf(view);
  const self = ownZone(view);
  if (charter === undefined || self === undefined || isPrivate(view, namespace)) return 'no';
  const isConfirmed = view.get(confirmedKey) !== undefined;
  return homeRight({ self, charter, given: handoverRecord.read(view), isConfirmed }, namespace);
}
