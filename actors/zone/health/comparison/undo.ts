// The remedy that undoes a recorded change. Pure.

import type { Stored } from '../../../kinds/kinds.ts';
import type { Remedy, Subject } from '../../../objects/health/finding.ts';
import type { RecordedChange } from '../../../objects/history/change.ts';
import { fieldChanges, type FieldChange } from '../../../objects/history/field-changes.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { isWorkload } from '../symptoms/owners.ts';
import {
  deleteRemedy,
  editRemedy,
  patchRemedy,
  runRemedy,
  targetOf,
} from '../symptoms/remedies.ts';
import { revisionsOf, rollbackRemedy } from '../symptoms/revisions.ts';

/** The fields of a workload beside its pod template. */
const OF_CONTROLLER =
  /^(replicas|paused|strategy|updateStrategy|minReadySeconds|revisionHistoryLimit|progressDeadlineSeconds|persistentVolumeClaimRetentionPolicy|ordinals)\b/;
/** The deletion of these loses data, or nothing. */
const NOT_DELETED = [
  'PersistentVolumeClaim',
  'PersistentVolume',
  'Namespace',
  'Node',
  'ConfigMap',
  'Secret',
];

/** A return to a value that was left longer ago is a change of its own. */
const UNDOING_MS = 15 * 60_000;

export const changesTemplate = ({ kind, fields }: RecordedChange): boolean =>
  isWorkload(kind) && fields.some(({ field }) => !OF_CONTROLLER.test(field));

/** Whether `later` gave the field its value from before `earlier`. A key without values or sources cannot tell. */
export function restores(later: RecordedChange, earlier: FieldChange): boolean {
  const { field, before, after, sources } = earlier;
  return later.fields.some((one) =>
    sources === undefined
      ? one.field === field && (before ?? after) !== undefined && one.after === before
      : one.sources?.after === sources.before,
  );
}

/** Whether the first of an object's changes, the newest first, is the undoing of a recent one. Redoing it is not. */
export function isUndoing([change, previous, ...others]: readonly RecordedChange[]): boolean {
  return (
    change !== undefined &&
    previous?.fields[0] !== undefined &&
    Date.parse(change.time) - Date.parse(previous.time) <= UNDOING_MS &&
    restores(change, previous.fields[0]) &&
    !isUndoing([previous, ...others])
  );
}

/** The newest revision that lacks the change. `later` is the number of changes of the template since. */
function revisionBefore(
  deployment: Stored<'Deployment'>,
  fields: readonly FieldChange[],
  later: number,
  view: ObjectView,
): Stored<'ReplicaSet'> | undefined {
  const earlier = revisionsOf(deployment, view).slice(1);
  const known = fields.filter(
    ({ field, before, after, sources }) =>
      (before ?? after ?? sources) !== undefined && !OF_CONTROLLER.test(field),
  );
  const lacksIt = ({ spec }: Stored<'ReplicaSet'>): boolean => {
    const since = fieldChanges(
      { template: spec?.template },
      { template: deployment.spec?.template },
    );
    // A recorded value may be shortened.
    const isBefore = (value = '', recorded = ''): boolean =>
      value === recorded ||
      (recorded !== '' &&
        value.startsWith(recorded.replace(/…$/, '')) &&
        /…$|@sha256:/.test(recorded));
    return known.every(({ field, before, sources }) =>
      since.some((one) =>
        sources === undefined
          ? one.field === field && isBefore(one.before, before)
          : one.before === sources.before,
      ),
    );
  };
  return known.length === 0 ? earlier[later] : earlier.find(lacksIt);
}

function undoTemplate(
  subject: Subject,
  { fields }: RecordedChange,
  later: number,
  view: ObjectView,
): Remedy | undefined {
  const text = `Undo that change of ${subject.name}${later > 0 ? ', and the later ones' : ''}`;
  const deployment =
    subject.kind === 'Deployment'
      ? view.get('Deployment', subject.namespace, subject.name)
      : undefined;
  if (deployment === undefined)
    return later > 0
      ? undefined
      : runRemedy(text, subject.namespace, 'rollout', 'undo', targetOf(subject));
  const revision = revisionBefore(deployment, fields, later, view);
  return revision && rollbackRemedy(text, subject, revision);
}

function resetText({ field, before, after }: FieldChange): string {
  if (before !== undefined) return `set ${field} back to ${before}`;
  if (field.endsWith(' added')) return `remove ${field.replace(/ added$/, '')}`;
  return after === undefined ? `restore ${field.replace(/ removed$/, '')}` : `remove ${field}`;
}

function undoEdit(subject: Subject, change: RecordedChange, restarts: Subject | undefined): Remedy {
  const [first] = change.fields;
  if (first?.field === 'replicas' && first.before !== undefined && isWorkload(subject.kind)) {
    const replicas = Number(first.before);
    const args = ['scale', targetOf(subject), `--replicas=${replicas}`];
    const text = `Scale ${subject.name} back to ${replicas}`;
    return patchRemedy(text, `Scale to ${replicas}`, subject, { spec: { replicas } }, args);
  }
  const then = restarts === undefined ? '' : `, then restart ${restarts.name}`;
  const text = `Undo that change of ${subject.kind} ${subject.name}: ${change.fields.slice(0, 2).map(resetText).join(', ')}${then}`;
  return subject.kind === 'Pod'
    ? runRemedy(text, subject.namespace, 'edit', targetOf(subject))
    : editRemedy(text, subject);
}

export interface UndoFacts {
  readonly namespace: string;
  /** The later changes of the same object. */
  readonly later: readonly RecordedChange[];
  /** A workload that has read the object at its start. */
  readonly restarts: Subject | undefined;
  readonly view: ObjectView;
}

/** Undefined if there is nothing to undo, or no safe way. */
export function undoRemedy(
  change: RecordedChange,
  { namespace, later, restarts, view }: UndoFacts,
): Remedy | undefined {
  const { kind, name, action, project, resource } = change;
  const subject = { kind, namespace, name };
  if (later.some((one) => one.action !== 'changed')) return undefined;
  if (action === 'deleted') {
    if (kind === 'Pod' || kind === 'Job') return undefined;
    // Its manifest would give it an empty volume.
    if (kind === 'PersistentVolumeClaim')
      return runRemedy(`Bring ${name} back with its data`, namespace, 'volumes', 'undelete', name);
    const how =
      project === undefined ? 'apply its manifest again' : `run \`skein deploy\` for ${project}`;
    return { text: `Bring ${kind} ${name} back: ${how}` };
  }
  if (action === 'created') {
    const text = `Delete ${kind} ${name} again`;
    // A project's policy is its isolation.
    if (NOT_DELETED.includes(kind) || (kind === 'NetworkPolicy' && project !== undefined))
      return undefined;
    return resource === undefined
      ? deleteRemedy(text, `Delete ${kind}`, subject)
      : runRemedy(text, namespace, 'delete', targetOf(subject));
  }
  const rollback = changesTemplate(change)
    ? undoTemplate(subject, change, later.filter(changesTemplate).length, view)
    : undefined;
  const remedy = rollback ?? undoEdit(subject, change, restarts);
  // The next deployment would repeat it.
  return project === undefined
    ? remedy
    : { ...remedy, text: `${remedy.text}. If it came from the Compose file, correct that too` };
}
