// Which series a selector means: `{namespace="shop", pod=~"web-.*"}`.

import { userPattern } from '../expressions/user-pattern.ts';
import { labelValue, METRIC_NAME, type Labels } from './labels.ts';
import { QuestionError } from './question-error.ts';

export interface Matcher {
  readonly label: string;
  readonly operator: '=' | '!=' | '=~' | '!~';
  /** For `=~` and `!~` a regular expression in RE2's syntax, which the whole value must fit. */
  readonly value: string;
}

/** `a|b|c` without anything else in it: a set of words, which needs no machine for patterns. */
const words = /^[\w:/ -]*(\|[\w:/ -]*)*$/;

function valueTest({ label, operator, value }: Matcher): (text: string) => boolean {
  if (operator === '=') return (text) => text === value;
  if (operator === '!=') return (text) => text !== value;
  const wanted = operator === '=~';
  if (words.test(value)) {
    const known = new Set(value.split('|'));
    return (text) => known.has(text) === wanted;
  }
  const pattern = userPattern(`^(?s:${value})$`);
  if (!pattern.ok) {
    throw new QuestionError(
      `the pattern "${value}" for label "${label}" is not a regular expression: ${pattern.problem}`,
    );
  }
  return (text) => pattern.test(text) === wanted;
}

/** Whether labels fit all matchers. Throws a `QuestionError` for a pattern that is none. */
export function labelsTest(matchers: readonly Matcher[]): (labels: Labels) => boolean {
  const tests = matchers.map((matcher) => [matcher.label, valueTest(matcher)] as const);
  return (labels) => tests.every(([label, test]) => test(labelValue(labels, label)));
}

/** Whether a series of this metric may fit, which is known before its labels are read. */
export function nameTest(matchers: readonly Matcher[]): (name: string) => boolean {
  const tests = matchers.filter(({ label }) => label === METRIC_NAME).map(valueTest);
  const judged = new Map<string, boolean>();
  return (name) => {
    const fits = judged.get(name) ?? tests.every((test) => test(name));
    judged.set(name, fits);
    return fits;
  };
}
