// Compiles the policies that select a pod into nftables chains, which `return` for allowed packets. Pure.

import type { Family } from '../nftables/ruleset.ts';
import { contentName, matchesOf, type AddressSet } from './rule-matches.ts';
import type { Direction, Tier, TrafficPolicy, TrafficRule } from './traffic-policy.ts';

/** One direction of a policy, for one address family. */
export interface CompiledPolicy {
  readonly policy: TrafficPolicy;
  readonly rules: readonly { readonly match: string; readonly action: TrafficRule['action'] }[];
  readonly sets: readonly AddressSet[];
  /** A hash of the rules: policies with equal rules have the same digest. */
  readonly digest: string;
}

export interface Chain {
  readonly name: string;
  /** Generates the rules on demand, because most chains are in the kernel already. */
  readonly rules: () => readonly string[];
}

export function compilePolicy(
  policy: TrafficPolicy,
  direction: Direction,
  family: Family,
): CompiledPolicy {
  const sets = new Map<string, AddressSet>();
  const rules = (policy[direction] ?? []).flatMap((rule) =>
    matchesOf(rule, direction, family, policy.covers).map((match) => {
      for (const set of match.sets) sets.set(set.name, set);
      return { match: match.text, action: rule.action };
    }),
  );
  return { policy, rules, sets: [...sets.values()], digest: contentName('rules', rules) };
}

/** A NetworkPolicy only allows, so without its rules it still isolates its pods. */
export const withoutRules = (policy: TrafficPolicy): CompiledPolicy => ({
  policy,
  rules: [],
  sets: [],
  digest: '',
});

/**
 * The chains for pods that these policies select in this direction, entry chain first. For `pass` rules, a second chain
 * holds the namespace and baseline tiers.
 */
export function chainsOf(
  policies: readonly CompiledPolicy[],
  direction: Direction,
  family: Family,
): readonly Chain[] {
  const refuse = `reject with ${family === 'ip' ? 'icmp' : 'icmpv6'} type admin-prohibited`;
  const of = (tier: Tier): readonly CompiledPolicy[] =>
    policies.filter(({ policy }) => policy.tier === tier);
  const chain = (tier: Tier, pass: string, last: readonly string[]): Chain => {
    const verdicts = { allow: 'return', refuse, pass };
    const digests = of(tier).flatMap(({ rules, digest }) => (rules.length > 0 ? [digest] : []));
    return {
      name: contentName(direction, [digests, pass, last]),
      rules: () => [
        ...of(tier).flatMap(({ rules }) =>
          rules.map(({ match, action }) => `${match} ${verdicts[action]}`.trimStart()),
        ),
        ...last,
      ],
    };
  };
  const later =
    of('namespace').length > 0
      ? chain('namespace', 'return', [refuse])
      : chain('baseline', 'return', []);
  if (of('admin').every(({ rules }) => rules.length === 0)) return [later];
  return [chain('admin', `goto ${later.name}`, [`goto ${later.name}`]), later];
}
