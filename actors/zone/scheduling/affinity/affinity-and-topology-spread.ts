// Pod affinity, anti-affinity and topology spread: where a pod may run and where it prefers to, during one batch.
//
// A rule evaluates topology domains, not nodes. Its pod counts are computed once per batch, and each placement adds to
// them. If a topology key has nearly as many domains as there are nodes, as the host name has, its rules are evaluated
// for individual nodes instead: otherwise each of thousands of domains would be evaluated for each pod.

import type { Stored } from '../../../kinds/kinds.ts';
import { isPodActive } from '../../../kinds/pod/pod-status.ts';
import { tolerates } from '../../../kinds/pod/tolerations.ts';
import type { Labels } from '../../../kinds/values/label-selectors.ts';
import { pendingPod, type PendingPod } from '../demand.ts';
import { CORDON, matchesSelectors } from '../filters.ts';
import type { NodeState } from '../node-state.ts';
import { inAll, type PodCounts, type Counts } from './pod-counts.ts';
import { createDomainCounts, topologyDomainsOf } from './domain-counts.ts';
import type { DomainCounts, TopologyDomains } from './domain-counts.ts';
import { isInPodSet } from './terms.ts';
import type { PodSet, SpreadConstraint, ExistingPodTerm, Term } from './terms.ts';

export interface AffinityRules {
  /** The topology keys that divide the nodes into domains. */
  readonly dividedBy: string;
  /** A key that is equal for nodes in the same topology domain under the `dividedBy` keys. */
  readonly domainOf: (nodeState: NodeState) => string;
  /** Whether the pod is currently refused by every node of this topology domain. */
  readonly refusesDomain: (nodeState: NodeState) => boolean;
  /** Whether individual nodes may be refused even though their topology domain is allowed. */
  readonly dependsOnNode: boolean;
  /** Why the pod cannot be on this node now, in Kubernetes' words; undefined when it can. */
  readonly refuses: (nodeState: NodeState) => string | undefined;
  /** Whether `likings` depends on the topology domain at all. */
  readonly hasPreferences: boolean;
  /** How much the pod prefers each of these domains, from 0 to 1 for each kind of preference. */
  readonly likings: (nodeStates: readonly NodeState[]) => readonly number[];
}

/** The affinity and spread rules among the pods of a batch, and between them and running pods. */
export interface BatchAffinity {
  /** A key that is equal for pods to which the same affinity rules apply; '' for pods without rules. */
  readonly likenessOf: (pending: PendingPod) => string;
  /** Undefined when no rule concerns the pod. */
  readonly rulesFor: (pending: PendingPod) => AffinityRules | undefined;
  /** Counts a placement. */
  readonly settle: (pending: PendingPod, nodeState: NodeState) => void;
  /** Evaluates the callback as if these running pods were gone from the node. */
  readonly without: <T>(
    gone: readonly Stored<'Pod'>[],
    nodeState: NodeState,
    evaluate: () => T,
  ) => T;
}

const SPREAD = "node(s) didn't match pod topology spread constraints";
const SPREAD_LABEL = `${SPREAD} (missing required label)`;
const AFFINITY_REASON = "node(s) didn't match pod affinity rules";
const ANTI_AFFINITY_REASON = "node(s) didn't match pod anti-affinity rules";
const EXISTING_ANTI_AFFINITY_REASON = "node(s) didn't satisfy existing pods anti-affinity rules";

/** Domain counts that are updated while the batch is decided. */
interface OpenDomainCounts {
  readonly domainCounts: DomainCounts;
  readonly isAbout: (pending: PendingPod) => boolean;
}

interface Batch {
  readonly podCounts: PodCounts;
  readonly nodeStates: readonly NodeState[];
  readonly nodeStateOf: (node: string) => NodeState | undefined;
  readonly labelsOf: (namespace: string) => Labels;
  readonly domainsBy: (topologyKey: string) => TopologyDomains;
  readonly open: OpenDomainCounts[];
  /** The placements so far. */
  readonly settled: (readonly [PendingPod, NodeState])[];
}

interface BatchNodes extends Pick<Batch, 'nodeStateOf'> {
  /** Called only for pods that have rules. */
  readonly nodeStates: () => readonly NodeState[];
}

export function batchAffinity(
  podCounts: PodCounts,
  labelsOf: (namespace: string) => Labels,
  { nodeStates, nodeStateOf }: BatchNodes,
  pods: readonly PendingPod[],
): BatchAffinity {
  const domains = new Map<string, TopologyDomains>();
  const domainsBy = (key: string): TopologyDomains =>
    domains.getOrInsertComputed(key, () => topologyDomainsOf(nodeStates(), key));
  const batch: Batch = {
    podCounts,
    get nodeStates() {
      return nodeStates();
    },
    nodeStateOf,
    labelsOf,
    domainsBy,
    open: [],
    settled: [],
  };
  const coming = new Map(
    pods.flatMap(({ affinityTerms }) => affinityTerms.existing.map((term) => [term.text, term])),
  );
  /** The affinity terms of other pods that match this pod, each with the pods that have the term. */
  const termsAbout = ({ pod }: PendingPod): ReadonlyMap<string, [ExistingPodTerm, Counts]> => {
    const found = new Map<string, [ExistingPodTerm, Counts]>();
    for (const { term, counts } of podCounts.termsAbout(pod)) found.set(term.text, [term, counts]);
    for (const [text, term] of coming) {
      if (!found.has(text) && isInPodSet(term.pods, pod, labelsOf))
        found.set(text, [term, new Map()]);
    }
    return found;
  };
  return {
    likenessOf: (pending) => {
      const { near, spreads, text } = pending.affinityTerms;
      const others = [...termsAbout(pending).keys()];
      if (text === '' && others.length === 0) return '';
      const isOwn = [...near, ...spreads].map((term) =>
        isInPodSet(term.pods, pending.pod, labelsOf),
      );
      return JSON.stringify([text, isOwn, others]);
    },
    rulesFor: (pending) => {
      const others = [...termsAbout(pending).values()];
      return pending.affinityTerms.text === '' && others.length === 0
        ? undefined
        : rulesOf(batch, pending, others);
    },
    settle: (pending, nodeState) => {
      batch.settled.push([pending, nodeState]);
      for (const { domainCounts, isAbout } of batch.open)
        if (isAbout(pending)) domainCounts.add(nodeState, 1);
    },
    without: (gone, nodeState, evaluate) => {
      const crowds = gone.flatMap((pod) => {
        const left = pendingPod(pod, undefined);
        return batch.open
          .filter(({ isAbout }) => isAbout(left))
          .map(({ domainCounts }) => domainCounts);
      });
      for (const domainCounts of crowds) domainCounts.add(nodeState, -1);
      const found = evaluate();
      for (const domainCounts of crowds) domainCounts.add(nodeState, 1);
      return found;
    },
  };
}

interface Rule {
  readonly refuses: (nodeState: NodeState) => string | undefined;
  /** The rule's result is the same for nodes that share a domain in all of these topologies. */
  readonly domains: readonly TopologyDomains[];
}

/** Up to this number of domains, each domain is evaluated, however few nodes there are. */
const FEW_DOMAINS = 64;
/** With more nodes per domain than this, it pays to evaluate the domain first. */
const LARGE_DOMAIN = 8;

function rulesOf(
  batch: Batch,
  pending: PendingPod,
  others: readonly (readonly [ExistingPodTerm, Counts])[],
): AffinityRules {
  const { affinityTerms } = pending;
  const about = (sets: readonly PodSet[], term: Term): DomainCounts =>
    countsOfTerm(batch, sets, term);
  const existing = others.map(([term, counts]) => ({
    weight: term.weight,
    domainCounts: countsOfHolders(batch, term, counts),
  }));
  const apart = affinityTerms.apart.map((term) => about([term.pods], term));
  const shunned = existing.flatMap(({ weight, domainCounts }) =>
    weight === undefined ? [domainCounts] : [],
  );
  const preferences = [
    ...affinityTerms.preferred.map((term) => ({
      weight: term.weight,
      domainCounts: about([term.pods], term),
    })),
    ...existing.flatMap(({ weight, domainCounts }) =>
      weight === undefined ? [] : [{ weight, domainCounts }],
    ),
  ];
  const required = affinityTerms.spreads.filter(({ isRequired }) => isRequired);
  const soft = affinityTerms.spreads.filter(({ isRequired }) => !isRequired);
  const spreads = soft.map((spread) => ({
    spread,
    domainCounts: countsOfSpread(batch, pending, spread, soft),
  }));
  const hasPreferences = preferences.length + spreads.length > 0;
  const terms = [
    ...affinityTerms.near,
    ...affinityTerms.apart,
    ...affinityTerms.preferred,
    ...affinityTerms.spreads,
  ];
  const keys = [...new Set([...terms, ...others.map(([term]) => term)].map((t) => t.topologyKey))];
  const isDividing = (key: string): boolean => {
    const { count } = batch.domainsBy(key);
    // A pod's preferences are normalised across all domains.
    return hasPreferences || count <= Math.max(FEW_DOMAINS, batch.nodeStates.length / LARGE_DOMAIN);
  };
  const dividing = keys.filter(isDividing);
  const domains = dividing.map(batch.domainsBy);
  const noneNear = (domainCounts: DomainCounts, reason: string): Rule => ({
    refuses: (nodeState) => (domainCounts.near(nodeState) > 0 ? reason : undefined),
    domains: [domainCounts.domains],
  });
  const rules: readonly Rule[] = [
    ...required.map((spread) => spreadRule(batch, pending, spread, required)),
    affinityRule(batch, pending),
    ...apart.map((domainCounts) => noneNear(domainCounts, ANTI_AFFINITY_REASON)),
    ...shunned.map((domainCounts) => noneNear(domainCounts, EXISTING_ANTI_AFFINITY_REASON)),
  ];
  const domainRules = rules.filter((rule) => rule.domains.every((one) => domains.includes(one)));
  return {
    dividedBy: JSON.stringify(dividing),
    domainOf: (nodeState) => domains.map(({ of }) => of[nodeState.at]).join(),
    refusesDomain: (nodeState) => firstReason(domainRules, nodeState) !== undefined,
    dependsOnNode: domainRules.length < rules.length,
    refuses: (nodeState) => firstReason(rules, nodeState),
    hasPreferences,
    likings: (nodeStates) => {
      const wanted = scaled(
        nodeStates.map((nodeState) =>
          preferences.reduce(
            (sum, { weight, domainCounts }) => sum + weight * domainCounts.near(nodeState),
            0,
          ),
        ),
      );
      const even = evenness(nodeStates, spreads);
      return nodeStates.map((_nodeState, at) => wanted[at]! + even[at]!);
    },
  };
}

function firstReason(rules: readonly Rule[], nodeState: NodeState): string | undefined {
  for (const rule of rules) {
    const reason = rule.refuses(nodeState);
    if (reason !== undefined) return reason;
  }
  return undefined;
}

/** Scales the values from 0 for the lowest to 1 for the highest. */
function scaled(values: readonly number[]): readonly number[] {
  const low = values.reduce((a, b) => Math.min(a, b), Infinity);
  const range = values.reduce((a, b) => Math.max(a, b), -Infinity) - low;
  return values.map((value) => (range > 0 ? (value - low) / range : 0));
}

/**
 * As Kubernetes scores it: domains with few pods are better, and more so when there are many domains. A node without
 * one of the labels is the worst.
 */
function evenness(
  nodeStates: readonly NodeState[],
  spreads: readonly { readonly spread: SpreadConstraint; readonly domainCounts: DomainCounts }[],
): readonly number[] {
  const costs = nodeStates.map((nodeState) =>
    spreads.reduce((sum, { spread, domainCounts }) => {
      if (domainCounts.domains.of[nodeState.at]! < 0) return Infinity;
      return (
        sum + domainCounts.near(nodeState) * Math.log(domainCounts.size + 2) + spread.maxSkew - 1
      );
    }, 0),
  );
  const known = costs.filter(Number.isFinite);
  const low = known.reduce((a, b) => Math.min(a, b), Infinity);
  const high = known.reduce((a, b) => Math.max(a, b), 0);
  return costs.map((cost) => {
    if (cost === Infinity) return 0;
    return high === 0 ? 1 : (high + low - cost) / high;
  });
}

/** Adds the batch's placements so far to the domain counts, and keeps adding later placements. */
function opened(
  batch: Batch,
  domainCounts: DomainCounts,
  isAbout: OpenDomainCounts['isAbout'],
): DomainCounts {
  for (const [pending, nodeState] of batch.settled)
    if (isAbout(pending)) domainCounts.add(nodeState, 1);
  batch.open.push({ domainCounts, isAbout });
  return domainCounts;
}

/** Counts the pods that are in all of these sets, by the term's topology domains. */
function countsOfTerm(batch: Batch, sets: readonly PodSet[], { topologyKey }: Term): DomainCounts {
  const counts = batch.podCounts.count(inAll(sets, true));
  const domainCounts = createDomainCounts({
    ...batch,
    domains: batch.domainsBy(topologyKey),
    counts,
  });
  return opened(batch, domainCounts, ({ pod }) =>
    sets.every((set) => isInPodSet(set, pod, batch.labelsOf)),
  );
}

/** Counts the pods that have this affinity term, by topology domain. */
function countsOfHolders(
  batch: Batch,
  { topologyKey, text }: ExistingPodTerm,
  counts: Counts,
): DomainCounts {
  const domainCounts = createDomainCounts({
    ...batch,
    domains: batch.domainsBy(topologyKey),
    counts,
  });
  return opened(batch, domainCounts, ({ affinityTerms }) =>
    affinityTerms.existing.some((term) => term.text === text),
  );
}

/** Counts only nodes that have the labels of all these constraints and that the constraint's policies include. */
function countsOfSpread(
  batch: Batch,
  { demand }: PendingPod,
  { pods, topologyKey, honorsAffinity, honorsTaints }: SpreadConstraint,
  together: readonly SpreadConstraint[],
): DomainCounts {
  const { labelsOf, domainsBy } = batch;
  const needed = together.map((spread) => domainsBy(spread.topologyKey));
  const isTolerated = ({ node: { traits } }: NodeState): boolean =>
    (traits.isCordoned ? [CORDON, ...traits.taints] : traits.taints).every(
      (taint) =>
        taint.effect === 'PreferNoSchedule' ||
        demand.tolerations.some((toleration) => tolerates(toleration, taint)),
    );
  const isCounted = batch.nodeStates.map(
    (nodeState) =>
      needed.every(({ of }) => of[nodeState.at]! >= 0) &&
      (!honorsAffinity || matchesSelectors(demand, nodeState.node.traits)) &&
      (!honorsTaints || isTolerated(nodeState)),
  );
  const counts = batch.podCounts.count(inAll([pods], false));
  const domains = domainsBy(topologyKey);
  const domainCounts = createDomainCounts({
    ...batch,
    domains,
    counts,
    counted: ({ at }) => isCounted[at]!,
  });
  return opened(
    batch,
    domainCounts,
    ({ pod }) => isPodActive(pod) && isInPodSet(pods, pod, labelsOf),
  );
}

function spreadRule(
  batch: Batch,
  pending: PendingPod,
  spread: SpreadConstraint,
  together: readonly SpreadConstraint[],
): Rule {
  const domainCounts = countsOfSpread(batch, pending, spread, together);
  const itself = isInPodSet(spread.pods, pending.pod, batch.labelsOf) ? 1 : 0;
  const refuses = (nodeState: NodeState): string | undefined => {
    if (domainCounts.domains.of[nodeState.at]! < 0) return SPREAD_LABEL;
    const least = domainCounts.size < spread.minDomains ? 0 : domainCounts.least();
    return domainCounts.near(nodeState) + itself - least > spread.maxSkew ? SPREAD : undefined;
  };
  return { refuses, domains: [domainCounts.domains] };
}

/**
 * Required pod affinity: the domain must have pods that match all terms. The first of several pods that match each
 * other may go anywhere.
 */
function affinityRule(batch: Batch, { affinityTerms, pod }: PendingPod): Rule {
  const sets = affinityTerms.near.map(({ pods }) => pods);
  const crowds = affinityTerms.near.map((term) => countsOfTerm(batch, sets, term));
  const isItself = sets.every((set) => isInPodSet(set, pod, batch.labelsOf));
  const refuses = (nodeState: NodeState): string | undefined => {
    if (crowds.every((domainCounts) => domainCounts.near(nodeState) > 0)) return undefined;
    const hasDomains = crowds.every(({ domains }) => domains.of[nodeState.at]! >= 0);
    const isFirst = crowds.every((domainCounts) => domainCounts.total() === 0);
    return hasDomains && isFirst && isItself ? undefined : AFFINITY_REASON;
  };
  return { refuses, domains: crowds.map(({ domains }) => domains) };
}
