// Builds the scheduler's view of the zone for a single request, from this peer's replica.

import type { Store } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import type { Clock } from '../../../runtime/index.ts';
import type { Objects } from '../../objects/objects.ts';
import { createClusterReader } from './cluster-reader.ts';
import type { ClusterView } from './cluster-view.ts';
import { createPodCounts } from './affinity/pod-counts.ts';

export interface SnapshotDependencies {
  readonly objects: Pick<Objects, 'view'>;
  readonly store: Pick<Store, 'view'>;
  readonly mesh: Pick<Mesh, 'member' | 'memberNamed'>;
  readonly clock: Clock;
}

export function clusterSnapshot({
  objects,
  store,
  mesh,
  clock,
}: SnapshotDependencies): ClusterView {
  const { view } = objects;
  const podCounts = createPodCounts(view);
  const sources = {
    objects: view,
    records: store.view,
    mesh,
    podCounts,
    nominated: () => [],
  };
  return createClusterReader(sources).read(clock.wallMs());
}
