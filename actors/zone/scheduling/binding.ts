// Turns the scheduler's decisions into writes: bindings in transactions by node, refusals as pod conditions.

import { atRevision, type Compare, type Transaction } from '../../../consensus/index.ts';
import { assert } from '../../../runtime/index.ts';
import type { Note } from '../duties/controller.ts';
import { BURST_BYTES, PLAN_LIMIT, sizeOf } from '../duties/plan-size.ts';
import { bindTransaction, unchangedRecord } from '../../objects/scheduling/allocation.ts';
import { findCondition, withCondition, type Condition } from '../../kinds/meta/conditions.ts';
import { timestamp } from '../../kinds/meta/meta.ts';
import type { ObjectWrite } from '../../objects/objects.ts';
import { objectKey, storeKey } from '../../objects/store/object-keys.ts';
import type { ClusterView, NodeView } from './cluster-view.ts';
import type { PendingPod } from './demand.ts';
import { deviceCompares, deviceWrites } from './devices/device-choice.ts';
import { VICTIMS_LIMIT, type Nomination } from './preemption.ts';
import { explain } from './reasons.ts';
import type { Decision } from './schedule.ts';
import { disrupted } from '../../kinds/pod/disruption.ts';
import { podDeletion } from '../../objects/containers/pod-deletion.ts';
import { choiceCompares, choiceWrites } from './volume-choice.ts';
import type { Stored } from '../../kinds/kinds.ts';

type Placed = Extract<Decision, { type: 'placed' }>;
type Unplaced = Extract<Decision, { type: 'unplaced' }>;

/** Writes that succeed or fail together, at one revision. */
export interface Parcel {
  readonly pods: readonly PendingPod[];
  readonly writes: readonly ObjectWrite[];
  readonly also: Pick<Transaction, 'compare' | 'success'>;
  readonly notes: readonly Note[];
  /** Events to record once these writes have succeeded, because they did not fit in the same transaction. */
  readonly laterNotes?: readonly Note[];
}

const GANG_REASON = 'All pods of its Job must start together. ';

function withRefusal(
  pod: Stored<'Pod'>,
  why: Pick<Condition, 'reason' | 'message'>,
  nominated: string,
  nowMs: number,
): Stored<'Pod'> {
  const { generation } = pod.metadata;
  const observed = generation === undefined ? {} : { observedGeneration: generation };
  const next = { type: 'PodScheduled', status: 'False', ...why, ...observed };
  const conditions = withCondition(pod.status?.conditions, next, timestamp(nowMs));
  const { nominatedNodeName: _before, ...status } = pod.status ?? {};
  return {
    ...pod,
    status: {
      ...status,
      conditions: [...conditions],
      ...(nominated !== '' && { nominatedNodeName: nominated }),
    },
  };
}

function boundNote({ pending, node }: Placed): Note {
  const { namespace, name } = pending.pod.metadata;
  const message = `Successfully assigned ${namespace}/${name} to ${node}`;
  return { kind: 'Pod', about: pending.pod, type: 'Normal', reason: 'Scheduled', message };
}

const isAwaiting = ({ volumes }: Placed): boolean => volumes.some((one) => one.isAwaited === true);

/**
 * Adds pods to one node's allocation record, if the record is unchanged since the decision. For a pod that waits for a
 * CSI driver, only the volume choice is written; the pod is scheduled again once its volume exists.
 */
function bindNode(
  { storage }: ClusterView,
  { node, use }: NodeView,
  placed: readonly Placed[],
  nowMs: number,
): Parcel {
  const ready = placed.filter((one) => !isAwaiting(one));
  const pods = ready.map(({ pending }) => pending);
  const transaction = bindTransaction({
    pods: pods.map(({ pod }) => storage.withWriterMark(pod)),
    node,
    record: use.record,
    now: timestamp(nowMs),
  });
  assert(transaction.ok, 'a placement does not fit in the view from which it was computed');
  const chosen = placed.flatMap(({ volumes }) => volumes);
  const given = ready.flatMap(({ devices }) => devices);
  const writes = [
    ...transaction.value.writes,
    ...chosen.flatMap((choice) => choiceWrites(choice, nowMs)),
    ...deviceWrites(given),
  ];
  const { compare, success } =
    pods.length === 0 ? { compare: [], success: [] } : transaction.value.also;
  const compares = [...compare, ...chosen.flatMap(choiceCompares), ...deviceCompares(given)];
  const also = { compare: compares, success };
  return { pods, writes, also, notes: ready.map(boundNote) };
}

const join = (a: Parcel, b: Parcel): Parcel => ({
  pods: [...a.pods, ...b.pods],
  writes: [...a.writes, ...b.writes],
  also: {
    compare: [...a.also.compare, ...b.also.compare],
    success: [...a.also.success, ...b.also.success],
  },
  notes: [...a.notes, ...b.notes],
});

/** One transaction binds pods of all namespaces, so one namespace's large pods must not make it too large. */
const fits = ({ pods, writes, notes, also }: Parcel, bytes = BURST_BYTES): boolean =>
  writes.length + notes.length + also.compare.length <= PLAN_LIMIT &&
  pods.reduce((sum, { pod }) => sum + sizeOf(pod), 0) <= bytes;

/** Merges adjacent groups of writes as long as they fit into one transaction with at most `limit` pods. */
function joined(parcels: readonly Parcel[], limit: number): readonly Parcel[] {
  const result: Parcel[] = [];
  for (const parcel of parcels) {
    const last = result.at(-1);
    const both = last && join(last, parcel);
    if (both !== undefined && both.pods.length <= limit && fits(both))
      result[result.length - 1] = both;
    else result.push(parcel);
  }
  return result;
}

/** Binds only the first pods, if all of them are too many for one transaction. */
function bindSome(
  view: ClusterView,
  node: NodeView,
  placed: readonly Placed[],
  nowMs: number,
): Parcel {
  const parcel = bindNode(view, node, placed, nowMs);
  if (placed.length === 1 || fits(parcel)) return parcel;
  return bindSome(view, node, placed.slice(0, placed.length >> 1), nowMs);
}

/**
 * Groups bindings into transactions of about `limit` pods. Each node is in only one, because its record can be
 * compared only once. If a node gets very many pods, some are left for the next round. With a limit of 1 each node has
 * its own transaction, so that a conflict affects only the pods of one node.
 */
export function bindings(
  view: ClusterView,
  decisions: readonly Decision[],
  limit: number,
  nowMs: number,
): readonly Parcel[] {
  const byNode = placedByNode(decisions);
  const parcels = view.nodes.flatMap((node) => {
    const placed = byNode.get(node.traits.name);
    return placed === undefined ? [] : [bindSome(view, node, placed, nowMs)];
  });
  return joined(parcels, limit);
}

function placedByNode(decisions: readonly Decision[]): ReadonlyMap<string, readonly Placed[]> {
  const placed = decisions.filter((decision) => decision.type === 'placed');
  return Map.groupBy(placed, ({ node }) => node);
}

/**
 * Binds all of these pods in one transaction. If they do not fit, several transactions are used; if some of those fail,
 * the remaining pods are bound one by one.
 */
export function bindingsTogether(
  view: ClusterView,
  decisions: readonly Decision[],
  limit: number,
  nowMs: number,
): readonly Parcel[] {
  const byNode = placedByNode(decisions);
  const parcels = view.nodes.flatMap((node) => {
    const placed = byNode.get(node.traits.name);
    return placed === undefined ? [] : [bindNode(view, node, placed, nowMs)];
  });
  if (parcels.length === 0) return [];
  const { notes, ...whole } = parcels.reduce(join);
  const binding: Parcel = { ...whole, notes: [], laterNotes: notes };
  return fits(binding, 2 * BURST_BYTES) ? [binding] : bindings(view, decisions, limit, nowMs);
}

/**
 * The maximum number of unready nodes that a preemption requires to be unchanged: a node that has just returned may
 * have capacity.
 */
const UNREADY_NODES_LIMIT = 16;

const unchangedNode = ({ node }: NodeView): Compare =>
  atRevision(storeKey(objectKey('Node', node)), Number(node.metadata.resourceVersion));

const hasVictims = ({ rescue }: Unplaced): boolean => (rescue?.victims ?? []).length > 0;

/**
 * Writes to the pod's status why it is pending, and its nominated node. Undefined if the status already has both, so
 * that pending pods cause no writes.
 */
function refusal(decision: Unplaced, nowMs: number): Parcel | undefined {
  const { pending, reasons, rescue, isGang } = decision;
  const { pod } = pending;
  const message = `${isGang === true ? GANG_REASON : ''}${explain(reasons)}`;
  const nominated = rescue?.nodeState.node.traits.name ?? '';
  const known = pod.status?.conditions?.find(({ type }) => type === 'PodScheduled');
  const isKnown = known?.status === 'False' && known.message === message;
  const hasChanged = !isKnown || (pod.status?.nominatedNodeName ?? '') !== nominated;
  if (!hasChanged && !hasVictims(decision)) return undefined;
  const object = withRefusal(pod, { reason: 'Unschedulable', message }, nominated, nowMs);
  return {
    pods: [pending],
    writes: [{ type: 'update', kind: 'Pod', object }],
    also: { compare: [], success: [] },
    notes: [{ kind: 'Pod', about: pod, type: 'Warning', reason: 'FailedScheduling', message }],
  };
}

/** Groups refusals into transactions of about `limit` pods; `preemptions` writes those of pods that preempt others. */
export function refusals(
  decisions: readonly Decision[],
  limit: number,
  nowMs: number,
): readonly Parcel[] {
  const parcels = decisions.flatMap((decision) =>
    decision.type === 'placed' || hasVictims(decision) ? [] : (refusal(decision, nowMs) ?? []),
  );
  return joined(parcels, limit);
}

/** Writes to the pod's status that the scheduler cannot process it, unless the status already reports that. */
export function schedulerError(pod: Stored<'Pod'>, why: string, nowMs: number): readonly Parcel[] {
  const message = `the scheduler cannot process this pod: ${why}`;
  if (findCondition(pod.status?.conditions, 'PodScheduled')?.message === message) return [];
  const object = withRefusal(pod, { reason: 'SchedulerError', message }, '', nowMs);
  const also = { compare: [], success: [] };
  const note = {
    kind: 'Pod',
    about: pod,
    type: 'Warning',
    reason: 'FailedScheduling',
    message,
  } as const;
  return [{ pods: [], writes: [{ type: 'update', kind: 'Pod', object }], also, notes: [note] }];
}

/**
 * Deletes the victims and sets the preemptor's nominated node, if the preemptor and the node's record are unchanged
 * since the decision. So no pod is preempted for a pod that is gone or already bound.
 */
export function preemptions(
  { nodes }: Pick<ClusterView, 'nodes'>,
  decisions: readonly Decision[],
  nowMs: number,
): readonly Parcel[] {
  if (!decisions.some((one) => one.type === 'unplaced' && hasVictims(one))) return [];
  const stillAway = nodes
    .filter(({ traits }) => !traits.isReady)
    .slice(0, UNREADY_NODES_LIMIT)
    .map(unchangedNode);
  return decisions.flatMap((decision): readonly Parcel[] => {
    if (decision.type === 'placed' || !hasVictims(decision)) return [];
    const { pending } = decision;
    const { nodeState, victims: all } = decision.rescue!;
    const { traits, use } = nodeState.node;
    const { uid, namespace, name } = pending.pod.metadata;
    const text = 'default-scheduler: preempting to accommodate a higher priority pod';
    const compare = [unchangedRecord(traits.name, use.record), ...stillAway];
    const parcelOf = (victims: Nomination['victims']): Parcel => ({
      pods: [],
      writes: victims.map((pod) =>
        podDeletion(disrupted(pod, 'PreemptionByScheduler', text, nowMs), nowMs),
      ),
      notes: victims.map((about) => ({
        kind: 'Pod',
        about,
        type: 'Normal',
        reason: 'Preempted',
        message: `Preempted by pod ${uid} (${namespace}/${name}) on node ${traits.name}`,
      })),
      also: { compare, success: [] },
    });
    const parts = Math.ceil(all.length / VICTIMS_LIMIT);
    const [first, ...more] = Array.from({ length: parts }, (_, at) =>
      parcelOf(all.slice(at * VICTIMS_LIMIT, (at + 1) * VICTIMS_LIMIT)),
    );
    return [join(refusal(decision, nowMs)!, first!), ...more];
  });
}
