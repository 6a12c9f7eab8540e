// PromQL's binary operators on two numbers.

import { isComparison } from '../syntax/construction.ts';

/** In PromQL, 1 to any power is 1, and so is -1 to an infinite power. JavaScript returns NaN in these cases. */
function power(base: number, exponent: number): number {
  const isOne = base === 1 || (base === -1 && Math.abs(exponent) === Infinity);
  return isOne ? 1 : base ** exponent;
}

const calculations: Readonly<Record<string, (a: number, b: number) => number>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
  '%': (a, b) => a % b,
  '^': power,
  atan2: Math.atan2,
};

const comparisons: Readonly<Record<string, (a: number, b: number) => boolean>> = {
  '==': (a, b) => a === b,
  '!=': (a, b) => a !== b,
  '<': (a, b) => a < b,
  '<=': (a, b) => a <= b,
  '>': (a, b) => a > b,
  '>=': (a, b) => a >= b,
};

/**
 * The result for two numbers. A comparison returns 1 or 0 with `bool`, and otherwise the value that passes, or `gone`.
 */
export function workOf(
  operator: string,
  returnsBool: boolean,
  gone: number,
  kept: 'left' | 'right' = 'left',
): (a: number, b: number) => number {
  if (!isComparison(operator)) return calculations[operator]!;
  const holds = comparisons[operator]!;
  if (returnsBool) return (a, b) => (holds(a, b) ? 1 : 0);
  return (a, b) => (holds(a, b) ? (kept === 'left' ? a : b) : gone);
}
