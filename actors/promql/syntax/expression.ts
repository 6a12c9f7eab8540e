// The syntax tree of a PromQL query. Its types are checked while it is built.

import type { Matcher } from '../matchers.ts';

/** PromQL's value types: scalar, instant vector, range vector and string. */
export type ValueType = 'scalar' | 'vector' | 'range' | 'string';

export const typeWords: Readonly<Record<ValueType, string>> = {
  scalar: 'a scalar',
  vector: 'an instant vector',
  range: 'a range vector',
  string: 'a string',
};

interface Node {
  readonly type: ValueType;
  /** The node's start position in the query text. */
  readonly at: number;
}

export interface NumberNode extends Node {
  readonly kind: 'number';
  readonly value: number;
}

export interface StringNode extends Node {
  readonly kind: 'string';
  readonly value: string;
}

/** The evaluation time that `offset` and `@` select instead of the step's. */
export interface Moment {
  readonly offsetMs: number;
  /** The time given with `@`, in milliseconds. */
  readonly fixed?: number | 'start' | 'end';
}

export interface SelectorNode extends Node {
  readonly kind: 'selector';
  readonly matchers: readonly Matcher[];
  /** 0 in an instant vector. */
  readonly rangeMs: number;
  readonly moment: Moment;
}

export interface SubqueryNode extends Node {
  readonly kind: 'subquery';
  readonly inner: Expression;
  readonly rangeMs: number;
  readonly stepMs: number;
  readonly moment: Moment;
}

export interface CallNode extends Node {
  readonly kind: 'call';
  readonly name: string;
  readonly arguments: readonly Expression[];
}

export interface Grouping {
  readonly labels: readonly string[];
  /** Group by all labels except these. */
  readonly without: boolean;
}

export interface AggregationNode extends Node {
  readonly kind: 'aggregation';
  readonly name: string;
  readonly grouping: Grouping;
  readonly parameter?: Expression;
  readonly inner: Expression;
}

export interface NegationNode extends Node {
  readonly kind: 'negation';
  readonly inner: Expression;
}

/** The vector matching clause, which pairs the series of the two operands. */
export interface Matching {
  /** Match on only these labels (`on`), or on all others (`ignoring`). */
  readonly on: boolean;
  readonly labels: readonly string[];
  /** The "many" side of a many-to-one match. */
  readonly many?: 'left' | 'right';
  /** The labels that the result takes from the "one" side. */
  readonly include: readonly string[];
  /** The value to use when the left operand has no matching series. */
  readonly fillLeft?: number;
  readonly fillRight?: number;
}

export interface OperationNode extends Node {
  readonly kind: 'operation';
  readonly operator: string;
  /** Whether a comparison gives 1 and 0, instead of leaving series out. */
  readonly returnsBool: boolean;
  readonly matching: Matching;
  readonly left: Expression;
  readonly right: Expression;
}

export type Expression =
  | NumberNode
  | StringNode
  | SelectorNode
  | SubqueryNode
  | CallNode
  | AggregationNode
  | NegationNode
  | OperationNode;
