// Max-min fairness, by which namespaces share a budget. Pure.

/** The largest whole cap under which all demands together fit into `total`. Infinity if they fit anyway. */
export function fairShare(demands: readonly number[], total: number): number {
  let left = total;
  for (const [i, demand] of demands.toSorted((a, b) => a - b).entries()) {
    const share = Math.floor(left / (demands.length - i));
    if (demand > share) return share;
    left -= demand;
  }
  return Infinity;
}
