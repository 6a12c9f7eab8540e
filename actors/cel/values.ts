// CEL values. Booleans, strings, `null` and integers are JavaScript primitives; all other types have a class.
//
// A whole number is a `number` as long as that is exact, and a `bigint` beyond.

import { ExpressionError } from './expression-error.ts';

export type Value =
  | null
  | boolean
  | number
  | bigint
  | string
  | Uint8Array
  | Double
  | Uint
  | Duration
  | Timestamp
  | List
  | MapValue
  | Optional
  | TypeValue
  | OpaqueValue;

export class Double {
  readonly value: number;
  constructor(value: number) {
    this.value = value;
  }
}

export class Uint {
  readonly value: bigint;
  constructor(value: bigint) {
    this.value = value;
  }
}

export class Duration {
  readonly nanos: bigint;
  constructor(nanos: bigint) {
    this.nanos = nanos;
  }
}

export class Timestamp {
  /** Nanoseconds since the Unix epoch. */
  readonly nanos: bigint;
  constructor(nanos: bigint) {
    this.nanos = nanos;
  }
}

export class List {
  readonly size: number;
  protected readonly items: readonly unknown[];

  constructor(items: readonly unknown[]) {
    this.items = items;
    this.size = items.length;
  }

  at(index: number): Value {
    return this.items[index] as Value;
  }

  toArray(): readonly Value[] {
    return this.items as readonly Value[];
  }
}

/** A value with keys: a map, or an object with named fields. */
export abstract class MapValue {
  abstract readonly size: number;
  abstract find(key: Value): Value | undefined;
  abstract keys(): readonly Value[];

  has(key: Value): boolean {
    return this.find(key) !== undefined;
  }
}

/** A map that an expression made. */
export class Entries extends MapValue {
  readonly #entries: ReadonlyMap<unknown, readonly [Value, Value]>;

  constructor(entries: Iterable<readonly [Value, Value]>) {
    super();
    const known = new Map<unknown, readonly [Value, Value]>();
    for (const entry of entries) {
      const key = keyOf(entry[0]);
      if (key === undefined) throw new ExpressionError('unsupported key type');
      if (known.has(key)) throw new ExpressionError(`Failed with repeated key`);
      known.set(key, entry);
    }
    this.#entries = known;
  }

  get size(): number {
    return this.#entries.size;
  }

  find(key: Value): Value | undefined {
    return this.#entries.get(keyOf(key))?.[1];
  }

  keys(): readonly Value[] {
    return [...this.#entries.values()].map(([key]) => key);
  }
}

/** Numbers that are equal are the same key, whatever their types. */
function keyOf(value: Value): unknown {
  if (value instanceof Uint) return intOf(value.value);
  if (value instanceof Double) {
    return Number.isInteger(value.value) ? intOf(BigInt(value.value)) : undefined;
  }
  const isKey = ['string', 'number', 'boolean', 'bigint'].includes(typeof value);
  return isKey ? value : undefined;
}

export class Optional {
  static readonly none = new Optional(undefined);
  readonly value: Value | undefined;
  constructor(value: Value | undefined) {
    this.value = value;
  }
}

/** A type as a value, such as the result of `type(1)` or the value of the name `int`. */
export class TypeValue {
  readonly name: string;
  constructor(name: string) {
    this.name = name;
  }
}

/** The base class of library values, such as quantities. */
export abstract class OpaqueValue {
  /** The name of its `OpaqueType`. */
  abstract readonly typeName: string;
  abstract equals(other: OpaqueValue): boolean;
}

/** Normalises an integer: a `number` if that is exact, else a `bigint`. */
export const intOf = (value: bigint): number | bigint => {
  const short = Number(value);
  return Number.isSafeInteger(short) ? short : value;
};

const MOST_INT = 2n ** 63n;

/** A whole number that must fit into 64 bits. */
export function checkedInt(value: bigint): number | bigint {
  if (value >= MOST_INT || value < -MOST_INT) throw new ExpressionError('integer overflow');
  return intOf(value);
}

const PLAIN_TYPES: readonly (readonly [abstract new (...args: never[]) => object, string])[] = [
  [Double, 'double'],
  [Uint, 'uint'],
  [List, 'list'],
  [MapValue, 'map'],
  [Uint8Array, 'bytes'],
  [Duration, 'google.protobuf.Duration'],
  [Timestamp, 'google.protobuf.Timestamp'],
  [Optional, 'optional_type'],
  [TypeValue, 'type'],
];

/** The name of a value's run-time type. */
export function typeNameOf(value: Value): string {
  switch (typeof value) {
    case 'boolean':
      return 'bool';
    case 'number':
    case 'bigint':
      return 'int';
    case 'string':
      return 'string';
    default:
      if (value === null) return 'null_type';
      if (value instanceof OpaqueValue) return value.typeName;
      return PLAIN_TYPES.find(([kind]) => value instanceof kind)![1];
  }
}
