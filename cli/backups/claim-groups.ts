// Finds the claims that must be on one machine, because pods mount them together. Pure.

import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';

interface PodOwnerSpec extends Pick<PodSpec, 'volumes'> {
  readonly template?: { readonly spec?: PodOwnerSpec };
  readonly volumeClaimTemplates?: readonly { readonly metadata?: { readonly name?: string } }[];
  readonly jobTemplate?: { readonly spec?: PodOwnerSpec };
}

export interface PodOwner {
  readonly metadata?: { readonly name?: string | undefined } | undefined;
  readonly spec?: object | undefined;
}

export function claimsIn(spec: PodOwnerSpec | undefined): readonly string[] {
  const inner = spec?.template ?? spec?.jobTemplate;
  if (inner !== undefined) return claimsIn(inner.spec);
  return Array.isArray(spec?.volumes)
    ? spec.volumes.flatMap((one) => one.persistentVolumeClaim?.claimName ?? [])
    : [];
}

/** The claims of each pod of the object. Those of a StatefulSet's templates are looked for among `existing`. */
function claimLists(
  { metadata, spec }: PodOwner,
  existing: readonly string[],
): readonly (readonly string[])[] {
  const shared = claimsIn(spec);
  const { volumeClaimTemplates = [] }: PodOwnerSpec = spec ?? {};
  const prefixes = volumeClaimTemplates.map((one) => `${one.metadata?.name}-${metadata?.name}-`);
  const ordinalOf = (claim: string): string => claim.slice(claim.lastIndexOf('-') + 1);
  const own = existing.filter((claim) =>
    prefixes.some((prefix) => claim === prefix + ordinalOf(claim)),
  );
  return [shared, ...[...Map.groupBy(own, ordinalOf).values()].map((list) => [...shared, ...list])];
}

/** The claims that the workloads among `objects` connect with `claim`, directly or through other claims. */
export function claimsBeside(
  claim: string,
  objects: readonly PodOwner[],
  existing: readonly string[] = [],
): readonly string[] {
  const lists = objects.flatMap((object) => claimLists(object, existing));
  const found = new Set([claim]);
  for (const one of found)
    for (const other of lists.filter((list) => list.includes(one)).flat()) found.add(other);
  return [...found].slice(1);
}
