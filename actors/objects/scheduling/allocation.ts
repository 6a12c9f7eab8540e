// The allocation record of a node: the resources that its pods have been promised. Only bind, mirror and release write it.

import type { PodStatus } from 'kubernetes-types/core/v1.d.ts';
import { z } from 'zod';
import {
  atRevision,
  defineRecords,
  type Compare,
  type KeyValue,
  type Operation,
} from '../../../consensus/index.ts';
import { failed, isObject, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import { withCondition } from '../../kinds/meta/conditions.ts';
import { isMirror } from '../../kinds/pod/mirror-pod.ts';
import { nodeAllocatable } from '../../kinds/core/node-status.ts';
import { finalizersOf, isEnding, isHeldByFinalizer } from '../finalizers.ts';
import { objectKey, storeKey } from '../store/object-keys.ts';
import type { ObjectWrite } from '../objects.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { isAnyTaken, PORTS_TAKEN } from '../../kinds/pod/host-ports.ts';
import { podRequests, type PodAllocation } from '../../kinds/pod/pod-requests.ts';
import { qualifiedName } from '../../kinds/meta/meta.ts';

/** The resources by pod uid. Bind and release compare the store revision of the record. */
export type NodeAllocation = Readonly<Record<string, PodAllocation>>;

export const ALLOCATIONS_PREFIX = '/skein/allocations/';

export const allocationKey = (node: string): string => `${ALLOCATIONS_PREFIX}${node}`;

/** The arguments of `Objects.write`: objects and the record, written at one revision or not at all. */
export interface ObjectTransaction {
  readonly writes: readonly ObjectWrite[];
  readonly also: { readonly compare: readonly Compare[]; readonly success: readonly Operation[] };
}

/** The pods' fields are not checked: the record changes with every pod that is bound or released. */
export const allocationRecords = defineRecords<NodeAllocation>(
  ALLOCATIONS_PREFIX,
  z.record(z.string(), z.custom<PodAllocation>(isObject)),
);

/** Empty for a node without a record. Throws `corrupt` for an invalid value. */
export const readAllocation = (record: KeyValue | undefined): NodeAllocation =>
  record === undefined ? {} : allocationRecords.decode(record);

/** The sum of all pods in a record. */
export const allocated = (allocation: NodeAllocation): Allocated =>
  total(Object.values(allocation));

export interface Allocated extends PodAllocation {
  readonly storageBytes: number;
  readonly others: Readonly<Record<string, number>>;
  readonly pods: number;
}

function total(held: readonly PodAllocation[]): Allocated {
  return {
    cpuMillis: held.reduce((sum, { cpuMillis }) => sum + cpuMillis, 0),
    memoryBytes: held.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0),
    storageBytes: held.reduce((sum, { storageBytes = 0 }) => sum + storageBytes, 0),
    others: totalOfOthers(held),
    hostPorts: held.flatMap(({ hostPorts }) => hostPorts),
    pods: held.length,
  };
}

function totalOfOthers(held: readonly PodAllocation[]): Readonly<Record<string, number>> {
  const sums: Record<string, number> = {};
  for (const { others } of held) {
    for (const name in others) sums[name] = (sums[name] ?? 0) + others[name]!;
  }
  return sums;
}

/** Why a pod does not fit: the kubelet's reason code, and its message. */
export interface FitFailure {
  readonly reason: string;
  readonly message: string;
}

export const PORT_SHORTAGE: FitFailure = { reason: 'NodePorts', message: PORTS_TAKEN };
const shortageOf = (resource: string): FitFailure => ({
  reason: `OutOf${resource}`,
  message: `Insufficient ${resource}`,
});

/** The reasons why these pods do not fit on the node beside the pods in its allocation record; empty if they fit. */
export function insufficientResources(
  node: Stored<'Node'>,
  allocation: NodeAllocation,
  wanted: readonly PodAllocation[],
): readonly FitFailure[] {
  const allocatable = nodeAllocatable(node);
  const all = total([...Object.values(allocation), ...wanted]);
  const reasons: FitFailure[] = [];
  if (all.pods > allocatable.pods) reasons.push({ reason: 'OutOfpods', message: 'Too many pods' });
  if (all.cpuMillis > allocatable.cpuMillis && wanted.some(({ cpuMillis }) => cpuMillis > 0)) {
    reasons.push(shortageOf('cpu'));
  }
  if (
    all.memoryBytes > allocatable.memoryBytes &&
    wanted.some(({ memoryBytes }) => memoryBytes > 0)
  ) {
    reasons.push(shortageOf('memory'));
  }
  if (all.storageBytes > allocatable.storageBytes && wanted.some((pod) => pod.storageBytes)) {
    reasons.push(shortageOf('ephemeral-storage'));
  }
  for (const name of new Set(wanted.flatMap(({ others = {} }) => Object.keys(others)))) {
    if (all.others[name]! > (allocatable.others[name] ?? 0)) reasons.push(shortageOf(name));
  }
  if (lacksPorts(Object.values(allocation), wanted)) reasons.push(PORT_SHORTAGE);
  return reasons;
}

function lacksPorts(held: readonly PodAllocation[], wanted: readonly PodAllocation[]): boolean {
  const taken = held.flatMap(({ hostPorts }) => hostPorts);
  return wanted.some(({ hostPorts }) => {
    const isTaken = isAnyTaken(hostPorts, taken);
    taken.push(...hostPorts);
    return isTaken;
  });
}

export interface Bind {
  readonly pods: readonly Stored<'Pod'>[];
  readonly node: Stored<'Node'>;
  /** The record of the node as it was read; undefined when there is none. */
  readonly record: KeyValue | undefined;
  /** The time in RFC 3339. */
  readonly now: string;
}

/**
 * Binds pods to the node: each gets nodeName and PodScheduled, and all are added to the record. The transaction fails
 * if the pods, the record or the node have changed meanwhile. Errors: conflict (a pod is already bound or being
 * deleted), overloaded (not enough resources, with the reasons).
 */
export function bindTransaction({ pods, node, record, now }: Bind): Result<ObjectTransaction> {
  const name = node.metadata.name;
  const taken = pods.find(
    ({ spec, metadata }) =>
      (spec?.nodeName ?? '') !== '' || metadata.deletionTimestamp !== undefined,
  );
  if (taken !== undefined) {
    const message = `Pod ${qualifiedName(taken)} is already bound or is terminating`;
    return failed(new SkeinError('conflict', message));
  }
  const gated = pods.find(({ spec }) => (spec?.schedulingGates ?? []).length > 0);
  if (gated !== undefined) {
    const message = `Pod ${qualifiedName(gated)} has scheduling gates: remove them first`;
    return failed(new SkeinError('conflict', message));
  }
  const allocation = readAllocation(record);
  const wanted = pods.map((pod) => [pod.metadata.uid, podRequests(pod)] as const);
  const reasons = insufficientResources(
    node,
    allocation,
    wanted.map(([, held]) => held),
  );
  if (reasons.length > 0) {
    const message = `node ${name} lacks the capacity: ${reasons.map(({ message: text }) => text).join(', ')}`;
    return failed(new SkeinError('overloaded', message, { node: name }));
  }
  const nodeExists: Compare = {
    target: 'create',
    key: storeKey(objectKey('Node', node)),
    is: '>',
    to: 0,
  };
  return ok({
    writes: pods.map((pod) => ({ type: 'update', kind: 'Pod', object: bound(pod, name, now) })),
    also: {
      compare: [nodeExists, unchangedRecord(name, record)],
      success: [putRecord(name, { ...allocation, ...Object.fromEntries(wanted) })],
    },
  });
}

function bound(pod: Stored<'Pod'>, nodeName: string, now: string): Stored<'Pod'> {
  const scheduled = { type: 'PodScheduled', status: 'True' };
  const conditions = [...withCondition(pod.status?.conditions, scheduled, now)];
  const { nominatedNodeName: _reached, ...status } = pod.status ?? {};
  return {
    ...pod,
    spec: { containers: [], ...pod.spec, nodeName },
    status: { ...status, conditions },
  };
}

/** Adds a mirror pod, which its node already runs, and its resources to the record, whether they fit or not. */
export function mirrorTransaction(
  pod: Stored<'Pod'>,
  record: KeyValue | undefined,
): ObjectTransaction {
  const node = pod.spec?.nodeName ?? '';
  const held = { ...readAllocation(record), [pod.metadata.uid]: podRequests(pod) };
  return {
    writes: [{ type: 'create', kind: 'Pod', object: pod }],
    also: { compare: [unchangedRecord(node, record)], success: [putRecord(node, held)] },
  };
}

/** Updates a running pod's entry in the allocation record to the resources that its spec now requests. */
export function resizeTransaction(
  pod: Stored<'Pod'>,
  status: PodStatus,
  record: KeyValue | undefined,
): ObjectTransaction {
  const node = pod.spec?.nodeName ?? '';
  const held = { ...readAllocation(record), [pod.metadata.uid]: podRequests(pod) };
  return {
    writes: [{ type: 'update', kind: 'Pod', object: { ...pod, status } }],
    also: { compare: [unchangedRecord(node, record)], success: [putRecord(node, held)] },
  };
}

export interface Release {
  readonly pod: Stored<'Pod'>;
  /** The record of the pod's node as it was read; undefined when there is none. */
  readonly record: KeyValue | undefined;
  /** The final status, Succeeded or Failed, when the pod is kept; absent when it is deleted. */
  readonly status?: PodStatus;
}

/**
 * Releases a pod's resources: it is removed from the record, and either deleted or kept with its final status. A
 * deleted pod that finalizers keep stays with a final status, and may need no further write.
 */
export function releaseTransaction({ pod, record, status }: Release): ObjectTransaction {
  const write: ObjectWrite =
    status === undefined ? endOf(pod) : { type: 'update', kind: 'Pod', object: { ...pod, status } };
  const node = pod.spec?.nodeName ?? '';
  const uid = pod.metadata.uid;
  if (!hasAllocation(record, uid)) {
    const isDone = status === undefined && write.type === 'update' && isHeldByFinalizer(pod);
    return { writes: isDone ? [] : [write], also: { compare: [], success: [] } };
  }
  const { [uid]: _released, ...rest } = readAllocation(record);
  const isLast = Object.keys(rest).length === 0;
  const operation: Operation = isLast
    ? { type: 'delete', key: allocationKey(node) }
    : putRecord(node, rest);
  return {
    writes: [write],
    also: { compare: [unchangedRecord(node, record)], success: [operation] },
  };
}

/** Only the node itself maintains the mirror pods of its static pods. */
function endOf(pod: Stored<'Pod'>): ObjectWrite {
  const isRetained = isEnding(pod) && finalizersOf(pod).length > 0 && !isMirror(pod);
  if (!isRetained) return { type: 'delete', kind: 'Pod', object: pod };
  const metadata = { ...pod.metadata, deletionGracePeriodSeconds: 0 };
  return { type: 'update', kind: 'Pod', object: { ...pod, metadata } };
}

/** Whether the record contains resources for the pod. */
export const hasAllocation = (record: KeyValue | undefined, uid: string): boolean =>
  Object.hasOwn(readAllocation(record), uid);

/** A comparison that holds as long as no pod is bound to the node or released from it. */
export const unchangedRecord = (node: string, record: KeyValue | undefined): Compare =>
  atRevision(allocationKey(node), record?.modRevision);

const putRecord = (node: string, allocation: NodeAllocation): Operation => ({
  type: 'put',
  key: allocationKey(node),
  value: JSON.stringify(allocation),
});
