// CEL types: what the checker compares, and how plain JSON is read.

/** A type without components. `dyn` may be anything, and `error` is the type of an invalid subexpression. */
export interface PlainType {
  readonly kind:
    | 'bool'
    | 'int'
    | 'uint'
    | 'double'
    | 'duration'
    | 'timestamp'
    | 'null'
    | 'dyn'
    | 'error';
  /** For `dyn`: the most characters or items that a value has. */
  readonly sizeLimit?: number;
  /** False if `sizeLimit` is derived only from the maximum request size. */
  readonly isLimited?: boolean;
}

export interface TextType {
  readonly kind: 'string' | 'bytes';
  /** The most characters or bytes; needed to bound the cost. */
  readonly sizeLimit?: number;
  /** False if `sizeLimit` is derived only from the maximum request size. */
  readonly isLimited?: boolean;
}

export interface ListType {
  readonly kind: 'list';
  readonly items: ValueType;
  readonly sizeLimit?: number;
  /** False if `sizeLimit` is derived only from the maximum request size. */
  readonly isLimited?: boolean;
  /**
   * Items of a `set` or `map` list are unordered, and `+` merges them. Items of a `map` list are identified by
   * `itemKeys`.
   */
  readonly merge?: 'atomic' | 'set' | 'map';
  readonly itemKeys?: readonly string[];
}

export interface MapType {
  readonly kind: 'map';
  readonly keys: ValueType;
  readonly values: ValueType;
  readonly sizeLimit?: number;
  /** False if `sizeLimit` is derived only from the maximum request size. */
  readonly isLimited?: boolean;
}

export interface ObjectField {
  /** The name in JSON, which need not be an identifier: `x-y` is the field `x__dash__y`. */
  readonly name: string;
  readonly type: ValueType;
}

/** An object with named fields. Two object types are the same if their names are equal. */
export interface ObjectType {
  readonly kind: 'object';
  readonly name: string;
  /** Called only for fields that an expression uses. */
  readonly field: (name: string) => ObjectField | undefined;
}

/** A type of a library, such as `kubernetes.Quantity`. */
export interface OpaqueType {
  readonly kind: 'opaque';
  readonly name: string;
  readonly parameters: readonly ValueType[];
}

/** Stands for any one type within a function's signature. */
export interface ParameterType {
  readonly kind: 'parameter';
  readonly name: string;
}

/** The type of a type: `type(1)` has the type `type(int)`. */
export interface TypeOfType {
  readonly kind: 'type';
  readonly of?: ValueType;
}

export type ValueType =
  | PlainType
  | TextType
  | ListType
  | MapType
  | ObjectType
  | OpaqueType
  | ParameterType
  | TypeOfType;

export const BOOL: ValueType = { kind: 'bool' };
export const INT: ValueType = { kind: 'int' };
export const UINT: ValueType = { kind: 'uint' };
export const DOUBLE: ValueType = { kind: 'double' };
export const STRING: ValueType = { kind: 'string' };
export const BYTES: ValueType = { kind: 'bytes' };
export const DURATION: ValueType = { kind: 'duration' };
export const TIMESTAMP: ValueType = { kind: 'timestamp' };
export const NULL: ValueType = { kind: 'null' };
export const DYN: ValueType = { kind: 'dyn' };
export const ERROR: ValueType = { kind: 'error' };

export const listOf = (items: ValueType): ListType => ({ kind: 'list', items });
export const mapOf = (keys: ValueType, values: ValueType): MapType => ({
  kind: 'map',
  keys,
  values,
});
export const opaque = (name: string, ...parameters: readonly ValueType[]): OpaqueType => ({
  kind: 'opaque',
  name,
  parameters,
});

const OPTIONAL = 'optional_type';
export const optionalOf = (type: ValueType): OpaqueType => opaque(OPTIONAL, type);
/** The type inside an optional type; `undefined` for any other type. */
export const heldBy = (type: ValueType): ValueType | undefined =>
  type.kind === 'opaque' && type.name === OPTIONAL ? type.parameters[0] : undefined;

/** An object type whose fields have the same names in JSON as in expressions. */
export function objectOf(name: string, fields: Readonly<Record<string, ValueType>>): ObjectType {
  const known = new Map(
    Object.entries(fields).map(([field, type]) => [field, { name: field, type }]),
  );
  return { kind: 'object', name, field: (field) => known.get(field) };
}

/** Formats a type for error messages. */
export function typeText(type: ValueType): string {
  switch (type.kind) {
    case 'list':
      return `list(${typeText(type.items)})`;
    case 'map':
      return `map(${typeText(type.keys)}, ${typeText(type.values)})`;
    case 'opaque':
      return type.parameters.length === 0
        ? type.name
        : `${type.name}(${type.parameters.map(typeText).join(', ')})`;
    case 'object':
    case 'parameter':
      return type.name;
    case 'type':
      return type.of === undefined ? 'type' : `type(${typeText(type.of)})`;
    case 'error':
      return '!error!';
    default:
      return type.kind;
  }
}

export const isSameType = (one: ValueType, two: ValueType): boolean =>
  one === two || (one.kind === two.kind && typeText(one) === typeText(two));
