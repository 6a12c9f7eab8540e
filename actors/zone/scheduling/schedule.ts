// The scheduling algorithm: an immutable view and a list of pods in, placements and reasons out.
//
//   once for pods with the same demand:   filter (traits) -> filter (resources) -> score -> a ranking for each domain
//   each pod then takes the best:         the top score of a domain + the pod's current preference for that domain
//
// Whatever can improve with a placement is scored per topology domain, so that a node's score in its ranking only
// falls.

import { assert, createSeededRandom, type Random } from '../../../runtime/index.ts';
import type { ClusterView } from './cluster-view.ts';
import type { PendingPod } from './demand.ts';
import { CANNOT_ALLOCATE, type DeviceChoice } from './devices/device-choice.ts';
import { refusedByResources } from './filters.ts';
import type { Alike, Batch } from './open-batch.ts';
import { note, openBatch, refusedPermanently, reserve } from './open-batch.ts';
import { choiceFor, maySample } from './topology-domains.ts';
import type { AffinityRules } from './affinity/affinity-and-topology-spread.ts';
import type { Nomination } from './preemption.ts';
import { rankOf } from './priority.ts';
import { tally, type Tally } from './reasons.ts';
import { nominationOf } from './nomination.ts';
import { DOMAIN_POINTS, PREFERENCE_POINTS } from './scores.ts';
import type { OpenNodeState, NodeState } from './node-state.ts';
import type { VolumeChoice } from './volume-choice.ts';

export type Decision =
  | {
      readonly type: 'placed';
      readonly pending: PendingPod;
      readonly node: string;
      /** The volumes for claims of the pod that had none yet. */
      readonly volumes: readonly VolumeChoice[];
      /** The devices for the pod's claims, and its entry among the claims' consumers. */
      readonly devices: readonly DeviceChoice[];
    }
  | {
      readonly type: 'unplaced';
      readonly pending: PendingPod;
      readonly reasons: Tally;
      /** The node on which the pod will have capacity once other pods have ended; undefined if there is none. */
      readonly rescue: Nomination | undefined;
      /** Whether the pod belongs to a gang in which some pod found no node. */
      readonly isGang?: boolean;
    };

/** The best node of a sample, or else of all nodes. */
const bestNode = (batch: Batch, alike: Alike, pending: PendingPod): OpenNodeState | undefined =>
  (maySample(batch, pending, alike.rules) ? bestAmong(batch, alike, pending, true) : undefined) ??
  bestAmong(batch, alike, pending, false);

function bestAmong(
  batch: Batch,
  alike: Alike,
  pending: PendingPod,
  isSample: boolean,
): OpenNodeState | undefined {
  const { inDomain } = batch.neighboursOf(pending.group);
  const { rules } = alike;
  const choice = choiceFor(batch, pending, rules, isSample);
  const domains =
    rules === undefined
      ? choice.domains
      : choice.domains.filter(({ sample }) => !rules.refusesDomain(sample));
  const likings =
    rules?.hasPreferences === true ? rules.likings(domains.map((one) => one.sample)) : [];
  const costOf = domainCost(pending, alike, inDomain);
  let best: OpenNodeState | undefined;
  let bestPoints = -Infinity;
  for (const [at, { domain, ranking }] of domains.entries()) {
    const top = ranking.best(choice.costOf);
    if (top === undefined) continue;
    const preference = PREFERENCE_POINTS * (likings[at] ?? 0);
    const points = top.points + preference - costOf(inDomain.get(domain) ?? 0);
    if (points <= bestPoints) continue;
    best = top.nodeState;
    bestPoints = points;
  }
  return best;
}

/**
 * The score penalty for this many pods of the same group in a domain. A pod's own terms take precedence over the
 * default spreading.
 */
export function domainCost(
  { affinityTerms, demand }: PendingPod,
  { rules }: Pick<Alike, 'rules'>,
  inDomain: ReadonlyMap<string, number>,
): (neighbours: number) => number {
  if (affinityTerms.spreads.length > 0) return () => 0;
  const hasPreferences = rules?.hasPreferences === true || demand.preferred.length > 0;
  const most = hasPreferences ? Math.max(1, ...inDomain.values()) : 1;
  return (neighbours) => (DOMAIN_POINTS * neighbours) / most;
}

/** Why the pod cannot be on this node now; undefined when it can. */
export const refusedBy = (
  batch: Batch,
  pending: PendingPod,
  rules: AffinityRules | undefined,
  nodeState: OpenNodeState,
): string | undefined =>
  refusedPermanently(batch, pending, nodeState) ??
  refusedByResources(pending.demand, nodeState) ??
  rules?.refuses(nodeState);

function reasonsFor(batch: Batch, pending: PendingPod, { rules }: Alike): Tally {
  return tally(
    batch.nodeStates.map((nodeState) => {
      const reason = refusedBy(batch, pending, rules, nodeState);
      assert(
        reason !== undefined,
        `node ${nodeState.node.traits.name} is feasible but was not chosen`,
      );
      return reason;
    }),
  );
}

const newAlike = ({ affinity }: Batch, pending: PendingPod): Alike => ({
  rules: affinity.rulesFor(pending),
  reasons: undefined,
  refusedAt: 0,
  isHopeless: false,
});

function alikeOf(batch: Batch, pending: PendingPod): Alike {
  const likeness = `${pending.group} ${pending.likeness} ${batch.affinity.likenessOf(pending)}`;
  const alike = batch.known.getOrInsertComputed(likeness, () => newAlike(batch, pending));
  if (alike.rules !== undefined && alike.refusedAt < batch.placed) alike.reasons = undefined;
  return alike;
}

function place(batch: Batch, pending: PendingPod, nodeState: OpenNodeState): Decision {
  const { name, domain } = nodeState.node.traits;
  batch.neighboursOf(pending.group).add(name, domain, 1);
  nodeState.take(pending.demand.allocation);
  batch.affinity.settle(pending, nodeState);
  note(batch, pending, nodeState);
  if (!batch.isGang) batch.taken.add(nodeState);
  batch.placed += 1;
  return {
    type: 'placed',
    pending,
    node: name,
    volumes: batch.volumes.take(pending, nodeState.node),
    devices: batch.devices.take(pending, nodeState.node),
  };
}

function decide(batch: Batch, pending: PendingPod): Decision {
  const alike = alikeOf(batch, pending);
  const nodeState = alike.reasons === undefined ? bestNode(batch, alike, pending) : undefined;
  if (nodeState !== undefined) return place(batch, pending, nodeState);
  alike.reasons ??= reasonsFor(batch, pending, alike);
  alike.refusedAt = batch.placed;
  const rescue = nominationOf(batch, pending, alike);
  return { type: 'unplaced', pending, reasons: alike.reasons, rescue };
}

/** Places a pod on its nominated node. If the victims there have not ended yet, the capacity stays reserved for it. */
function honour(batch: Batch, pending: PendingPod, isAsked: boolean): Decision | undefined {
  const nodeState = batch.nodeStateOf(pending.pod.status?.nominatedNodeName ?? '');
  if (nodeState === undefined) return undefined;
  const reason = refusedBy(batch, pending, alikeOf(batch, pending).rules, nodeState);
  if (isAsked && reason === undefined) return place(batch, pending, nodeState);
  reserve(batch, pending, nodeState);
  return undefined;
}

/** One node's verdict on one pod. */
export interface FilterVerdict {
  readonly nodeState: NodeState;
  /** Why the pod cannot run on the node; undefined if it can. */
  readonly reason: string | undefined;
  /** Which ResourceClaim cannot be satisfied on the node, and why. */
  readonly lack?: string;
}

export function verdictsOn(view: ClusterView, pending: PendingPod): readonly FilterVerdict[] {
  // No node is chosen, so the random seed is irrelevant.
  const batch = openBatch(view, [pending], createSeededRandom(0));
  const rules = batch.affinity.rulesFor(pending);
  return batch.nodeStates.map((nodeState) => {
    const reason = refusedBy(batch, pending, rules, nodeState);
    const lack =
      reason === CANNOT_ALLOCATE ? batch.devices.lackOf(pending, nodeState.node) : undefined;
    return { nodeState, reason, ...(lack !== undefined && { lack }) };
  });
}

/**
 * Decides for each pod, in the given order; earlier pods are placed first. Never places more on a node than it has
 * free, with the placements of this batch. Once it has examined nodes `examinedLimit` times, it leaves the remaining
 * pods undecided.
 */
export const schedule = (
  view: ClusterView,
  pods: readonly PendingPod[],
  random: Random,
  examinedLimit = Infinity,
): readonly Decision[] => decideAll(openBatch(view, pods, random), pods, examinedLimit);

/** Places all of these pods, or none. No pod is preempted unless all of them fit afterwards. */
export function scheduleTogether(
  view: ClusterView,
  pods: readonly PendingPod[],
  random: Random,
): readonly Decision[] {
  const batch = openBatch(view, pods, random, true);
  const decisions = decideAll(batch, pods);
  const refused = decisions.find((decision) => decision.type === 'unplaced');
  if (refused === undefined) return decisions;
  const rescues = decisions.map((decision): Nomination | undefined =>
    decision.type === 'placed'
      ? { nodeState: batch.nodeStateOf(decision.node)!, victims: [] }
      : decision.rescue,
  );
  const haveCapacity = rescues.every((rescue) => rescue !== undefined);
  return decisions.map(({ pending }, at) => ({
    type: 'unplaced',
    pending,
    reasons: refused.reasons,
    rescue: haveCapacity ? rescues[at] : undefined,
    isGang: true,
  }));
}

function decideAll(
  batch: Batch,
  pods: readonly PendingPod[],
  examinedLimit = Infinity,
): readonly Decision[] {
  const asked = new Set(pods.map(({ pod }) => pod.metadata.uid));
  const nominated = batch.view.nominated.toSorted((a, b) => rankOf(b.pod) - rankOf(a.pod));
  const honoured = new Map<string | undefined, Decision>();
  return pods.flatMap((pending) => {
    if (batch.examined >= examinedLimit) return honoured.get(pending.pod.metadata.uid) ?? [];
    const rank = rankOf(pending.pod);
    while (nominated[0] !== undefined && rankOf(nominated[0].pod) >= rank) {
      const next = nominated.shift()!;
      const { uid } = next.pod.metadata;
      const decision = honour(batch, next, asked.has(uid));
      if (decision !== undefined) honoured.set(uid, decision);
    }
    return honoured.get(pending.pod.metadata.uid) ?? decide(batch, pending);
  });
}
