// How likely the change of a field is to break something, and how much likelier the other clues make it. Pure.

import type { Subject } from '../../../objects/health/finding.ts';
import type { FieldChange } from '../../../objects/history/field-changes.ts';
import { quantityMillis } from '../../../values/quantity.ts';
import { idOf } from '../alert.ts';
import { isWorkload } from '../symptoms/owners.ts';
import { namesObject, type Observation } from './observation.ts';

/** How much likelier a change is when a known cause, a log line, a limit or a dangling reference points to it. */
export const CONFIRMED = 3;
/** The same, when a log line has only a word of the changed name, as "password" is one of DB_PASSWORD. */
const HINTED = 1.5;
/** The weights of changes that rarely break anything, and of those that add a setting. */
export const RARELY = 0.3;
export const ADDITION = 0.6;
/** So many times the replicas, and so many more, can starve the machines or what the workload uses. */
const SURGE = { factor: 10, replicas: 20, weight: 2 } as const;

/** What may point to a change. */
export interface Clues {
  readonly others: readonly Observation[];
  readonly newLines: readonly string[];
  /** The known causes of the fault and of its consequences. */
  readonly causes: readonly string[];
}

/** Fields that do not change what a running program does. */
const BOOKKEEPING =
  /^(labels\.|annotations\.(?!.*(ingress|skein\.dev))|restarted$|revisionHistoryLimit|progressDeadline|minReadySeconds|terminationGrace|(updateS|s)trategy\.)|\.resources\.requests\.|\.imagePullPolicy$/;

function grows({ field, before, after }: FieldChange): boolean {
  if (!/^replicas$|\.resources\.limits\.|^resources\.requests\.storage$/.test(field)) return false;
  return (
    before !== undefined && (after === undefined || quantityMillis(after) > quantityMillis(before))
  );
}

export function fieldWeight(kind: string, change: FieldChange): number {
  const before = Number(change.before);
  const after = Number(change.after);
  if (
    change.field === 'replicas' &&
    after >= Math.max(SURGE.factor * before, before + SURGE.replicas)
  )
    return SURGE.weight;
  const isSelected = kind === 'Pod' && change.field.startsWith('labels.');
  const isUncordon = change.field === 'unschedulable' && change.after !== 'true';
  if ((BOOKKEEPING.test(change.field) && !isSelected) || grows(change) || isUncordon) return RARELY;
  const isNewVariable =
    change.before === undefined && change.after !== undefined && change.field.includes('.env.');
  return isNewVariable || change.field.endsWith(' added') ? ADDITION : 1;
}

/** Every cause names its workload, and a Secret or ConfigMap has keys that concern others. */
const isPartOfCause = (change: FieldChange, owner: Subject, causes: readonly string[]): boolean =>
  !isWorkload(owner.kind) &&
  !['Secret', 'ConfigMap'].includes(owner.kind) &&
  fieldWeight(owner.kind, change) > RARELY &&
  causes.some((cause) => namesObject(cause, owner));

/**
 * More than 1 if a known cause names the changed object, a new log line has the field's name or its new value, or a
 * limit that the field sets is reached.
 */
export function confirmationOf(
  change: FieldChange,
  owner: Subject,
  { others, newLines, causes }: Clues,
): number {
  const { field, after } = change;
  const lines = [...newLines, ...causes];
  const name = /(?:\.env\.|^(?:key|variable|file) )(\S+)/.exec(field)?.[1];
  const words = [name, after].filter(
    (word) => word !== undefined && /^(?=.*[a-z]).{4,}$/i.test(word),
  );
  const isConfirmed =
    isPartOfCause(change, owner, causes) ||
    lines.some((line) => words.some((word) => line.includes(word!))) ||
    others.some(({ about, fields }) => about && idOf(about) === idOf(owner) && fields?.test(field));
  if (isConfirmed) return CONFIRMED;
  const longWordsOf = (text = ''): readonly string[] =>
    text.toLowerCase().match(/[a-z]{5,}/g) ?? [];
  const logged = new Set(lines.flatMap((line) => longWordsOf(line)));
  return longWordsOf(name).some((word) => logged.has(word)) ? HINTED : 1;
}
