// What changed shortly before the onset of a fault, ranked by how well each change could explain it. Pure.

import type { Stored } from '../../../kinds/kinds.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import type { Remedy, Subject } from '../../../objects/health/finding.ts';
import { readableChanges, type MayList } from '../../../objects/history/change-history.ts';
import { userText, type RecordedChange } from '../../../objects/history/change.ts';
import { fieldText, type FieldChange } from '../../../objects/history/field-changes.ts';
import { idOf } from '../alert.ts';
import { exitText } from '../symptoms/container-symptoms.ts';
import { isWorkload } from '../symptoms/owners.ts';
import { deleteRemedy } from '../symptoms/remedies.ts';
import {
  createdMs,
  MINUTE_MS,
  subjectOf,
  type Observations,
  type Onset,
} from '../symptoms/symptom.ts';
import {
  ADDITION,
  CONFIRMED,
  confirmationOf,
  fieldWeight,
  RARELY,
  type Clues,
} from './change-weights.ts';
import { closenessOf, inputsOf, namedServices, templateOf, UNRELATED } from './neighbourhood.ts';
import type { Neighbour, Neighbourhood } from './neighbourhood.ts';
import { durationText, type Observation } from './observation.ts';
import { isRoute } from './route-changes.ts';
import { changesTemplate, isUndoing, restores, undoRemedy } from './undo.ts';

const WINDOW_MS = 24 * 60 * MINUTE_MS;
/** A change that lies this long before the onset is half as likely to have caused it. */
const HALF_LIFE_MS = 2 * MINUTE_MS;
/** The objects of an application are created within this time of each other. */
const CREATION_MS = 30_000;
/** A change of an object that nothing links to the fault is of interest only this soon before it. */
const COINCIDENCE_MS = 90_000;
/** A workload that starts this soon after a change of its configuration was restarted for it. */
const RESTART_MS = 8_000;
/** How much further away than a Service its other clients are. */
const SHARING_DISTANCE = 2;
const FIELDS_LIMIT = 2;

export interface ChangeFacts extends Clues {
  readonly namespace: string;
  readonly neighbourhood: Neighbourhood;
  /** Of the workloads that keep logging a new line. The fault has reached them, however far they are. */
  readonly troubled: Neighbourhood;
  readonly onset: Onset;
  /** Whether the onset is the present moment, because nothing tells when the fault began. */
  readonly isOngoing: boolean;
  readonly mayList: MayList;
  readonly hidesValues: boolean;
  readonly seen: Observations;
}

interface Candidate {
  readonly atMs: number;
  /** When it took effect, if that was later. */
  readonly effectiveMs?: number | undefined;
  readonly text: string;
  /** How likely it is to break something, regardless of its time. */
  readonly weight: number;
  readonly remedy?: Remedy | undefined;
  readonly missing?: Subject | undefined;
}

/** A variable or a command line may contain a password. */
const withoutValue = (change: FieldChange): FieldChange =>
  /\.(env\.|command$|args$)/.test(change.field) ? { field: change.field } : change;

function fieldsText({ fields, moreFields }: RecordedChange): string {
  const more = moreFields + Math.max(0, fields.length - FIELDS_LIMIT);
  const texts = fields.slice(0, FIELDS_LIMIT).map((one) =>
    fieldText({
      ...one,
      field: one.field.replace(/^[^.]+\.resources\./, '').replace(/^[^.]+\.env\./, 'variable '),
    }),
  );
  return [...texts, ...(more > 0 ? [`and ${more} more`] : [])].join(', ');
}

const startedMs = ({ status }: Stored<'Pod'>): number =>
  Math.max(
    0,
    ...(status?.containerStatuses ?? []).map(
      ({ state, lastState }) =>
        parseTimestamp((state?.running ?? state?.terminated ?? lastState?.terminated)?.startedAt) ??
        0,
    ),
  );

/** Variables are read when a container starts. Mounted files are updated, but many programs read them only then too. */
function configurationEffect(
  subject: Subject,
  atMs: number,
  user: Neighbour,
  { latestMs }: Onset,
): { readonly effectiveMs?: number; readonly factor: number; readonly restarts?: Subject } {
  const [start] = user.pods
    .map(startedMs)
    .filter((ms) => ms >= atMs - 1_000)
    .sort((a, b) => a - b);
  const isMounted = user.pods.some(({ spec }) =>
    inputsOf(subject.namespace, { containers: [], volumes: spec?.volumes ?? [] }).some(
      (one) => idOf(one) === idOf(subject),
    ),
  );
  if (start !== undefined)
    // A later start has another reason, which is a little likelier.
    return {
      effectiveMs: Math.min(start, latestMs),
      factor: start - atMs < RESTART_MS ? 1 : 0.9,
      restarts: user,
    };
  return { factor: isMounted || user.pods.length === 0 ? 1 : RARELY };
}

function distanceOf(
  change: RecordedChange,
  subject: Subject,
  { neighbourhood, troubled, namespace, seen: { view } }: ChangeFacts,
): number {
  const known = Math.min(neighbourhood.distanceOf(subject), troubled.distanceOf(subject));
  if (known < UNRELATED || subject.namespace === '') return known;
  const isNear = (kind: string, name = ''): boolean =>
    neighbourhood.distanceOf({ ...subject, kind, name }) === 0;
  // A route may have led here until this change, and a policy or a pod may be gone.
  if (isRoute(change.kind))
    return change.action !== 'changed' ||
      neighbourhood.workloads.length === 0 ||
      change.fields.some(({ before }) => isNear('Service', before))
      ? 1
      : known;
  if (change.kind === 'Pod')
    return (
      neighbourhood.workloads.find(({ name }) => change.name.startsWith(`${name}-`))?.distance ??
      known
    );
  // Another client of a Service can overload it.
  if (isWorkload(change.kind)) {
    const shared = namedServices(subject, templateOf(subject, view)?.spec, view).filter((one) =>
      view.get('Service', one.namespace, one.name),
    );
    return Math.min(
      known,
      ...shared.map((one) => neighbourhood.distanceOf(one) + SHARING_DISTANCE),
    );
  }
  const appliesToAll = /^(NetworkPolicy|LimitRange|ResourceQuota|Role|RoleBinding)$/.test(
    change.kind,
  );
  return appliesToAll && subject.namespace === namespace ? 2 : known;
}

function recordedCandidates(namespace: string, facts: ChangeFacts): readonly Candidate[] {
  const { neighbourhood, onset, hidesValues, mayList, seen } = facts;
  const { records, view } = seen;
  const changes = readableChanges(records, view, namespace, mayList);
  const births = neighbourhood.workloads.map((one) =>
    createdMs(view.get(one.kind as 'Pod', one.namespace, one.name) ?? {}),
  );
  return changes.flatMap((change, index): readonly Candidate[] => {
    const { kind, name, action } = change;
    const subject = { kind, namespace, name };
    const atMs = Date.parse(change.time);
    const isFirstApply = births.length === 0 || atMs <= Math.min(...births) + CREATION_MS;
    const isRunningJob =
      kind === 'Job' && action === 'created' && view.get(kind, namespace, name) !== undefined;
    const distance = distanceOf(change, subject, facts);
    const isConfiguration = kind === 'Secret' || kind === 'ConfigMap';
    if (
      // A workload's own change tells what is new in a Compose project's next Secret.
      (action === 'created' &&
        (isFirstApply || (isConfiguration && change.project !== undefined))) ||
      (distance === UNRELATED && !facts.isOngoing && atMs < onset.earliestMs - COINCIDENCE_MS) ||
      isRunningJob ||
      (namespace === '' && distance === UNRELATED && kind !== 'IngressClass')
    )
      return [];
    const isOfSubject = (one: RecordedChange): boolean => one.kind === kind && one.name === name;
    const later = changes.slice(0, index).filter(isOfSubject);
    const isUndone = (field: FieldChange): boolean => later.some((one) => restores(one, field));
    const weightOf = (field: FieldChange): number =>
      fieldWeight(kind, field) *
      confirmationOf(field, subject, facts) *
      (isUndone(field) ? RARELY : 1);
    const fields = change.fields.toSorted((a, b) => weightOf(b) - weightOf(a));
    const users = isConfiguration ? neighbourhood.usersOf(subject) : [];
    // One workload that has read the change is enough to break the others.
    const [effect] = (action === 'changed' ? users : [])
      .map((user) => configurationEffect(subject, atMs, user, onset))
      .sort((a, b) => b.factor - a.factor);
    const isMinor =
      (isConfiguration && (action === 'created' || users.length === 0)) || kind === 'Pod';
    const isMissing =
      action === 'deleted' &&
      !isMinor &&
      later.length === 0 &&
      neighbourhood.distanceOf(subject) < UNRELATED;
    const ofWholeObject = isMissing ? CONFIRMED : isMinor ? RARELY : 1;
    const own = fields[0] === undefined ? ofWholeObject : weightOf(fields[0]);
    const named = `${isWorkload(kind) ? '' : `${kind} `}${namespace === facts.namespace || namespace === '' ? '' : `${namespace}/`}${name}`;
    const shown = { ...change, fields: hidesValues ? fields.map(withoutValue) : fields };
    const wasUndone = fields[0] !== undefined && isUndone(fields[0]);
    const undoes = isUndoing(changes.slice(index).filter(isOfSubject));
    const mark = wasUndone ? ' (undone since)' : undoes ? ' (undoing an earlier change)' : '';
    const what = fields.length === 0 ? '' : `: ${fieldsText(shown)}${mark}`;
    const isRestart = changesTemplate(change) && fields.every(({ field }) => field === 'restarted');
    return [
      {
        atMs,
        effectiveMs: effect?.effectiveMs,
        text: `${userText(change.user)} ${isRestart ? `restarted ${named}` : `${action} ${named}${what}`}`,
        weight: closenessOf(distance) * own * (effect?.factor ?? 1),
        missing: isMissing ? subject : undefined,
        // A restart has no earlier state to return to.
        remedy:
          isRestart || wasUndone || undoes || own <= RARELY
            ? undefined
            : undoRemedy(shown, { namespace, later, restarts: effect?.restarts, view }),
      },
    ];
  });
}

/** A Job is as near as the Services and the configuration that it shares with the failing workload. */
function jobCandidates({
  namespace,
  neighbourhood,
  mayList,
  seen: { view, records },
}: ChangeFacts): readonly Candidate[] {
  if (!mayList({ group: 'batch', plural: 'jobs' }, namespace)) return [];
  const changes = readableChanges(records, view, namespace, mayList);
  return view.list('Job', namespace).flatMap((job): readonly Candidate[] => {
    const subject = subjectOf('Job', job);
    if (neighbourhood.distanceOf(subject) === 0 || neighbourhood.workloads[0]?.kind.endsWith('Job'))
      return [];
    const { spec } = job.spec?.template ?? {};
    const [shared] = [
      ...namedServices(subject, spec, view).filter((one) =>
        view.get('Service', one.namespace, one.name),
      ),
      ...inputsOf(namespace, spec).filter(({ kind }) => kind === 'PersistentVolumeClaim'),
    ].filter((one) => neighbourhood.distanceOf(one) < UNRELATED);
    const created = changes.find(
      (one) => one.kind === 'Job' && one.name === subject.name && one.action === 'created',
    );
    const isRunning = (job.status?.active ?? 0) > 0;
    const traits = [
      ...(shared ? [`uses ${shared.name} too`] : []),
      ...(isRunning ? ['still runs'] : []),
    ];
    const who =
      created === undefined
        ? `Job ${subject.name} started`
        : `${userText(created.user)} started Job ${subject.name}`;
    return [
      {
        atMs: created === undefined ? createdMs(job) : Date.parse(created.time),
        text: `${who}${traits.length === 0 ? '' : `${created === undefined ? '; it' : ', which'} ${traits.join(' and ')}`}`,
        weight: closenessOf(shared === undefined ? UNRELATED : 0) * (isRunning ? 1 : ADDITION),
        remedy:
          isRunning && shared
            ? deleteRemedy(`If that Job blocks ${shared.name}, end it`, 'Delete Job', subject)
            : undefined,
      },
    ];
  });
}

/** What nobody asked for: a container that the failing workload uses has restarted, or a machine came or went. */
function eventCandidates({
  neighbourhood: { workloads },
  seen: { view },
}: ChangeFacts): readonly Candidate[] {
  const restarts = workloads
    .filter(({ distance }) => distance > 0)
    .flatMap(({ pods, distance }) =>
      pods.flatMap(({ metadata, status }) =>
        (status?.containerStatuses ?? []).flatMap(({ lastState: { terminated } = {} }) =>
          terminated === undefined
            ? []
            : {
                atMs: parseTimestamp(terminated.finishedAt) ?? 0,
                text: `pod ${metadata.name} ${exitText({ exitCode: terminated.exitCode })}, and was restarted`,
                weight: ADDITION * closenessOf(distance),
              },
        ),
      ),
    );
  const nodes = new Set(
    workloads.flatMap(({ pods }) => pods.flatMap(({ spec }) => spec?.nodeName ?? [])),
  );
  const transitions = [...nodes].flatMap((name) => {
    const node = view.get('Node', '', name) ?? {};
    const { status, lastTransitionTime } =
      findCondition((node as Stored<'Node'>).status?.conditions, 'Ready') ?? {};
    const atMs = parseTimestamp(lastTransitionTime) ?? 0;
    const text = `the machine ${name} became ${status === 'True' ? 'ready again' : 'unavailable'}`;
    return atMs > createdMs(node) + MINUTE_MS ? { atMs, text, weight: ADDITION } : [];
  });
  return [...restarts, ...transitions];
}

function whenText(atMs: number, { onset, isOngoing }: ChangeFacts): string {
  if (isOngoing) return `${durationText(onset.latestMs - atMs)} ago`;
  return atMs > onset.earliestMs
    ? 'At about that time'
    : `${durationText(onset.earliestMs - atMs)} before`;
}

/** The most telling first. */
export function changesBefore(facts: ChangeFacts): readonly Observation[] {
  const { earliestMs, latestMs } = facts.onset;
  // Without an onset, an older change is hardly less likely than a newer one.
  const halfLifeMs = facts.isOngoing ? 10 * HALF_LIFE_MS : HALF_LIFE_MS;
  return [
    ...[...new Set([facts.namespace, ...facts.neighbourhood.namespaces, ''])].flatMap((namespace) =>
      recordedCandidates(namespace, facts),
    ),
    ...jobCandidates(facts),
    ...eventCandidates(facts),
  ]
    .filter(({ atMs }) => atMs <= latestMs && atMs >= earliestMs - WINDOW_MS)
    .map(({ atMs, effectiveMs = atMs, text, weight, remedy, missing }) => ({
      text: `${whenText(atMs, facts)}, ${text}`,
      score: weight / (1 + Math.max(0, earliestMs - effectiveMs) / halfLifeMs),
      remedy,
      missing,
    }))
    .sort((a, b) => b.score - a.score);
}
