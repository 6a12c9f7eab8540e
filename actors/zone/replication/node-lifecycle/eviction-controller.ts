// Evicts pods that may not stay on their node: asks a live node to end them, and supersedes or force-deletes them on a
// lost one.

import type { Node, Pod } from 'kubernetes-types/core/v1.d.ts';
import {
  unchangedKey,
  type Compare,
  type Store,
  type StoreView,
} from '../../../../consensus/index.ts';
import type { Controller, Moment, Note, Plan } from '../../duties/controller.ts';
import { NO_PLAN } from '../../duties/controller.ts';
import { PLAN_LIMIT, takeBurst } from '../../duties/plan-size.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { allocationKey, hasAllocation } from '../../../objects/scheduling/allocation.ts';
import {
  evictionPolicy,
  evictionPolicyRecord,
} from '../../../objects/replication/eviction-policy.ts';
import { isHeldByFinalizer } from '../../../objects/finalizers.ts';
import type { ObjectChange, ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { findCondition, withCondition, withoutCondition } from '../../../kinds/meta/conditions.ts';
import { disrupted, lostWithNode } from '../../../kinds/pod/disruption.ts';
import {
  isPodReady,
  isPodTerminal,
  isPodTerminating,
  isSuperseded,
  NODE_NOT_READY,
  SUPERSEDED,
} from '../../../kinds/pod/pod-status.ts';
import { AWAITING_FENCE, FENCE_UNKNOWN, isSingleWriter } from '../../../kinds/pod/single-writer.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { podDeletion } from '../../../objects/containers/pod-deletion.ts';
import { releasePods } from '../../../objects/containers/pod-release.ts';
import { storeKey } from '../../../objects/store/object-keys.ts';
import { awaitingFence, fenceCertainty, noLease, noLongerAwaiting } from './fence-certainty.ts';
import { fateOf, isDeclaredOff, isUnattended, type PodFate } from './pod-fate.ts';
import { datedNode } from './tolerance.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/**
 * The most pods that are evicted together; the rest follows at once. A transaction must also have space for changes to
 * as many other pods, and for an Event about each.
 */
const BURST_LIMIT = PLAN_LIMIT / 2;
/** The end of a lease does not change any object, so it is checked this often while something waits for it. */
const LEASE_POLL_INTERVAL_MS = 200;

/** A pod that stays on a lost node for now: marked as not ready, for endpoints and rollouts. */
function unready(pod: Stored<'Pod'>, nowMs: number): Stored<'Pod'> {
  const ready = pod.status?.conditions?.find(({ type }) => type === 'Ready');
  if (ready?.status !== 'True') return pod;
  const next = { ...ready, status: 'False', reason: NODE_NOT_READY };
  const conditions = withCondition(pod.status?.conditions, next, timestamp(nowMs));
  return { ...pod, status: { ...pod.status, conditions: [...conditions] } };
}

const SUPERSEDED_MESSAGE =
  'The node of this pod is unreachable, so a replacement runs on another node. If the node returns in time, this pod stays.';

/** The pod with or without the condition that lets its controller start a replacement. */
function withFate({ pod, action }: PodFate, nowMs: number): Stored<'Pod'> {
  if ((action === 'supersede') === isSuperseded(pod)) return pod;
  const condition = {
    type: SUPERSEDED,
    status: 'True',
    reason: 'NodeUnreachable',
    message: SUPERSEDED_MESSAGE,
  };
  const conditions = isSuperseded(pod)
    ? withoutCondition(pod.status?.conditions, SUPERSEDED)
    : withCondition(pod.status?.conditions, condition, timestamp(nowMs));
  return { ...pod, status: { ...pod.status, conditions: [...conditions] } };
}

function evictionNote(pod: Stored<'Pod'>, node: string): Note {
  const message = `Marking for deletion Pod ${pod.metadata.namespace}/${pod.metadata.name}: it may not stay on node ${node}`;
  return { kind: 'Pod', about: pod, type: 'Normal', reason: 'TaintManagerEviction', message };
}

/**
 * The Event for a pod whose replacement waits for fencing. It is reported once, because only an operator can end this
 * wait.
 */
function waitingNote(pod: Stored<'Pod'>): readonly Note[] {
  const condition = findCondition(pod.status?.conditions, AWAITING_FENCE);
  if (condition?.reason !== FENCE_UNKNOWN) return [];
  const { reason, message = '' } = condition;
  return [{ kind: 'Pod', about: pod, type: 'Warning', reason, message }];
}

/** Reconciles the pods of one node. */
export function reconcileEviction(
  view: ObjectView,
  records: StoreView,
  name: string,
  moment: Moment,
): Plan {
  const { nowMs } = moment;
  const pods = view.podsOnNode(name);
  if (pods.length === 0) return NO_PLAN;
  const node = view.get('Node', '', name);
  const record = records.get(allocationKey(name));
  const situation = { view, node, policy: evictionPolicy(records), nowMs };
  const fates = pods
    .filter((pod) => !isPodTerminal(pod) || isUnattended(pod, node))
    // If only a finalizer keeps a pod, the node has nothing left to do but release its resources.
    .filter((pod) => !isHeldByFinalizer(pod) || hasAllocation(record, uidOf(pod)))
    .map((pod) => fateOf(pod, situation));
  const unattended = fates.filter(({ pod }) => isUnattended(pod, node));
  const attended = fates.filter(({ pod }) => !isUnattended(pod, node));
  const first = planUnattended(name, node, unattended, records, moment);
  const plan =
    first.writes.length > 0 || node === undefined ? first : askToEnd(node, attended, moment);
  const nextMs = Math.min(
    ...fates.map(({ changesInMs }) => changesInMs),
    ...[first, plan].map(({ requeueAfterMs }) => requeueAfterMs ?? Infinity),
    plan === first && attended.length > 0 ? 0 : Infinity,
  );
  return { ...plan, requeueAfterMs: Number.isFinite(nextMs) ? nextMs : undefined };
}

const isDue = ({ action }: PodFate): boolean => action === 'evict';

/** The node's peer is alive, so it ends the pods and releases their resources. */
function askToEnd(node: Stored<'Node'>, fates: readonly PodFate[], moment: Moment): Plan {
  const { nowMs } = moment;
  const due = fates.filter(isDue).map(({ pod }) => pod);
  const staying = fates.filter((fate) => !isDue(fate));
  const pods = staying.map(({ pod }) => pod);
  const dated = due.length === 0 ? datedNode(node, pods, timestamp(nowMs)) : undefined;
  if (dated !== undefined) return { writes: [{ type: 'update', kind: 'Node', object: dated }] };
  const back = staying.flatMap((fate) =>
    changed(fate.pod, noLongerAwaiting(withFate(fate, nowMs))),
  );
  const message = 'Taint manager: deleting due to NoExecute taint';
  const evicted = (pod: Stored<'Pod'>): Stored<'Pod'> =>
    disrupted(pod, 'DeletionByTaintManager', message, nowMs);
  const deletions = due.map((pod) => podDeletion(evicted(pod), nowMs));
  const writes = takeBurst([...deletions, ...back], BURST_LIMIT, moment);
  const burst = due.filter((_, at) => writes.includes(deletions[at]!));
  return {
    writes,
    notes: burst.map((pod) => evictionNote(pod, node.metadata.name)),
    requeueAfterMs: writes.length < due.length + back.length ? 0 : undefined,
  };
}

/**
 * Plans evictions on a node whose peer cannot terminate pods. Pods that are due are deleted at once if they have
 * certainly stopped or may overlap with their replacements.
 */
function planUnattended(
  name: string,
  node: Stored<'Node'> | undefined,
  fates: readonly PodFate[],
  records: StoreView,
  moment: Moment,
): Plan {
  if (fates.length === 0) return NO_PLAN;
  const { nowMs } = moment;
  const isOff = isDeclaredOff(node);
  const evaluated = fates
    .filter(isDue)
    .map(({ pod }) => ({ pod, certainty: fenceCertainty(pod, name, records, isOff) }));
  const gone = evaluated.filter(({ certainty }) => certainty === 'ended').map(({ pod }) => pod);
  const waiting = evaluated.flatMap(({ pod, certainty }) => {
    if (certainty === 'ended') return [];
    const next = unready(awaitingFence(pod, name, certainty, nowMs), nowMs);
    // If the Node was deleted, mark the pod for deletion: the peer may still be alive, and then terminates marked pods.
    const isRetained = node !== undefined || isPodTerminating(pod);
    return changed(pod, isRetained ? next : podDeletion(next, nowMs).object);
  });
  const staying = fates
    .filter((fate) => !isDue(fate))
    .flatMap((fate) => changed(fate.pod, unready(withFate(fate, nowMs), nowMs)));
  const deletions = gone.map((pod): ObjectWrite => ({
    type: 'delete',
    kind: 'Pod',
    object: lostWithNode(pod, nowMs),
  }));
  const all = [...deletions, ...waiting, ...staying];
  const writes = takeBurst(all, BURST_LIMIT, moment);
  const burst = gone.filter((_, at) => writes.includes(deletions[at]!));
  const released = releasePods(records, name, burst.map(uidOf));
  const reliesOnLease = !isOff && burst.some((pod) => isSingleWriter(pod) && !isPodTerminal(pod));
  const isLeased = evaluated.some(({ certainty }) => certainty === 'lease');
  const hasMore = writes.length < all.length;
  return {
    writes,
    notes: [
      ...burst.map((pod) => evictionNote(pod, name)),
      ...waiting
        .filter((one) => writes.includes(one))
        .flatMap(({ object }) => waitingNote(object as Stored<'Pod'>)),
    ],
    also: {
      compare: [
        ...released.compare,
        ...(reliesOnLease ? noLease(name) : []),
        ...(burst.length > 0 ? [unchangedNode(name, records)] : []),
      ],
      success: released.success,
    },
    requeueAfterMs: hasMore ? 0 : isLeased ? LEASE_POLL_INTERVAL_MS : undefined,
  };
}

/**
 * A comparison that the Node is unchanged, so that no pod is deleted based on an outdated view of a node that has
 * returned.
 */
function unchangedNode(name: string, records: StoreView): Compare {
  const key = storeKey({ kind: 'Node', namespace: '', name });
  return unchangedKey(records, key);
}

const changed = (pod: Stored<'Pod'>, next: ObjectWrite['object']): readonly ObjectWrite[] =>
  pod === next || sameJson(pod, next) ? [] : [{ type: 'update', kind: 'Pod', object: next }];

const uidOf = (pod: Stored<'Pod'>): string => pod.metadata.uid;

/** Whether nothing can be due for the pod until its Node changes. Reconciling would read all pods of that node. */
const isUndisturbed = (pod: Pod, node: Node | undefined): boolean =>
  !isUnattended(pod, node) &&
  !isSuperseded(pod) &&
  noLongerAwaiting(pod) === pod &&
  node?.spec?.taints?.some(({ effect }) => effect === 'NoExecute') !== true;

function keysOf(
  { kind, key, object, previous }: ObjectChange,
  view: ObjectView,
): readonly string[] {
  if (kind === 'Node') return [key.name];
  const now = object as Stored<'Pod'> | undefined;
  const before = previous as Stored<'Pod'> | undefined;
  const node = now?.spec?.nodeName;
  if (node === undefined || now === undefined) return [];
  const isRelevant =
    before?.spec?.nodeName !== node ||
    isPodTerminating(before) !== isPodTerminating(now) ||
    isHeldByFinalizer(before) !== isHeldByFinalizer(now) ||
    (isSuperseded(now) && isPodReady(now));
  return isRelevant && !isUndisturbed(now, view.get('Node', '', node)) ? [node] : [];
}

/** `store` has the allocation records, the leases and the policy. */
export const evictionController = (store: Pick<Store, 'view' | 'watch'>): Controller => ({
  name: 'eviction',
  // On Nodes, this controller writes only a taint's `timeAdded`.
  writes: { Pod: ['update-status', 'delete'], Node: ['update'] },
  kinds: ['Node', 'Pod'],
  keysOf,
  watchRecords: (view, concerned) => {
    const all = (): void => concerned(view.nodesWithPods());
    return evictionPolicyRecord.watch(store, all);
  },
  allKeys: (view) => view.nodesWithPods(),
  reconcile: (view, key, moment) => reconcileEviction(view, store.view, key, moment),
});
