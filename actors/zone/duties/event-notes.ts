// Turns a controller's notes into Events; a repeated note raises the count of its Event.

import { randomUuid, type SkeinError } from '../../../runtime/index.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { recordEvent } from '../../objects/event-recording.ts';
import type { ObjectView, ObjectWrite } from '../../objects/objects.ts';
import type { Moment, Note } from './controller.ts';

/** Returns the writes that record `notes`, without those that repeat too fast. */
export function noteWrites(
  view: ObjectView,
  notes: readonly Note[],
  component: string,
  { nowMs, random }: Moment,
): readonly ObjectWrite[] {
  const writes = new Map<string, ObjectWrite>();
  for (const { kind, about, type, reason, message } of notes) {
    const uid = randomUuid(random);
    const occurrence = { kind, regarding: about, type, reason, message, component, nowMs, uid };
    const write = recordEvent(view, occurrence);
    const { namespace, name } = write?.object.metadata ?? {};
    // Two notes of a plan may belong to the same Event, but a transaction can write an object only once.
    if (write !== undefined) writes.set(`${namespace}/${name}`, write);
  }
  return [...writes.values()];
}

const REASONS = { create: 'FailedCreate', update: 'FailedUpdate', delete: 'FailedDelete' } as const;

/** The notes for a plan that a webhook or a policy refused: about the object's owner, or else the object itself. */
export function refusalNotes(
  { details, message }: SkeinError,
  writes: readonly ObjectWrite[],
  view: ObjectView,
): readonly Note[] {
  const { reason, kind, namespace, name } = details;
  if (reason !== 'admission') return [];
  const refused = writes.find(
    ({ kind: of, object: { metadata = {} } }) =>
      of === kind && metadata.name === name && (metadata.namespace ?? '') === namespace,
  );
  if (refused === undefined) return [];
  const { type, object } = refused;
  const owner = controllerOf(object);
  const ownerKind = owner && view.kinds().ofReference(owner.apiVersion, owner.kind);
  const found = ownerKind && view.getByUid(ownerKind, owner.uid);
  const about = found ?? (type === 'create' ? undefined : object);
  if (about === undefined) return [];
  const aboutKind = found === undefined ? refused.kind : ownerKind!;
  return [{ kind: aboutKind, about, type: 'Warning', reason: REASONS[type], message }];
}
