// The CEL regex library: find() and findAll().

import type { Budget } from '../budget.ts';
import type { Bound } from '../cost/bound.ts';
import { CHARACTER_COST } from '../cost/prices.ts';
import { List } from '../values.ts';
import type { Library } from './library.ts';
import { overloadsOf } from './signature.ts';
import { patternOf, perPattern } from './standard.ts';

/** At most `limit` matches; all if it is negative. */
function findAll(budget: Budget, text: string, pattern: string, limit = -1): List {
  const found: string[] = [];
  if (limit === 0) return new List(found);
  for (const finding of patternOf(pattern).findings(text)) {
    found.push(finding.text);
    if (found.length === limit) break;
    // The search for the next match may scan the whole rest of the string.
    budget.spend(Math.floor((text.length - finding.end) * CHARACTER_COST));
  }
  return new List(found);
}

function find(text: string, pattern: string): string {
  for (const finding of patternOf(pattern).findings(text)) return finding.text;
  return '';
}

const size = ({ size: { most } }: Bound) => ({ least: 0, most });

export const patterns: Library = {
  overloads: overloadsOf({
    'string.find(string): string': {
      run: find,
      cost: perPattern,
      size,
    },
    'string.findAll(string): list(string)': { spend: findAll, cost: perPattern, size },
    'string.findAll(string, int): list(string)': { spend: findAll, cost: perPattern, size },
  }),
};
