// A regular expression that a whole label value must match, and the work that matching takes.

import { patternSize } from '../values/pattern-size.ts';
import { userPattern, type UserPattern } from '../values/user-pattern.ts';
import type { QueryBudget } from './query-budget.ts';
import { QueryError } from './query-error.ts';

/** For the `size` of all regular expressions in one request. */
export const PATTERN_SIZE_LIMIT = 5_000;
export const PATTERNS_TOO_LARGE = `the regular expressions are too large, the limit is ${PATTERN_SIZE_LIMIT} instructions together: shorten them, or repeat less with {n}`;
/**
 * The limit on label characters times regex instructions for one series. It is needed because a match cannot be paused.
 */
export const MATCH_LIMIT = 3_000_000;
/** The work to compile one instruction. */
const COMPILE_WORK = 500;

export interface LabelPattern {
  /** Unlike `test`, this builds no DFA, which could take megabytes for each pattern. */
  readonly groups: UserPattern['groups'];
  readonly instructions: number;
}

/**
 * Compiles a label regex. Throws a `QueryError` whose message includes `where`, the pattern's location in the query.
 */
export function labelPattern(text: string, where: string, budget?: QueryBudget): LabelPattern {
  const { instructions, size } = patternSize(text);
  if (size > PATTERN_SIZE_LIMIT) throw new QueryError(PATTERNS_TOO_LARGE);
  budget?.charge(size * COMPILE_WORK);
  const pattern = userPattern(`^(?s:${text})$`);
  if (pattern.ok) return { groups: pattern.groups, instructions };
  throw new QueryError(
    `the pattern "${text}" ${where} is not a regular expression: ${pattern.problem}`,
  );
}

/** The work for a match of this many characters times instructions. Most matches end long before the worst case. */
export function matchWork(product: number): number {
  if (product <= MATCH_LIMIT) return 100 + product / 4;
  throw new QueryError(
    `a label is too long for its regular expression, the limit is ${MATCH_LIMIT} characters times instructions: use a shorter expression`,
  );
}
