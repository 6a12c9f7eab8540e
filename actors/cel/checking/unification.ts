// Type unification: whether one type is assignable to another, and what that binds type parameters to.

import { DYN, isSameType, typeText, type ValueType } from '../value-type.ts';

const isOpen = ({ kind }: ValueType): boolean => kind === 'dyn' || kind === 'error';
/** The kinds of types that may be null. */
const NULLABLE: ReadonlySet<ValueType['kind']> = new Set([
  'null',
  'object',
  'opaque',
  'timestamp',
  'duration',
]);

/** The type's component types, in order. */
function partsOf(type: ValueType): readonly ValueType[] {
  switch (type.kind) {
    case 'list':
      return [type.items];
    case 'map':
      return [type.keys, type.values];
    case 'opaque':
      return type.parameters;
    case 'type':
      return type.of === undefined ? [] : [type.of];
    default:
      return [];
  }
}

/** The same type with `change` applied to each component type. */
function withParts(type: ValueType, change: (part: ValueType) => ValueType): ValueType {
  switch (type.kind) {
    case 'list': {
      const items = change(type.items);
      return items === type.items ? type : { ...type, items };
    }
    case 'map': {
      const keys = change(type.keys);
      const values = change(type.values);
      return keys === type.keys && values === type.values ? type : { ...type, keys, values };
    }
    case 'opaque':
      return type.parameters.length === 0
        ? type
        : { ...type, parameters: type.parameters.map(change) };
    case 'type':
      return type.of === undefined ? type : { kind: 'type', of: change(type.of) };
    default:
      return type;
  }
}

function isAsGeneral(one: ValueType, two: ValueType): boolean {
  if (one.kind === 'dyn' || one.kind === 'parameter') return true;
  if (two.kind === 'dyn' || two.kind === 'parameter' || one.kind !== two.kind) return false;
  if (one.kind === 'type') return true;
  const parts = partsOf(one);
  const others = partsOf(two);
  if (parts.length === 0) return isSameType(one, two);
  if (one.kind === 'opaque' && two.kind === 'opaque' && one.name !== two.name) return false;
  return parts.length === others.length && parts.every((part, i) => isAsGeneral(part, others[i]!));
}

export const moreGeneral = (one: ValueType, two: ValueType): ValueType =>
  isAsGeneral(one, two) ? one : two;

/** The bindings of the type parameters in one expression. */
export class Unification {
  #known = new Map<string, ValueType>();
  #count = 0;

  fresh(): ValueType {
    return { kind: 'parameter', name: `_var${this.#count++}` };
  }

  /** The same signature with fresh type parameters. */
  instance(types: readonly ValueType[]): readonly ValueType[] {
    const own = new Map<string, ValueType>();
    const renamed = (type: ValueType): ValueType => {
      if (type.kind !== 'parameter') return withParts(type, renamed);
      return own.getOrInsertComputed(type.name, () => this.fresh());
    };
    return types.map(renamed);
  }

  /** The type with all bound parameters substituted. Unbound parameters become `dyn` if `isLast`. */
  resolve(type: ValueType, isLast = false): ValueType {
    if (type.kind === 'parameter') {
      const known = this.#known.get(type.name);
      if (known !== undefined) return this.resolve(known, isLast);
      return isLast ? DYN : type;
    }
    return withParts(type, (part) => this.resolve(part, isLast));
  }

  /** Whether each type is assignable to the expected type at its position. Parameter bindings are kept only if so. */
  accepts(expected: readonly ValueType[], given: readonly ValueType[]): boolean {
    const before = this.#known;
    this.#known = new Map(before);
    const fits =
      expected.length === given.length && given.every((type, i) => this.#fits(type, expected[i]!));
    if (!fits) this.#known = before;
    return fits;
  }

  #fits(one: ValueType, two: ValueType): boolean {
    if (two.kind === 'parameter') {
      const result = this.#learn(two.name, one);
      if (result !== undefined) return result;
    }
    if (one.kind === 'parameter') return this.#learn(one.name, two) ?? false;
    if (isOpen(one) || isOpen(two)) return true;
    if (one.kind === 'null') return NULLABLE.has(two.kind);
    if (two.kind === 'null') return NULLABLE.has(one.kind);
    if (one.kind !== two.kind) return false;
    if (one.kind === 'type') return true;
    if (one.kind === 'object' && two.kind === 'object') return one.name === two.name;
    if (one.kind === 'opaque' && two.kind === 'opaque' && one.name !== two.name) return false;
    const parts = partsOf(one);
    const others = partsOf(two);
    return parts.length === others.length && parts.every((part, i) => this.#fits(part, others[i]!));
  }

  /** Whether the parameter can be bound to this type; `undefined` if the type would contain itself. */
  #learn(name: string, type: ValueType): boolean | undefined {
    if (type.kind === 'parameter' && type.name === name) return true;
    const known = this.#known.get(name);
    if (known === undefined) {
      if (this.#holds(type, name)) return undefined;
      this.#known.set(name, type);
      return true;
    }
    if (isSameType(known, type)) return true;
    if (!this.#fits(type, known)) return false;
    const general = moreGeneral(type, known);
    if (!this.#holds(general, name)) this.#known.set(name, general);
    return true;
  }

  #holds(type: ValueType, name: string): boolean {
    if (type.kind !== 'parameter') return partsOf(type).some((part) => this.#holds(part, name));
    if (type.name === name) return true;
    const known = this.#known.get(type.name);
    return known !== undefined && this.#holds(known, name);
  }
}

/** Formats types as the error `found no matching overload` does. */
export function signatureText(types: readonly ValueType[], isMember: boolean): string {
  const texts = types.map(typeText);
  return isMember ? `${texts[0]}.(${texts.slice(1).join(', ')})` : `(${texts.join(', ')})`;
}
