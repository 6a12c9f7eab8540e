// `label_replace` and `label_join`: the PromQL functions that derive a label from other labels.

import { labelPattern, matchWork } from '../label-pattern.ts';
import { labelValue, METRIC_NAME, withLabel, type Labels } from '../labels.ts';
import { labelBytes, seriesWork, type QueryBudget } from '../query-budget.ts';
import { QueryError } from '../query-error.ts';
import type { CallNode } from '../syntax/expression.ts';
import type { Later } from './evaluation.ts';
import type { Planner } from './planner.ts';
import { joined, type Row } from './rows.ts';

/** The longest label value that a function may build. */
const VALUE_LIMIT = 65_536;

function requireLength({ name }: CallNode, length: number): void {
  if (length <= VALUE_LIMIT) return;
  throw new QueryError(
    `${name} builds a label value that is too long, the limit is ${VALUE_LIMIT} characters`,
  );
}

const textsOf = (node: CallNode): readonly string[] =>
  node.arguments.flatMap((one) => (one.kind === 'string' ? [one.value] : []));

/** In a replacement, `$1`, `${1}` and `${name}` refer to a capture group, and `$$` is a literal dollar sign. */
const references = /\$(?:(\$)|(\w+)|\{(\w+)\})/g;

function replaced(node: CallNode, budget: QueryBudget): (labels: Labels) => string | undefined {
  const [, template = '', source = '', pattern = ''] = textsOf(node);
  const compiled = labelPattern(pattern, 'in label_replace', budget);
  // More capture groups cost more work, because the regex engine copies the positions of all groups while it matches.
  const instructions = compiled.instructions * Math.ceil(pattern.split('(').length / 16);
  return (labels) => {
    const text = labelValue(labels, source);
    budget.charge(matchWork(instructions * text.length) + 4 * template.length);
    const groups = compiled.groups(text);
    if (groups === undefined) return undefined;
    let inserted = 0;
    const value = template.replace(
      references,
      (_, dollar?: string, short?: string, long?: string) => {
        const part = dollar ?? groups(short ?? long!);
        requireLength(node, (inserted += part.length));
        return part;
      },
    );
    requireLength(node, value.length);
    return value;
  };
}

function jointed(node: CallNode, budget: QueryBudget): (labels: Labels) => string {
  const [, separator = '', ...sources] = textsOf(node);
  return (labels) => {
    budget.charge(sources.length * (1 + labels.length / 4));
    const parts = sources.map((source) => labelValue(labels, source));
    const separators = separator.length * (parts.length - 1);
    requireLength(
      node,
      parts.reduce((sum, part) => sum + part.length, separators),
    );
    return parts.join(separator);
  };
}

export function planLabelFunction(planner: Planner, node: CallNode): Later<readonly Row[]> {
  const rows = planner.vector(node.arguments[0]!);
  const [target] = textsOf(node);
  if (target === '') throw new QueryError(`${node.name} needs the name of a destination label`);
  const { budget } = planner;
  const valueOf = (node.name === 'label_replace' ? replaced : jointed)(node, budget);
  return async () => {
    const results = await budget.each(await rows(), seriesWork, (row) => {
      const value = valueOf(row.labels);
      if (value === undefined) return row;
      const labels = withLabel(row.labels, target!, value);
      budget.hold(labelBytes(labels));
      budget.charge(value.length / 8);
      return { ...row, labels, nameless: row.nameless && target !== METRIC_NAME };
    });
    return joined(budget, results);
  };
}
