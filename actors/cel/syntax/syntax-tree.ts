// The syntax tree of a parsed CEL expression.

import type { ValueType } from '../value-type.ts';
import type { Value } from '../values.ts';

interface SourcePosition {
  /** The offset in the source text of the node's operator or name. */
  readonly at: number;
}

export interface LiteralNode extends SourcePosition {
  readonly kind: 'literal';
  readonly value: Value;
  readonly type: ValueType;
}

export interface NameNode extends SourcePosition {
  readonly kind: 'name';
  /** A leading dot means that the name must not resolve to a macro variable. */
  readonly name: string;
}

export interface SelectNode extends SourcePosition {
  readonly kind: 'select';
  readonly operand: Node;
  readonly field: string;
  /** `has(a.b)` asks whether the field is there, `a.?b` gives an optional value. */
  readonly mode: 'value' | 'presence' | 'optional';
}

export interface CallNode extends SourcePosition {
  readonly kind: 'call';
  /** Operators are calls too: `_+_`, `!_`, `_[_]`. `_&&_` and `_||_` have two arguments or more. */
  readonly name: string;
  readonly target: Node | undefined;
  readonly args: readonly Node[];
}

export interface ListNode extends SourcePosition {
  readonly kind: 'list';
  readonly items: readonly { readonly value: Node; readonly isOptional: boolean }[];
}

export interface MapNode extends SourcePosition {
  readonly kind: 'map';
  readonly entries: readonly {
    readonly key: Node;
    readonly value: Node;
    readonly isOptional: boolean;
  }[];
}

/** `Object{name: value}` */
export interface ObjectNode extends SourcePosition {
  readonly kind: 'object';
  readonly name: string;
  readonly fields: readonly (SourcePosition & {
    readonly name: string;
    readonly value: Node;
    readonly isOptional: boolean;
  })[];
}

export type LoopName =
  | 'all'
  | 'exists'
  | 'existsOne'
  | 'filter'
  | 'map'
  | 'transformList'
  | 'transformMap'
  | 'transformMapEntry';

/** A macro that looks at each item of a list or map. */
export interface LoopNode extends SourcePosition {
  readonly kind: 'loop';
  readonly loop: LoopName;
  readonly range: Node;
  /** One or two loop variables; with two, the first is the index or key. */
  readonly variables: readonly string[];
  /** The filter condition; without a condition all items count. */
  readonly condition: Node | undefined;
  /** The expression that transforms an item, for macros that build a list or map. */
  readonly result: Node | undefined;
}

/** `cel.bind(name, value, body)`, `opt.optMap(name, body)` and `opt.optFlatMap(name, body)`. */
export interface BindNode extends SourcePosition {
  readonly kind: 'bind';
  readonly variant: 'bind' | 'optMap' | 'optFlatMap';
  readonly variable: string;
  readonly value: Node;
  readonly body: Node;
}

export type Node =
  | LiteralNode
  | NameNode
  | SelectNode
  | CallNode
  | ListNode
  | MapNode
  | ObjectNode
  | LoopNode
  | BindNode;

export function childrenOf(node: Node): readonly Node[] {
  switch (node.kind) {
    case 'literal':
    case 'name':
      return [];
    case 'select':
      return [node.operand];
    case 'call':
      return node.target === undefined ? node.args : [node.target, ...node.args];
    case 'list':
      return node.items.map(({ value }) => value);
    case 'map':
      return node.entries.flatMap(({ key, value }) => [key, value]);
    case 'object':
      return node.fields.map(({ value }) => value);
    case 'loop':
      return [node.range, node.condition, node.result].filter((child) => child !== undefined);
    case 'bind':
      return [node.value, node.body];
  }
}
