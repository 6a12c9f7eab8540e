// Finds the claims that must be on one machine, because pods mount them together. Pure.

import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import type { ApiObject } from '../client/watch.ts';

interface PodOwnerSpec extends Pick<PodSpec, 'volumes'> {
  readonly template?: { readonly spec?: PodOwnerSpec };
  readonly jobTemplate?: { readonly spec?: PodOwnerSpec };
}

function claimsIn(spec: PodOwnerSpec | undefined): readonly string[] {
  const inner = spec?.template ?? spec?.jobTemplate;
  if (inner !== undefined) return claimsIn(inner.spec);
  return Array.isArray(spec?.volumes)
    ? spec.volumes.flatMap((one) => one.persistentVolumeClaim?.claimName ?? [])
    : [];
}

/** The claims that the workloads among `objects` connect with `claim`, directly or through other claims. */
export function claimsBeside(claim: string, objects: readonly ApiObject[]): readonly string[] {
  const lists = objects.map(({ spec }) => claimsIn(spec));
  const found = new Set([claim]);
  for (const one of found)
    for (const other of lists.filter((list) => list.includes(one)).flat()) found.add(other);
  return [...found].slice(1);
}
