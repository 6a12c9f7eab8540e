// Compiles a checked CEL expression into nested closures.

import { Budget } from '../budget.ts';
import { BuiltObject } from '../built-object.ts';
import type { Checked } from '../checking/checker.ts';
import { LIST_COST, MAP_COST, NAME_COST, OBJECT_COST } from '../cost/prices.ts';
import { ExpressionError, BudgetSpentError, noSuchOverload } from '../expression-error.ts';
import { readJson } from '../json-values.ts';
import type { CallNode, Node } from '../syntax/syntax-tree.ts';
import { DYN, heldBy, type ObjectType, type ValueType } from '../value-type.ts';
import { Entries, List, Optional, TypeValue, type Value } from '../values.ts';
import { indexStep, selectStep } from './access.ts';
import { isConstant } from './constants.ts';
import { callStep } from './dispatch.ts';
import type { Frame, Step } from './frame.ts';
import { loopStep, truthOf } from './loops.ts';

interface Local {
  readonly slot: number;
  /** For `cel.bind`: computes the variable's value, on first use. */
  readonly value?: Step;
}

type Locals = ReadonlyMap<string, Local>;

/** The runtime value that represents a type. */
function typeValue(type: ValueType): TypeValue {
  switch (type.kind) {
    case 'null':
      return new TypeValue('null_type');
    case 'timestamp':
      return new TypeValue('google.protobuf.Timestamp');
    case 'duration':
      return new TypeValue('google.protobuf.Duration');
    case 'object':
    case 'opaque':
      return new TypeValue(type.name);
    default:
      return new TypeValue(type.kind);
  }
}

class Compiler {
  readonly #variables: readonly string[];
  readonly #checked: Checked;
  /** Each macro variable has its own slot, since lazily bound variables may be evaluated inside other macros. */
  #slots: number;

  constructor(checked: Checked, variables: readonly string[]) {
    this.#checked = checked;
    this.#variables = variables;
    this.#slots = variables.length;
  }

  step(node: Node, locals: Locals): Step {
    const step = this.#made(node, locals);
    if (node.kind === 'literal' || !isConstant(node)) return step;
    try {
      const value = step({ slots: [], variables: {}, budget: new Budget(Infinity) });
      return () => value;
    } catch {
      // The constant fails to evaluate. The error is deferred to run time, since the step may never be evaluated.
      return step;
    }
  }

  #made(node: Node, locals: Locals): Step {
    const own = (child: Node): Step => this.step(child, locals);
    switch (node.kind) {
      case 'literal': {
        const { value } = node;
        return () => value;
      }
      case 'name':
        return this.#name(node, locals);
      case 'select':
        if (this.#checked.nameOf(node) !== undefined) return this.#name(node, locals);
        return selectStep(node, this.#checked.typeOf(node.operand), own(node.operand));
      case 'call':
        return this.#call(node, own);
      case 'list': {
        const items = node.items.map(({ value, isOptional }) => [own(value), isOptional] as const);
        return (frame) => {
          frame.budget.spend(LIST_COST);
          const values: Value[] = [];
          for (const [item, isOptional] of items) {
            const value = item(frame);
            if (!isOptional) values.push(value);
            else if (!(value instanceof Optional)) throw noSuchOverload();
            else if (value.value !== undefined) values.push(value.value);
          }
          return new List(values);
        };
      }
      case 'map': {
        const entries = node.entries.map(
          ({ key, value, isOptional }) => [own(key), own(value), isOptional] as const,
        );
        return (frame) => {
          frame.budget.spend(MAP_COST);
          return new Entries(given(frame, entries));
        };
      }
      case 'object':
        return this.#object(node, own);
      case 'loop': {
        const inner = new Map(locals);
        const slots = node.variables.map((name) => {
          const slot = this.#slots++;
          inner.set(name, { slot });
          return slot;
        });
        const within = (child: Node | undefined): Step | undefined =>
          child && this.step(child, inner);
        return loopStep({
          loop: node.loop,
          range: own(node.range),
          slots,
          condition: within(node.condition),
          result: within(node.result),
        });
      }
      case 'bind':
        return this.#bind(node, own, locals);
    }
  }

  #name(node: Node, locals: Locals): Step {
    const { kind, name } = this.#checked.nameOf(node)!;
    if (kind === 'type') {
      const type = this.#checked.typeOf(node);
      const value = typeValue(type.kind === 'type' ? (type.of ?? type) : type);
      return () => value;
    }
    if (kind === 'local') {
      const { slot, value } = locals.get(name)!;
      return (frame) => {
        frame.budget.spend(NAME_COST);
        return value === undefined ? frame.slots[slot]! : (frame.slots[slot] ??= value(frame));
      };
    }
    const slot = this.#variables.indexOf(name);
    const type = this.#checked.variableType(name) ?? DYN;
    return (frame) => {
      frame.budget.spend(NAME_COST);
      const known = frame.slots[slot];
      if (known !== undefined) return known;
      const given = frame.variables[name];
      if (given === undefined) throw new ExpressionError(`no such attribute(s): ${name}`);
      return (frame.slots[slot] = readJson(given, type));
    };
  }

  #call(node: CallNode, own: (child: Node) => Step): Step {
    const args = node.args.map(own);
    if (node.name === '_||_') return anyStep(args, true);
    if (node.name === '_&&_') return anyStep(args, false);
    if (node.name === '_?_:_') {
      const [condition, yes, no] = args;
      return (frame) => (truthOf(condition!(frame)) ? yes! : no!)(frame);
    }
    if (node.name === '_[_]' || node.name === '_[?_]') {
      return indexStep(args[0]!, args[1]!, node.name === '_[?_]');
    }
    const overloads = this.#checked.overloadsOf(node);
    const isMember = overloads[0]?.isMember === true;
    if (!isMember) return callStep(overloads, args);
    const target = own(node.target!);
    const isAlternative = node.name === 'or' || node.name === 'orValue';
    const isOptional = heldBy(overloads[0]!.parameters[0]!) !== undefined;
    if (!isAlternative || !isOptional) return callStep(overloads, [target, ...args]);
    return (frame) => {
      const value = target(frame);
      frame.budget.spend(1);
      if (!(value instanceof Optional)) throw noSuchOverload();
      if (value.value === undefined) return args[0]!(frame);
      return node.name === 'or' ? value : value.value;
    };
  }

  #object(node: Extract<Node, { kind: 'object' }>, own: (child: Node) => Step): Step {
    const type = this.#checked.typeOf(node) as ObjectType;
    const fields = node.fields.map(
      ({ name, value, isOptional }) => [() => name, own(value), isOptional] as const,
    );
    return (frame) => {
      frame.budget.spend(OBJECT_COST);
      return new BuiltObject(type, given(frame, fields));
    };
  }

  #bind(node: Extract<Node, { kind: 'bind' }>, own: (child: Node) => Step, locals: Locals): Step {
    const slot = this.#slots++;
    const value = own(node.value);
    const isPlain = node.variant === 'bind';
    const inner = new Map(locals).set(node.variable, { slot, ...(isPlain && { value }) });
    const body = this.step(node.body, inner);
    if (isPlain) {
      return (frame) => {
        frame.slots[slot] = undefined;
        return body(frame);
      };
    }
    return (frame) => {
      const held = value(frame);
      if (!(held instanceof Optional)) throw noSuchOverload();
      if (held.value === undefined) return held;
      frame.slots[slot] = held.value;
      const result = body(frame);
      return node.variant === 'optMap' ? new Optional(result) : result;
    };
  }
}

/** Evaluates the entries of a map or object literal, and omits optional entries that have no value. */
function given<K extends Value>(
  frame: Frame,
  entries: readonly (readonly [(frame: Frame) => K, Step, boolean])[],
): readonly (readonly [K, Value])[] {
  const found: (readonly [K, Value])[] = [];
  for (const [key, step, isOptional] of entries) {
    const name = key(frame);
    const value = step(frame);
    if (!isOptional) found.push([name, value]);
    else if (!(value instanceof Optional)) throw noSuchOverload();
    else if (value.value !== undefined) found.push([name, value.value]);
  }
  return found;
}

/**
 * Evaluates `||` (decided by `true`) or `&&` (decided by `false`). A deciding operand wins, even if other operands
 * fail.
 */
const anyStep =
  (args: readonly Step[], deciding: boolean): Step =>
  (frame) => {
    let failure: unknown;
    for (const arg of args) {
      try {
        if (truthOf(arg(frame)) === deciding) return deciding;
      } catch (error) {
        if (error instanceof BudgetSpentError) throw error;
        failure ??= error;
      }
    }
    if (failure !== undefined) throw failure;
    return !deciding;
  };

/** Each variable is stored in the slot of its index in `variables`. */
export const compileSteps = (checked: Checked, variables: readonly string[]): Step =>
  new Compiler(checked, variables).step(checked.root, new Map());
