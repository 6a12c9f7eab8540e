// Reads the kernel's session affinity entries, so that they survive a full rewrite of the table. Pure.

/** Sets that the kernel fills itself. */
export const isFilledByKernel = (holds: string): boolean => holds.includes('dynamic');

/** Prints all sets of a table, but none of its maps and rules. */
export const listSets = (at: string): string => `nft list sets table ${at}`;

/** The elements of each non-empty set, as nft prints them: `192.0.2.2 timeout 3h expires 2h59m`. */
export const elementsIn = (printed: string): ReadonlyMap<string, string> =>
  new Map(
    [...printed.matchAll(/\bset (\S+) \{[^{}]*\belements = \{([^{}]*)\}/g)].map(
      ([, name = '', elements = '']) => [name, elements.trim()],
    ),
  );
