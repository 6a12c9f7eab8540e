// Static bounds: what is known of a CEL subexpression before it is evaluated.

import { heldBy, type ValueType } from '../value-type.ts';
import type { Value } from '../values.ts';
import { ANY_SIZE, exactly, type SizeRange } from './size-range.ts';

export interface Bound {
  readonly cost: number;
  readonly size: SizeRange;
  /** The sizes of the value's keys and items, if they follow from the expression itself. */
  readonly keys?: SizeRange | undefined;
  readonly items?: SizeRange | undefined;
  /** The declared type and path, if the subexpression is a part of a variable. */
  readonly declared?: ValueType | undefined;
  readonly path?: string | undefined;
  /** The value, if the subexpression is a literal. */
  readonly literal?: Value;
}

const SCALARS: ReadonlySet<ValueType['kind']> = new Set([
  'bool',
  'double',
  'duration',
  'int',
  'timestamp',
  'type',
  'uint',
]);

/** Whether all values of the type have the same size. */
export function isScalar(type: ValueType): boolean {
  const held = heldBy(type);
  return held === undefined ? SCALARS.has(type.kind) : isScalar(held);
}

/**
 * The size range that a type declares; `undefined` if it declares none. Kubernetes counts scalars and objects as size
 * 0.
 */
export function declaredSize(type: ValueType): SizeRange | undefined {
  const limit = 'sizeLimit' in type ? type.sizeLimit : undefined;
  if (limit !== undefined) return { least: 0, most: limit };
  return isScalar(type) || type.kind === 'object' ? exactly(0) : undefined;
}

export const itemsOf = (type: ValueType | undefined): ValueType | undefined =>
  type?.kind === 'list' ? type.items : type?.kind === 'map' ? type.values : undefined;

/** How large each item of a list is, by its declaration or by the expression itself. */
export function itemSizeOf({ declared, items }: Bound): SizeRange {
  const type = itemsOf(declared);
  return (type && declaredSize(type)) ?? items ?? ANY_SIZE;
}
