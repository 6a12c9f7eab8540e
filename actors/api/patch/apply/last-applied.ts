// Moves objects from client-side to server-side apply: reads and updates kubectl's last-applied annotation.

import { isObject, parseJson } from '../../../../runtime/index.ts';
import type { JsonObject } from '../../request/json-object.ts';
import { difference, EMPTY, isEmpty, type FieldSet } from './field-set.ts';
import type { FieldType } from './field-type.ts';
import { takenOver, type Conflict } from './tracking.ts';

const ANNOTATION = 'kubectl.kubernetes.io/last-applied-configuration';

/** The default manager name of kubectl. */
export const KUBECTL = 'kubectl';

/** The most bytes in all annotations together. */
const BYTES_LIMIT = 256 * 1024;

function annotationsOf(object: unknown): JsonObject {
  const metadata = isObject(object) ? object['metadata'] : undefined;
  const annotations = isObject(metadata) ? metadata['annotations'] : undefined;
  return isObject(annotations) ? annotations : {};
}

/** Warnings with advice for a manifest that is too large for the last-applied annotation of `kubectl apply`. */
export function copyWarnings(object: unknown): readonly string[] {
  const lastApplied = annotationsOf(object)[ANNOTATION];
  return typeof lastApplied === 'string' && Buffer.byteLength(lastApplied) > BYTES_LIMIT
    ? ['this manifest is too large for a plain `kubectl apply`: use `kubectl apply --server-side`']
    : [];
}

/** The configuration of the last client-side apply. */
export function lastAppliedOf(object: unknown): JsonObject | undefined {
  const text = annotationsOf(object)[ANNOTATION];
  const last = typeof text === 'string' ? parseJson(text) : undefined;
  return isObject(last) ? last : undefined;
}

function allowed(live: unknown, type: FieldType): FieldSet {
  const last = lastAppliedOf(live);
  return last === undefined ? EMPTY : takenOver(last, live, type);
}

/** Removes the conflicts with kubectl's own earlier client-side apply. */
export function remainingConflicts(
  conflicts: readonly Conflict[],
  live: unknown,
  type: FieldType,
): readonly Conflict[] {
  const mine = allowed(live, type);
  return conflicts
    .map(({ manager, fields }) => ({ manager, fields: difference(fields, mine) }))
    .filter(({ fields }) => !isEmpty(fields));
}

/** Updates the last-applied annotation, if the object has this annotation. */
export function withLastApplied(object: JsonObject, applied: JsonObject): JsonObject {
  if (annotationsOf(object)[ANNOTATION] === undefined) return object;
  const { [ANNOTATION]: _old, ...others } = annotationsOf(applied);
  const metadata = (applied['metadata'] ?? {}) as JsonObject;
  const wanted = {
    ...applied,
    metadata: { ...metadata, ...(Object.keys(others).length > 0 ? { annotations: others } : {}) },
  };
  if (Object.keys(others).length === 0) delete (wanted.metadata as JsonObject)['annotations'];
  const text = `${JSON.stringify(wanted)}\n`;
  const annotations = {
    ...annotationsOf(object),
    [ANNOTATION]: Buffer.byteLength(text) > BYTES_LIMIT ? '' : text,
  };
  return { ...object, metadata: { ...(object['metadata'] as JsonObject), annotations } };
}
