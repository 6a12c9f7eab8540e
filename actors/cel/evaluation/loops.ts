// Comprehension macros: all, exists, filter, map and similar ones.

import { LOOP_COSTS } from '../cost/prices.ts';
import { BudgetSpentError, ExpressionError, noSuchOverload } from '../expression-error.ts';
import type { LoopName } from '../syntax/syntax-tree.ts';
import { Entries, List, MapValue, typeNameOf, type Value } from '../values.ts';
import type { Frame, Step } from './frame.ts';

export interface Loop {
  readonly loop: LoopName;
  readonly range: Step;
  /** The frame slots of the loop variables: a single variable, or the key and the item. */
  readonly slots: readonly number[];
  readonly condition: Step | undefined;
  readonly result: Step | undefined;
}

/** Sets the loop variables for each item and calls `each` with the item's key, until `each` returns true. */
function forEach(
  { loop, range, slots }: Loop,
  frame: Frame,
  each: (key: Value, item: Value) => boolean,
): void {
  const whole = range(frame);
  const [first, second] = slots;
  const cost = LOOP_COSTS[loop];
  frame.budget.spend(cost.whole);
  const visit = (key: Value, item: Value): boolean => {
    if (cost.each > 0) frame.budget.spend(cost.each);
    frame.slots[first!] = second === undefined ? item : key;
    if (second !== undefined) frame.slots[second] = item;
    return each(key, item);
  };
  if (whole instanceof List) {
    for (let i = 0; i < whole.size; i++) {
      if (!visit(i, whole.at(i))) continue;
      if (i + 1 < whole.size) frame.budget.spend(cost.last);
      return;
    }
  } else if (whole instanceof MapValue) {
    for (const key of whole.keys()) {
      const item = second === undefined ? key : whole.find(key)!;
      if (visit(key, item)) return;
    }
  } else throw new ExpressionError(`got '${typeNameOf(whole)}', expected iterable type`);
}

export function truthOf(value: Value): boolean {
  if (typeof value === 'boolean') return value;
  throw noSuchOverload();
}

/** Whether any item decides the result. An error counts only if no item decides. */
const decides =
  (loop: Loop, deciding: boolean): Step =>
  (frame) => {
    let failure: unknown;
    let isDecided = false;
    forEach(loop, frame, () => {
      try {
        isDecided = truthOf(loop.condition!(frame)) === deciding;
      } catch (error) {
        if (error instanceof BudgetSpentError) throw error;
        failure ??= error;
      }
      return isDecided;
    });
    if (!isDecided && failure !== undefined) throw failure;
    return isDecided === deciding;
  };

function passes({ loop, condition }: Loop, frame: Frame): boolean {
  if (condition !== undefined && !truthOf(condition(frame))) return false;
  frame.budget.spend(LOOP_COSTS[loop].taken);
  return true;
}

export function loopStep(loop: Loop): Step {
  switch (loop.loop) {
    case 'all':
      return decides(loop, false);
    case 'exists':
      return decides(loop, true);
    case 'existsOne':
      return (frame) => {
        let count = 0;
        forEach(loop, frame, () => {
          if (passes(loop, frame)) count++;
          return false;
        });
        return count === 1;
      };
    case 'filter':
    case 'map':
    case 'transformList':
      return (frame) => {
        const items: Value[] = [];
        forEach(loop, frame, (_, item) => {
          if (passes(loop, frame))
            items.push(loop.result === undefined ? item : loop.result(frame));
          return false;
        });
        return new List(items);
      };
    default:
      return (frame) => {
        const entries: (readonly [Value, Value])[] = [];
        forEach(loop, frame, (key) => {
          if (!passes(loop, frame)) return false;
          const built = loop.result!(frame);
          if (loop.loop === 'transformMap') entries.push([key, built]);
          else if (built instanceof MapValue) {
            entries.push(...built.keys().map((name) => [name, built.find(name)!] as const));
          } else throw new ExpressionError('no such overload');
          return false;
        });
        return new Entries(entries);
      };
  }
}
