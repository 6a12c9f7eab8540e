// Lets the ReplicaSet of a Deployment that zones share count the ready pods of all of them. Some clients, such as helm,
// compare that number with the size of the Deployment.

import type { ReplicaSet } from 'kubernetes-types/apps/v1.d.ts';

const KEY = 'skein.dev/ready-elsewhere';

type Annotations = Readonly<Record<string, string>>;

/** How many pods with the set's template are ready in other zones. */
export const readyElsewhere = ({ metadata }: ReplicaSet): number =>
  Math.max(0, Math.floor(Number(metadata?.annotations?.[KEY] ?? 0)) || 0);

export function withReadyElsewhere(known: Annotations, ready: number): Annotations {
  const { [KEY]: _before, ...others } = known;
  return ready === 0 ? others : { ...others, [KEY]: String(ready) };
}
