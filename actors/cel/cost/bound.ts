// Static bounds: what is known of a CEL subexpression before it is evaluated.

import { heldBy } from '../value-type.ts';
import type { ValueType } from '../value-type.ts';
import type { Value } from '../values.ts';
import { ANY_SIZE, exactly } from './size-range.ts';
import type { SizeRange } from './size-range.ts';

export interface Bound {
  readonly cost: number;
  readonly size: SizeRange;
  /** Sizes of its keys and items, where the expression itself shows them. */
  readonly keys?: SizeRange | undefined;
  readonly items?: SizeRange | undefined;
  /** Its declared type and path, if it is a part of a variable. */
  readonly declared?: ValueType | undefined;
  readonly path?: string | undefined;
  /** Its value, if it is a literal. */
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

/** The size that a type allows; `undefined` if it says nothing. Kubernetes counts scalars and objects as nothing. */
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
