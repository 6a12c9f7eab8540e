// Finds the ReplicaSet of a template: compares templates, and hashes them for names.

import type { PodTemplateSpec } from 'kubernetes-types/core/v1.d.ts';
import { hash32 } from '../../../kinds/values/stable-hash.ts';
import { canonicalJson } from '../../../kinds/values/canonical-json.ts';
import { encodeSafely } from './safe-encoding.ts';

/** The label that distinguishes the pods of a Deployment's ReplicaSets. */
export const HASH_LABEL = 'pod-template-hash';

/** The hash of a template. If two templates have the same hash, another value of `collisions` changes it. */
export const templateHash = (template: PodTemplateSpec, collisions: number): string =>
  encodeSafely(hash32(`${canonicalJson(template)}${collisions === 0 ? '' : collisions}`));

function withoutHash(template: PodTemplateSpec | undefined): PodTemplateSpec {
  const labels = Object.entries(template?.metadata?.labels ?? {});
  const retained = Object.fromEntries(labels.filter(([key]) => key !== HASH_LABEL));
  return { ...template, metadata: { ...template?.metadata, labels: retained } };
}

/** Whether two templates produce the same pods; the hash label is ignored. */
export const sameTemplate = (
  a: PodTemplateSpec | undefined,
  b: PodTemplateSpec | undefined,
): boolean => canonicalJson(withoutHash(a)) === canonicalJson(withoutHash(b));
