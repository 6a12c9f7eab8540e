// Matches a node against node selectors and a pod's node affinity.

import type { NodeSelector, NodeSelectorTerm } from 'kubernetes-types/core/v1.d.ts';

interface Expression {
  readonly key: string;
  readonly operator: string;
  readonly values?: readonly string[];
}

/** The fields that node selectors can use. */
export interface Selectable {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

const INTEGER = /^-?\d+$/;

/**
 * Positive if the value is above the bound, and 0 if they cannot be compared. Both may have more digits than a number
 * can hold.
 */
function compare(value = '', bound = ''): bigint {
  return INTEGER.test(value) && INTEGER.test(bound) ? BigInt(value) - BigInt(bound) : 0n;
}

function holds({ operator, values = [] }: Expression, value: string | undefined): boolean {
  switch (operator) {
    case 'In':
      return value !== undefined && values.includes(value);
    case 'NotIn':
      return value === undefined || !values.includes(value);
    case 'Exists':
      return value !== undefined;
    case 'DoesNotExist':
      return value === undefined;
    case 'Gt':
      return compare(value, values[0]) > 0n;
    case 'Lt':
      return compare(value, values[0]) < 0n;
    default:
      // Validation refuses other operators; an unknown operator that was stored anyway selects nothing.
      return false;
  }
}

/** All expressions of a term must hold; a term without expressions selects nothing. */
export function matchesTerm(term: NodeSelectorTerm, node: Selectable): boolean {
  const expressions = term.matchExpressions ?? [];
  const fields = term.matchFields ?? [];
  if (expressions.length + fields.length === 0) return false;
  return (
    expressions.every((expression) => holds(expression, node.labels[expression.key])) &&
    fields.every((field) => field.key === 'metadata.name' && holds(field, node.name))
  );
}

/** One matching term is enough; a missing selector matches every node. */
export const matchesNodeSelector = (
  selector: NodeSelector | undefined,
  node: Selectable,
): boolean =>
  selector === undefined || selector.nodeSelectorTerms.some((term) => matchesTerm(term, node));
