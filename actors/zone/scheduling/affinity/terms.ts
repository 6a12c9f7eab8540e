// Parses a pod's affinity, anti-affinity and topology spread terms.

import type { PodAffinityTerm, TopologySpreadConstraint } from 'kubernetes-types/core/v1.d.ts';
import { matchesLabels, selectorOf } from '../../../kinds/values/label-selectors.ts';
import type { LabelRequirement, Labels, Selector } from '../../../kinds/values/label-selectors.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** The pods that a term matches. */
export interface PodSet {
  readonly namespaces: readonly string[];
  /** Selects namespaces in addition to those listed by name. */
  readonly namespaceSelector: Selector | undefined;
  /** The pod selector; undefined if the term matches no pod. */
  readonly selector: Selector | undefined;
}

/** All nodes with the same value of the topology key form one topology domain. */
export interface Term {
  readonly pods: PodSet;
  readonly topologyKey: string;
}

export interface PreferredTerm extends Term {
  /** Negative for preferred anti-affinity. */
  readonly weight: number;
}

export interface SpreadConstraint extends Term {
  /** Whether the pod stays pending when no node satisfies the constraint (`DoNotSchedule`). */
  readonly isRequired: boolean;
  readonly maxSkew: number;
  readonly minDomains: number;
  /** Whether only nodes count that the pod's node affinity and selector allow. */
  readonly honorsAffinity: boolean;
  /** Whether nodes with taints that the pod does not tolerate are left out. */
  readonly honorsTaints: boolean;
}

/** A term of a running pod that constrains the pods scheduled after it. */
export interface ExistingPodTerm extends Term {
  /** A key that is equal for equal terms. */
  readonly text: string;
  /** The term's weight; undefined for required anti-affinity, where the pods may not share a domain. */
  readonly weight: number | undefined;
}

export interface AffinityTerms {
  readonly near: readonly Term[];
  readonly apart: readonly Term[];
  readonly preferred: readonly PreferredTerm[];
  readonly spreads: readonly SpreadConstraint[];
  readonly existing: readonly ExistingPodTerm[];
  /** A key that is equal for pods with the same terms. */
  readonly text: string;
}

/** Shared by the many pods that have no terms. */
export const NO_AFFINITY_TERMS: AffinityTerms = {
  near: [],
  apart: [],
  preferred: [],
  spreads: [],
  existing: [],
  text: '',
};

/** A pod with required affinity also attracts the pods that it matches, with Kubernetes' weight. */
const REQUIRED_WEIGHT = 1;

export type NamespaceLabels = (namespace: string) => Labels;

export function isInPodSet(
  pods: PodSet,
  { metadata }: Stored<'Pod'>,
  labelsOf: NamespaceLabels,
): boolean {
  const namespace = metadata.namespace;
  return (
    matchesLabels(pods.selector, metadata.labels) &&
    (pods.namespaces.includes(namespace) ||
      (pods.namespaceSelector !== undefined &&
        matchesLabels(pods.namespaceSelector, labelsOf(namespace))))
  );
}

export function affinityTermsOf(pod: Stored<'Pod'>): AffinityTerms {
  const { affinity, topologySpreadConstraints = [] } = pod.spec ?? {};
  const { podAffinity, podAntiAffinity } = affinity ?? {};
  if (!podAffinity && !podAntiAffinity && topologySpreadConstraints.length === 0)
    return NO_AFFINITY_TERMS;
  const term = (one: PodAffinityTerm): Term => termOf(pod, one);
  const near = (podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []).map(term);
  const apart = (podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []).map(term);
  const preferences = [
    ...(podAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(
      ({ weight, podAffinityTerm }) => ({ ...term(podAffinityTerm), weight }),
    ),
    ...(podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(
      ({ weight, podAffinityTerm }) => ({ ...term(podAffinityTerm), weight: -weight }),
    ),
  ];
  const spreads = topologySpreadConstraints.map((one) => spreadOf(pod, one));
  const existing = [
    ...apart.map((one) => existingPodTerm(one, undefined)),
    ...preferences.map((one) => existingPodTerm(one, one.weight)),
    ...near.map((one) => existingPodTerm(one, REQUIRED_WEIGHT)),
  ];
  const text = JSON.stringify([near, apart, preferences, spreads]);
  return { near, apart, preferred: preferences, spreads, existing, text };
}

function existingPodTerm({ pods, topologyKey }: Term, weight: number | undefined): ExistingPodTerm {
  return { pods, topologyKey, weight, text: JSON.stringify([weight, topologyKey, pods]) };
}

function termOf(pod: Stored<'Pod'>, term: PodAffinityTerm): Term {
  const { namespaces = [], namespaceSelector, topologyKey } = term;
  const { matchLabelKeys = [], mismatchLabelKeys = [] } = term;
  const isHome = namespaces.length === 0 && namespaceSelector === undefined;
  return {
    pods: {
      namespaces: isHome ? [pod.metadata.namespace] : namespaces,
      namespaceSelector: selectorOf(namespaceSelector),
      selector: withOwnLabels(selectorOf(term.labelSelector), pod, {
        in: matchLabelKeys,
        'not-in': mismatchLabelKeys,
      }),
    },
    topologyKey,
  };
}

function spreadOf(pod: Stored<'Pod'>, constraint: TopologySpreadConstraint): SpreadConstraint {
  const { topologyKey, maxSkew, minDomains = 1, whenUnsatisfiable } = constraint;
  const { labelSelector, matchLabelKeys = [] } = constraint;
  const selector = withOwnLabels(selectorOf(labelSelector), pod, { in: matchLabelKeys });
  const namespaces = [pod.metadata.namespace];
  return {
    pods: { namespaces, namespaceSelector: undefined, selector },
    topologyKey,
    isRequired: whenUnsatisfiable !== 'ScheduleAnyway',
    maxSkew,
    minDomains,
    honorsAffinity: constraint.nodeAffinityPolicy !== 'Ignore',
    honorsTaints: constraint.nodeTaintsPolicy === 'Honor',
  };
}

/** Adds the pod's own values of these labels to the selector. Labels that it does not have are left out. */
function withOwnLabels(
  selector: Selector | undefined,
  { metadata }: Stored<'Pod'>,
  keys: Readonly<Partial<Record<'in' | 'not-in', readonly string[]>>>,
): Selector | undefined {
  if (selector === undefined) return undefined;
  const added = (['in', 'not-in'] as const).flatMap((operator) =>
    (keys[operator] ?? []).flatMap((key): LabelRequirement[] => {
      const value = metadata.labels?.[key];
      return value === undefined ? [] : [{ key, operator, values: [value] }];
    }),
  );
  return [...selector, ...added];
}
