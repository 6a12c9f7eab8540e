// Job assignments (`jobs: anywhere`): the records that say which zone may run a Job, or trigger a CronJob.
//
//   /skein/zones/counts/aws/shop/assignments/jobs/report      {"id":"…","attempt":1,"zone":"paris"}
//   /skein/zones/counts/paris/shop/assignments/jobs/report    {"id":"…","attempt":1,"zone":"paris","state":"started",…}
//
// Each zone writes only its own record, and the other zones mirror it. The highest attempt counts. Only the zone of one
// attempt writes the next, so a zone that has passed a Job on always knows it, whatever it has missed of the others.

import type { Job } from 'kubernetes-types/batch/v1.d.ts';
import { z } from 'zod';
import { prefixEnd, watchAlways, watchPrefix } from '../../../consensus/index.ts';
import type { KeyValue, Store, StoreView } from '../../../consensus/index.ts';
import { isManagedHere } from '../../kinds/batch/job.ts';
import type { KindId, KubernetesObject, Stored } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { PLACEMENT_NAME } from '../../kinds/skein/placement.ts';
import type { Placement } from '../../kinds/skein/placement-fields.ts';
import type { ObjectView } from '../objects.ts';
import { parseObject } from '../store/object-codec.ts';
import { objectKey, storeKey, storePrefix } from '../store/object-keys.ts';
import { charterKey, charterOf, entryOf, ownZone, spreadOf } from './charter.ts';
import { runsElsewhere } from './mirror-origins.ts';
import { isMirrorable } from './mirrored-kinds.ts';
import { kindsReport } from './optional-kinds.ts';
import { countsPrefix, readReport } from './zone-records.ts';
import { ALL_COUNTS_PREFIX } from './record-prefixes.ts';

type Records = Pick<StoreView, 'get'>;

export type AssignedKind = 'Job' | 'CronJob';
const RESOURCES = { Job: 'jobs', CronJob: 'cronjobs' } as const;

/** The uid that a Job had in a former home zone, which replayed its creation. */
export const ORIGINAL_UID = 'skein.dev/original-uid';
/** In place of a zone: whichever zone is the home zone. It is not a valid zone name. */
export const HOME_ZONE = '*';

const assignment = z.object({
  /** Distinguishes the workload from others of the same name. */
  id: z.string(),
  attempt: z.int().nonnegative(),
  zone: z.string().max(253),
  /**
   * Only in the record of `zone` itself. `queued`: no zone is chosen yet. `accepted`: the Job may create pods.
   * `started`: a pod was bound to a node, so the Job never moves.
   */
  state: z.enum(['queued', 'accepted', 'started']).optional(),
  /** With `state`: the create revision of the Job in that zone's store. */
  revision: z.int().optional(),
  /** For a Job, when the zone accepted it. For a CronJob, the last run before it followed the home zone. */
  sinceMs: z.number().optional(),
});
export type Assignment = Readonly<z.infer<typeof assignment>>;

export const assignmentKey = (
  zone: string,
  kind: AssignedKind,
  namespace = '',
  name = '',
): string => `${countsPrefix(zone)}${namespace}/assignments/${RESOURCES[kind]}/${name}`;

const ASSIGNMENT_KEY = new RegExp(`^${countsPrefix('[^/]+')}([^/]+)/assignments/([^/]+)/([^/]+)$`);

export function parseAssignmentKey(key: string) {
  const [, namespace = '', resource, name = ''] = ASSIGNMENT_KEY.exec(key) ?? [];
  const kind = (['Job', 'CronJob'] as const).find((one) => RESOURCES[one] === resource);
  return kind && { kind, namespace, name };
}

export const readAssignment = (records: Records, key: string): Assignment | undefined =>
  records.get(key) && readReport(records, key, assignment);

/** A zone that adopted a CronJob has its own uid for it, but the same creation time. */
export const assignmentId = (kind: AssignedKind, { metadata }: KubernetesObject): string =>
  (kind === 'CronJob'
    ? metadata?.creationTimestamp
    : (metadata?.annotations?.[ORIGINAL_UID] ?? metadata?.uid)) ?? '';

/** The records of all zones under this name, whichever workload they are about. */
export const assignmentsNamed = (
  records: Records,
  kind: AssignedKind,
  namespace = '',
  name = '',
): readonly Assignment[] =>
  Object.keys(charterOf(records)?.zones ?? {}).flatMap(
    (zone) => readAssignment(records, assignmentKey(zone, kind, namespace, name)) ?? [],
  );

/** The newest assignment that this zone knows; undefined for a workload that stays in the zone that created it. */
export function assignmentOf(
  records: Records,
  kind: KindId,
  workload: KubernetesObject,
): Assignment | undefined {
  const { namespace = '', name } = workload.metadata ?? {};
  if ((kind !== 'Job' && kind !== 'CronJob') || spreadOf(records, namespace) === undefined)
    return undefined;
  const id = assignmentId(kind, workload);
  const rank = ({ attempt, state }: Assignment): number =>
    2 * attempt + Number(state !== undefined);
  return assignmentsNamed(records, kind, namespace, name)
    .filter((one) => one.id === id)
    .sort((a, b) => rank(b) - rank(a))[0];
}

export const ownAssignmentKey = (
  records: Records,
  kind: AssignedKind,
  { metadata }: KubernetesObject,
): string => assignmentKey(ownZone(records) ?? '', kind, metadata?.namespace, metadata?.name);

/**
 * Whether this zone passed the workload on before it lost the namespace, so that it must not run it as its own. When
 * the spread ends, a CronJob stays with the last home zone.
 */
export function wasPassedOn(
  records: Records,
  kind: AssignedKind,
  workload: KubernetesObject,
): boolean {
  const own = readAssignment(records, ownAssignmentKey(records, kind, workload));
  if (own?.id !== assignmentId(kind, workload) || own.zone === ownZone(records)) return false;
  return kind === 'Job' || entryOf(records, workload.metadata?.namespace ?? '') !== undefined;
}

export const jobKey = ({ metadata }: KubernetesObject): string =>
  storeKey({ kind: 'Job', namespace: metadata?.namespace ?? '', name: metadata?.name ?? '' });

/** Whether the Job controller has never acted on the Job. */
export const isNewJob = ({ status }: Job): boolean => Object.keys(status ?? {}).length === 0;

const jobsSettingIn = (placement: KeyValue | undefined): string | undefined =>
  placement && (parseObject(placement) as Placement).spec?.jobs;

/** Whether the Job belongs to a CronJob that follows the home zone. */
export function isRunOfFollowingCronJob(records: Records, namespace: string, job: Job): boolean {
  const owner = controllerOf(job);
  if (owner?.kind !== 'CronJob' || spreadOf(records, namespace) === undefined) return false;
  const kv = records.get(storeKey({ kind: 'CronJob', namespace, name: owner.name }));
  const cronJob = kv && parseObject(kv);
  return cronJob !== undefined && assignmentOf(records, 'CronJob', cronJob) !== undefined;
}

/** The zones of the namespace that are not known to support assignments. That level also brings the report. */
export function zonesWithoutAssignments(records: Records, namespace: string): readonly string[] {
  const { among = [], self } = spreadOf(records, namespace) ?? {};
  return among.filter(
    (zone) => zone !== self && kindsReport.read(records, zone, namespace) === undefined,
  );
}

/** Whether `jobs: anywhere` is set and in effect. */
export const runsJobsAnywhere = (records: Records, namespace: string): boolean =>
  spreadOf(records, namespace) !== undefined &&
  jobsSettingIn(records.get(storeKey({ kind: 'Placement', namespace, name: PLACEMENT_NAME }))) ===
    'anywhere' &&
  zonesWithoutAssignments(records, namespace).length === 0;

/** Whether this zone created the Job, and must record an assignment before the Job controller acts on it. */
export const needsAssignment = (records: Records, job: Stored<'Job'>): boolean =>
  isNewJob(job) &&
  isManagedHere(job) &&
  isMirrorable('Job', job) &&
  !runsElsewhere(records, objectKey('Job', job)) &&
  runsJobsAnywhere(records, job.metadata.namespace);

/** Whether the assignment is about this very object, and not about a mirror of the Job that was deleted since. */
export const isAcceptedAs = (
  records: Records,
  job: Stored<'Job'>,
  { revision }: Assignment,
): boolean => revision === records.get(jobKey(job))?.createRevision;

export const hasBoundPod = (view: ObjectView, { metadata }: Stored<'Job'>): boolean =>
  view.listOwnedBy('Pod', metadata.uid).some(({ spec }) => (spec?.nodeName ?? '') !== '');

/** Whether the workload has an assignment, or is about to get one. */
export function isAssignable(records: Records, kind: KindId, workload: KubernetesObject): boolean {
  if (assignmentOf(records, kind, workload) !== undefined) return true;
  const isOpen = kind === 'CronJob' || (kind === 'Job' && isNewJob(workload as Job));
  return isOpen && runsJobsAnywhere(records, workload.metadata?.namespace ?? '');
}

/** Calls `one` when a workload's assignment changes, and `all` when the setting or the home zone may have changed. */
export function watchAssignments(
  store: Pick<Store, 'view' | 'watch'>,
  kind: AssignedKind,
  one: (namespace: string, name: string) => void,
  all: () => void,
): () => void {
  const placements = storePrefix('Placement');
  /** The last setting of each Placement. Its status changes far more often. */
  const settings = new Map<string, string>();
  const stops = [
    watchAlways(store, placements, prefixEnd(placements), {
      events: (events) => {
        for (const { type, kv } of events) {
          const setting = type === 'delete' ? undefined : (jobsSettingIn(kv) ?? 'home');
          if (setting === undefined || setting !== settings.get(kv.key)) all();
          if (setting === undefined) settings.delete(kv.key);
          else settings.set(kv.key, setting);
        }
      },
      skipped: () => {
        settings.clear();
        all();
      },
    }),
    watchPrefix(store, charterKey, all),
    watchAlways(store, ALL_COUNTS_PREFIX, prefixEnd(ALL_COUNTS_PREFIX), {
      events: (events) => {
        for (const { kv } of events) {
          const about = parseAssignmentKey(kv.key);
          if (about?.kind === kind) one(about.namespace, about.name);
          else if (kindsReport.namespaceOf(kv.key) !== undefined) all();
        }
      },
      skipped: all,
    }),
  ];
  return () => stops.forEach((stop) => stop());
}
