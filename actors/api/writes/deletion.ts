// Decides what a delete does: removes the object at once, or marks it until its finalizers are gone.
//
//   present --delete--> marked (deletionTimestamp) --last finalizer gone, grace over--> gone
//      \__________________ no finalizer, no grace __________________________________/

import type { Namespace, Pod } from 'kubernetes-types/core/v1.d.ts';
import type { KindId, KubernetesObject } from '../../kinds/kinds.ts';
import { qualifiedName, timestamp } from '../../kinds/meta/meta.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import { isSingleWriter } from '../../kinds/pod/single-writer.ts';

export type PropagationPolicy = 'Background' | 'Foreground' | 'Orphan';

export interface DeleteOptions {
  /** The pod's grace period in seconds; undefined to use the value in its spec. */
  readonly gracePeriodSeconds?: number;
  readonly propagationPolicy?: PropagationPolicy;
  readonly uid?: string;
  readonly resourceVersion?: string;
  readonly dryRun: boolean;
}

/**
 * Kubernetes' finalizers for the garbage collector: it deletes dependents first, or removes their reference to the
 * owner.
 */
const FOREGROUND = 'foregroundDeletion';
const ORPHAN = 'orphan';

/** The default grace period in seconds. */
const USUAL_GRACE_SECONDS = 30;

/** For historical reasons, these kinds leave their dependents behind by default. */
const ORPHANS_BY_DEFAULT: ReadonlySet<KindId> = new Set(['Job', 'ReplicationController']);

const finalizersOf = (object: KubernetesObject): readonly string[] =>
  object.metadata?.finalizers ?? [];

const namespaceFinalizers = (kind: KindId, object: KubernetesObject): readonly string[] =>
  kind === 'Namespace' ? ((object as Namespace).spec?.finalizers ?? []) : [];

/** Whether a marked object has no finalizers left and can be deleted. */
export const isFinished = (kind: KindId, object: KubernetesObject): boolean =>
  object.metadata?.deletionTimestamp !== undefined &&
  finalizersOf(object).length === 0 &&
  namespaceFinalizers(kind, object).length === 0 &&
  (object.metadata.deletionGracePeriodSeconds ?? 0) === 0;

/** Only pods that may be running get a grace period. */
function graceSeconds(kind: KindId, object: KubernetesObject, options: DeleteOptions): number {
  if (kind !== 'Pod') return 0;
  const { spec, status } = object as Pod;
  const isRunning =
    (spec?.nodeName ?? '') !== '' && !['Succeeded', 'Failed'].includes(status?.phase ?? '');
  if (!isRunning) return 0;
  const usual = spec?.terminationGracePeriodSeconds ?? USUAL_GRACE_SECONDS;
  // A grace period of zero means not to wait for the node. A single-writer pod gets zero only on explicit request.
  const least = isSingleWriter(object as Pod) ? 1 : 0;
  return options.gracePeriodSeconds ?? Math.max(least, usual);
}

/** A warning for a forced deletion of this pod; undefined when there is no risk. */
export function warningOfHaste(before: Readonly<Pod>): string | undefined {
  const node = before.spec?.nodeName ?? '';
  if (!isSingleWriter(before) || node === '' || isPodTerminal(before)) return undefined;
  return (
    `pod ${qualifiedName(before)} is a single writer and was deleted without waiting for it to terminate: ` +
    `if it still runs on node ${node}, its replacement runs at the same time`
  );
}

function finalizersAfter(
  kind: KindId,
  object: KubernetesObject,
  asked: PropagationPolicy | undefined,
): string[] {
  const finalizers = finalizersOf(object);
  const isSpecified = finalizers.includes(FOREGROUND) || finalizers.includes(ORPHAN);
  const policy = asked ?? (ORPHANS_BY_DEFAULT.has(kind) && !isSpecified ? 'Orphan' : undefined);
  if (policy === undefined) return [...finalizers];
  const others = finalizers.filter((name) => name !== FOREGROUND && name !== ORPHAN);
  if (policy === 'Foreground') return [...others, FOREGROUND];
  return policy === 'Orphan' ? [...others, ORPHAN] : others;
}

/**
 * Marks an object as being deleted; `isFinished` says whether it can be deleted at once. A second delete can only
 * shorten the grace period.
 */
export function markDeleted(
  kind: KindId,
  object: KubernetesObject,
  options: DeleteOptions,
  nowMs: number,
): KubernetesObject {
  const { metadata } = object;
  const grace = graceSeconds(kind, object, options);
  const earlier = metadata?.deletionGracePeriodSeconds;
  const isMarked = metadata?.deletionTimestamp !== undefined;
  const seconds = isMarked ? Math.min(grace, earlier ?? 0) : grace;
  const keepsTime = isMarked && seconds === (earlier ?? 0);
  const { generation = 0 } = metadata ?? {};
  const finalizers = finalizersAfter(kind, object, options.propagationPolicy);
  const marked: KubernetesObject = {
    ...object,
    metadata: {
      ...metadata,
      deletionTimestamp: keepsTime
        ? metadata.deletionTimestamp
        : timestamp(nowMs + seconds * 1_000),
      deletionGracePeriodSeconds: seconds,
      // The generation rises, so that controllers notice the deletion.
      ...(isMarked || generation === 0 ? {} : { generation: generation + 1 }),
      ...(finalizers.length > 0 || metadata?.finalizers !== undefined ? { finalizers } : {}),
    },
  };
  if (kind !== 'Namespace') return marked;
  return {
    ...marked,
    status: { ...(object as Namespace).status, phase: 'Terminating' },
  } as KubernetesObject;
}
