// Label matchers: which series a selector matches, as in `{namespace="shop", pod=~"web-.*"}`.

import { labelPattern, matchWork } from './label-pattern.ts';
import { labelValue, METRIC_NAME, type Labels } from './labels.ts';
import { patternSize } from '../values/pattern-size.ts';
import type { QueryBudget } from './query-budget.ts';

export interface Matcher {
  readonly label: string;
  readonly operator: '=' | '!=' | '=~' | '!~';
  /** For `=~` and `!~`, a regular expression in RE2 syntax that must match the whole label value. */
  readonly value: string;
}

/** How many results of one regular expression are cached. */
const RESULTS_LIMIT = 1_024;
/** The limit on characters times regex instructions that `nameTest` spends on all metric names together. */
const NAMES_LIMIT = 3_000_000;

/** The alternatives of `a|b` or `(a|b\.c)`, as Grafana writes a variable with several values. These need no regex engine. */
function literalsOf(pattern: string): readonly string[] | undefined {
  const bare = pattern.startsWith('(') && pattern.endsWith(')') ? pattern.slice(1, -1) : pattern;
  if (/[^\w:/ |-]/.test(bare.replaceAll(/\\[./:-]/g, ''))) return undefined;
  return bare.replaceAll('\\', '').split('|');
}

/** What the matcher counts towards `PATTERN_SIZE_LIMIT`. */
export const matcherSize = ({ operator, value }: Matcher): number =>
  operator.endsWith('~') && literalsOf(value) === undefined ? patternSize(value).size : 0;

interface ValueTest {
  readonly label: string;
  readonly test: (text: string) => boolean;
  /** The number of regex instructions; 0 if the test uses no regular expression. */
  readonly instructions: number;
  readonly results: Map<string, boolean>;
}

function valueTest({ label, operator, value }: Matcher, budget?: QueryBudget): ValueTest {
  const plain = { label, instructions: 0, results: new Map<string, boolean>() };
  const wanted = operator.startsWith('=');
  if (!operator.endsWith('~')) return { ...plain, test: (text) => (text === value) === wanted };
  budget?.charge(value.length);
  const literals = literalsOf(value);
  if (literals !== undefined) {
    const known = new Set(literals);
    return { ...plain, test: (text) => known.has(text) === wanted };
  }
  const { groups, instructions } = labelPattern(value, `for label "${label}"`, budget);
  return { ...plain, instructions, test: (text) => (groups(text) !== undefined) === wanted };
}

function cachedTest({ test, results }: ValueTest, text: string): boolean {
  if (results.size >= RESULTS_LIMIT) results.clear();
  const fits = test(text);
  results.set(text, fits);
  return fits;
}

/** Whether labels fit all matchers. Throws a `QueryError` for a pattern that is invalid or too expensive. */
export function labelsTest(
  matchers: readonly Matcher[],
  budget?: QueryBudget,
): (labels: Labels) => boolean {
  // Regular expressions come last, so they never run on series that the user may not read.
  const tests = matchers
    .map((matcher) => valueTest(matcher, budget))
    .sort((a, b) => a.instructions - b.instructions);
  return (labels) => {
    let product = 0;
    return tests.every((one) => {
      budget?.charge(1 + labels.length / 4);
      const text = labelValue(labels, one.label);
      if (one.instructions === 0) return one.test(text);
      const known = one.results.get(text);
      if (known !== undefined) return known;
      product += one.instructions * text.length;
      const work = matchWork(product);
      budget?.charge(work);
      return cachedTest(one, text);
    });
  };
}

/**
 * Tests by metric name alone whether a series may match, before its labels are read. Once the test has cost too much,
 * it accepts every name.
 */
export function nameTest(
  matchers: readonly Matcher[],
  budget?: QueryBudget,
): (name: string) => boolean {
  const tests = matchers
    .filter(({ label }) => label === METRIC_NAME)
    .map((matcher) => valueTest(matcher, budget));
  const results = new Map<string, boolean>();
  const instructions = tests.reduce((sum, one) => sum + one.instructions, 0);
  const fits = (name: string): boolean => tests.every(({ test }) => test(name));
  if (instructions === 0 && tests.length <= 1) return fits;
  let left = NAMES_LIMIT;
  return (name) => {
    const known = results.get(name);
    if (known !== undefined) return known;
    const product = 100 * tests.length + (instructions + 1) * name.length;
    if (product > left) return true;
    left -= product;
    results.set(name, fits(name));
    return results.get(name)!;
  };
}
