// Named CEL expressions, which later expressions may use as `variables.NAME`. Each is evaluated on first use.

import type { Budget } from './budget.ts';
import { BudgetSpentError, ExpressionError } from './expression-error.ts';
import { compileExpression, type Compiled } from './expression.ts';
import type { Scope } from './scope.ts';
import { DYN, type ObjectField, type ObjectType } from './value-type.ts';
import { MapValue, type Value } from './values.ts';

export interface NamedExpression {
  readonly name: string;
  readonly expression: string;
}

type Given = Readonly<Record<string, unknown>>;

export interface NamedExpressions {
  /** The compilation result of each expression, in order. */
  readonly compiled: readonly Compiled[];
  /** The scope for expressions that may use the named expressions. */
  readonly scope: Scope;
  /** Adds `variables` to the given variables, for the evaluations of one object. Their cost is charged to `budget`. */
  readonly bind: (given: Given, budget: Budget) => Given;
}

/** Named values that are computed on first use, and cached. */
class LazyValues extends MapValue {
  readonly #sources: ReadonlyMap<string, () => Value>;
  readonly #known = new Map<string, Value>();

  constructor(sources: ReadonlyMap<string, () => Value>) {
    super();
    this.#sources = sources;
  }

  get size(): number {
    return this.#sources.size;
  }

  find(key: Value): Value | undefined {
    if (typeof key !== 'string') return undefined;
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    const value = this.#sources.get(key)?.();
    if (value !== undefined) this.#known.set(key, value);
    return value;
  }

  override has(key: Value): boolean {
    return typeof key === 'string' && this.#sources.has(key);
  }

  keys(): readonly Value[] {
    return [...this.#sources.keys()];
  }
}

function sourceOf(name: string, compiled: Compiled, given: Given, budget: Budget): () => Value {
  const failed = (how: string, why: string): ExpressionError =>
    new ExpressionError(`composited variable "${name}" fails to ${how}: ${why}`);
  return () => {
    if (!compiled.ok) throw failed('compile', compiled.problem);
    try {
      return compiled.expression.evaluate(given, budget);
    } catch (error) {
      if (!(error instanceof ExpressionError) || error instanceof BudgetSpentError) throw error;
      throw failed('evaluate', error.message);
    }
  };
}

/** Compiles the named expressions in order: each expression may use the earlier ones. */
export function nameExpressions(named: readonly NamedExpression[], scope: Scope): NamedExpressions {
  const compiled: Compiled[] = [];
  const types = new Map<string, ObjectField>();
  const variables: ObjectType = {
    kind: 'object',
    name: 'kubernetes.variables',
    field: (name) => types.get(name),
  };
  const whole: Scope = { ...scope, variables: { ...scope.variables, variables } };
  for (const { name, expression } of named) {
    const found = compileExpression(expression, whole);
    compiled.push(found);
    const type = found.ok ? found.expression.type : DYN;
    types.set(name, { name, type });
  }
  return {
    compiled,
    scope: whole,
    bind: (given, budget) => {
      // Inherits from `given` instead of copying it, since a copy would invoke all getters.
      const bound = Object.create(given) as Record<string, unknown>;
      const sources = named.map(
        ({ name }, i) => [name, sourceOf(name, compiled[i]!, bound, budget)] as const,
      );
      bound['variables'] = new LazyValues(new Map(sources));
      return bound;
    },
  };
}
