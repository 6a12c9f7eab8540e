// Turns the objects of a backup into manifests that can be created in a running cluster. Pure.
//
// Fields that only the server sets are left out, and so are references to nodes, volumes and owners that are gone.

import type { Job } from 'kubernetes-types/batch/v1.d.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import type { KindId, KubernetesObject, ObjectKey, Stored } from '../../../kinds/kinds.ts';
import { isMirror } from '../../../kinds/pod/mirror-pod.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import { isBackedUp } from '../../../zone/backup/backup-contents.ts';
import { unbound } from '../../../objects/storage/volume-claims.ts';

/** Kinds that are never restored: controllers create them, or they describe the past. */
const NEVER: ReadonlySet<KindId> = new Set(['Event', 'EndpointSlice', 'Endpoints']);

/** Dependencies are created first, and their dependents last. */
const FIRST: readonly KindId[] = [
  'Namespace',
  'ServiceAccount',
  'Secret',
  'ConfigMap',
  'PersistentVolumeClaim',
  'Service',
];

export interface BackedUpObject {
  readonly key: ObjectKey;
  readonly object: KubernetesObject;
}

/** Whether the object is restored with its namespace: not if a controller or a command has created it, or if it was being deleted. */
export const isRestored = ({ key, object }: BackedUpObject): boolean =>
  !NEVER.has(key.kind) &&
  controllerOf(object) === undefined &&
  !isEnding(object) &&
  isBackedUp(object) &&
  !(key.kind === 'Pod' && isMirror(object as Stored<'Pod'>));

const rankOf = ({ key }: BackedUpObject): number => {
  const rank = FIRST.indexOf(key.kind);
  return rank < 0 ? FIRST.length : rank;
};

export const inOrder = (objects: readonly BackedUpObject[]): readonly BackedUpObject[] =>
  [...objects].sort((a, b) => rankOf(a) - rankOf(b));

/** Converts a backed-up object to a manifest for creating it again. */
export function asNew({ key, object }: BackedUpObject): KubernetesObject {
  const {
    metadata,
    status: _status,
    ...rest
  } = bare(key.kind, object) as KubernetesObject & {
    readonly status?: unknown;
  };
  const { name, namespace, labels, annotations, finalizers } = metadata ?? {};
  const retained = { name, namespace, labels, annotations, finalizers };
  const given = Object.entries(retained).filter(([, value]) => value !== undefined);
  return { ...rest, metadata: Object.fromEntries(given) };
}

function bare(kind: KindId, object: KubernetesObject): KubernetesObject {
  switch (kind) {
    case 'Pod':
      return withoutNode(object as Stored<'Pod'>);
    case 'PersistentVolumeClaim':
      return unbound(object as Stored<'PersistentVolumeClaim'>);
    case 'Service':
      return withoutAddress(object as Stored<'Service'>);
    case 'Job':
      return withoutSelector(object as Stored<'Job'>);
    default:
      return object;
  }
}

/** A pod cannot be created with ephemeral containers. */
function withoutNode(pod: Stored<'Pod'>): Stored<'Pod'> {
  const { nodeName: _node, ephemeralContainers: _added, ...spec } = pod.spec!;
  return { ...pod, spec };
}

/** Another Service may have the cluster IP by now. Node ports stay, because external clients know them. */
function withoutAddress(service: Stored<'Service'>): Stored<'Service'> {
  const { clusterIP, clusterIPs: _all, healthCheckNodePort: _port, ...spec } = service.spec ?? {};
  return { ...service, spec: { ...spec, ...(clusterIP === 'None' && { clusterIP }) } };
}

/** A Job gets a generated selector for its uid, unless the selector was set manually. */
function withoutSelector(job: Job): Job {
  const { selector: _selector, ...spec } = job.spec!;
  if (spec.manualSelector === true) return job;
  const template = { ...spec.template, metadata: withoutJob(spec.template.metadata) };
  return { ...job, metadata: withoutJob(job.metadata), spec: { ...spec, template } };
}

const OF_JOB = /^(batch\.kubernetes\.io\/)?(controller-uid|job-name)$/;

function withoutJob(metadata: Job['metadata'] = {}): NonNullable<Job['metadata']> {
  const labels = Object.entries(metadata.labels ?? {}).filter(([name]) => !OF_JOB.test(name));
  return { ...metadata, labels: Object.fromEntries(labels) };
}
