// Orders a merged list as the patch specifies; elements that the patch does not name keep their positions.

/** Returns a list element's identity: the value of its merge key, or the element itself. */
export type Identity = (element: unknown) => unknown;

const sortedBy = (
  elements: readonly unknown[],
  order: ReadonlyMap<unknown, number>,
  identity: Identity,
): unknown[] =>
  [...elements].sort(
    (a, b) => (order.get(identity(a)) ?? Infinity) - (order.get(identity(b)) ?? Infinity) || 0,
  );

const positions = (elements: readonly unknown[], identity: Identity): Map<unknown, number> => {
  const byIdentity = new Map<unknown, number>();
  for (const [index, element] of elements.entries()) {
    const id = identity(element);
    if (!byIdentity.has(id)) byIdentity.set(id, index);
  }
  return byIdentity;
};

/**
 * Orders `merged`: elements in `wanted` follow the order of `wanted`, and the rest the order of `before`. An element of
 * `before` stays in front of the elements that followed it.
 */
export function orderElements(
  merged: readonly unknown[],
  wanted: readonly unknown[],
  before: readonly unknown[],
  identity: Identity,
): unknown[] {
  const wantedAt = positions(wanted, identity);
  const beforeAt = positions(before, identity);
  const isWanted = (element: unknown): boolean => wantedAt.has(identity(element));
  const named = sortedBy(merged.filter(isWanted), wantedAt, identity);
  const others = sortedBy(
    merged.filter((element) => !isWanted(element)),
    beforeAt,
    identity,
  );
  const result: unknown[] = [];
  let next = 0;
  for (const element of named) {
    const position = beforeAt.get(identity(element)) ?? -1;
    for (; next < others.length; next++) {
      if ((beforeAt.get(identity(others[next])) ?? Infinity) > position) break;
      result.push(others[next]);
    }
    result.push(element);
  }
  return [...result, ...others.slice(next)];
}
