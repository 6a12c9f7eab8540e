// Divides a node's budget for nftables entries between namespaces, and names the policies that do not fit. Pure.
//
// Cluster policies always fit. Namespaces follow from the cheapest to the most expensive, so the one that exhausts the
// budget is the one that loses rules.

import type { CompiledPolicy } from './policy-chains.ts';
import type { AddressSet } from './rule-matches.ts';
import type { TrafficPolicy } from './traffic-policy.ts';

/**
 * The budget is one entry per this many bytes of memory. A peer keeps about 600 bytes for each entry, and there are two
 * address families.
 */
const MEMORY_PER_ENTRY = 4_096;
/** nft loads a rule about as slowly as this many set elements. */
const ENTRIES_PER_RULE = 10;
/** This many characters of CIDRs and ports within a rule count as one entry. */
const CHARACTERS_PER_ENTRY = 100;

export const policyBudget = (memoryBytes: number): number =>
  Math.floor(memoryBytes / MEMORY_PER_ENTRY);

/** For each compiled policy, the number of chains that repeat its rules. */
export type PolicyUses = ReadonlyMap<CompiledPolicy, number>;

interface Demand {
  readonly policy: TrafficPolicy;
  readonly ruleEntries: number;
  readonly sets: readonly AddressSet[];
}

interface Account {
  spent: number;
  /** The sets that are already charged to this account. */
  readonly sets: Set<string>;
}

/** `membersOf` may stop counting above the budget. */
export function policiesOverBudget(
  uses: PolicyUses,
  membersOf: (set: AddressSet) => number,
  budget: number,
): ReadonlySet<TrafficPolicy> {
  if (budget === Infinity) return new Set();
  /** Charges the demands in order, up to the first that does not fit. Returns that demand and all later demands. */
  const charge = (account: Account, demands: readonly Demand[], limit: number) => {
    const at = demands.findIndex(({ ruleEntries, sets }) => {
      const unpaid = sets.filter(({ name }) => !account.sets.has(name));
      let spent = account.spent + ruleEntries;
      for (const set of unpaid) if (spent <= limit) spent += ENTRIES_PER_RULE + membersOf(set);
      if (spent > limit) return true;
      account.spent = spent;
      for (const { name } of unpaid) account.sets.add(name);
      return false;
    });
    return at === -1 ? [] : demands.slice(at);
  };
  const byNamespace = demandsByNamespace(uses);
  const node: Account = { spent: 0, sets: new Set() };
  charge(node, byNamespace.get(undefined) ?? [], Infinity);
  byNamespace.delete(undefined);
  // Cluster policies are charged at most half of the budget, so that some is left for the namespaces.
  node.spent = Math.min(node.spent, budget / 2);
  const namespaces = [...byNamespace.values()].map((demands) => {
    const alone: Account = { spent: 0, sets: new Set() };
    return { demands, cost: charge(alone, demands, budget).length > 0 ? budget : alone.spent };
  });
  const refused = namespaces
    .sort((a, b) => a.cost - b.cost)
    .flatMap(({ demands }) => charge(node, demands, budget));
  return new Set(refused.map(({ policy }) => policy));
}

/** In each namespace, the policies with the fewest rules come first. Cluster policies have no namespace. */
function demandsByNamespace(uses: PolicyUses): Map<string | undefined, Demand[]> {
  const demands = [...uses].map(([{ policy, rules, sets }, chains]): Demand => {
    const characters = rules.reduce((sum, { match }) => sum + match.length, 0);
    const entries = rules.length * ENTRIES_PER_RULE + characters / CHARACTERS_PER_ENTRY;
    return { policy, ruleEntries: entries * chains, sets };
  });
  const byNamespace = new Map<string | undefined, Demand[]>();
  for (const demand of demands.sort((a, b) => a.ruleEntries - b.ruleEntries)) {
    const { namespace } = demand.policy.covers;
    byNamespace.getOrInsert(namespace, []).push(demand);
  }
  return byNamespace;
}
