// Derives the charter change that a namespace's Placement requires. Pure.
//
//   Placement --> the home zone shares the namespace with these zones
//   a zone that is no longer wanted leaves once nothing of the namespace runs there, and it has no data in use
//   no Placement --> all other zones leave, and then the namespace is this zone's own again
//   a zone that has a private namespace of that name tells the others so

import type { Job } from 'kubernetes-types/batch/v1.d.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import { PLACEMENT_NAME } from '../../../kinds/skein/placement.ts';
import { volumeReportsOf } from '../../../objects/federation/volume-reports.ts';
import { countsRecords } from '../../../objects/federation/zone-records.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { storeKey } from '../../../objects/store/object-keys.ts';
import { RUNS_ONCE } from '../../../objects/federation/mirrored-kinds.ts';
import {
  charterOf,
  entryIn,
  isPrivate,
  ownZone,
  refusingZones,
  zonesAmong,
} from '../../../objects/federation/charter.ts';
import type { Charter, SpreadNamespace } from '../../../objects/federation/charter.ts';
import { chosenZones } from '../../../objects/federation/claim-zones.ts';
import { readOrigin } from '../../../objects/federation/mirror-origins.ts';
import { runningZone } from '../../../objects/federation/run-once-zones.ts';
import { originalsReport } from '../../../objects/federation/originals.ts';
import { isJobFinished } from './missing-objects.ts';

export type SpreadPlan =
  /** The charter is as it should be. */
  | { readonly type: 'done' }
  /** Only these zones should have the namespace; `all` includes zones that join later. */
  | {
      readonly type: 'share';
      readonly zones: readonly string[] | 'all';
      readonly leaving: readonly string[];
    }
  /** This zone begins or ceases to refuse the spread. */
  | { readonly type: 'refuse'; readonly isRefused: boolean }
  /** Only the home zone has the namespace. */
  | { readonly type: 'end' }
  /** The namespace is deleted, but stays in the charter until these zones have seen the deletion. */
  | { readonly type: 'wait'; readonly for: readonly string[] };

const DONE: SpreadPlan = { type: 'done' };

/** The zones that the Placement names and the charter knows, plus this zone, which is the home zone. */
function wantedOf(
  view: ObjectView,
  namespace: string,
  charter: Charter,
  self: string,
): readonly string[] | 'all' {
  const placement = view.get('Placement', namespace, PLACEMENT_NAME);
  if (placement === undefined || isEnding(placement)) return [self];
  const { zones } = placement.spec ?? {};
  if (zones === undefined) return 'all';
  const known = Object.keys(charter.zones).filter((zone) => zones.includes(zone));
  return [...new Set([...known, self])].sort();
}

/** Whether `zone` has reported running replicas of the namespace's Deployments. */
function runsIn(records: StoreView, zone: string, namespace: string): boolean {
  const counts = countsRecords.list(records, `${zone}/${namespace}/deployments/`);
  return [...counts.values()].some(({ replicas }) => replicas > 0);
}

/** Whether `zone` has the volume of a claim that still exists, and for which the user has chosen no other zone. */
function hasDataIn(view: ObjectView, records: StoreView, zone: string, namespace: string): boolean {
  return [...volumeReportsOf(records, zone, namespace)].some(([name, { hasVolume }]) => {
    if (!hasVolume) return false;
    // The claims of a StatefulSet are only in the zone that runs it.
    const claim = view.get('PersistentVolumeClaim', namespace, name);
    const chosen = claim === undefined ? [] : chosenZones(records, claim);
    return chosen.length === 0 || chosen.includes(zone);
  });
}

/** Whether a zone that used to be the home zone still runs a run-once workload, which no other zone may start. */
const runsOnceIn = (
  view: ObjectView,
  records: StoreView,
  zone: string,
  namespace: string,
): boolean =>
  [...RUNS_ONCE].some((kind) =>
    view.list(kind, namespace).some((object) => {
      const isFinished = kind === 'Job' && isJobFinished(object as Job);
      return (
        !isFinished && zone !== ownZone(records) && runningZone(records, kind, object) === zone
      );
    }),
  );

const zonesOf = (charter: Charter, shared: SpreadNamespace): readonly string[] =>
  shared.zones ?? Object.keys(charter.zones);

export function planSpread(view: ObjectView, records: StoreView, namespace: string): SpreadPlan {
  const charter = charterOf(records);
  const self = ownZone(records);
  if (charter === undefined || self === undefined) return DONE;
  const shared = entryIn(charter, namespace);
  const wanted = wantedOf(view, namespace, charter, self);
  const isAlone = wanted !== 'all' && wanted.every((zone) => zone === self);
  if (shared === undefined) {
    // A mirrored Placement that is about to be deleted must not make this zone the home zone.
    const placement = storeKey({ kind: 'Placement', namespace, name: PLACEMENT_NAME });
    const isMirror = readOrigin(records, placement) !== undefined;
    return isAlone || isMirror ? DONE : { type: 'share', zones: wanted, leaving: [] };
  }
  const isRefused = refusingZones(records, namespace).includes(self);
  const hasRefused = shared.refusedBy?.includes(self) === true;
  const isMember = Object.hasOwn(charter.zones, self);
  if (isMember && isRefused !== hasRefused) return { type: 'refuse', isRefused };
  if (shared.home !== self) return DONE;
  // A private namespace says nothing about a spread that another zone has begun.
  if (isPrivate(records, namespace) && shared.term !== shared.since) return DONE;
  const others = zonesOf(charter, shared).filter((zone) => zone !== self);
  if (view.get('Namespace', '', namespace) === undefined) {
    const mirroring = others.filter((zone) => !shared.refusedBy?.includes(zone));
    return mirroring.length === 0 ? { type: 'end' } : { type: 'wait', for: mirroring };
  }
  const leaving = wanted === 'all' ? [] : others.filter((zone) => !wanted.includes(zone));
  const busy = leaving.filter(
    (zone) =>
      zone === shared.writers?.zone ||
      zone === shared.writers?.move?.to ||
      originalsReport.read(records, zone, namespace) !== undefined ||
      runsIn(records, zone, namespace) ||
      runsOnceIn(view, records, zone, namespace) ||
      hasDataIn(view, records, zone, namespace),
  );
  const next = wanted === 'all' ? wanted : [...new Set([...wanted, ...busy])].sort();
  // The primary record says where the data is. The primary zone drops it once its volumes need no record.
  if (isAlone && busy.length === 0 && shared.writers === undefined) return { type: 'end' };
  const known = shared.zones === undefined ? 'all' : [...shared.zones].sort();
  const isSame = String(known) === String(next) && String(shared.leaving ?? []) === String(busy);
  if (!isSame) return { type: 'share', zones: next, leaving: busy };
  return DONE;
}

/** The zones that have the namespace now, and that this step removes or begins to remove. */
export function droppedBy(
  records: StoreView,
  namespace: string,
  spread: SpreadPlan,
): readonly string[] {
  const charter = charterOf(records);
  const shared = entryIn(charter, namespace);
  if (charter === undefined || shared === undefined || spread.type === 'refuse') return [];
  const stays = (zone: string): boolean =>
    spread.type === 'share' &&
    (spread.zones === 'all' || spread.zones.includes(zone)) &&
    !spread.leaving.includes(zone);
  return zonesAmong(charter, shared).filter((zone) => zone !== ownZone(records) && !stays(zone));
}

function withRefusal(shared: SpreadNamespace, zone: string, isRefused: boolean): SpreadNamespace {
  const { refusedBy: before = [], ...rest } = shared;
  const refusedBy = [...before.filter((one) => one !== zone), ...(isRefused ? [zone] : [])].sort();
  return refusedBy.length === 0 ? rest : { ...rest, refusedBy };
}

/** The next charter. */
export function spreadIn(
  charter: Charter,
  namespace: string,
  self: string,
  spread: SpreadPlan,
): Charter {
  const { [namespace]: known, ...others } = charter.namespaces;
  if (spread.type === 'end') return { ...charter, namespaces: others };
  if (spread.type === 'refuse' && known !== undefined) {
    const shared = withRefusal(known, self, spread.isRefused);
    return { ...charter, namespaces: { ...others, [namespace]: shared } };
  }
  if (spread.type !== 'share') return charter;
  const { home, term, since, refusedBy, writers, endedVolumes }: SpreadNamespace = known ?? {
    home: self,
    term: charter.version + 1,
    since: charter.version + 1,
  };
  const zones = spread.zones === 'all' ? {} : { zones: spread.zones };
  const leaving = spread.leaving.length === 0 ? {} : { leaving: spread.leaving };
  const shared = {
    home,
    term,
    ...(since && { since }),
    ...zones,
    ...leaving,
    ...(refusedBy && { refusedBy }),
    ...(writers && { writers }),
    ...(endedVolumes && { endedVolumes }),
  };
  return { ...charter, namespaces: { ...others, [namespace]: shared } };
}
