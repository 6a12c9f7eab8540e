// Reports that a controller cannot process an object: with the Event `FailedSync` and the condition `SyncFailure`.

import type { KindId, KindName, KubernetesObject } from '../../kinds/kinds.ts';
import { findCondition, withCondition, withoutCondition } from '../../kinds/meta/conditions.ts';
import type { Condition } from '../../kinds/meta/conditions.ts';
import { timestamp } from '../../kinds/meta/meta.ts';
import { schemaFields } from '../../kinds/schema/schema.ts';
import type { ObjectView, ObjectWrite } from '../../objects/objects.ts';
import { NO_PLAN, parseWorkKey, type Controller, type Plan } from './controller.ts';

const CONDITION = 'SyncFailure';
const REASON = 'FailedSync';

interface Subject {
  readonly kind: KindId;
  readonly about: KubernetesObject & { status?: { conditions?: readonly Condition[] } };
}

/** The first object of the controller's kinds that has the name in this key. */
function subjectOf({ kinds }: Controller, key: string, view: ObjectView): Subject | undefined {
  // Some keys begin with the kind.
  const { namespace, name } = parseWorkKey(key.split('/').slice(-2).join('/'));
  for (const kind of kinds === 'all' ? [] : kinds) {
    const about = view.get(kind, key.includes('/') ? namespace : '', name);
    if (about !== undefined) return { kind, about: about as Subject['about'] };
  }
  return undefined;
}

/** Only the controller that owns a status writes it, and only if it has conditions. */
function ownsConditions({ writes }: Controller, { kind }: Subject, view: ObjectView): boolean {
  const schema = view.kinds().stored(kind)?.schema;
  if (typeof schema !== 'string' || kind === 'Pod') return false;
  const status = schemaFields(schemaFields(schema)?.get('status')?.type ?? '');
  return (
    status?.has('conditions') === true &&
    writes[kind as KindName]?.includes('update-status') === true
  );
}

const withConditions = ({ kind, about }: Subject, conditions: readonly Condition[]): ObjectWrite =>
  ({
    type: 'update',
    kind,
    object: { ...about, status: { ...about.status, conditions } },
  }) as ObjectWrite;

export function failurePlan(
  controller: Controller,
  key: string,
  why: string,
  view: ObjectView,
  nowMs: number,
): Plan {
  const subject = subjectOf(controller, key, view);
  if (subject === undefined) return NO_PLAN;
  const message = `the controller ${controller.name} cannot process this object: ${why}`;
  const notes = [{ ...subject, type: 'Warning', reason: REASON, message } as const];
  const old = subject.about.status?.conditions;
  // Each status write wakes the controller again, so an existing condition is not rewritten when only its message
  // changes.
  if (!ownsConditions(controller, subject, view) || findCondition(old, CONDITION) !== undefined) {
    return { writes: [], notes };
  }
  const condition = { type: CONDITION, status: 'True', reason: REASON, message };
  return {
    writes: [withConditions(subject, withCondition(old, condition, timestamp(nowMs)))],
    notes,
  };
}

/** Removes the condition. Call it when the controller has nothing else to do for this key. */
export function recoveryWrites(
  controller: Controller,
  key: string,
  view: ObjectView,
): readonly ObjectWrite[] {
  const subject = subjectOf(controller, key, view);
  const old = subject?.about.status?.conditions;
  if (!Array.isArray(old) || findCondition(old, CONDITION) === undefined) return [];
  const isOwn = findCondition(old, CONDITION)!.message?.startsWith(
    `the controller ${controller.name} `,
  );
  return isOwn === true ? [withConditions(subject!, withoutCondition(old, CONDITION))] : [];
}
