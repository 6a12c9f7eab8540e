// Syncs network policies to nftables: chains for this machine's pods, and sets for the peers that those chains refer
// to.
//
//   policy changed      -> chains and sets of the pods here, and the members of new sets
//   pod changed         -> its elements
//   namespace changed   -> the elements of its pods

import type { RulesetChange } from '../nftables/ruleset.ts';
import { createElementLedger, type Element } from './element-owners.ts';
import { createChainPlanner, type PodChainOptions, type PodChains } from './pod-chains.ts';
import { labelsOfNamespace, traitsOf } from './policies-in-view.ts';
import { CLOSED, FROM_POD, SAME_POD, TO_POD } from './base-rules.ts';
import type { AddressSet } from './rule-matches.ts';
import {
  countMembers,
  hasMachines,
  holdsOf,
  inSet,
  machinesIn,
  ofOwnPods,
  podsIn,
  seenAddresses,
} from './set-members.ts';
import type { Direction, TrafficPolicy } from './traffic-policy.ts';

/** What has changed since the last sync. */
export interface PolicyChanges {
  /** Whether policies or this machine's pods have changed. */
  readonly areRulesNew: boolean;
  /** The uids of changed pods, including deleted pods. */
  readonly pods: ReadonlySet<string>;
  readonly areNodesNew: boolean;
}

export interface KernelPolicies {
  /** Returns the ruleset changes that bring the kernel's rules up to date. */
  readonly follow: (changes: PolicyChanges) => readonly RulesetChange[];
  /** Like `follow`, but recomputes everything without the cached state of pods. */
  readonly renew: () => readonly RulesetChange[];
  /** Whether changes to pods on other machines can matter. */
  readonly hasSets: () => boolean;
  /** Whether a policy selects this local pod. */
  readonly isCovered: (uid: string) => boolean;
  /** The policies whose rules do not fit this node's budget, and that therefore only isolate their pods. */
  readonly overBudget: () => ReadonlySet<TrafficPolicy>;
}

const DIRECTIONS: readonly (readonly [Direction, string])[] = [
  ['out', FROM_POD],
  ['in', TO_POD],
];
const MACHINES = 'machines';
const RECOUNT_GROWTH = 1.1;

export function createKernelPolicies(options: PodChainOptions): KernelPolicies {
  const { family, view, budget = Infinity } = options;
  const { leaving } = options.pods;
  const ledger = createElementLedger();
  const planChains = createChainPlanner(options);
  let plan: PodChains = {
    chains: new Map(),
    sets: new Map(),
    entries: new Map(),
    overBudget: new Set(),
  };
  /** The last counted number of members of each set that a policy on this node refers to. */
  let counts = new Map<string, number>();
  let recountAbove = budget;

  const doorsOf = (uid: string, addresses: readonly string[]): readonly Element[] =>
    addresses.flatMap((address) => {
      const doors = DIRECTIONS.flatMap(([direction, map]): readonly Element[] => {
        const chain = plan.entries.get(`${uid} ${direction}`);
        return chain === undefined
          ? []
          : [{ type: 'element', in: map, key: address, value: `jump ${chain}` }];
      });
      const itself = { type: 'element', in: SAME_POD, key: `${address} . ${address}` } as const;
      return doors.length === 0 ? [] : [itself, ...doors];
    });

  /** The policies of a pod that is no longer in the store are unknown, so its connections are denied until it stops. */
  const closedTo = (uid: string): readonly Element[] =>
    ofOwnPods(options, options.pods.unknownAddresses(uid)).flatMap((key) =>
      [FROM_POD, TO_POD].map((map) => ({ type: 'element', in: map, key, value: `jump ${CLOSED}` })),
    );

  const elementsOf = (uid: string): readonly Element[] => {
    const pod = view.getByUid('Pod', uid) ?? leaving.get(uid);
    const traits = pod && traitsOf(pod, labelsOfNamespace(view, pod.metadata.namespace));
    if (pod === undefined) return closedTo(uid);
    if (traits === undefined) return [];
    const addresses = seenAddresses(options, pod);
    if (addresses.length === 0) return [];
    const memberships = [...plan.sets.values()].flatMap((set) => inSet(set, traits, addresses));
    return [...memberships, ...doorsOf(uid, addresses)];
  };

  /** Counts only new sets, unless `counts` was cleared. */
  const replan = (): PodChains => {
    const known = counts;
    counts = new Map();
    return planChains((set) => {
      const count = counts.get(set.name) ?? known.get(set.name) ?? countMembers(view, set, budget);
      counts.set(set.name, count);
      return count;
    });
  };

  const membersOf = (set: AddressSet): readonly RulesetChange[] =>
    [...('nodes' in set ? [] : podsIn(view, set))].flatMap((pod) => {
      const traits = traitsOf(pod, labelsOfNamespace(view, pod.metadata.namespace));
      if (traits === undefined) return [];
      const elements = inSet(set, traits, seenAddresses(options, pod));
      return elements.flatMap((element) => ledger.add(traits.uid, element));
    });

  const follow = ({ areRulesNew, pods, areNodesNew }: PolicyChanges): readonly RulesetChange[] => {
    const old = plan;
    // Pods were added since the sets were counted, and may have filled the budget.
    const isRecounted = ledger.size() > recountAbove;
    if (isRecounted) counts.clear();
    if (areRulesNew || isRecounted) plan = replan();
    const { chains, sets, entries } = plan;
    const changed = new Set(pods);
    for (const name of plan === old ? [] : [...entries.keys(), ...old.entries.keys()]) {
      if (entries.get(name) !== old.entries.get(name)) changed.add(podOf(name));
    }
    const added = [...sets.values()].filter(({ name }) => !old.sets.has(name));
    const removed = [...old.sets.keys()].filter((name) => !sets.has(name));
    if (removed.length > 0) ledger.forget(new Set(removed));
    const hasNewMachines = areNodesNew || added.some(hasMachines);
    const machines = (): readonly Element[] =>
      [...sets.values()].flatMap((set) => machinesIn(set, options));
    const changes = [
      added.map((set) => ({ type: 'set', name: set.name, holds: holdsOf(set, family) }) as const),
      [...chains.values()]
        .filter(({ name }) => !old.chains.has(name))
        .map(({ name, rules }) => ({ type: 'chain', name, rules: rules() }) as const),
      added.flatMap(membersOf),
      hasNewMachines ? ledger.replace(MACHINES, machines()) : [],
      [...changed].flatMap((uid) => ledger.replace(uid, elementsOf(uid))),
      [...old.chains.keys()]
        .filter((name) => !chains.has(name))
        .map((name) => ({ type: 'no-chain', name }) as const),
      removed.map((name) => ({ type: 'no-set', name }) as const),
    ].flat();
    if (isRecounted) recountAbove = Math.max(budget, ledger.size() * RECOUNT_GROWTH);
    return changes;
  };

  return {
    follow,
    renew: () => {
      counts.clear();
      const first = follow({ areRulesNew: true, pods: new Set(), areNodesNew: true });
      const pods = new Set([...ledger.owners()].filter((owner) => owner !== MACHINES));
      for (const set of plan.sets.values()) {
        if ('nodes' in set) continue;
        for (const { metadata } of podsIn(view, set)) pods.add(metadata.uid);
      }
      return [...first, ...follow({ areRulesNew: false, pods, areNodesNew: false })];
    },
    hasSets: () => plan.sets.size > 0,
    overBudget: () => plan.overBudget,
    isCovered: (uid) => DIRECTIONS.some(([direction]) => plan.entries.has(`${uid} ${direction}`)),
  };
}

/** The uid of the pod in a key of `entries`. */
const podOf = (entry: string): string => entry.split(' ')[0]!;
