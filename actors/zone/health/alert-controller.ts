// The alert controller: fires an alert when an object's symptom has lasted, and resolves it when the object is healthy
// again.
//
//   change --> affected subjects --> symptoms --lasted--> alert in the store --healthy for a while--> resolved
//                                       '--not yet--> checked again when it will have lasted
//
// A symptom's age is read from the objects, so the duty's next holder continues where this one stopped.

import type { Operation, StoreView } from '../../../consensus/index.ts';
import { uidOfNamespace } from '../../objects/namespace-uid.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { RecordRule } from '../../objects/store/proposed-writes.ts';
import { NO_PLAN } from '../duties/controller.ts';
import type { Controller, Moment, Plan } from '../duties/controller.ts';
import {
  alertOf,
  firingIn,
  firingKey,
  firingPrefix,
  hasAlertCapacity,
  idOf,
  isOrphan,
  parseAlert,
} from './alert.ts';
import type { Alert, Symptom, AlertSubject } from './alert.ts';
import { MACHINE_LOST } from './symptoms/machine-symptoms.ts';
import {
  allSubjects,
  createSymptoms,
  CHECKED_KINDS,
  subjectsOfChange,
} from './symptoms/symptoms.ts';

export const ALERT_DUTY = 'alerts';
/** An alert resolves after the object has been healthy for this long, so that a flapping symptom is one alert. */
const RESOLVE_AFTER_MS = 120_000;
/** The longer resolve delay for alerts about machines, because the effects of a lost machine take longer to fix. */
const MACHINE_RESOLVE_AFTER_MS = 300_000;
/** The minimum delay between checks, because object timestamps have a resolution of one second. */
const LEAST_MS = 1_000;
/** The maximum delay between checks, because timers cannot be longer than a few weeks. */
const LONGEST_MS = 86_400_000;
const FULL_MS = 60_000;

const keyOf = ({ kind, namespace, name }: AlertSubject): string => `${kind}/${namespace}/${name}`;

function subjectOf(key: string): AlertSubject {
  const [kind = '', namespace = '', name = ''] = key.split('/');
  return { kind, namespace, name };
}

/** Without receivers, no alerts are computed. */
export const hasReceivers = (view: Pick<ObjectView, 'list'>): boolean =>
  view.list('AlertReceiver').length > 0;

export function alertController(records: Pick<StoreView, 'count' | 'get' | 'range'>): Controller {
  const symptomsOf = createSymptoms();
  /** By key: when a symptom without a start time was first seen, and since when a subject has been healthy. */
  const seenMs = new Map<string, number>();
  const wellMs = new Map<string, number>();

  const allKeys = (view: ObjectView): readonly string[] => {
    const firing = [...firingIn(records).values()].filter(({ kind }) => isChecked(kind));
    const things = hasReceivers(view) ? allSubjects(view) : [];
    return [...new Set([...firing, ...things].map(keyOf))];
  };

  const reconcile = (view: ObjectView, key: string, { nowMs }: Moment): Plan => {
    const thing = subjectOf(key);
    const recordKey = firingKey(idOf(thing));
    const kv = records.get(recordKey);
    const before = kv && parseAlert(kv);
    const symptoms = hasReceivers(view) ? symptomsOf(thing, view, nowMs) : [];
    const ages = agesOf(symptoms, key, seenMs, nowMs);
    const lasting = symptoms.filter((one) => ages.get(one)! + one.afterMs <= nowMs);
    // An alert continues as long as its rule matches, whatever other symptoms appear.
    const found = lasting.find(({ rule }) => rule === before?.rule) ?? lasting[0];
    const write = (operation: Operation): Plan => ({
      writes: [],
      also: {
        compare: [{ target: 'mod', key: recordKey, is: '=', to: kv?.modRevision ?? 0 }],
        success: [operation],
      },
      requeueAfterMs: nextCheck(symptoms, ages, nowMs),
    });
    if (before !== undefined && isOrphan(before, view)) {
      // A problem in a new namespace of the same name gets an alert of its own.
      return { ...write({ type: 'delete', key: recordKey }), requeueAfterMs: LEAST_MS };
    }
    if (found === undefined) {
      if (before === undefined) {
        wellMs.delete(key);
        return { ...NO_PLAN, requeueAfterMs: nextCheck(symptoms, ages, nowMs) };
      }
      const sinceMs = wellMs.get(key) ?? nowMs;
      wellMs.set(key, sinceMs);
      const pauseMs = before.rule === MACHINE_LOST ? MACHINE_RESOLVE_AFTER_MS : RESOLVE_AFTER_MS;
      const leftMs = sinceMs + pauseMs - nowMs;
      if (leftMs > 0) return { ...NO_PLAN, requeueAfterMs: Math.max(leftMs, LEAST_MS) };
      return write({ type: 'delete', key: recordKey });
    }
    wellMs.delete(key);
    if (before?.rule === found.rule && before.severity === found.severity) {
      return { ...NO_PLAN, requeueAfterMs: nextCheck(symptoms, ages, nowMs) };
    }
    // A user who creates many broken pods must not crowd out alerts about lost machines.
    if (
      before === undefined &&
      thing.namespace !== '' &&
      !hasAlertCapacity(records, thing.namespace, CHECKED_KINDS)
    ) {
      return { ...NO_PLAN, requeueAfterMs: FULL_MS };
    }
    const alert: Alert = {
      ...alertOf(found, ages.get(found)!, before?.firedAtMs ?? nowMs),
      ...(thing.namespace !== '' && { namespaceUid: uidOfNamespace(view, thing.namespace) }),
    };
    return write({ type: 'put', key: recordKey, value: JSON.stringify(alert) });
  };

  return {
    name: ALERT_DUTY,
    writes: {},
    awaits: ['AlertReceiver'],
    kinds: [...CHECKED_KINDS, 'AlertReceiver'],
    keysOf: (change, view) => {
      if (change.kind !== 'AlertReceiver') return subjectsOfChange(change, view).map(keyOf);
      const isSame = change.object !== undefined && change.previous !== undefined;
      return isSame ? [] : allKeys(view);
    },
    allKeys,
    reconcile,
  };
}

const isChecked = (kind: string): boolean => (CHECKED_KINDS as readonly string[]).includes(kind);

/** The start time of each symptom. A symptom without a start time counts from when this controller first saw it. */
function agesOf(
  symptoms: readonly Symptom[],
  key: string,
  seenMs: Map<string, number>,
  nowMs: number,
): ReadonlyMap<Symptom, number> {
  if (symptoms.every(({ sinceMs }) => sinceMs !== undefined)) seenMs.delete(key);
  else if (!seenMs.has(key)) seenMs.set(key, nowMs);
  return new Map(symptoms.map((one) => [one, one.sinceMs ?? seenMs.get(key)!]));
}

/** The next time at which the result changes by itself: a symptom will have lasted long enough, or will expire. */
function nextCheck(
  symptoms: readonly Symptom[],
  ages: ReadonlyMap<Symptom, number>,
  nowMs: number,
): number | undefined {
  const moments = symptoms.flatMap((one) => {
    const dueMs = ages.get(one)! + one.afterMs;
    return dueMs > nowMs ? [dueMs] : (one.untilMs ?? []);
  });
  if (moments.length === 0) return undefined;
  return Math.min(LONGEST_MS, Math.max(LEAST_MS, Math.min(...moments) - nowMs));
}

/** Alerts are written by the duties that detect problems. */
export const firingRule = (duties: readonly string[]): RecordRule => ({
  prefix: firingPrefix,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'duty' && duties.includes(behalf.duty)
      ? undefined
      : 'only the duties that raise alerts may write them',
});
