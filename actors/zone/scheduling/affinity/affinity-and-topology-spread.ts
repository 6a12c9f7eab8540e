// Pod affinity, anti-affinity and topology spread: where a pod may run and where it prefers to, during one batch.
//
// A rule evaluates topology domains, not nodes. Its pod counts are computed once per batch, and each placement adds to
// them. If a topology key has nearly as many domains as there are nodes, as the host name has, its rules are evaluated
// for individual nodes instead: otherwise each of thousands of domains would be evaluated for each pod.

import type { Stored } from '../../../kinds/kinds.ts';
import { isPodActive } from '../../../kinds/pod/pod-status.ts';
import { tolerates } from '../../../kinds/pod/tolerations.ts';
import type { Labels } from '../../../kinds/values/label-selectors.ts';
import { pendingPod } from '../demand.ts';
import type { PendingPod } from '../demand.ts';
import { CORDON, matchesSelectors } from '../filters.ts';
import type { Seat } from '../node-state.ts';
import type { Census, Counts } from './pod-counts.ts';
import { inAll } from './pod-counts.ts';
import { createCrowd, placesOf } from './domain-counts.ts';
import type { Crowd, Places } from './domain-counts.ts';
import { isMeant } from './terms.ts';
import type { PodSet, Spread, StandingTerm, Term } from './terms.ts';

export interface CompanyRules {
  /** The topology keys that divide the nodes into domains. */
  readonly dividedBy: string;
  /** Equal for nodes that are in the same topology domain by these keys. */
  readonly placeOf: (seat: Seat) => string;
  /** Whether the pod is currently refused by every node of this topology domain. */
  readonly refusesPlace: (seat: Seat) => boolean;
  /** Whether individual nodes may be refused within a domain that is not. */
  readonly dependsOnNode: boolean;
  /** Why the pod cannot be on this node now, in Kubernetes' words; undefined when it can. */
  readonly refuses: (seat: Seat) => string | undefined;
  /** Whether `likings` depends on the topology domain at all. */
  readonly hasWishes: boolean;
  /** How much the pod prefers each of these domains, from 0 to 1 for each kind of preference. */
  readonly likings: (seats: readonly Seat[]) => readonly number[];
}

/** The affinity and spread rules among the pods of a batch, and between them and running pods. */
export interface CompanyOfBatch {
  /** Equal for pods that the same rules apply to; '' for pods without any. */
  readonly likenessOf: (pending: PendingPod) => string;
  /** Undefined when no rule concerns the pod. */
  readonly rulesFor: (pending: PendingPod) => CompanyRules | undefined;
  /** Counts a placement. */
  readonly settle: (pending: PendingPod, seat: Seat) => void;
  /** The result of `look` if these running pods were gone from the node. */
  readonly without: <T>(gone: readonly Stored<'Pod'>[], seat: Seat, look: () => T) => T;
}

const SPREAD = "node(s) didn't match pod topology spread constraints";
const SPREAD_LABEL = `${SPREAD} (missing required label)`;
const NEAR = "node(s) didn't match pod affinity rules";
const APART = "node(s) didn't match pod anti-affinity rules";
const SHUNNED = "node(s) didn't satisfy existing pods anti-affinity rules";

/** Domain counts that are updated while the batch is decided. */
interface OpenCrowd {
  readonly crowd: Crowd;
  readonly isAbout: (pending: PendingPod) => boolean;
}

interface Batch {
  readonly census: Census;
  readonly seats: readonly Seat[];
  readonly seatOf: (node: string) => Seat | undefined;
  readonly labelsOf: (namespace: string) => Labels;
  readonly placesBy: (topologyKey: string) => Places;
  readonly open: OpenCrowd[];
  /** The placements so far. */
  readonly settled: (readonly [PendingPod, Seat])[];
}

export function companyOfBatch(
  census: Census,
  labelsOf: (namespace: string) => Labels,
  seats: readonly Seat[],
  pods: readonly PendingPod[],
): CompanyOfBatch {
  const byName = new Map(seats.map((seat) => [seat.node.traits.name, seat]));
  const places = new Map<string, Places>();
  const placesBy = (key: string): Places => {
    const found = places.get(key) ?? placesOf(seats, key);
    places.set(key, found);
    return found;
  };
  const batch: Batch = {
    census,
    seats,
    seatOf: (node) => byName.get(node),
    labelsOf,
    placesBy,
    open: [],
    settled: [],
  };
  const coming = new Map(
    pods.flatMap(({ company }) => company.standing.map((term) => [term.text, term])),
  );
  /** The terms of other pods that match this pod, with the pods that have them. */
  const termsAbout = ({ pod }: PendingPod): ReadonlyMap<string, [StandingTerm, Counts]> => {
    const found = new Map<string, [StandingTerm, Counts]>();
    for (const { term, counts } of census.termsAbout(pod)) found.set(term.text, [term, counts]);
    for (const [text, term] of coming) {
      if (!found.has(text) && isMeant(term.pods, pod, labelsOf)) found.set(text, [term, new Map()]);
    }
    return found;
  };
  return {
    likenessOf: (pending) => {
      const { near, spreads, text } = pending.company;
      const others = [...termsAbout(pending).keys()];
      if (text === '' && others.length === 0) return '';
      const isOwn = [...near, ...spreads].map((term) => isMeant(term.pods, pending.pod, labelsOf));
      return JSON.stringify([text, isOwn, others]);
    },
    rulesFor: (pending) => {
      const others = [...termsAbout(pending).values()];
      return pending.company.text === '' && others.length === 0
        ? undefined
        : rulesOf(batch, pending, others);
    },
    settle: (pending, seat) => {
      batch.settled.push([pending, seat]);
      for (const { crowd, isAbout } of batch.open) if (isAbout(pending)) crowd.add(seat, 1);
    },
    without: (gone, seat, look) => {
      const crowds = gone.flatMap((pod) => {
        const left = pendingPod(pod, undefined);
        return batch.open.filter(({ isAbout }) => isAbout(left)).map(({ crowd }) => crowd);
      });
      for (const crowd of crowds) crowd.add(seat, -1);
      const found = look();
      for (const crowd of crowds) crowd.add(seat, 1);
      return found;
    },
  };
}

interface Rule {
  readonly refuses: (seat: Seat) => string | undefined;
  /** The rule's result is the same for nodes that share a domain in all of these topologies. */
  readonly places: readonly Places[];
}

/** Up to this number of domains, each domain is evaluated, however few nodes there are. */
const FEW_PLACES = 64;
/** With more nodes per domain than this, it pays to evaluate the domain first. */
const LARGE_PLACE = 8;

function rulesOf(
  batch: Batch,
  pending: PendingPod,
  others: readonly (readonly [StandingTerm, Counts])[],
): CompanyRules {
  const { company } = pending;
  const about = (sets: readonly PodSet[], term: Term): Crowd => crowdOf(batch, sets, term);
  const standing = others.map(([term, counts]) => ({
    weight: term.weight,
    crowd: crowdOfHolders(batch, term, counts),
  }));
  const apart = company.apart.map((term) => about([term.pods], term));
  const shunned = standing.flatMap(({ weight, crowd }) => (weight === undefined ? [crowd] : []));
  const wishes = [
    ...company.wishes.map((term) => ({ weight: term.weight, crowd: about([term.pods], term) })),
    ...standing.flatMap(({ weight, crowd }) => (weight === undefined ? [] : [{ weight, crowd }])),
  ];
  const required = company.spreads.filter(({ isRequired }) => isRequired);
  const soft = company.spreads.filter(({ isRequired }) => !isRequired);
  const spreads = soft.map((spread) => ({
    spread,
    crowd: crowdOfSpread(batch, pending, spread, soft),
  }));
  const hasWishes = wishes.length + spreads.length > 0;
  const terms = [...company.near, ...company.apart, ...company.wishes, ...company.spreads];
  const keys = [...new Set([...terms, ...others.map(([term]) => term)].map((t) => t.topologyKey))];
  const isDividing = (key: string): boolean => {
    const { count } = batch.placesBy(key);
    // A pod's preferences are normalised across all domains.
    return hasWishes || count <= Math.max(FEW_PLACES, batch.seats.length / LARGE_PLACE);
  };
  const dividing = keys.filter(isDividing);
  const places = dividing.map(batch.placesBy);
  const noneNear = (crowd: Crowd, reason: string): Rule => ({
    refuses: (seat) => (crowd.near(seat) > 0 ? reason : undefined),
    places: [crowd.places],
  });
  const rules: readonly Rule[] = [
    ...required.map((spread) => spreadRule(batch, pending, spread, required)),
    nearRule(batch, pending),
    ...apart.map((crowd) => noneNear(crowd, APART)),
    ...shunned.map((crowd) => noneNear(crowd, SHUNNED)),
  ];
  const ofPlaces = rules.filter((rule) => rule.places.every((one) => places.includes(one)));
  return {
    dividedBy: JSON.stringify(dividing),
    placeOf: (seat) => places.map(({ of }) => of[seat.at]).join(),
    refusesPlace: (seat) => firstReason(ofPlaces, seat) !== undefined,
    dependsOnNode: ofPlaces.length < rules.length,
    refuses: (seat) => firstReason(rules, seat),
    hasWishes,
    likings: (seats) => {
      const wanted = scaled(
        seats.map((seat) =>
          wishes.reduce((sum, { weight, crowd }) => sum + weight * crowd.near(seat), 0),
        ),
      );
      const even = evenness(seats, spreads);
      return seats.map((_seat, at) => wanted[at]! + even[at]!);
    },
  };
}

function firstReason(rules: readonly Rule[], seat: Seat): string | undefined {
  for (const rule of rules) {
    const reason = rule.refuses(seat);
    if (reason !== undefined) return reason;
  }
  return undefined;
}

/** From 0 for the lowest to 1 for the highest. */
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
  seats: readonly Seat[],
  spreads: readonly { readonly spread: Spread; readonly crowd: Crowd }[],
): readonly number[] {
  const costs = seats.map((seat) =>
    spreads.reduce((sum, { spread, crowd }) => {
      if (crowd.places.of[seat.at]! < 0) return Infinity;
      return sum + crowd.near(seat) * Math.log(crowd.size + 2) + spread.maxSkew - 1;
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

/** Adds the placements so far, and all that follow. */
function opened(batch: Batch, crowd: Crowd, isAbout: OpenCrowd['isAbout']): Crowd {
  for (const [pending, seat] of batch.settled) if (isAbout(pending)) crowd.add(seat, 1);
  batch.open.push({ crowd, isAbout });
  return crowd;
}

/** Counts the pods that are in all of these sets, by the term's topology domains. */
function crowdOf(batch: Batch, sets: readonly PodSet[], { topologyKey }: Term): Crowd {
  const counts = batch.census.count(inAll(sets, true));
  const crowd = createCrowd({ ...batch, places: batch.placesBy(topologyKey), counts });
  return opened(batch, crowd, ({ pod }) => sets.every((set) => isMeant(set, pod, batch.labelsOf)));
}

/** The pods that have this term. */
function crowdOfHolders(batch: Batch, { topologyKey, text }: StandingTerm, counts: Counts): Crowd {
  const crowd = createCrowd({ ...batch, places: batch.placesBy(topologyKey), counts });
  return opened(batch, crowd, ({ company }) => company.standing.some((term) => term.text === text));
}

/** Counts only nodes that have the labels of all these constraints and that the constraint's policies include. */
function crowdOfSpread(
  batch: Batch,
  { demand }: PendingPod,
  { pods, topologyKey, honorsAffinity, honorsTaints }: Spread,
  together: readonly Spread[],
): Crowd {
  const { labelsOf, placesBy } = batch;
  const needed = together.map((spread) => placesBy(spread.topologyKey));
  const isTolerated = ({ node: { traits } }: Seat): boolean =>
    (traits.isCordoned ? [CORDON, ...traits.taints] : traits.taints).every(
      (taint) =>
        taint.effect === 'PreferNoSchedule' ||
        demand.tolerations.some((toleration) => tolerates(toleration, taint)),
    );
  const isCounted = batch.seats.map(
    (seat) =>
      needed.every(({ of }) => of[seat.at]! >= 0) &&
      (!honorsAffinity || matchesSelectors(demand, seat.node.traits)) &&
      (!honorsTaints || isTolerated(seat)),
  );
  const counts = batch.census.count(inAll([pods], false));
  const places = placesBy(topologyKey);
  const crowd = createCrowd({ ...batch, places, counts, counted: ({ at }) => isCounted[at]! });
  return opened(batch, crowd, ({ pod }) => isPodActive(pod) && isMeant(pods, pod, labelsOf));
}

function spreadRule(
  batch: Batch,
  pending: PendingPod,
  spread: Spread,
  together: readonly Spread[],
): Rule {
  const crowd = crowdOfSpread(batch, pending, spread, together);
  const itself = isMeant(spread.pods, pending.pod, batch.labelsOf) ? 1 : 0;
  const refuses = (seat: Seat): string | undefined => {
    if (crowd.places.of[seat.at]! < 0) return SPREAD_LABEL;
    const least = crowd.size < spread.minDomains ? 0 : crowd.least();
    return crowd.near(seat) + itself - least > spread.maxSkew ? SPREAD : undefined;
  };
  return { refuses, places: [crowd.places] };
}

/**
 * Required pod affinity: the domain must have pods that match all terms. The first of several pods that match each
 * other may go anywhere.
 */
function nearRule(batch: Batch, { company, pod }: PendingPod): Rule {
  const sets = company.near.map(({ pods }) => pods);
  const crowds = company.near.map((term) => crowdOf(batch, sets, term));
  const isItself = sets.every((set) => isMeant(set, pod, batch.labelsOf));
  const refuses = (seat: Seat): string | undefined => {
    if (crowds.every((crowd) => crowd.near(seat) > 0)) return undefined;
    const hasPlaces = crowds.every(({ places }) => places.of[seat.at]! >= 0);
    const isFirst = crowds.every((crowd) => crowd.total() === 0);
    return hasPlaces && isFirst && isItself ? undefined : NEAR;
  };
  return { refuses, places: crowds.map(({ places }) => places) };
}
