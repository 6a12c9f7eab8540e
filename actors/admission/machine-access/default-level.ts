// The Pod Security level of a namespace without a label: `baseline`, so that its pods cannot control their machines. Pure.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import type { PodSpec, PodTemplateSpec } from 'kubernetes-types/core/v1.d.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { INHERITED_PREFIX } from '../../objects/access/namespace-grants.ts';
import { PREFIX, standardsOf, type Level, type Standard } from '../pod-security/security-levels.ts';
import { checkedPod, type Violation } from '../pod-security/checked-pod.ts';
import { violationsOf } from '../pod-security/standard-rules.ts';

export const ENFORCE_LABEL = `${PREFIX}enforce`;

/** The migration sets this annotation on a mirror, whose labels are those of its home zone. */
export const INHERITED_LEVEL = `${INHERITED_PREFIX}pod-security`;

export const BASELINE: Standard = { level: 'baseline', version: Infinity };

/** The level that a namespace enforces. */
export function enforcedLevel(namespace: Pick<KubernetesObject, 'metadata'> | undefined): Level {
  const { name, labels, annotations } = namespace?.metadata ?? {};
  if (labels?.[ENFORCE_LABEL] !== undefined) return standardsOf(labels).standards.enforce.level;
  const isPrivileged = name === 'kube-system' || annotations?.[INHERITED_LEVEL] === 'privileged';
  return isPrivileged ? 'privileged' : 'baseline';
}

export const privilegedCommand = (namespace: string): string =>
  `skein label namespace ${namespace} --overwrite ${ENFORCE_LABEL}=privileged`;

interface Templated {
  readonly template?: PodTemplateSpec;
  readonly spec?: {
    readonly template?: PodTemplateSpec;
    readonly jobTemplate?: { readonly spec?: { readonly template?: PodTemplateSpec } };
  };
}

/** The pod itself, or the pod template of a workload. */
export function podIn(object: KubernetesObject): { metadata?: ObjectMeta; spec?: PodSpec } {
  const { template, spec } = object as Templated;
  return template ?? spec?.template ?? spec?.jobTemplate?.spec?.template ?? object;
}

/** What a pod or a workload asks for beyond the level `baseline`. */
export function baselineViolations(object: KubernetesObject): readonly Violation[] {
  const { metadata, spec } = podIn(object);
  // A draft may lack its containers.
  return spec?.containers === undefined ? [] : violationsOf(BASELINE, checkedPod(metadata, spec));
}

/** The kinds with a pod template. */
export const TEMPLATED_KINDS = [
  'CronJob',
  'DaemonSet',
  'Deployment',
  'Job',
  'PodTemplate',
  'ReplicaSet',
  'ReplicationController',
  'StatefulSet',
] as const;
