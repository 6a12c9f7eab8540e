// The CEL quantity library, for amounts such as `1.5Gi`: quantity(), isQuantity(), add(), isGreaterThan() and others.

import {
  addQuantities,
  compareQuantities,
  parseQuantity,
  QUANTITY_PROBLEM,
  type Quantity,
} from '../../values/quantity.ts';
import { perCharacter } from '../cost/prices.ts';
import { ExpressionError } from '../expression-error.ts';
import { Double, intOf, OpaqueValue } from '../values.ts';
import type { Library } from './library.ts';
import { overloadsOf } from './signature.ts';

export const QUANTITY = 'kubernetes.Quantity';
const NANOS = 1_000_000_000n;
const LARGEST = 2n ** 63n;

export class Amount extends OpaqueValue {
  readonly typeName = QUANTITY;
  readonly quantity: Quantity;

  constructor(quantity: Quantity) {
    super();
    this.quantity = quantity;
  }

  static parse(text: string): Amount {
    const quantity = parseQuantity(text);
    if (quantity === undefined) throw new ExpressionError(QUANTITY_PROBLEM);
    return new Amount(quantity);
  }

  equals(other: OpaqueValue): boolean {
    return other instanceof Amount && this.compareTo(other) === 0;
  }

  compareTo(other: Amount): number {
    return compareQuantities(this.quantity, other.quantity);
  }
}

const whole = (value: number | bigint): Quantity => ({
  nanos: BigInt(value) * NANOS,
  format: 'exponent',
});

const plus = ({ quantity }: Amount, other: Quantity): Amount =>
  new Amount(addQuantities(quantity, other));
const minus = (amount: Amount, { nanos, format }: Quantity): Amount =>
  plus(amount, { nanos: -nanos, format });

const isInteger = ({ quantity: { nanos } }: Amount): boolean =>
  nanos % NANOS === 0n && nanos / NANOS < LARGEST;

function asInteger(amount: Amount): number | bigint {
  if (!isInteger(amount)) throw new ExpressionError('cannot convert value to integer');
  return intOf(amount.quantity.nanos / NANOS);
}

const perText = { cost: perCharacter };

export const quantities: Library = {
  types: [QUANTITY],
  overloads: overloadsOf(
    {
      [`quantity(string): ${QUANTITY}`]: { run: (text: string) => Amount.parse(text), ...perText },
      'isQuantity(string): bool': {
        run: (text: string) => parseQuantity(text) !== undefined,
        ...perText,
      },
      [`${QUANTITY}.add(${QUANTITY}): ${QUANTITY}`]: (one: Amount, two: Amount) =>
        plus(one, two.quantity),
      [`${QUANTITY}.add(int): ${QUANTITY}`]: (one: Amount, two: number | bigint) =>
        plus(one, whole(two)),
      [`${QUANTITY}.sub(${QUANTITY}): ${QUANTITY}`]: (one: Amount, two: Amount) =>
        minus(one, two.quantity),
      [`${QUANTITY}.sub(int): ${QUANTITY}`]: (one: Amount, two: number | bigint) =>
        minus(one, whole(two)),
      // A function in Kubernetes, not a method: sign(q).
      [`sign(${QUANTITY}): int`]: ({ quantity: { nanos } }: Amount) => Math.sign(Number(nanos)),
      [`${QUANTITY}.isInteger(): bool`]: isInteger,
      [`${QUANTITY}.asInteger(): int`]: asInteger,
      [`${QUANTITY}.asApproximateFloat(): double`]: ({ quantity: { nanos } }: Amount) =>
        new Double(Number(nanos) / Number(NANOS)),
      [`${QUANTITY}.compareTo(${QUANTITY}): int`]: (one: Amount, two: Amount) => one.compareTo(two),
      [`${QUANTITY}.isLessThan(${QUANTITY}): bool`]: (one: Amount, two: Amount) =>
        one.compareTo(two) < 0,
      [`${QUANTITY}.isGreaterThan(${QUANTITY}): bool`]: (one: Amount, two: Amount) =>
        one.compareTo(two) > 0,
    },
    [QUANTITY],
  ),
};
