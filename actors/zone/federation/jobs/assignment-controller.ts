// The duty that assigns Jobs to zones. It acts only on the Jobs that this zone created or was assigned.
//
//   created here --> queued --offers--> accepted --a pod is bound--> started, and never moves
//                      |                 ^    '--no pod is bound for 30 s--.
//                      |     assigned by another zone                      |
//                      '--> assigned to another zone <---------------------'

import {
  prefixEnd,
  unchangedKey,
  type Store,
  type StoreView,
} from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { PLACEMENT_NAME } from '../../../kinds/skein/placement.ts';
import { charterOf, ownZone, spreadOf } from '../../../objects/federation/charter.ts';
import {
  chosenZones,
  zoneRefusal,
  zonesWithVolume,
} from '../../../objects/federation/claim-zones.ts';
import { templateClaims } from '../../../objects/federation/template-claims.ts';
import { isZoneLost } from '../../../objects/federation/failover-records.ts';
import {
  assignmentId,
  assignmentKey,
  assignmentOf,
  assignmentsNamed,
  hasBoundPod,
  isAcceptedAs,
  jobKey,
  needsAssignment,
  ownAssignmentKey,
  parseAssignmentKey,
  readAssignment,
  runsJobsAnywhere,
  watchAssignments,
} from '../../../objects/federation/job-assignments.ts';
import type { AssignedKind, Assignment } from '../../../objects/federation/job-assignments.ts';
import { readOrigin } from '../../../objects/federation/mirror-origins.ts';
import { countsPrefix, updateRecord } from '../../../objects/federation/zone-records.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { storeKey } from '../../../objects/store/object-keys.ts';
import type { Controller, Note, Plan } from '../../duties/controller.ts';
import { NO_PLAN, parseWorkKey, workKey } from '../../duties/controller.ts';
import { hasFinished } from '../distribution/run-once-status.ts';
import type { OfferCache } from '../distribution/offer-cache.ts';
import { chooseZone, podsAtOnce, pricedTemplate } from './zone-choice.ts';

const JOBS_DUTY = 'zone-jobs';
/** A Job that has no pod on a node after this time is offered to the other zones, and then again at this interval. */
const UNSCHEDULED_TIMEOUT_MS = 30_000;
/** The pending pods of a Job that moves are deleted in one transaction, so a Job with more pods stays. */
const PENDING_PODS_LIMIT = 100;

type Records = Pick<StoreView, 'get' | 'range'>;
type Job = Stored<'Job'>;

interface JobContext {
  readonly view: ObjectView;
  readonly records: Records;
  readonly offers: Pick<OfferCache, 'read'>;
  readonly nowMs: number;
}

/** Writes this zone's record, unless the Job has changed. The Job controller changes the Job with each pod. */
function record(records: Records, job: Job, next: Assignment): Plan {
  const key = ownAssignmentKey(records, 'Job', job);
  const compare = [key, jobKey(job)].map((one) => unchangedKey(records, one));
  return { writes: [], also: { compare, success: updateRecord(records, key, next) } };
}

/** The zones that the Job's claims allow. Until a claim has a volume, only the zone that may provision it knows so. */
function zonesOfClaims({ view, records }: JobContext, job: Job, zones: readonly string[]) {
  return templateClaims(job).reduce((allowed, name) => {
    const claim = view.get('PersistentVolumeClaim', job.metadata.namespace, name);
    if (claim === undefined) return [];
    const chosen = chosenZones(records, claim);
    const others = chosen.length > 0 ? chosen : zonesWithVolume(records, claim);
    return allowed.filter((zone) =>
      zone === ownZone(records)
        ? zoneRefusal(view, records, claim) === undefined
        : others.includes(zone),
    );
  }, zones);
}

/** The zones that may get the Job, in order of preference. */
function candidates(context: JobContext, job: Job): readonly string[] {
  const { view, records } = context;
  const { namespace } = job.metadata;
  const { self, isHome, among, leaving = [] } = spreadOf(records, namespace)!;
  // No other zone has the Job of a former home zone until its creation is replayed.
  if (!isHome && readOrigin(records, jobKey(job)) === undefined) return [];
  const { zones = among, prefer } = view.get('Placement', namespace, PLACEMENT_NAME)?.spec ?? {};
  const listed = prefer === 'order' ? zones : [self, ...zones];
  const reachable = zonesOfClaims(context, job, [...new Set([...listed, ...among])]).filter(
    (zone) => among.includes(zone) && !isZoneLost(records, zone),
  );
  const isOpen = (zone: string): boolean =>
    zones.includes(zone) &&
    !leaving.includes(zone) &&
    charterOf(records)?.zones[zone]?.isDrained !== true;
  // Data stays in a zone that is evacuated, so the Jobs that need it go there, too.
  return templateClaims(job).length > 0 && !reachable.some(isOpen)
    ? reachable
    : reachable.filter(isOpen);
}

/** Decides whether a Job that this zone holds, and has not started, stays here. */
function place(context: JobContext, job: Job, held: Assignment): Plan {
  const { view, records, nowMs } = context;
  const { namespace, name, uid } = job.metadata;
  const isQueued = held.state === 'queued';
  const waitedMs = Math.max(0, nowMs - (held.sinceMs ?? 0));
  const round = isQueued ? 0 : Math.floor(waitedMs / UNSCHEDULED_TIMEOUT_MS);
  const requeueAfterMs = UNSCHEDULED_TIMEOUT_MS - (waitedMs % UNSCHEDULED_TIMEOUT_MS);
  const pods = view.listOwnedBy('Pod', uid);
  const stay = isQueued
    ? record(records, job, { ...held, state: 'accepted', sinceMs: nowMs })
    : { writes: [], requeueAfterMs };
  if ((!isQueued && round === 0) || pods.length > PENDING_PODS_LIMIT) return stay;
  const zones = candidates(context, job).filter((zone) => isQueued || zone !== held.zone);
  if (zones.every((zone) => zone === held.zone)) return stay;
  const count = podsAtOnce(job);
  const request = { namespace, name, template: { ...pricedTemplate(job) }, count };
  const offers = context.offers.read(request, zones, `${held.attempt} ${round}`);
  if (offers === undefined) return NO_PLAN;
  const ignoresPrices = view.get('Placement', namespace, PLACEMENT_NAME)?.spec?.prefer === 'order';
  const zone = chooseZone({ zones, offers, count, ignoresPrices });
  if (zone === undefined || zone === held.zone) return stay;
  // Each deletion fails the transaction if the scheduler has bound the pod meanwhile.
  const writes = pods.map((pod): ObjectWrite => ({
    type: 'delete',
    kind: 'Pod',
    object: { ...pod, metadata: { ...pod.metadata, finalizers: [] } },
  }));
  const why = isQueued ? '' : `, because no pod was scheduled in zone ${held.zone}`;
  const message = `Assigned to zone ${zone}${why}`;
  const note: Note = { kind: 'Job', about: job, type: 'Normal', reason: 'Assigned', message };
  const next = { id: held.id, attempt: held.attempt + 1, zone };
  return { ...record(records, job, next), writes, notes: [note] };
}

/** Fails a Job whose mirror was deleted here and has come back, rather than start it a second time. */
function failLostRun(job: Job, zone: string, nowMs: number): Plan {
  const conditions = ['FailureTarget', 'Failed'].map((type) => ({
    type,
    status: 'True',
    reason: 'RunLost',
    message: `zone ${zone} deleted the Job while its home zone moved, and may have run it before: create it again to repeat it`,
    lastTransitionTime: timestamp(nowMs),
  }));
  const status = { ...job.status, active: 0, ready: 0, conditions };
  return { writes: [{ type: 'update', kind: 'Job', object: { ...job, status } }] };
}

/** Deletes this zone's record of a deleted workload, once no record of another zone could assign it here again. */
export function forget(
  records: Records,
  kind: AssignedKind,
  namespace: string,
  name: string,
): Plan {
  const self = ownZone(records) ?? '';
  const key = assignmentKey(self, kind, namespace, name);
  const own = readAssignment(records, key);
  const isNeeded = assignmentsNamed(records, kind, namespace, name).some(
    ({ id, zone, attempt, state }) =>
      id === own?.id && zone === self && state === undefined && attempt <= own.attempt,
  );
  if (isNeeded) return NO_PLAN;
  const compare = [key, storeKey({ kind, namespace, name })].map((at) => unchangedKey(records, at));
  return { writes: [], also: { compare, success: updateRecord(records, key, undefined) } };
}

export function reconcileAssignment(context: JobContext, key: string): Plan {
  const { view, records, nowMs } = context;
  const { namespace, name } = parseWorkKey(key);
  const self = spreadOf(records, namespace)?.self;
  if (self === undefined) return NO_PLAN;
  const job = view.get('Job', namespace, name);
  if (job === undefined) return forget(records, 'Job', namespace, name);
  if (isEnding(job) || hasFinished(job as object)) return NO_PLAN;
  const held = assignmentOf(records, 'Job', job);
  const revision = records.get(jobKey(job))?.createRevision;
  if (held === undefined) {
    const first = { id: assignmentId('Job', job), attempt: 0, zone: self, revision };
    return needsAssignment(records, job)
      ? record(records, job, { ...first, state: 'queued' })
      : NO_PLAN;
  }
  if (held.zone !== self) return NO_PLAN;
  if (held.state === undefined)
    return record(records, job, { ...held, state: 'accepted', revision, sinceMs: nowMs });
  if (!isAcceptedAs(records, job, held)) return failLostRun(job, self, nowMs);
  const isMovable =
    held.state !== 'started' && job.spec?.suspend !== true && !hasBoundPod(view, job);
  return isMovable && runsJobsAnywhere(records, namespace) ? place(context, job, held) : NO_PLAN;
}

/**
 * The work keys of the workloads of this kind in spread namespaces, and of this zone's records about such workloads.
 */
export function assignmentWorkKeys(view: ObjectView, records: StoreView, kind: AssignedKind) {
  return Object.keys(charterOf(records)?.namespaces ?? {}).flatMap((namespace) => {
    const prefix = `${countsPrefix(ownZone(records) ?? '')}${namespace}/assignments/`;
    const recorded = records
      .range(prefix, prefixEnd(prefix))
      .kvs.flatMap(({ key }) => parseAssignmentKey(key) ?? [])
      .filter((about) => about.kind === kind);
    const stored = view.list(kind, namespace).map(({ metadata }) => metadata);
    return [...recorded, ...stored].map((about) => workKey(namespace, about?.name));
  });
}

export const assignmentController = (
  store: Pick<Store, 'view' | 'watch'>,
  offers: OfferCache,
): Controller => ({
  name: JOBS_DUTY,
  writes: { Job: ['update-status'], Pod: ['delete'] },
  awaits: ['Job'],
  kinds: ['Job'],
  keysOf: ({ key }) => [workKey(key.namespace, key.name)],
  watchRecords: (view, concerned) => {
    const one = (namespace: string, name: string): void => concerned([workKey(namespace, name)]);
    const all = (): void => concerned(assignmentWorkKeys(view, store.view, 'Job'));
    const stops = [
      watchAssignments(store, 'Job', one, all),
      offers.onOffers(({ namespace, name }) => one(namespace, name)),
    ];
    return () => stops.forEach((stop) => stop());
  },
  allKeys: (view) => assignmentWorkKeys(view, store.view, 'Job'),
  reconcile: (view, key, { nowMs }) =>
    reconcileAssignment({ view, records: store.view, offers, nowMs }, key),
});
