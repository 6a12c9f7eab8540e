// Converts the result of a CEL expression to plain JSON.

import { ExpressionError } from './expression-error.ts';
import { JsonList, JsonMap, JsonObject } from './json-values.ts';
import { durationText, timestampText } from './times.ts';
import { Double, Duration, List, MapValue, Timestamp, typeNameOf, Uint } from './values.ts';
import type { Value } from './values.ts';

function entriesOf(map: MapValue): Record<string, unknown> {
  const entries = map.keys().map((key) => {
    if (typeof key === 'string') return [key, jsonOf(map.find(key)!)] as const;
    throw new ExpressionError(`map key is of type ${typeNameOf(key)}, not string`);
  });
  return Object.fromEntries(entries);
}

/** Throws an `ExpressionError` for values that JSON does not have, such as quantities. */
export function jsonOf(value: Value): unknown {
  if (value instanceof JsonObject || value instanceof JsonMap) return value.json;
  if (value instanceof JsonList) return value.json;
  if (value instanceof List) return value.toArray().map(jsonOf);
  if (value instanceof MapValue) return entriesOf(value);
  if (value instanceof Double && Number.isFinite(value.value)) return value.value;
  if (typeof value === 'bigint') return Number(value);
  if (value instanceof Uint) return Number(value.value);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  if (value instanceof Duration) return durationText(value);
  if (value instanceof Timestamp) return timestampText(value);
  if (typeof value !== 'object' || value === null) return value;
  throw new ExpressionError(`a value of type ${typeNameOf(value)} cannot be written as JSON`);
}
