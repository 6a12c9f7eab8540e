// Which workload a pod, a ReplicaSet or a Job belongs to, and which pods a workload has.

import type { KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import type { Subject } from '../../../objects/health/finding.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { subjectOf } from './symptom.ts';

export const WORKLOADS = ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet'] as const;
export type WorkloadKind = (typeof WORKLOADS)[number];

export const isWorkload = (kind: string): kind is WorkloadKind =>
  (WORKLOADS as readonly string[]).includes(kind);

/** A ReplicaSet is reported through its Deployment, and a Job through its CronJob. */
export function ownerOf(kind: 'ReplicaSet' | 'Job', object: KubernetesObject): Subject {
  const owner = controllerOf(object);
  const isReported = owner?.kind === (kind === 'Job' ? 'CronJob' : 'Deployment');
  return { ...subjectOf(kind, object), ...(isReported && { kind: owner.kind, name: owner.name }) };
}

/** The subject of a pod's symptoms: its workload, or the pod itself. Undefined while its owner is unknown. */
export function ownerOfPod(
  pod: Stored<'Pod'>,
  view: Pick<ObjectView, 'getByUid'>,
): Subject | undefined {
  const { kind = '', name = '', uid = '' } = controllerOf(pod) ?? {};
  if (kind === 'ReplicaSet' || kind === 'Job') {
    const owner = view.getByUid(kind, uid);
    return owner && ownerOf(kind, owner);
  }
  return { ...subjectOf('Pod', pod), ...(isWorkload(kind) && { kind, name }) };
}

export function podsOf(
  kind: string,
  { metadata }: KubernetesObject,
  view: ObjectView,
): readonly Stored<'Pod'>[] {
  const uid = metadata?.uid ?? '';
  if (kind !== 'Deployment' && kind !== 'CronJob') return view.listOwnedBy('Pod', uid);
  return view
    .listOwnedBy(kind === 'CronJob' ? 'Job' : 'ReplicaSet', uid)
    .flatMap((owner) => view.listOwnedBy('Pod', owner.metadata.uid));
}
