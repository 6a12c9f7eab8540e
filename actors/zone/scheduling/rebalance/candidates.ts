// Reads the input of a rebalancing pass: the zone's nodes, and the pods that may be moved now.

import type { Store } from '../../../../consensus/index.ts';
import type { Mesh } from '../../../../mesh/index.ts';
import type { Objects } from '../../../objects/objects.ts';
import { runtimeHandlerOf } from '../../../objects/containers/runtime-handler.ts';
import { createClusterReader } from '../cluster-reader.ts';
import type { ClusterView } from '../cluster-view.ts';
import { createPodCounts } from '../affinity/pod-counts.ts';
import { pendingPod, type PendingPod } from '../demand.ts';
import { isMovable } from './movable.ts';
import type { Stored } from '../../../kinds/kinds.ts';

export interface CandidateDependencies {
  readonly store: Pick<Store, 'view'>;
  readonly objects: Pick<Objects, 'view'>;
  readonly mesh: Pick<Mesh, 'member' | 'memberNamed'>;
}

export function movablePods(
  { store, objects, mesh }: CandidateDependencies,
  nowMs: number,
  among: readonly Stored<'Pod'>[] = objects.view.list('Pod'),
): { readonly view: ClusterView; readonly pods: readonly PendingPod[] } {
  const { view } = objects;
  const reader = createClusterReader({
    objects: view,
    records: store.view,
    mesh,
    podCounts: createPodCounts(view),
    nominated: () => [],
  });
  const pods = among
    .filter((pod) => isMovable(view, pod, nowMs))
    .map((pod) => pendingPod(pod, runtimeHandlerOf(pod, view)));
  return { view: reader.read(nowMs), pods };
}
