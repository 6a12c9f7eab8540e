// The Job controller: runs pods until enough of them have succeeded, or too many have failed.
//
//   pods --> progress --> verdict --> pods to delete and to count --> pods to create --> status
//                                     (all of it in one transaction)

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { Controller, Moment, Plan } from '../../duties/controller.ts';
import { keysSelecting, NO_PLAN, workKeys } from '../../duties/controller.ts';
import { burstOf, burstSize } from '../../duties/plan-size.ts';
import { isEnding, withFinalizer, withoutFinalizer } from '../../../objects/finalizers.ts';
import type { ObjectChange, ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { isManagedHere } from '../../../kinds/batch/job.ts';
import type { KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { controllerOf, parseTimestamp } from '../../../kinds/meta/meta.ts';
import { controllerReference } from '../../../kinds/meta/owner-reference.ts';
import { isPodActive } from '../../../kinds/pod/pod-status.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { candidatesOf, claim } from '../ownership.ts';
import { createPods, RETRY_MS } from '../pod-creation.ts';
import { jobNotes } from './job-events.ts';
import { isTracked, TRACKING, withoutCounted } from './job-pods.ts';
import { changePods } from './job-pod-changes.ts';
import { progressOf } from './job-progress.ts';
import { endOf, jobStatus } from './job-status.ts';
import { nextStep, type JobStep } from './job-step.ts';
import { completionOf, deadlineAtMs, verdictOf } from './job-outcome.ts';
import { newJobPod } from './new-job-pod.ts';

/** The most pods that one transaction changes or creates; the rest follows with the next one. */
export const BURST_LIMIT = 100;

/** Deletes a finished Job, after its pods, when its ttlSecondsAfterFinished are over. */
function reconcileFinished(view: ObjectView, job: Stored<'Job'>, nowMs: number): Plan {
  const tracked = view.listOwnedBy('Pod', job.metadata.uid).filter(isTracked);
  if (tracked.length > 0 && isManagedHere(job)) return releasePods(tracked);
  const seconds = job.spec?.ttlSecondsAfterFinished;
  const endedMs = parseTimestamp(endOf(job)?.lastTransitionTime);
  if (seconds === undefined || endedMs === undefined || isEnding(job)) return NO_PLAN;
  const leftMs = endedMs + seconds * 1_000 - nowMs;
  if (leftMs > 0) return { writes: [], requeueAfterMs: leftMs };
  const finalizers = [...(job.metadata.finalizers ?? []), 'foregroundDeletion'];
  const object = { ...job, metadata: { ...job.metadata, finalizers } };
  return { writes: [{ type: 'delete', kind: 'Job', object }] };
}

/** Removes the finalizer of pods that no Job will count. */
const releasePods = (pods: readonly Stored<'Pod'>[]): Plan =>
  burstOf(pods.map((pod) => withoutFinalizer('Pod', pod, TRACKING)));

/**
 * Writes a pod's adoption or release. The Job tracks an adopted pod from then on, and stops tracking a released pod.
 */
function ownershipWrite(job: Stored<'Job'>, pod: Stored<'Pod'>): ObjectWrite {
  const isOwn = controllerOf(pod)?.uid === job.metadata.uid;
  if (isOwn === isTracked(pod)) return { type: 'update', kind: 'Pod', object: pod };
  return (isOwn ? withFinalizer : withoutFinalizer)('Pod', pod, TRACKING);
}

/** The next step of a Job that has not finished. */
function advance(
  view: ObjectView,
  job: Stored<'Job'>,
  pods: readonly Stored<'Pod'>[],
  moment: Moment,
): Plan {
  const { nowMs } = moment;
  const progress = progressOf(job, pods);
  const verdict = verdictOf(job, pods, progress, nowMs);
  const namespace = view.get('Namespace', '', job.metadata.namespace);
  const isOver = verdict !== undefined || isEnding(job) || isEnding(namespace ?? {});
  const limit = burstSize(job, BURST_LIMIT, moment);
  const step: JobStep = isOver
    ? { end: verdict === undefined ? [] : pods.filter(isPodActive), create: [] }
    : nextStep(job, pods, progress, limit, nowMs);
  const changes = changePods(job, pods, step.end, progress, verdict, limit, nowMs);
  const writesLeft = changes.hasMore ? 0 : limit - changes.writes.length;
  const wanted = step.create.slice(0, writesLeft).map((slot) => newJobPod(job, slot, moment));
  const created = createPods(view, wanted, moment);

  const after = { ...changes, pods: [...changes.pods, ...created.pods] };
  const active = after.pods.filter(isPodActive).length;
  const isWaiting = changes.hasMore || step.create.length > 0;
  const outcome = verdict ?? (isWaiting ? undefined : completionOf(job, progress, active));
  const status = jobStatus(job, after, progress, outcome, nowMs);
  const checkAtMs = Math.min(
    step.createAtMs ?? Infinity,
    outcome === undefined ? deadlineAtMs(job, nowMs) : Infinity,
    created.refusal === undefined ? Infinity : nowMs + RETRY_MS,
  );
  return {
    writes: [
      ...changes.writes,
      ...created.writes,
      ...(sameJson(status, job.status)
        ? []
        : [{ type: 'update', kind: 'Job', object: { ...job, status } } as const]),
    ],
    notes: jobNotes(
      job,
      status,
      { deleted: changes.deleted, created: created.pods },
      created.refusal,
    ),
    requeueAfterMs: Number.isFinite(checkAtMs) ? checkAtMs - nowMs : undefined,
  };
}

/** Reconciles one Job, or a pod that may have lost its Job. */
export function reconcileJob(view: ObjectView, key: string, moment: Moment): Plan {
  const [kind, namespace, name] = key.split('/') as ['Job' | 'Pod', string, string];
  if (kind === 'Pod') {
    const pod = view.get('Pod', namespace, name);
    return pod !== undefined && isTracked(pod) && jobOf(view, pod) === undefined
      ? releasePods([pod])
      : NO_PLAN;
  }
  const job = view.get('Job', namespace, name);
  if (job === undefined) return NO_PLAN;
  if (endOf(job) !== undefined) return reconcileFinished(view, job, moment.nowMs);
  if (!isManagedHere(job)) return NO_PLAN;
  const { owned, changed } = claim(
    job,
    controllerReference('Job', job),
    job.spec?.selector,
    withoutCounted(candidatesOf(view, 'Pod', job)),
  );
  // Ownership is written first. Otherwise, after a lost race, the Job would count another owner's pod.
  if (changed.length > 0) return burstOf(changed.map((pod) => ownershipWrite(job, pod)));
  return advance(view, job, owned, moment);
}

/**
 * The Job that the pod belongs to. Controllers of kinds that are not served here may use the same finalizer, so their
 * pods are left alone.
 */
function jobOf(view: ObjectView, pod: Pod): Stored<'Job'> | 'unknown' | undefined {
  const owner = controllerOf(pod);
  if (owner === undefined) return undefined;
  const kind = view.kinds().ofReference(owner.apiVersion, owner.kind);
  if (kind === undefined) return 'unknown';
  return kind === 'Job' ? view.getByUid('Job', owner.uid) : undefined;
}

const keyOf = (kind: 'Job' | 'Pod', { metadata }: KubernetesObject): string =>
  `${kind}/${metadata?.namespace ?? ''}/${metadata?.name ?? ''}`;

function keysOfPod({ key, object, previous }: ObjectChange, view: ObjectView): readonly string[] {
  const keys = [object as Stored<'Pod'> | undefined, previous as Stored<'Pod'> | undefined].flatMap(
    (pod) => {
      if (pod === undefined) return [];
      const job = jobOf(view, pod);
      if (job === 'unknown') return [];
      if (job !== undefined) return [keyOf('Job', job)];
      const own = isTracked(pod) ? [keyOf('Pod', pod)] : [];
      if (controllerOf(pod) !== undefined) return own;
      return [
        ...own,
        ...keysSelecting('Job', key.namespace, [pod], view).map((one) => `Job/${one}`),
      ];
    },
  );
  return [...new Set(keys)];
}

export const jobController: Controller = {
  name: 'job',
  writes: {
    Pod: ['create', 'update-metadata', 'delete'],
    Job: ['update-metadata', 'update-status', 'delete'],
    ResourceQuota: ['update-status'],
  },
  awaits: ['Job'],
  kinds: ['Job', 'Pod'],
  keysOf: (change, view) => {
    if (change.kind === 'Pod') return keysOfPod(change, view);
    if (change.object !== undefined) return [keyOf('Job', change.object)];
    const left = view.listOwnedBy('Pod', change.previous?.metadata.uid ?? '');
    return left.filter(isTracked).map((pod) => keyOf('Pod', pod));
  },
  *allKeys(view) {
    for (const key of workKeys(view, 'Job')) yield `Job/${key}`;
    for (const pod of view.podsMarked('finalizers')) if (isTracked(pod)) yield keyOf('Pod', pod);
  },
  reconcile: reconcileJob,
};
