// Field selection and indexing: `a.b`, `a.?b`, `has(a.b)`, `a[b]` and `a[?b]`.

import { NAME_COST } from '../cost/prices.ts';
import { ExpressionError, noSuchOverload } from '../expression-error.ts';
import { JsonObject, readJson } from '../json-values.ts';
import { doubleText } from '../library/conversions.ts';
import type { SelectNode } from '../syntax/syntax-tree.ts';
import type { ObjectType, ValueType } from '../value-type.ts';
import { Double, intOf, List, MapValue, Optional, typeNameOf, Uint } from '../values.ts';
import type { Value } from '../values.ts';
import type { Step } from './frame.ts';

const optionally = (value: Value | undefined): Optional =>
  value === undefined ? Optional.none : new Optional(value);

/** Looks up a field; undefined also if the value is not a map or an object. */
const fieldOf = (value: Value, field: string): Value | undefined =>
  value instanceof MapValue ? value.find(field) : undefined;

const missing = (field: string): ExpressionError => new ExpressionError(`no such key: ${field}`);

/** Whether JavaScript objects inherit this property. */
const isInherited = (name: string): boolean => name in Object.prototype;

/** Reads a field whose type is known at compile time. All other cases fall back to `otherwise`. */
function knownFieldStep(type: ObjectType, name: string, operand: Step, otherwise: Step): Step {
  const field = type.field(name);
  if (field === undefined || isInherited(field.name)) return otherwise;
  const { name: key, type: fieldType } = field;
  return (frame) => {
    const value = operand(frame);
    if (value instanceof JsonObject && value.type === type) {
      frame.budget.spend(NAME_COST);
      const found = value.json[key];
      if (found === undefined || found === null) throw missing(name);
      return readJson(found, fieldType);
    }
    return otherwise(frame);
  };
}

export function selectStep(node: SelectNode, type: ValueType, operand: Step): Step {
  const step = anySelectStep(node, operand);
  if (type.kind !== 'object' || node.mode !== 'value') return step;
  return knownFieldStep(type, node.field, operand, step);
}

function anySelectStep({ field, mode }: SelectNode, operand: Step): Step {
  if (mode === 'presence') {
    return (frame) => {
      const value = operand(frame);
      if (!(value instanceof Optional)) return fieldOf(value, field) !== undefined;
      return value.value !== undefined && fieldOf(value.value, field) !== undefined;
    };
  }
  return (frame) => {
    const value = operand(frame);
    frame.budget.spend(NAME_COST);
    if (value instanceof Optional) {
      if (value.value === undefined) return value;
      // A field may be missing from a map or an object, but selecting one from any other value is an error.
      if (!(value.value instanceof MapValue)) throw missing(field);
      return optionally(value.value.find(field));
    }
    const found = fieldOf(value, field);
    if (mode === 'optional') return optionally(found);
    if (found === undefined) throw missing(field);
    return found;
  };
}

/** Converts a whole number of any numeric type to a list index. */
function listIndexOf(key: Value): number {
  if (typeof key === 'number') return key;
  if (typeof key === 'bigint') return -1;
  const number = key instanceof Uint || key instanceof Double ? Number(key.value) : Number.NaN;
  if (Number.isInteger(number)) return number;
  throw new ExpressionError(`unsupported index type '${typeNameOf(key)}' in list`);
}

function itemOf(holder: Value, key: Value): Value | undefined {
  if (holder instanceof List) {
    const position = listIndexOf(key);
    return position < 0 || position >= holder.size ? undefined : holder.at(position);
  }
  if (holder instanceof MapValue) return holder.find(key);
  throw noSuchOverload();
}

function keyText(key: Value): string {
  if (key instanceof Uint) return String(intOf(key.value));
  if (key instanceof Double) return doubleText(key.value);
  return typeof key === 'object' ? typeNameOf(key) : String(key);
}

export function indexStep(holder: Step, index: Step, isOptional: boolean): Step {
  return (frame) => {
    const value = holder(frame);
    const key = index(frame);
    frame.budget.spend(NAME_COST);
    if (value instanceof Optional) {
      return value.value === undefined ? value : optionally(itemOf(value.value, key));
    }
    const found = itemOf(value, key);
    if (isOptional) return optionally(found);
    if (found !== undefined) return found;
    const problem = value instanceof List ? 'index out of bounds' : 'no such key';
    throw new ExpressionError(`${problem}: ${keyText(key)}`);
  };
}
