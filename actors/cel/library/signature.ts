// Declares CEL function overloads by textual signatures.
//
//   'string.split(string, int): list(string)'     a method of strings
//   'sets.contains(list(T), list(T)): bool'       a function with a dot in its name; T stands for any one type

import type { Budget } from '../budget.ts';
import type { Bound } from '../cost/bound.ts';
import type { SizeRange } from '../cost/size-range.ts';
import {
  BOOL,
  BYTES,
  DOUBLE,
  DURATION,
  DYN,
  INT,
  listOf,
  mapOf,
  NULL,
  opaque,
  optionalOf,
  STRING,
  TIMESTAMP,
  UINT,
  type ValueType,
} from '../value-type.ts';
import type { Value } from '../values.ts';

export interface Cost {
  /**
   * The cost of a call, from the sizes of its arguments: the length of strings, lists and maps, and 1 for anything
   * else. By default 1.
   */
  readonly cost?: (...sizes: readonly number[]) => number;
  /** The worst-case cost, if it differs from the cost at the largest argument sizes. */
  readonly worst?: (...given: readonly Bound[]) => number;
  /** How large the result can be. */
  readonly size?: (...given: readonly Bound[]) => SizeRange;
}

export interface Overload extends Cost {
  readonly name: string;
  readonly isMember: boolean;
  /** A method's receiver comes first. */
  readonly parameters: readonly ValueType[];
  readonly result: ValueType;
  readonly run: (...given: readonly never[]) => Value;
  /** Whether the implementation charges the budget itself, and so takes the budget as its first argument. */
  readonly isSpending: boolean;
}

type Run = (...given: never[]) => Value;
export type Implementation =
  | Run
  | (Cost & { readonly run: Run })
  | (Cost & { readonly spend: (budget: Budget, ...given: never[]) => Value });

/** A placeholder for operators that the compiler implements itself, such as `&&`: only their types are declared. */
export const compiledInPlace = (): never => {
  throw new Error('this function is compiled in place');
};

const PLAIN: Readonly<Record<string, ValueType>> = {
  bool: BOOL,
  int: INT,
  uint: UINT,
  double: DOUBLE,
  string: STRING,
  bytes: BYTES,
  duration: DURATION,
  timestamp: TIMESTAMP,
  null: NULL,
  dyn: DYN,
};

const isParameter = (text: string): boolean => /^[A-Z]$/.test(text);

/** Splits at commas outside of brackets. */
function partsOf(text: string): readonly string[] {
  const parts: string[] = [];
  let depth = 0;
  let start = 0;
  for (let i = 0; i <= text.length; i++) {
    if (text[i] === '(') depth++;
    if (text[i] === ')') depth--;
    if (i < text.length && (text[i] !== ',' || depth > 0)) continue;
    const part = text.slice(start, i).trim();
    if (part !== '') parts.push(part);
    start = i + 1;
  }
  return parts;
}

function typeOf(text: string): ValueType {
  const plain = PLAIN[text];
  if (plain !== undefined) return plain;
  if (isParameter(text)) return { kind: 'parameter', name: text };
  const bracket = text.indexOf('(');
  if (bracket === -1) return opaque(text);
  const parts = partsOf(text.slice(bracket + 1, -1)).map(typeOf);
  const name = text.slice(0, bracket);
  if (name === 'list') return listOf(parts[0]!);
  if (name === 'map') return mapOf(parts[0]!, parts[1]!);
  if (name === 'type') return { kind: 'type', of: parts[0]! };
  return name === 'optional' ? optionalOf(parts[0]!) : opaque(name, ...parts);
}

function parts(implementation: Implementation): Pick<Overload, 'run' | 'isSpending'> & Cost {
  if (typeof implementation === 'function') return { run: implementation, isSpending: false };
  if ('run' in implementation) return { ...implementation, isSpending: false };
  const { spend, ...cost } = implementation;
  return { run: spend, isSpending: true, ...cost };
}

/** `receivers` are the opaque types for which this library defines methods. */
function overloadOf(
  signature: string,
  implementation: Implementation,
  receivers: readonly string[],
): Overload {
  const colon = signature.lastIndexOf(': ');
  const call = signature.slice(0, colon);
  let open = call.length - 1;
  for (let depth = 1; depth > 0;) {
    open--;
    if (call[open] === ')') depth++;
    if (call[open] === '(') depth--;
  }
  const dot = call.lastIndexOf('.', open);
  const receiver = call.slice(0, Math.max(dot, 0));
  const isMember =
    receiver in PLAIN ||
    isParameter(receiver) ||
    receiver.endsWith(')') ||
    receivers.includes(receiver);
  const parameters = partsOf(call.slice(open + 1, -1)).map(typeOf);
  return {
    name: call.slice(isMember ? dot + 1 : 0, open),
    isMember,
    parameters: isMember ? [typeOf(receiver), ...parameters] : parameters,
    result: typeOf(signature.slice(colon + 2)),
    ...parts(implementation),
  };
}

export const overloadsOf =
  (
    functions: Readonly<Record<string, Implementation>>,
    receivers: readonly string[] = [],
  ): (() => readonly Overload[]) =>
  () =>
    Object.entries(functions).map(([signature, implementation]) =>
      overloadOf(signature, implementation, receivers),
    );
