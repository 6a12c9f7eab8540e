// Maintains the status of Placements: which zones mirror the namespace, their conflicts, and which of them are lost.

import { prefixEnd, watchAlways, type Store, type StoreView } from '../../../../consensus/index.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { withCondition } from '../../../kinds/meta/conditions.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import { PLACEMENT_NAME } from '../../../kinds/skein/placement.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import {
  charterKey,
  charterOf,
  entryIn,
  ownZone,
  refusingZones,
  spreadOf,
} from '../../../objects/federation/charter.ts';
import { describeRefusal } from '../../../objects/federation/private-namespaces.ts';
import { watchClaimRecords } from '../../../objects/federation/volume-reports.ts';
import { isZoneLost } from '../../../objects/federation/failover-records.ts';
import { watchReports } from '../../../objects/federation/namespace-reports.ts';
import { protectionOf } from '../../../objects/federation/writer-status.ts';
import { failoverStatesPrefix } from '../../../objects/federation/zone-records.ts';
import type { Controller, Plan } from '../../duties/controller.ts';
import { NO_PLAN, parseWorkKey, workKey } from '../../duties/controller.ts';
import type { MirrorConflict } from './mirror-conflict.ts';
import {
  conflictOf,
  conflictsPrefix,
  listed,
  needsPrefix,
  needsRecords,
} from './mirror-conflict.ts';
import {
  activeCondition,
  imagesCondition,
  jobsCondition,
  spreadCondition,
} from './placement-conditions.ts';
import { planSpread } from './spreading.ts';
import { volumeCondition } from './volume-status.ts';

const HOME_UNREACHABLE = 'HomeUnreachable';

interface PlacementVerdict {
  readonly reason: string;
  readonly message: string;
}

/** Describes a zone's mirroring conflict, with the remedy. */
function describeConflict(
  zone: string,
  home: string,
  namespace: string,
  { shadowed, conflicts = shadowed, lacking, isRollback, refused, unknown }: MirrorConflict,
): PlacementVerdict {
  if (conflicts !== undefined) {
    const remedy = `\`skein spread ${namespace} --adopt\` replaces them with those of ${home}`;
    return { reason: 'Conflict', message: `${zone} has its own ${listed(conflicts)}: ${remedy}` };
  }
  if (lacking !== undefined && isRollback === true) {
    const sentence = `${home} was restored or recovered, and differs from ${zone} in ${listed(lacking)}`;
    const keep = `\`skein evacuate ${home}\` keeps the state of ${zone}`;
    const accept = `\`skein zones accept ${namespace}\` in ${zone} rolls that zone back`;
    return { reason: 'Rollback', message: `${sentence}: ${keep}; ${accept}` };
  }
  if (lacking !== undefined) {
    const remedy = `to delete them, run \`skein zones accept ${namespace}\` there`;
    const sentence = `${zone} still has ${listed(lacking)}, which ${home} does not have`;
    return { reason: 'Lacking', message: `${sentence}: ${remedy}` };
  }
  if (refused !== undefined) {
    return {
      reason: 'Refused',
      message: `${zone} rejected some mirrored objects: ${listed(refused)}`,
    };
  }
  const kinds = unknown === undefined ? 'some kinds' : listed(unknown);
  return { reason: 'UnknownKind', message: `${zone} does not support ${kinds}: upgrade that zone` };
}

function verdictOn(
  view: ObjectView,
  records: StoreView,
  { metadata, spec }: Stored<'Placement'>,
): PlacementVerdict | string {
  const { namespace } = metadata;
  const charter = charterOf(records);
  const strangers = (spec?.zones ?? []).filter((zone) => charter?.zones[zone] === undefined);
  if (strangers.length > 0) {
    const message = `no zone is named ${strangers.join(' or ')}: \`skein zones\` lists them`;
    return { reason: 'UnknownZone', message };
  }
  const spread = spreadOf(records, namespace);
  const { home = ownZone(records) ?? 'this zone', among = [], leaving = [] } = spread ?? {};
  const others = among.filter((zone) => zone !== home);
  if (spread?.isHome === false && isZoneLost(records, home)) {
    const message = `the home zone ${home} is unreachable or has no quorum, so the namespace cannot be changed: \`skein doctor\` says what has stopped`;
    return { reason: HOME_UNREACHABLE, message };
  }
  const [refusing] = refusingZones(records, namespace);
  if (refusing !== undefined) {
    const { sentence, remedy } = describeRefusal(
      namespace,
      refusing,
      entryIn(charter, namespace)!.home,
    );
    return { reason: 'Private', message: `${sentence}: ${remedy}` };
  }
  for (const zone of others) {
    const finding = conflictOf(records, zone, namespace);
    if (finding !== undefined) return describeConflict(zone, home, namespace, finding);
    const needs = needsRecords.at(`${zone}/${namespace}`).read(records);
    if (needs !== undefined) {
      const missing = listed(needs);
      return { reason: 'Missing', message: `${zone} has no ${missing}: create it there` };
    }
  }
  if (leaving.length > 0) {
    const message = `${leaving.join(', ')} leaves the namespace once its replicas run in other zones, and it has no StatefulSet, Job, CronJob or volume data left`;
    return { reason: 'Leaving', message };
  }
  if (planSpread(view, records, namespace).type !== 'done') {
    return { reason: 'Pending', message: 'the zones have not agreed on it yet' };
  }
  const lost = others.filter((zone) => zone !== spread?.self && isZoneLost(records, zone));
  if (lost.length > 0) {
    const message = `unreachable or without a quorum: ${lost.join(', ')}. \`skein doctor\` says what has stopped`;
    return { reason: 'ZoneUnreachable', message };
  }
  return others.length === 0
    ? `written in ${home} alone`
    : `written in ${home}, followed by ${others.join(', ')}`;
}

/** Another zone steps in while the home zone is lost, and takes that back: an unchanged status is not mirrored again. */
function isWrittenHere(records: StoreView, { metadata, status }: Stored<'Placement'>): boolean {
  const spread = spreadOf(records, metadata.namespace);
  return (
    spread?.isHome !== false ||
    isZoneLost(records, spread.home) ||
    status?.conditions?.some(({ reason }) => reason === HOME_UNREACHABLE) === true
  );
}

function reconcile(view: ObjectView, records: StoreView, key: string, nowMs: number): Plan {
  const { namespace } = parseWorkKey(key);
  const placement = view.get('Placement', namespace, PLACEMENT_NAME);
  if (placement === undefined || !isWrittenHere(records, placement)) return NO_PLAN;
  const verdict = verdictOn(view, records, placement);
  const { generation: observedGeneration = 1 } = placement.metadata;
  const isReady = typeof verdict === 'string';
  const condition = {
    type: 'Ready',
    status: isReady ? 'True' : 'False',
    reason: isReady ? 'Followed' : verdict.reason,
    message: isReady ? verdict : verdict.message,
    lastTransitionTime: '',
  };
  const home = spreadOf(records, namespace)?.home ?? ownZone(records) ?? '';
  const withReady = withCondition(placement.status?.conditions, condition, timestamp(nowMs));
  const others = {
    Volumes: volumeCondition(view, records, namespace),
    Protected: protectionOf(view, records, namespace),
    Spread: spreadCondition(records, namespace),
    Active: activeCondition(placement),
    Jobs: jobsCondition(records, placement),
    Images: imagesCondition(view, records, namespace),
  };
  const conditions = Object.entries(others).reduce(
    (all, [type, other]) =>
      other === undefined
        ? all.filter((one) => one.type !== type)
        : withCondition(all, { type, ...other, lastTransitionTime: '' }, timestamp(nowMs)),
    withReady,
  );
  const status = { observedGeneration, home, conditions: [...conditions] };
  if (sameValue(status, placement.status)) return NO_PLAN;
  return { writes: [{ type: 'update', kind: 'Placement', object: { ...placement, status } }] };
}

export const placementStatusController = (store: Pick<Store, 'view' | 'watch'>): Controller => {
  const allKeys = (view: ObjectView): readonly string[] =>
    view.list('Placement').map(({ metadata }) => workKey(metadata.namespace, metadata.name));
  return {
    name: 'placement-status',
    writes: { Placement: ['update-status'] },
    kinds: ['Placement', 'PersistentVolumeClaim', 'StatefulSet'],
    keysOf: ({ key }) => [workKey(key.namespace, PLACEMENT_NAME)],
    watchRecords: (view, concerned) => {
      const all = (): void => concerned(allKeys(view));
      const watched = [
        [charterKey, prefixEnd(charterKey)],
        [conflictsPrefix, prefixEnd(conflictsPrefix)],
        [needsPrefix, prefixEnd(needsPrefix)],
        [failoverStatesPrefix, prefixEnd(failoverStatesPrefix)],
      ] as const;
      const stops = watched.map(([from, end]) =>
        watchAlways(store, from, end, { events: all, skipped: all }),
      );
      const ofNamespace = (namespace: string | undefined): void =>
        concerned(namespace === undefined ? allKeys(view) : [workKey(namespace, PLACEMENT_NAME)]);
      stops.push(watchClaimRecords(store, ofNamespace), watchReports(store, ofNamespace));
      return () => stops.forEach((stop) => stop());
    },
    allKeys,
    reconcile: (view, key, { nowMs }) => reconcile(view, store.view, key, nowMs),
  };
};
