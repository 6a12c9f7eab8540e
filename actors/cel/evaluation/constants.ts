// Constant folding: finds the constant subexpressions, which are computed once and cost nothing.

import type { Node } from '../syntax/syntax-tree.ts';

const CONVERSIONS: ReadonlySet<string> = new Set([
  'bool',
  'bytes',
  'double',
  'duration',
  'int',
  'string',
  'timestamp',
  'uint',
]);

export function isConstant(node: Node): boolean {
  switch (node.kind) {
    case 'literal':
      return true;
    case 'list':
      return node.items.every(({ value, isOptional }) => !isOptional && isConstant(value));
    case 'map':
      return node.entries.every(
        ({ key, value, isOptional }) => !isOptional && isConstant(key) && isConstant(value),
      );
    case 'call':
      return node.target === undefined && CONVERSIONS.has(node.name) && node.args.every(isConstant);
    default:
      return false;
  }
}
