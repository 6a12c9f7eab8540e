// Decides what happens to a mirrored object that its home zone does not have. Pure.
//
//   the home zone has a record of its deletion, or a user accepts it   -->  removed here too
//   it is of a spread that has ended, and has no data here             -->  removed here too
//   the home zone never received it, or it is a claim in use           -->  created there again
//   otherwise                                                          -->  kept, and reported

import type { Job } from 'kubernetes-types/batch/v1.d.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import type { KubernetesObject, ObjectKey, Stored } from '../../../kinds/kinds.ts';
import { isConditionTrue } from '../../../kinds/meta/conditions.ts';
import { ownZone } from '../../../objects/federation/charter.ts';
import { deletedUids, updateDeletionRecord } from '../../../objects/federation/deletion-records.ts';
import { readOrigin, runsElsewhere } from '../../../objects/federation/mirror-origins.ts';
import type { MirrorOrigin } from '../../../objects/federation/mirror-origins.ts';
import { cronJobOf, namespaceOf, RUNS_ONCE } from '../../../objects/federation/mirrored-kinds.ts';
import { primaryOf, replicatedClaim } from '../../../objects/federation/primary-record.ts';
import { isMountedByWorkload } from '../../../objects/federation/template-claims.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { isGeoVolume, isStandby } from '../../../objects/storage/geo-volumes.ts';
import { parseStoreKey } from '../../../objects/store/object-keys.ts';
import type { Change } from './change-stream.ts';
import { acceptedKey } from './mirror-conflict.ts';
import type { MirrorChange, RemovalCause } from './mirror-step.ts';

export interface HomeEvidence {
  readonly home: string;
  /** The uids of the objects that were deleted, by store key. */
  readonly deleted: ReadonlyMap<string, readonly string[]>;
}

export interface MirrorFacts extends HomeEvidence {
  readonly view: ObjectView;
  readonly records: StoreView;
  /** The spread has ended and begun again while this zone was away. Its end has discarded the deletion records. */
  readonly hasMissedEnd?: boolean;
}

interface Mirror {
  readonly at: string;
  readonly key: ObjectKey;
  readonly object: KubernetesObject;
  readonly origin: MirrorOrigin;
  /** The uid by which the home zone knows the object. */
  readonly uid: string;
}

function mirrorAt({ view, records }: MirrorFacts, at: string): Mirror | undefined {
  const key = parseStoreKey(at);
  const origin = readOrigin(records, at);
  const object: KubernetesObject | undefined = key && view.get(key.kind, key.namespace, key.name);
  if (key === undefined || origin === undefined || object === undefined) return undefined;
  return { at, key, object, origin, uid: origin.uid ?? object.metadata?.uid ?? '' };
}

export const isJobFinished = ({ status }: Job): boolean =>
  ['Complete', 'Failed'].some((type) => isConditionTrue(status?.conditions, type));

/** Whether a history limit or a time to live deletes the Job as a matter of course. */
export const isExpiringJob = (job: Job): boolean =>
  (cronJobOf(job) ?? job.spec?.ttlSecondsAfterFinished) !== undefined;

const hasExpired = ({ key, object }: Mirror): boolean =>
  key.kind === 'Job' && isExpiringJob(object as Job) && isJobFinished(object as Job);

/** Whether this zone has the object from an earlier home zone, and the present one has never published it. */
const isInherited = ({ origin }: Mirror, home: string): boolean =>
  origin.home !== home || origin.revision === 0;

function volumeOf(
  view: ObjectView,
  { key, object }: Mirror,
): Stored<'PersistentVolume'> | undefined {
  if (key.kind !== 'PersistentVolumeClaim') return undefined;
  const { volumeName = '' } = (object as Stored<'PersistentVolumeClaim'>).spec ?? {};
  return view.get('PersistentVolume', '', volumeName);
}

const hasReplicatedData = (view: ObjectView, mirror: Mirror): boolean =>
  isGeoVolume(volumeOf(view, mirror) ?? {});

/** Whether removing the object would delete a volume that is more than a standby. */
function hasOwnData(view: ObjectView, mirror: Mirror): boolean {
  const volume = volumeOf(view, mirror);
  return mirror.key.kind === 'Namespace' || (volume !== undefined && !isStandby(volume));
}

/** Undefined if nothing shows that the object should be gone. */
function removalCause(facts: MirrorFacts, mirror: Mirror): RemovalCause | undefined {
  const { view, records, deleted } = facts;
  const isRecorded = deleted.get(mirror.at)?.includes(mirror.uid) === true;
  if (isRecorded || isEnding(mirror.object)) return 'deleted';
  if (records.get(acceptedKey(namespaceOf(mirror.key))) !== undefined) return 'accepted';
  if (hasExpired(mirror)) return 'expired';
  if (facts.hasMissedEnd === true && !hasOwnData(view, mirror)) return 'not-spread';
  return undefined;
}

/** Whether the home zone may get the object again without a user's decision. */
function mayRestore(facts: MirrorFacts, mirror: Mirror): boolean {
  const { view, records, home, deleted } = facts;
  const { at, key } = mirror;
  // Another object of this name was deleted, which may have been a restored copy of this one.
  if (deleted.has(at) && isInherited(mirror, home)) return false;
  if (RUNS_ONCE.has(key.kind) && runsElsewhere(records, key)) return false;
  if (key.kind !== 'PersistentVolumeClaim') return isInherited(mirror, home);
  const primary = primaryOf(records, key.namespace);
  const isListed = replicatedClaim(primary, key.name) !== undefined;
  // A claim whose volume the primary zone gives up would come back empty.
  if (hasReplicatedData(view, mirror) && !isListed) return false;
  const isPrimary = primary?.zone === ownZone(records);
  if (isInherited(mirror, home)) return true;
  return isListed && isPrimary && isMountedByWorkload(view, key);
}

/** Stores that these uids were deleted, and that the object with the uid `living` was not. */
function recordChanges(
  records: StoreView,
  key: ObjectKey,
  uids: readonly string[],
  living?: string,
): readonly Change[] {
  const all = [...deletedUids(records, key), ...uids].filter((uid) => uid !== living);
  return updateDeletionRecord(records, key, all).map((operation) => ({
    key: operation.key,
    revision: 0,
    ...(operation.type === 'put' && { value: operation.value }),
  }));
}

/** The home zone's deletion records, to be stored in this zone. */
export const receivedDeletions = ({ records, deleted }: MirrorFacts): readonly Change[] =>
  [...deleted].flatMap(([at, uids]) => {
    const key = parseStoreKey(at);
    return key === undefined ? [] : recordChanges(records, key, uids);
  });

/** A received change with the cause, if any, for removing the present mirror. The deletion record comes first. */
export function withCause(facts: MirrorFacts, change: Change): readonly MirrorChange[] {
  const { key: at, revision, value } = change;
  const key = parseStoreKey(at);
  if (key === undefined) return [{ key: at, revision, value }];
  const living = value && (JSON.parse(value) as KubernetesObject).metadata?.uid;
  const mirror = mirrorAt(facts, at);
  const cause = mirror && mirror.uid !== living ? removalCause(facts, mirror) : undefined;
  const uids = [...(facts.deleted.get(at) ?? [])];
  if (cause !== undefined && value === undefined) uids.push(mirror!.uid);
  return [...recordChanges(facts.records, key, uids, living), { key: at, revision, value, cause }];
}

export interface MissingPlan {
  readonly removals: readonly MirrorChange[];
  /** The store keys of the objects to create in the home zone. */
  readonly restored: readonly string[];
  /** The store keys of the objects that wait for a user's decision. */
  readonly held: readonly string[];
}

/** Decides about the keys that a complete list lacks. */
export function planMissing(facts: MirrorFacts, lacking: Iterable<string>): MissingPlan {
  const removals: MirrorChange[] = [];
  const restored: string[] = [];
  const held: string[] = [];
  for (const at of lacking) {
    const mirror = mirrorAt(facts, at);
    const cause = mirror && removalCause(facts, mirror);
    if (mirror !== undefined && cause === undefined)
      (mayRestore(facts, mirror) ? restored : held).push(at);
    else removals.push(...withCause(facts, { key: at, revision: 0 }));
  }
  return { removals, restored, held };
}
