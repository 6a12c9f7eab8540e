// Pods of a Compose project, which resolve names as containers do under Docker. Pure.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';

export const COMPOSE_PROJECT_LABEL = 'skein.dev/compose-project';

export const isComposePod = ({ metadata }: Readonly<Pod>): boolean =>
  metadata?.labels?.[COMPOSE_PROJECT_LABEL] !== undefined;
