// Reads plain JSON as CEL values, lazily: objects and lists only get a wrapper that knows their type.

import { isObject } from '../../runtime/index.ts';
import { ExpressionError } from './expression-error.ts';
import { escapedName } from './field-names.ts';
import { parseDuration, parseTimestamp } from './times.ts';
import { DYN, heldBy, STRING } from './value-type.ts';
import type { ListType, MapType, ObjectType, ValueType } from './value-type.ts';
import {
  Double,
  Duration,
  intOf,
  List,
  MapValue,
  OpaqueValue,
  Optional,
  Timestamp,
  TypeValue,
  Uint,
  type Value,
} from './values.ts';

const ANY_LIST: ListType = { kind: 'list', items: DYN };
const ANY_MAP: MapType = { kind: 'map', keys: STRING, values: DYN };

type Json = Readonly<Record<string, unknown>>;

export class JsonList extends List {
  readonly json: readonly unknown[];
  readonly type: ListType;

  constructor(json: readonly unknown[], type: ListType) {
    super(json);
    this.json = json;
    this.type = type;
  }

  override at(index: number): Value {
    return readJson(this.json[index], this.type.items);
  }

  override toArray(): readonly Value[] {
    return this.json.map((item) => readJson(item, this.type.items));
  }
}

/** A JSON object as a map. */
export class JsonMap extends MapValue {
  readonly json: Json;
  readonly type: MapType;

  constructor(json: Json, type: MapType) {
    super();
    this.json = json;
    this.type = type;
  }

  get size(): number {
    return Object.keys(this.json).length;
  }

  find(key: Value): Value | undefined {
    if (typeof key !== 'string' || !Object.hasOwn(this.json, key)) return undefined;
    const found = this.json[key];
    return found === undefined ? undefined : readJson(found, this.type.values);
  }

  keys(): readonly Value[] {
    return Object.keys(this.json);
  }
}

/** A JSON object whose fields have individual types. A null field counts as absent. */
export class JsonObject extends MapValue {
  readonly json: Json;
  readonly type: ObjectType;

  constructor(json: Json, type: ObjectType) {
    super();
    this.json = json;
    this.type = type;
  }

  get size(): number {
    return Object.keys(this.json).length;
  }

  find(key: Value): Value | undefined {
    const field = typeof key === 'string' ? this.type.field(key) : undefined;
    if (field === undefined || !Object.hasOwn(this.json, field.name)) return undefined;
    const found = this.json[field.name];
    return found === undefined || found === null ? undefined : readJson(found, field.type);
  }

  keys(): readonly Value[] {
    return Object.keys(this.json).flatMap((name) => {
      const key = escapedName(name);
      return key === undefined || this.type.field(key) === undefined ? [] : [key];
    });
  }

  /** Reads any field by its JSON name, even a field that is hidden from expressions. */
  part(name: string): Value {
    const key = escapedName(name);
    const field = key === undefined ? undefined : this.type.field(key);
    return readJson(this.json[name], field?.type ?? DYN);
  }
}

/** Whether the input is already a CEL value, such as the result of another expression. */
const isValue = (json: unknown): json is Value =>
  json instanceof List ||
  json instanceof MapValue ||
  json instanceof Double ||
  json instanceof Uint ||
  json instanceof Duration ||
  json instanceof Timestamp ||
  json instanceof Uint8Array ||
  json instanceof Optional ||
  json instanceof TypeValue ||
  json instanceof OpaqueValue;

/** A date without a time means the start of that day. */
const DAY = /^\d{4}-\d\d-\d\d$/;

const describe = (json: unknown): string =>
  Array.isArray(json) ? 'list' : json === null ? 'null' : typeof json;

const wrong = (json: unknown, expected: string): ExpressionError =>
  new ExpressionError(`invalid data, expected ${expected}, got ${describe(json)}`);

function numberOf(json: number): Value {
  if (Number.isSafeInteger(json)) return json + 0;
  return Number.isInteger(json) && Math.abs(json) < 2 ** 63
    ? intOf(BigInt(json))
    : new Double(json);
}

/** Reads JSON of unknown type as a CEL value. */
function readAny(json: unknown): Value {
  switch (typeof json) {
    case 'string':
    case 'boolean':
    case 'bigint':
      return json;
    case 'number':
      return numberOf(json);
    default:
      if (json === null || json === undefined) return null;
      if (Array.isArray(json)) return new JsonList(json, ANY_LIST);
      if (isValue(json)) return json;
      return new JsonMap(json as Json, ANY_MAP);
  }
}

/**
 * Reads JSON as a value of this type. CEL values are returned unchanged. Throws an `ExpressionError` if the JSON does
 * not fit.
 */
export function readJson(json: unknown, type: ValueType): Value {
  switch (type.kind) {
    case 'string':
      if (typeof json === 'string') return json;
      break;
    case 'bool':
      if (typeof json === 'boolean') return json;
      break;
    case 'int':
      if (typeof json === 'number' && Number.isInteger(json)) return numberOf(json);
      if (typeof json === 'bigint') return json;
      break;
    case 'double':
      if (typeof json === 'number') return new Double(json);
      break;
    case 'uint':
      if (typeof json === 'number' && json >= 0 && Number.isInteger(json)) {
        return new Uint(BigInt(json));
      }
      break;
    case 'list':
      if (Array.isArray(json)) return new JsonList(json, type);
      break;
    case 'map':
      if (isObject(json) && !isValue(json)) return new JsonMap(json, type);
      break;
    case 'object':
      if (isObject(json) && !isValue(json)) return new JsonObject(json, type);
      break;
    case 'timestamp':
      if (typeof json === 'string') {
        return parseTimestamp(DAY.test(json) ? `${json}T00:00:00Z` : json);
      }
      break;
    case 'duration':
      if (typeof json === 'string') return parseDuration(json);
      break;
    case 'bytes':
      if (typeof json === 'string') return new Uint8Array(Buffer.from(json, 'base64'));
      break;
    case 'opaque': {
      const held = heldBy(type);
      if (held === undefined || json instanceof Optional) break;
      return json === null ? Optional.none : new Optional(readJson(json, held));
    }
    default:
      return readAny(json);
  }
  if (json === null) return null;
  if (isValue(json)) return json;
  throw wrong(json, type.kind);
}
