// The containers that run for the pod's whole life and so can serve traffic: the main containers, then the sidecars.

import type { Container, PodSpec } from 'kubernetes-types/core/v1.d.ts';

export const lastingContainers = (spec: Readonly<PodSpec> | undefined): readonly Container[] => [
  ...(spec?.containers ?? []),
  ...(spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always'),
];
