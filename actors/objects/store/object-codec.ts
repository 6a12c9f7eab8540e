// Encodes objects as JSON text for the store, and decodes them as frozen values.

import type { KeyValue } from '../../../consensus/index.ts';
import { SkeinError } from '../../../runtime/index.ts';
import { kindDefinition, apiVersionOf } from '../../kinds/kind-table.ts';
import {
  isCustom,
  type KindId,
  type KindNames,
  type KubernetesObject,
  type ObjectTypes,
  type Stored,
} from '../../kinds/kinds.ts';

/**
 * The object's JSON without metadata.resourceVersion, which comes from the store. The metadata come first, so that the
 * version can be inserted into the text. Objects of users' kinds stay in the version in which they were written.
 */
export function encodeObject(kind: KindId, object: KubernetesObject): string {
  const { resourceVersion: _dropped, ...metadata } = object.metadata ?? {};
  const { apiVersion: ownVersion, kind: ownKind, metadata: _m, ...rest } = object;
  const named = isCustom(kind)
    ? { kind: ownKind, apiVersion: ownVersion }
    : { kind, apiVersion: apiVersionOf(kindDefinition(kind).names) };
  return JSON.stringify({ ...named, metadata, ...rest });
}

/**
 * The JSON of what `decodeObject` returns, without parsing. Undefined when the text does not begin as that of an object
 * with these names.
 */
export function objectText(names: KindNames, kv: KeyValue): string | undefined {
  const start = `{"kind":"${names.kind}","apiVersion":"${apiVersionOf(names)}","metadata":{"`;
  const { value, modRevision } = kv;
  if (!value.startsWith(start)) return undefined;
  return `${start}resourceVersion":"${modRevision}","${value.slice(start.length)}`;
}

/** A frozen object with its resourceVersion. Throws `corrupt` for text that is not an object. */
export function decodeObject(kv: KeyValue): Stored<KindId> {
  const parsed = parseObject(kv);
  parsed.metadata = { ...parsed.metadata, resourceVersion: String(kv.modRevision) };
  return deepFreeze(parsed as Stored<KindId>);
}

/** As `parseObject`, for a committed value. One without metadata gets some, since it must not stop every peer. */
export function parseStored(kv: KeyValue): Stored<KindId> {
  const parsed = parseObject(kv);
  parsed.metadata ??= {};
  return parsed as Stored<KindId>;
}

/** The object as it is stored, not frozen and without a resourceVersion: only for internal checks. */
export function parseObject(kv: KeyValue): ObjectTypes[KindId] {
  try {
    const parsed: unknown = JSON.parse(kv.value);
    if (typeof parsed === 'object' && parsed !== null) return parsed;
  } catch (error) {
    throw corrupt(kv.key, error);
  }
  throw corrupt(kv.key);
}

const corrupt = (key: string, cause?: unknown): SkeinError =>
  new SkeinError(
    'corrupt',
    `the value of ${key} is not a JSON object: delete the key or restore it`,
    { key },
    cause,
  );

/** Freezes a JSON value with everything in it, and returns it. */
export function deepFreeze<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  for (const inner of Object.values(value)) deepFreeze(inner);
  return Object.freeze(value);
}
