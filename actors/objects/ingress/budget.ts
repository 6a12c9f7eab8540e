// The budget of the proxy's configuration: what objects cost in entries, and which of them fit. Pure.

import { fairShare } from '../../kinds/values/fair-share.ts';
import type { RouteOwner, RouteProblem } from './http-routes.ts';

export const TOTAL_ENTRIES_LIMIT = 100_000;
export const NAMESPACE_ENTRIES_LIMIT = 50_000;

/**
 * The budget entries that one HAProxy section with its servers costs. A path costs one entry for each host and port.
 */
export const SECTION_ENTRIES = 8;
export const LISTENER_ENTRIES = 20;
/** Every machine looks up the name of an external host again and again. */
export const EXTERNAL_HOST_ENTRIES = 100;
const TEXT_PER_ENTRY = 256;

/** The additional budget entries that a value costs because of its length. */
export const textEntries = (value: unknown): number =>
  Math.floor(JSON.stringify(value).length / TEXT_PER_ENTRY);

export const certificateEntries = (pem: string): number => 2 + Math.floor(pem.length / 2_048);

export interface Expense {
  readonly owner: RouteOwner;
  readonly entries: number;
}

export interface NamespaceUsage {
  readonly namespace: string;
  readonly entries: number;
  /** The number of the namespace's objects that do not fit into the budget. */
  readonly refused: number;
}

export interface Budget {
  readonly refused: ReadonlySet<Expense>;
  readonly problems: readonly RouteProblem[];
  readonly usage: readonly NamespaceUsage[];
}

/**
 * Each namespace spends its share of the budget on its objects in the given order. Its share is never less than its
 * usage before the upgrade that introduced budgets, and no limit applies until that usage has been recorded.
 */
export function divideBudget(
  expenses: readonly Expense[],
  inheritedUsage: ReadonlyMap<string, number> | undefined,
): Budget {
  const spend = (cap: number): Budget => {
    const usage = new Map<string, { namespace: string; entries: number; refused: number }>();
    const refused = new Set<Expense>();
    const problems: RouteProblem[] = [];
    for (const expense of expenses) {
      const { owner, entries } = expense;
      const { namespace } = owner;
      const used = usage.getOrInsertComputed(namespace, () => ({
        namespace,
        entries: 0,
        refused: 0,
      }));
      const share = Math.max(cap, inheritedUsage?.get(namespace) ?? 0);
      if (used.entries + entries <= share) {
        used.entries += entries;
        continue;
      }
      used.refused++;
      refused.add(expense);
      const message = `it is not served: it needs ${entries} entries of the proxy's configuration, and its namespace may use ${share} in all`;
      problems.push({ owner, reason: 'OverBudget', message });
    }
    return { refused, problems, usage: [...usage.values()] };
  };
  if (inheritedUsage === undefined) return spend(Infinity);
  const alone = spend(NAMESPACE_ENTRIES_LIMIT);
  const demands = alone.usage.map(({ entries }) => entries);
  const share = fairShare(demands, TOTAL_ENTRIES_LIMIT);
  return share < NAMESPACE_ENTRIES_LIMIT ? spend(share) : alone;
}
