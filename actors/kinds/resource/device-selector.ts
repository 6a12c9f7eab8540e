// Device selectors: CEL expressions about one device, with the variables that Kubernetes provides.
//
//   device.driver == "gpu.example.com" && device.capacity["gpu.example.com"].memory.isGreaterThan(quantity("16Gi"))

import { Budget } from '../../cel/budget.ts';
import { compileExpression } from '../../cel/expression.ts';
import { KUBERNETES_DEVICES } from '../../cel/library/kubernetes.ts';
import { QUANTITY } from '../../cel/library/quantities.ts';
import { BOOL, objectOf, opaque, type MapType, type ValueType } from '../../cel/value-type.ts';
import { createBoundedCache } from '../../values/bounded-cache.ts';
import type { Device } from './device-kinds.ts';
import { seenDevice } from './seen-device.ts';

/**
 * More costly selectors are refused. Usual ones cost less than 1,000. Kubernetes allows ten times as much, but here one
 * thread evaluates a selector for each device.
 */
export const SELECTOR_COST_LIMIT = 100_000;
/** The memory of the cached selectors, and estimates for one selector and for each of its characters. */
const COMPILED_LIMIT_BYTES = 16 * 1024 * 1024;
const SELECTOR_BYTES = 4_096;
const CHARACTER_BYTES = 200;
/** The most attributes of a device. Their domains, names and values have limited length. */
const FIELDS_LIMIT = 32;
const TEXT_LIMIT = 64;

const TEXT: ValueType = { kind: 'string', sizeLimit: TEXT_LIMIT };
const byName = (values: ValueType): MapType => ({
  kind: 'map',
  keys: TEXT,
  values,
  sizeLimit: FIELDS_LIMIT,
});

const variables = {
  device: objectOf('kubernetes.DRADevice', {
    driver: TEXT,
    allowMultipleAllocations: BOOL,
    attributes: byName(byName({ kind: 'dyn', sizeLimit: TEXT_LIMIT })),
    capacity: byName(byName(opaque(QUANTITY))),
  }),
};

export interface CompiledSelector {
  /** Throws when the expression cannot be evaluated for this device, such as for a missing attribute. */
  readonly matches: (driver: string, device: Readonly<Device>) => boolean;
}

/** Why an expression is refused. */
export interface SelectorProblem {
  readonly problem: string;
  readonly isTooCostly: boolean;
}

function compile(text: string): CompiledSelector | SelectorProblem {
  const compiled = compileExpression(text, { variables, libraries: KUBERNETES_DEVICES });
  if (!compiled.ok) {
    return { problem: `compilation failed: ${compiled.problem}`, isTooCostly: false };
  }
  const { type, worstCost, evaluate } = compiled.expression;
  if (type.kind !== 'bool' && type.kind !== 'dyn') {
    const problem = `must evaluate to bool or the unknown type, not ${type.kind}`;
    return { problem, isTooCostly: false };
  }
  if (worstCost.cost > SELECTOR_COST_LIMIT) {
    return { problem: 'too complex, exceeds cost limit', isTooCostly: true };
  }
  return {
    matches: (driver, device) => {
      const given = { device: seenDevice(driver, device) };
      const result = evaluate(given, new Budget(SELECTOR_COST_LIMIT));
      if (typeof result === 'boolean') return result;
      throw new Error(`the result must be a bool, not ${typeof result}`);
    },
  };
}

const compiled = createBoundedCache<{
  readonly selector: CompiledSelector | SelectorProblem;
  readonly bytes: number;
}>(COMPILED_LIMIT_BYTES, ({ bytes }) => bytes);

/** Compiles an expression of at most 10 KiB, or says why it is refused. */
export function compileSelector(expression: string): CompiledSelector | SelectorProblem {
  const known = compiled.get(expression);
  if (known !== undefined) return known.selector;
  const fresh = compile(expression);
  compiled.set(expression, {
    selector: fresh,
    bytes: SELECTOR_BYTES + expression.length * CHARACTER_BYTES,
  });
  return fresh;
}
