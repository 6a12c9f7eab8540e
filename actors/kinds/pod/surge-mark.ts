// The mark of a pod whose ReplicaSet starts its replacement while it still runs, before a maintenance evicts it.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';

/** The annotation's value is the id of the maintenance. */
const SURGE_MARK = 'skein.dev/replace-first';

export const hasSurgeMark = ({ metadata }: Readonly<Pod>): boolean =>
  metadata?.annotations?.[SURGE_MARK] !== undefined;

/** Removes the mark for undefined. */
export function withSurgeMark<P extends Pod>(pod: P, maintenance: string | undefined): P {
  const { [SURGE_MARK]: _mark, ...others } = pod.metadata?.annotations ?? {};
  const annotations = maintenance === undefined ? others : { ...others, [SURGE_MARK]: maintenance };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}
