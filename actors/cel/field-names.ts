// Escaping of field names in CEL: `x-y` is written `x__dash__y`.

import { memoized } from '../values/bounded-cache.ts';

/** Reserved words, which must be escaped as field names. `namespace` is reserved, hence `self.__namespace__`. */
const RESERVED_WORDS: ReadonlySet<string> = new Set(
  'true false null in as break const continue else for function if import let loop package namespace return var void while'.split(
    ' ',
  ),
);

export const isReservedWord = (name: string): boolean => RESERVED_WORDS.has(name);

const SIGNS: Readonly<Record<string, string>> = {
  __: '__underscores__',
  '.': '__dot__',
  '-': '__dash__',
  '/': '__slash__',
};

/** The field's name in expressions, or `undefined` if it cannot be escaped, as for `a b` and `1a`. */
export const escapedName: (name: string) => string | undefined = memoized((name) => {
  if (RESERVED_WORDS.has(name)) return `__${name}__`;
  if (!/^[A-Za-z_./-][\w./-]*$/.test(name)) return undefined;
  return name.replaceAll(/__|[./-]/g, (sign) => SIGNS[sign]!);
});
