// Replays the unreplicated writes of a former home zone at its successor, for objects that have not changed since. Any
// zone also creates there the objects that the home zone lacks although nobody deleted them.
//
//   unreplicated write --new object--> created there; the object here becomes its mirror
//                      |--object unchanged at the new home zone--> written there, with its revision as precondition
//                      '--object changed, or write refused--> retained for users, with the reason

import type { Job } from 'kubernetes-types/batch/v1.d.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import type { Result } from '../../../../runtime/index.ts';
import type {
  KindId,
  KindNames,
  KubernetesObject,
  ObjectKey,
  Stored,
} from '../../../kinds/kinds.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import { ownZone } from '../../../objects/federation/charter.ts';
import { CLAIM_ZONES, zonesWithVolume } from '../../../objects/federation/claim-zones.ts';
import { assignmentId, ORIGINAL_UID } from '../../../objects/federation/job-assignments.ts';
import { formatOrigin, originKey, readOrigin } from '../../../objects/federation/mirror-origins.ts';
import {
  mirroredKinds,
  namespaceOf,
  RUNS_ONCE,
} from '../../../objects/federation/mirrored-kinds.ts';
import { kindsReport } from '../../../objects/federation/optional-kinds.ts';
import { primaryOf, replicatedClaim } from '../../../objects/federation/primary-record.ts';
import { isMountedByWorkload } from '../../../objects/federation/template-claims.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { parseStoreKey } from '../../../objects/store/object-keys.ts';
import type { Change } from './change-stream.ts';
import type { MirrorFacts } from './missing-objects.ts';
import { mirrorOf } from './mirrored-object.ts';
import { rangeAt, storedUnreplicatedWrites, userFieldsOf } from './unreplicated-writes.ts';
import {
  unreplicatedPrefix,
  type UnreplicatedWrite,
} from '../../../objects/federation/unreplicated-records.ts';
import { hasVolume } from '../../../objects/federation/volume-reports.ts';

export interface ReplayedWrite {
  readonly home: string;
  readonly key: ObjectKey;
  readonly names: KindNames;
  /** Undefined to delete the object. */
  readonly object: KubernetesObject | undefined;
  /** The object's revision and uid in the home zone; absent to create the object. */
  readonly precondition?: { readonly revision: number; readonly uid: string };
}

/**
 * Sends a write to a home zone, and resolves with the object's uid there. Errors: unavailable and timeout are transient;
 * conflict, if the precondition failed; any other is the reason for refusal.
 */
export type ReplayWrite = (write: ReplayedWrite) => Promise<Result<string>>;

const TRANSIENT_ERRORS: readonly string[] = ['unavailable', 'timeout', 'overloaded'];

interface LocalObject {
  readonly view: ObjectView;
  readonly records: StoreView;
  readonly at: string;
  readonly key: ObjectKey;
}

interface Replay extends LocalObject {
  readonly edit: UnreplicatedWrite;
}

const rank = (kind: KindId): number => mirroredKinds.indexOf(kind) >>> 0;

/** The writes that have not been tried at this home zone, with the dependencies of pods first. */
export function openReplays(
  view: ObjectView,
  records: StoreView,
  namespace: string,
  home: string,
): readonly Replay[] {
  return storedUnreplicatedWrites(records)
    .flatMap(([at, edit]) => {
      const key = parseStoreKey(at);
      const isOpen = edit.why === undefined && edit.home === home;
      return key !== undefined && isOpen && namespaceOf(key) === namespace
        ? [{ view, records, at, key, edit }]
        : [];
    })
    .sort((a, b) => rank(a.key.kind) - rank(b.key.kind));
}

const settled = ({ at, edit }: Replay, why?: string): Change => ({
  key: unreplicatedPrefix + at,
  revision: 0,
  ...(why !== undefined && { value: JSON.stringify({ ...edit, why }) }),
});

/** Makes the local object a mirror of the home zone's object with this uid. */
const adopted = ({ at, key }: LocalObject, home: string, uid: string): Change => ({
  key: originKey(at),
  revision: 0,
  value: formatOrigin({ revision: 0, home, uid, isActedOnHere: RUNS_ONCE.has(key.kind) }),
});

/** An object that was deleted and created again is another object, although the new home zone knows its name. */
const isCreation = ({ isNew, before, after }: UnreplicatedWrite): boolean =>
  isNew === true ||
  (before !== undefined && after !== undefined && before.metadata?.uid !== after.metadata?.uid);

/**
 * Resolves the creations whose name the new home zone has used as well: its object wins. Workloads that run once and
 * claims with a volume hold data, so they remain conflicts for a person to resolve.
 */
export const yieldedCreations = (
  replays: readonly Replay[],
  listed: ReadonlyMap<string, { readonly uid: string }>,
): readonly Change[] =>
  replays.flatMap((replay) => {
    const { view, at, key, edit } = replay;
    const theirs = listed.get(at);
    if (!isCreation(edit) || theirs === undefined) return [];
    const why = settled(replay, `${edit.home} has created an object with this name, too`);
    const claim =
      key.kind === 'PersistentVolumeClaim'
        ? view.get(key.kind, key.namespace, key.name)
        : undefined;
    const holdsData = RUNS_ONCE.has(key.kind) || (claim !== undefined && hasVolume(claim));
    return holdsData ? [why] : [why, adopted(replay, edit.home, theirs.uid)];
  });

/** Resolves with the object's uid in the home zone, or with why the write cannot be sent. */
async function send(
  { view, key }: LocalObject,
  home: string,
  planned: PlannedWrite,
  write: ReplayWrite,
): Promise<Result<string> | string> {
  if (typeof planned === 'string') return planned;
  const stored = view.kinds().stored(key.kind)?.names;
  if (stored === undefined) return `${key.kind} is no longer defined`;
  const version = planned.object?.apiVersion?.split('/').at(-1) ?? stored.version;
  return write({ home, key, names: { ...stored, version }, ...planned });
}

/** The uid in the home zone of the object that this zone mirrors. Undefined if it is gone or being deleted. */
function mirroredUid({ view, records, at, key }: LocalObject): string | undefined {
  const present: KubernetesObject | undefined = view.get(key.kind, key.namespace, key.name);
  if (present === undefined || present.metadata?.deletionTimestamp !== undefined) return undefined;
  return readOrigin(records, at)?.uid ?? present.metadata?.uid;
}

/** Resolves with the records to write: none to try this write again later, and undefined if the home zone is away. */
export async function replay(
  one: Replay,
  write: ReplayWrite,
): Promise<readonly Change[] | undefined> {
  const { home, isNew = false, after, deletedUid } = one.edit;
  if (deletedUid !== undefined) return mirroredUid(one) === deletedUid ? [] : [settled(one)];
  const uid = mirroredUid(one);
  const done = await send(one, home, isNew ? planCreation(one, home) : planChange(one), write);
  if (typeof done === 'string') return [settled(one, done)];
  // Without the record, the mirror of the deleted claim would get an empty volume here.
  if (
    done.ok &&
    one.key.kind === 'PersistentVolumeClaim' &&
    after === undefined &&
    uid !== undefined
  )
    return [{ ...settled(one), value: JSON.stringify({ ...one.edit, deletedUid: uid }) }];
  if (done.ok) return [settled(one), ...(isNew ? [adopted(one, home, done.value)] : [])];
  const { code, message } = done.error;
  if (TRANSIENT_ERRORS.includes(code)) return undefined;
  // Perhaps only the status has changed. The mirror will show that.
  return code === 'conflict' ? [] : [settled(one, message)];
}

/**
 * Creates these mirrored objects in the home zone, with the dependencies of pods first. Resolves with the new origin
 * record of each object that the home zone has accepted, by the object's store key.
 */
export async function restoreAtHome(
  { view, records, home }: MirrorFacts,
  storeKeys: readonly string[],
  write: ReplayWrite,
): Promise<ReadonlyMap<string, Change>> {
  const objects = storeKeys
    .map((at): LocalObject => ({ view, records, at, key: parseStoreKey(at)! }))
    .sort((a, b) => rank(a.key.kind) - rank(b.key.kind));
  const origins = new Map<string, Change>();
  for (const object of objects) {
    const done = await send(object, home, planCreation(object, home), write);
    if (typeof done === 'string') continue;
    if (done.ok) origins.set(object.at, adopted(object, home, done.value));
    else if (TRANSIENT_ERRORS.includes(done.error.code)) break;
  }
  return origins;
}

/** The write to send, or why there is none. */
type PlannedWrite = Pick<ReplayedWrite, 'object' | 'precondition'> | string;

function planCreation({ view, records, key }: LocalObject, home: string): PlannedWrite {
  const { kind, namespace, name } = key;
  const present: KubernetesObject | undefined = view.get(kind, namespace, name);
  if (present === undefined) return 'it has been deleted here since';
  if (RUNS_ONCE.has(kind) && kindsReport.read(records, home, namespace) === undefined) {
    return `it runs here, and ${home} would run it again: it has not reported on the namespace yet`;
  }
  const portable = mirrorOf(view.kinds(), kind, present, undefined);
  if (typeof portable === 'string') return portable;
  if (kind === 'Job') return { object: replayedJob(portable as Job) };
  const isUnreplicatedClaim =
    kind === 'PersistentVolumeClaim' &&
    replicatedClaim(primaryOf(records, namespace), name) === undefined;
  const holders = isUnreplicatedClaim
    ? zonesWithVolume(records, present as Stored<'PersistentVolumeClaim'>)
    : [];
  if (holders.length === 0) return { object: portable };
  // Otherwise the new home zone would provision an empty volume.
  const annotations = { [CLAIM_ZONES]: holders.join(), ...portable.metadata?.annotations };
  return { object: { ...portable, metadata: { ...portable.metadata, annotations } } };
}

/** The Job gets another uid in the new home zone, but its pods and its assignment refer to the first one. */
function replayedJob(job: Job): Job {
  const annotations = { ...job.metadata?.annotations, [ORIGINAL_UID]: assignmentId('Job', job) };
  const spec = { ...job.spec!, manualSelector: true };
  return { ...job, metadata: { ...job.metadata, annotations }, spec };
}

/** The other zone in which a workload writes to this replicated claim. Its data has changed, although its object has not. */
function zoneThatUses(view: ObjectView, records: StoreView, claim: ObjectKey): string | undefined {
  const primary = primaryOf(records, claim.namespace);
  if (replicatedClaim(primary, claim.name) === undefined) return undefined;
  if (primary?.zone === ownZone(records) || !isMountedByWorkload(view, claim)) return undefined;
  return primary?.zone;
}

function planChange({ view, records, at, key, edit }: Replay): PlannedWrite {
  const { home, revisions } = edit;
  const present: KubernetesObject | undefined = view.get(key.kind, key.namespace, key.name);
  const origin = readOrigin(records, at);
  if (present === undefined || origin === undefined) return `${home} has deleted it`;
  if (key.kind === 'PersistentVolumeClaim' && edit.after === undefined) {
    if (!edit.isRecorded)
      return 'nothing shows that a user deleted the claim: if you did, delete it again';
    const user = zoneThatUses(view, records, key);
    if (user !== undefined)
      return `zone ${user} has gone on using the claim: to give up its data, delete it again`;
  }
  const [before, after] = (['before', 'after'] as const).map((side) => {
    if (key.kind !== 'Secret' || edit[side] === undefined) return edit[side];
    const kv = revisions && rangeAt(records, at, revisions[side])?.get(at);
    return kv && view.parsed(kv);
  });
  if (before === undefined || (after === undefined && edit.after !== undefined)) {
    return 'the history of this zone no longer shows what was changed';
  }
  // The mirror has fields of this zone, such as the revision of a Deployment, which the write has changed.
  const [expected, actual] = [before, present].map((object) =>
    mirrorOf(view.kinds(), key.kind, object, present),
  );
  const isUnchanged =
    typeof expected === 'object' &&
    typeof actual === 'object' &&
    sameValue(userFieldsOf(expected), userFieldsOf(actual));
  if (!isUnchanged) return `${home} has changed it since`;
  const uid = origin.uid ?? present.metadata?.uid ?? '';
  return { object: after, precondition: { revision: origin.revision, uid } };
}
