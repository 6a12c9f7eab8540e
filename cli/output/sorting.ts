// Sorts objects for --sort-by by a field's numbers, quantities or texts. Objects without the field come first.

import { refused } from '../shell/failure.ts';
import { evaluatePath } from './json-path/evaluation.ts';
import { parseLoosePath, type Path } from './json-path/template.ts';
import { amountOf } from './amounts.ts';
import { readingPath } from './object-printer.ts';

export interface Sorting {
  readonly sort: <T>(all: readonly T[], objectOf: (one: T) => unknown) => readonly T[];
}

type Key = string | number | undefined;

function keyOf(path: Path, object: unknown, text: string): Key {
  const [value] = evaluatePath(path, object);
  if (value === undefined || value === null) return undefined;
  if (typeof value === 'object') {
    throw refused(`--sort-by ${text} selects ${JSON.stringify(value)}, which cannot be sorted.`);
  }
  return typeof value === 'string' ? value : Number(value);
}

function compare(one: Key, other: Key): number {
  if (one === undefined || other === undefined) {
    return Number(one !== undefined) - Number(other !== undefined);
  }
  const amounts = [amountOf(String(one)), amountOf(String(other))] as const;
  const [a, b] = amounts.includes(undefined) ? [String(one), String(other)] : amounts;
  return a! < b! ? -1 : a! > b! ? 1 : 0;
}

/** Parses the path of --sort-by. Throws a usage error if the path is invalid. */
export function sortingBy(text: string): Sorting {
  const path = readingPath(`--sort-by ${text}`, () => parseLoosePath(text));
  return {
    sort: (all, objectOf) => {
      const keyed = all.map((one) => ({ one, key: keyOf(path, objectOf(one), text) }));
      if (all.length > 0 && keyed.every(({ key }) => key === undefined)) {
        throw refused(`--sort-by ${text}: none of the ${all.length} objects has this field.`);
      }
      return keyed.sort((a, b) => compare(a.key, b.key)).map(({ one }) => one);
    },
  };
}
