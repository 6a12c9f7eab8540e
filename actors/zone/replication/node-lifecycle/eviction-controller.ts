// Evicts pods that may not stay on their node: force-deletes them on lost nodes, asks them to end on others.

import type { Pod, Taint } from 'kubernetes-types/core/v1.d.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import type { Controller, Moment, Note, Plan } from '../../duties/controller.ts';
import { NO_PLAN } from '../../duties/controller.ts';
import { PLAN_LIMIT } from '../../duties/plan-size.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { allocationKey, hasRoom } from '../../../objects/allocation.ts';
import { isOnlyKept } from '../../../objects/finalizers.ts';
import type { ObjectChange, ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { findCondition, withCondition } from '../../../kinds/meta/conditions.ts';
import { disrupted } from '../../../kinds/pod/disruption.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import { AWAITING_FENCE, FENCE_UNKNOWN, isSingleWriter } from '../../../kinds/pod/single-writer.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { OUT_OF_SERVICE } from '../../../objects/storage/volume-holders.ts';
import { podDeletion } from '../../../objects/pod-deletion.ts';
import { releasePods } from '../../../objects/pod-release.ts';
import { awaitingFence, fenceCertainty, noLease, noLongerAwaiting } from './fence-certainty.ts';
import { isLost } from './node-judgement.ts';
import { datedNode, evictionDueMs } from './tolerance.ts';

/**
 * The most pods that are evicted together; the rest follows at once. A transaction must also have space for changes to
 * as many other pods, and for an Event about each.
 */
const BURST_LIMIT = PLAN_LIMIT / 4;
/** The end of a lease does not change any object, so it is checked this often while something waits for it. */
const LEASE_LOOK_MS = 200;

/** A pod that stays on a lost node for now: marked as not ready, for endpoints and rollouts. */
function unready(pod: Pod, nowMs: number): Pod {
  const ready = pod.status?.conditions?.find(({ type }) => type === 'Ready');
  if (ready?.status !== 'True') return pod;
  const next = { ...ready, status: 'False', reason: 'NodeNotReady' };
  const conditions = withCondition(pod.status?.conditions, next, timestamp(nowMs));
  return { ...pod, status: { ...pod.status, conditions: [...conditions] } };
}

interface Standing {
  /** Whether the peer is lost or the node was deleted, so that nobody there would end the pods. */
  readonly isUnmanned: boolean;
  readonly taints: readonly Taint[];
}

function standingOf(view: ObjectView, name: string): Standing {
  const node = view.get('Node', '', name);
  if (node !== undefined) return { isUnmanned: isLost(node), taints: node.spec?.taints ?? [] };
  // No pod can tolerate a node that no longer exists.
  return { isUnmanned: true, taints: [{ key: 'node.kubernetes.io/gone', effect: 'NoExecute' }] };
}

const isDeleting = (pod: Pod): boolean => pod.metadata?.deletionTimestamp !== undefined;

function dueMs(pod: Pod, node: Standing, exists: boolean, nowMs: number): number {
  if (!exists) return -Infinity;
  // The deletion was requested, but nobody on that node will complete it.
  if (node.isUnmanned && isDeleting(pod)) return -Infinity;
  return isDeleting(pod) ? Infinity : evictionDueMs(pod, node.taints, nowMs);
}

const evicted = (pod: Pod, nowMs: number): Pod =>
  disrupted(pod, 'DeletionByTaintManager', 'Taint manager: deleting due to NoExecute taint', nowMs);

function evictionNote(pod: Pod, node: string): Note {
  const message = `Marking for deletion Pod ${pod.metadata?.namespace}/${pod.metadata?.name}: it may not stay on node ${node}`;
  return { kind: 'Pod', about: pod, type: 'Normal', reason: 'TaintManagerEviction', message };
}

/** Reported once, because only a person can end this wait. */
function waitingNote(pod: Pod): readonly Note[] {
  const condition = findCondition(pod.status?.conditions, AWAITING_FENCE);
  if (condition?.reason !== FENCE_UNKNOWN) return [];
  const { reason, message = '' } = condition;
  return [{ kind: 'Pod', about: pod, type: 'Warning', reason, message }];
}

/** Reconciles the pods of one node. */
export function reconcileEviction(
  view: ObjectView,
  records: StoreView,
  node: string,
  moment: Moment,
): Plan {
  const pods = view.podsOnNode(node);
  if (pods.length === 0) return NO_PLAN;
  const standing = standingOf(view, node);
  const exists = view.get('Node', '', node) !== undefined;
  const record = records.get(allocationKey(node));
  const dues = pods
    .filter((pod) => !isPodTerminal(pod) || standing.isUnmanned)
    // If only a finalizer keeps a pod, the node has nothing left to do but release its resources.
    .filter((pod) => !isOnlyKept(pod) || hasRoom(record, uidOf(pod)))
    .map((pod) => ({ pod, dueMs: dueMs(pod, standing, exists, moment.nowMs) }));
  const due = dues.filter(({ dueMs }) => dueMs <= moment.nowMs).map(({ pod }) => pod);
  const staying = dues.filter(({ dueMs }) => dueMs > moment.nowMs);
  const nextMs = Math.min(Infinity, ...staying.map(({ dueMs }) => dueMs)) - moment.nowMs;
  const requeueAfterMs = Number.isFinite(nextMs) ? nextMs : undefined;
  const others = staying.map(({ pod }) => pod);
  const isSaidOff = standing.taints.some(({ key }) => key === OUT_OF_SERVICE);
  const sorted = { node, exists, isSaidOff, due, staying: others, requeueAfterMs };
  return standing.isUnmanned
    ? replaceLost(sorted, records, moment.nowMs)
    : askToEnd(sorted, view, moment.nowMs);
}

interface Sorted {
  readonly node: string;
  /** Whether the Node object still exists. */
  readonly exists: boolean;
  /** Whether a person or a tool said that the machine is off. */
  readonly isSaidOff: boolean;
  readonly due: readonly Stored<'Pod'>[];
  readonly staying: readonly Stored<'Pod'>[];
  /** When the next of the remaining pods is due. */
  readonly requeueAfterMs: number | undefined;
}

/** The node's peer is alive, so it ends the pods and releases their resources. */
function askToEnd(
  { node, due, staying, requeueAfterMs }: Sorted,
  view: ObjectView,
  nowMs: number,
): Plan {
  const object = view.get('Node', '', node)!;
  const dated = due.length === 0 ? datedNode(object, staying, timestamp(nowMs)) : undefined;
  if (dated !== undefined) return { writes: [{ type: 'update', kind: 'Node', object: dated }] };
  const burst = due.slice(0, BURST_LIMIT);
  const back = staying.filter((pod) => noLongerAwaiting(pod) !== pod).slice(0, BURST_LIMIT);
  return {
    writes: [
      ...burst.map((pod) => podDeletion(evicted(pod, nowMs), nowMs)),
      ...back.map((pod) => update(noLongerAwaiting(pod))),
    ],
    notes: burst.map((pod) => evictionNote(pod, node)),
    requeueAfterMs: due.length > burst.length ? 0 : requeueAfterMs,
  };
}

/**
 * Nobody on the node can end these pods. Those that have surely ended, or may overlap with their successors, are
 * deleted at once.
 */
function replaceLost(
  { node, exists, isSaidOff, due, staying, requeueAfterMs }: Sorted,
  records: StoreView,
  nowMs: number,
): Plan {
  const judged = due.map((pod) => {
    return { pod, certainty: fenceCertainty(pod, node, records, isSaidOff) };
  });
  const gone = judged.filter(({ certainty }) => certainty === 'ended').map(({ pod }) => pod);
  const burst = gone.slice(0, BURST_LIMIT);
  const waiting = judged.flatMap(({ pod, certainty }) => {
    if (certainty === 'ended') return [];
    const next = unready(awaitingFence(pod, node, certainty, nowMs), nowMs);
    // Its Node was deleted, but the peer may still be alive and then ends the pods that are marked as deleted.
    return changed(pod, exists || isDeleting(pod) ? next : podDeletion(next, nowMs).object);
  });
  const silenced = [...waiting, ...staying.flatMap((pod) => changed(pod, unready(pod, nowMs)))];
  const released = releasePods(records, node, burst.map(uidOf));
  const isFenced = burst.some((pod) => isSingleWriter(pod) && !isPodTerminal(pod));
  const isLeased = judged.some(({ certainty }) => certainty === 'lease');
  const waits = [requeueAfterMs ?? Infinity, isLeased ? LEASE_LOOK_MS : Infinity];
  const nextMs = gone.length > burst.length ? 0 : Math.min(...waits);
  return {
    writes: [
      ...burst.map((pod): ObjectWrite => ({
        type: 'delete',
        kind: 'Pod',
        object: evicted(pod, nowMs),
      })),
      ...silenced.slice(0, BURST_LIMIT),
    ],
    notes: [
      ...burst.map((pod) => evictionNote(pod, node)),
      ...waiting.slice(0, BURST_LIMIT).flatMap(({ object }) => waitingNote(object as Pod)),
    ],
    also: {
      compare: [...released.compare, ...(isFenced ? [noLease(node)] : [])],
      success: released.success,
    },
    requeueAfterMs: Number.isFinite(nextMs) ? nextMs : undefined,
  };
}

const update = (object: Pod): ObjectWrite => ({ type: 'update', kind: 'Pod', object });

const changed = (pod: Pod, next: ObjectWrite['object']): readonly ObjectWrite[] =>
  sameJson(pod, next) ? [] : [update(next as Pod)];

const uidOf = (pod: Pod): string => pod.metadata?.uid ?? '';

function keysOf({ kind, key, object, previous }: ObjectChange): readonly string[] {
  if (kind === 'Node') return [key.name];
  const [now, before] = [object as Pod | undefined, previous as Pod | undefined];
  const node = now?.spec?.nodeName;
  if (node === undefined || now === undefined) return [];
  const isNews =
    before?.spec?.nodeName !== node ||
    isDeleting(before) !== isDeleting(now) ||
    isOnlyKept(before) !== isOnlyKept(now);
  return isNews ? [node] : [];
}

/** `records` is the store with the allocation records. */
export const evictionController = (records: StoreView): Controller => ({
  name: 'eviction',
  // Of Nodes it writes when a taint was added.
  writes: { Pod: ['update-status', 'delete'], Node: ['update'] },
  kinds: ['Node', 'Pod'],
  keysOf,
  allKeys: (view) => {
    const bound = view.list('Pod').map(({ spec }) => spec?.nodeName ?? '');
    const nodes = view.list('Node').map(({ metadata }) => metadata?.name ?? '');
    return [...new Set([...nodes, ...bound])].filter((name) => name !== '');
  },
  reconcile: (view, key, moment) => reconcileEviction(view, records, key, moment),
});
