// The classes that a claim had before its volume was moved. A manifest that still names one of them can be applied. Pure.

import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.d.ts';
import { storageClassOf } from './volume-rules.ts';

export const PREVIOUS_CLASSES = 'skein.dev/previous-classes';

type Claim = Readonly<PersistentVolumeClaim>;

const previousClasses = ({ metadata }: Claim): readonly string[] =>
  metadata?.annotations?.[PREVIOUS_CLASSES]?.split(',') ?? [];

/** The claim with another class, which users cannot change themselves. */
export function withClass<C extends Claim>(claim: C, storageClassName: string): C {
  const before = claim.spec?.storageClassName;
  if (before === storageClassName) return claim;
  const previous = [
    ...new Set([...previousClasses(claim), ...(before === undefined ? [] : [before])]),
  ];
  const annotations = { ...claim.metadata?.annotations, [PREVIOUS_CLASSES]: previous.join() };
  return {
    ...claim,
    ...(previous.length > 0 && { metadata: { ...claim.metadata, annotations } }),
    spec: { ...claim.spec, storageClassName },
  };
}

const namesPreviousClass = ({ spec }: Claim, old: Claim): boolean =>
  spec?.storageClassName !== undefined &&
  spec.storageClassName !== old.spec?.storageClassName &&
  previousClasses(old).includes(spec.storageClassName);

export function keepMovedClass(next: PersistentVolumeClaim, old: Claim): void {
  const previous = old.metadata?.annotations?.[PREVIOUS_CLASSES];
  if (previous === undefined) return;
  ((next.metadata ??= {}).annotations ??= {})[PREVIOUS_CLASSES] = previous;
  if (namesPreviousClass(next, old)) next.spec!.storageClassName = storageClassOf(old);
}

export const movedClassWarnings = (given: Claim, old: Claim): readonly string[] =>
  namesPreviousClass(given, old)
    ? [
        `spec.storageClassName: the claim has moved from ${given.spec?.storageClassName} to ${storageClassOf(old)}, and stays there: update the manifest`,
      ]
    : [];
