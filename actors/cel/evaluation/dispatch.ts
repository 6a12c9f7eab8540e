// Dynamic dispatch: picks a call's overload by the values of its arguments.

import { sizeOf } from '../cost/prices.ts';
import { noSuchOverload } from '../expression-error.ts';
import type { Overload } from '../library/signature.ts';
import type { ValueType } from '../value-type.ts';
import {
  Double,
  Duration,
  List,
  MapValue,
  OpaqueValue,
  Optional,
  Timestamp,
  TypeValue,
  Uint,
  type Value,
} from '../values.ts';
import type { Step } from './frame.ts';

type Test = (value: Value) => boolean;

const PARTLESS: ReadonlySet<ValueType['kind']> = new Set([
  'bool',
  'bytes',
  'double',
  'duration',
  'int',
  'string',
  'timestamp',
  'uint',
]);

/** A run-time test of whether a value matches this type. */
function testOf(type: ValueType): Test | undefined {
  switch (type.kind) {
    case 'bool':
      return (value) => typeof value === 'boolean';
    case 'int':
      return (value) => typeof value === 'number' || typeof value === 'bigint';
    case 'string':
      return (value) => typeof value === 'string';
    case 'uint':
      return (value) => value instanceof Uint;
    case 'double':
      return (value) => value instanceof Double;
    case 'bytes':
      return (value) => value instanceof Uint8Array;
    case 'duration':
      return (value) => value instanceof Duration;
    case 'timestamp':
      return (value) => value instanceof Timestamp;
    case 'null':
      return (value) => value === null;
    case 'list': {
      // For a list of unknown type, the first item determines the item type.
      const first = PARTLESS.has(type.items.kind) ? testOf(type.items) : undefined;
      if (first === undefined) return (value) => value instanceof List;
      return (value) => value instanceof List && (value.size === 0 || first(value.at(0)));
    }
    case 'map':
    case 'object':
      return (value) => value instanceof MapValue;
    case 'type':
      return (value) => value instanceof TypeValue;
    case 'opaque':
      if (type.name === 'optional_type') return (value) => value instanceof Optional;
      return (value) => value instanceof OpaqueValue && value.typeName === type.name;
    default:
      return undefined;
  }
}

interface Choice {
  readonly tests: readonly (Test | undefined)[];
  readonly run: (...given: readonly unknown[]) => Value;
  readonly isSpending: boolean;
  readonly cost: Overload['cost'];
}

const choices = new WeakMap<Overload, Choice>();

function choiceOf(overload: Overload): Choice {
  return choices.getOrInsertComputed(overload, () => {
    const { parameters, run, isSpending, cost } = overload;
    return { tests: parameters.map(testOf), run: run as Choice['run'], isSpending, cost };
  });
}

const fits = (test: Test | undefined, value: Value): boolean => test === undefined || test(value);

/** Calls the first overload that accepts the argument values. */
export function callStep(overloads: readonly Overload[], args: readonly Step[]): Step {
  const known = overloads.map(choiceOf);
  const [first, second] = args;
  if (args.length === 1) {
    return (frame) => {
      const one = first!(frame);
      const { budget } = frame;
      for (const { tests, cost, run, isSpending } of known) {
        if (!fits(tests[0], one)) continue;
        budget.spend(cost === undefined ? 1 : cost(sizeOf(one)));
        return isSpending ? run(budget, one) : run(one);
      }
      throw noSuchOverload();
    };
  }
  if (args.length === 2) {
    return (frame) => {
      const one = first!(frame);
      const two = second!(frame);
      const { budget } = frame;
      for (const { tests, cost, run, isSpending } of known) {
        if (!fits(tests[0], one) || !fits(tests[1], two)) continue;
        budget.spend(cost === undefined ? 1 : cost(sizeOf(one), sizeOf(two)));
        return isSpending ? run(budget, one, two) : run(one, two);
      }
      throw noSuchOverload();
    };
  }
  return (frame) => {
    const values = args.map((arg) => arg(frame));
    const { budget } = frame;
    const choice = known.find(({ tests }) => tests.every((test, i) => fits(test, values[i]!)));
    if (choice === undefined) throw noSuchOverload();
    const { cost, run, isSpending } = choice;
    budget.spend(cost === undefined ? 1 : cost(...values.map(sizeOf)));
    return isSpending ? run(budget, ...values) : run(...values);
  };
}
