// Symptoms of a workload: first those of its pods, then that it has too few pods.

import { findCondition, isConditionTrue } from '../../../kinds/meta/conditions.ts';
import { controllerOf, parseTimestamp } from '../../../kinds/meta/meta.ts';
import type { KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { ZONE_UNREACHABLE } from '../../../objects/federation/run-once-zones.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Symptom, AlertSubject } from '../alert.ts';
import { podSymptoms, unreadySinceMs, subjectText } from './pod-symptoms.ts';

/** How long a workload may lack pods without progress. This is also the default progress deadline of Deployments. */
const PROGRESS_MS = 600_000;

export const WORKLOADS = ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet'] as const;
export type WorkloadKind = (typeof WORKLOADS)[number];

export const isWorkload = (kind: string): kind is WorkloadKind =>
  (WORKLOADS as readonly string[]).includes(kind);

const subjectOf = (kind: string, { metadata }: KubernetesObject): AlertSubject => ({
  kind,
  namespace: metadata?.namespace ?? '',
  name: metadata?.name ?? '',
});

/**
 * The subject of a pod's alerts: its Deployment, its StatefulSet, or the pod itself. Undefined while its owner is
 * unknown.
 */
export function ownerOfPod(
  pod: Stored<'Pod'>,
  view: Pick<ObjectView, 'getByUid'>,
): AlertSubject | undefined {
  const owner = controllerOf(pod);
  const { namespace = '' } = pod.metadata ?? {};
  if (owner === undefined) return subjectOf('Pod', pod);
  if (owner.kind === 'ReplicaSet') {
    const set = view.getByUid('ReplicaSet', owner.uid);
    return set && ownerOfSet(set);
  }
  const isKnown = isWorkload(owner.kind) || owner.kind === 'Job';
  return isKnown ? { kind: owner.kind, namespace, name: owner.name } : subjectOf('Pod', pod);
}

export function ownerOfSet(set: Stored<'ReplicaSet'>): AlertSubject {
  const owner = controllerOf(set);
  return owner?.kind === 'Deployment'
    ? { kind: owner.kind, namespace: set.metadata?.namespace ?? '', name: owner.name }
    : subjectOf('ReplicaSet', set);
}

function podsOf(
  kind: WorkloadKind,
  { metadata }: KubernetesObject,
  view: ObjectView,
): readonly Stored<'Pod'>[] {
  const uid = metadata?.uid ?? '';
  if (kind !== 'Deployment') return view.listOwnedBy('Pod', uid);
  return view
    .listOwnedBy('ReplicaSet', uid)
    .filter(({ spec, status }) => (spec?.replicas ?? 1) > 0 || (status?.replicas ?? 0) > 0)
    .flatMap((set) => view.listOwnedBy('Pod', set.metadata?.uid ?? ''));
}

interface Count {
  readonly wanted: number;
  readonly ready: number;
}

function countOf(kind: WorkloadKind, object: Stored<WorkloadKind>): Count {
  if (kind === 'DaemonSet') {
    const { status } = object as Stored<'DaemonSet'>;
    return { wanted: status?.desiredNumberScheduled ?? 0, ready: status?.numberReady ?? 0 };
  }
  const { spec, status } = object as Stored<'Deployment'>;
  return { wanted: spec?.replicas ?? 1, ready: status?.readyReplicas ?? 0 };
}

export function workloadSymptoms(
  kind: WorkloadKind,
  object: Stored<WorkloadKind>,
  view: ObjectView,
  nowMs: number,
): readonly Symptom[] {
  if (object.metadata?.deletionTimestamp !== undefined) return [];
  const thing = subjectOf(kind, object);
  const pods = podsOf(kind, object, view);
  const ofPods = pods.flatMap((pod) => podSymptoms(pod, thing, nowMs));
  return [...ofPods, ...tooFew(thing, object, countOf(kind, object), pods)];
}

/** The symptom counts from the last progress: when a pod was last created, became ready or became unready. */
function tooFew(
  thing: AlertSubject,
  object: Stored<WorkloadKind>,
  { wanted, ready }: Count,
  pods: readonly Stored<'Pod'>[],
): readonly Symptom[] {
  const { conditions } = (object as Stored<'Deployment'>).status ?? {};
  const progress = findCondition(conditions, 'Progressing');
  const isStuck = progress?.status === 'False';
  // The alert about a lost zone names the workloads that stopped with it.
  if ((ready >= wanted && !isStuck) || isConditionTrue(conditions, ZONE_UNREACHABLE)) return [];
  const refusal = findCondition(conditions, 'ReplicaFailure');
  const condition = refusal?.status === 'True' ? refusal : isStuck ? progress : undefined;
  const moves = pods.map(unreadySinceMs);
  const subject = subjectText(thing);
  return [
    {
      ...thing,
      rule: 'too-few-pods',
      severity: 'warning',
      title:
        ready >= wanted
          ? `${subject} has a stalled rollout`
          : `${subject} has ${ready} of ${wanted} pods ready`,
      why: condition?.message,
      remedy: `See why: skein describe ${thing.kind.toLowerCase()}/${thing.name} -n ${thing.namespace}`,
      sinceMs:
        moves.length === 0 ? parseTimestamp(condition?.lastTransitionTime) : Math.max(...moves),
      afterMs: PROGRESS_MS,
    },
  ];
}

/** The workloads that lack pods now, each described in a few words. */
export const shortWorkloads = (view: Pick<ObjectView, 'list'>): readonly string[] =>
  WORKLOADS.flatMap((kind) =>
    view.list(kind).flatMap((object) => {
      const { wanted, ready } = countOf(kind, object);
      if (ready >= wanted || (kind === 'ReplicaSet' && controllerOf(object) !== undefined)) {
        return [];
      }
      return [`${subjectText(subjectOf(kind, object))}: ${ready} of ${wanted} pods ready`];
    }),
  );
