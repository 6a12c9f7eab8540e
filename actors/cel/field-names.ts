// Names of fields in expressions: `x-y` is written `x__dash__y`.

import { memoized } from '../values/bounded-cache.ts';

/** Words of the language, which no field can be called by. `namespace` is one, so `self.__namespace__`. */
const WORDS: ReadonlySet<string> = new Set(
  'true false null in as break const continue else for function if import let loop package namespace return var void while'.split(
    ' ',
  ),
);

export const isWord = (name: string): boolean => WORDS.has(name);

const SIGNS: Readonly<Record<string, string>> = {
  __: '__underscores__',
  '.': '__dot__',
  '-': '__dash__',
  '/': '__slash__',
};

/** How an expression calls the field, or `undefined` if it cannot, as for `a b` and `1a`. */
export const escapedName: (name: string) => string | undefined = memoized((name) => {
  if (WORDS.has(name)) return `__${name}__`;
  if (!/^[A-Za-z_./-][\w./-]*$/.test(name)) return undefined;
  return name.replaceAll(/__|[./-]/g, (sign) => SIGNS[sign]!);
});
