// Interleaves lists, so that any prefix of the result has addresses of as many zones as possible.

/** The first element of each list, then the second of each, and so on. */
export const interleave = <T>(lists: readonly (readonly T[])[]): readonly T[] =>
  Array.from({ length: Math.max(0, ...lists.map(({ length }) => length)) }, (_, at) =>
    lists.flatMap((list) => list.slice(at, at + 1)),
  ).flat();
