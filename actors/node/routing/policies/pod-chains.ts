// Plans the policy chains of this node's pods: which policies select each pod, and which of them fit the node's budget.

import { untraced, type Processing } from '../../../../runtime/index.ts';
import {
  labelsOfNamespace,
  policiesOfCluster,
  policiesOfNamespace,
  traitsOf,
} from './policies-in-view.ts';
import { policiesOverBudget } from './policy-budget.ts';
import { chainsOf, compilePolicy, withoutRules } from './policy-chains.ts';
import type { Chain, CompiledPolicy } from './policy-chains.ts';
import type { AddressSet } from './rule-matches.ts';
import { seenAddresses, type NodeViewpoint } from './set-members.ts';
import type { Direction, TrafficPolicy } from './traffic-policy.ts';
import { policiesSelecting } from './verdict.ts';

export interface PodChainOptions extends NodeViewpoint {
  /** The most entries for all policies; see `policy-budget.ts`. Default: no limit. */
  readonly budget?: number;
  readonly processing?: Processing;
}

export interface PodChains {
  readonly chains: ReadonlyMap<string, Chain>;
  readonly sets: ReadonlyMap<string, AddressSet>;
  /** The first chain of each local pod that a policy selects, by `UID DIRECTION`. */
  readonly entries: ReadonlyMap<string, string>;
  /** The policies whose rules are left out, so that they only isolate their pods. */
  readonly overBudget: ReadonlySet<TrafficPolicy>;
}

/** Pods that the same policies select in one direction, and that therefore share a chain. */
interface Group {
  readonly direction: Direction;
  readonly policies: readonly CompiledPolicy[];
  readonly uids: string[];
}

/** Returns the planning function, which compiles each version of a policy once. */
export function createChainPlanner(
  options: PodChainOptions,
): (membersOf: (set: AddressSet) => number) => PodChains {
  const { family, budget = Infinity, processing = untraced } = options;
  const cache = {
    in: new WeakMap<TrafficPolicy, CompiledPolicy>(),
    out: new WeakMap<TrafficPolicy, CompiledPolicy>(),
  };
  const compile = (policy: TrafficPolicy, direction: Direction): CompiledPolicy => {
    const compiled =
      cache[direction].get(policy) ??
      processing(policy.name, () => compilePolicy(policy, direction, family));
    cache[direction].set(policy, compiled);
    return compiled;
  };
  return (membersOf) => {
    const groups = groupsOf(options, compile);
    const uses = new Map<CompiledPolicy, number>();
    for (const one of groups.flatMap(({ policies }) => policies)) {
      uses.set(one, (uses.get(one) ?? 0) + 1);
    }
    const overBudget = policiesOverBudget(uses, membersOf, budget);
    const loaded = (one: CompiledPolicy): CompiledPolicy =>
      overBudget.has(one.policy) ? withoutRules(one.policy) : one;
    const chains = new Map<string, Chain>();
    const entries = new Map<string, string>();
    for (const { direction, policies, uids } of groups) {
      const written = chainsOf(policies.map(loaded), direction, family);
      for (const chain of written) chains.set(chain.name, chain);
      for (const uid of uids) entries.set(`${uid} ${direction}`, written[0]!.name);
    }
    const sets = [...uses.keys()].flatMap((one) => loaded(one).sets);
    return { chains, sets: new Map(sets.map((set) => [set.name, set])), entries, overBudget };
  };
}

function groupsOf(
  seen: NodeViewpoint,
  compile: (policy: TrafficPolicy, direction: Direction) => CompiledPolicy,
): readonly Group[] {
  const { view, node, pods } = seen;
  const groups = new Map<string, Group>();
  const ofCluster = policiesOfCluster(view);
  for (const pod of [...view.podsOnNode(node), ...pods.leaving.values()]) {
    const { uid, namespace } = pod.metadata;
    const traits = traitsOf(pod, labelsOfNamespace(view, namespace));
    if (traits === undefined || seenAddresses(seen, pod).length === 0) continue;
    const all = [...ofCluster, ...policiesOfNamespace(view, namespace)];
    for (const direction of ['out', 'in'] as const) {
      const policies = policiesSelecting(all, traits, direction).map((one) =>
        compile(one, direction),
      );
      if (policies.length === 0) continue;
      const key = [direction, ...policies.map(({ policy }) => policy.name)].join('\n');
      const group = groups.getOrInsertComputed(key, () => ({ direction, policies, uids: [] }));
      group.uids.push(uid);
    }
  }
  return [...groups.values()];
}
