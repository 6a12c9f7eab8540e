// Lists seen as sets: sets.contains(), sets.equivalent(), sets.intersects().

import type { Budget } from '../budget.ts';
import { areEqual } from '../equality.ts';
import type { List, Value } from '../values.ts';
import type { Library } from './library.ts';
import { overloadsOf } from './signature.ts';

const has = (budget: Budget, list: List, value: Value): boolean => {
  for (let i = 0; i < list.size; i++) if (areEqual(budget, list.at(i), value)) return true;
  return false;
};

const contains = (budget: Budget, list: List, part: List): boolean =>
  part.toArray().every((value) => has(budget, list, value));

const perPair = (one: number, two: number): number => 1 + one * two;

export const sets: Library = {
  overloads: overloadsOf({
    'sets.contains(list(T), list(T)): bool': { spend: contains, cost: perPair },
    'sets.equivalent(list(T), list(T)): bool': {
      spend: (budget: Budget, one: List, two: List) =>
        contains(budget, one, two) && contains(budget, two, one),
      cost: (one, two) => 1 + 2 * one * two,
    },
    'sets.intersects(list(T), list(T)): bool': {
      spend: (budget: Budget, one: List, two: List) =>
        one.toArray().some((value) => has(budget, two, value)),
      cost: perPair,
    },
  }),
};
