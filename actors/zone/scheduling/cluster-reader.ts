// Builds the scheduler's view of the zone. Objects that did not change since the last view are not processed again.

import { prefixEnd, hasLevelFeature } from '../../../consensus/index.ts';
import type { StoreView } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import { ALLOCATIONS_PREFIX, allocationKey } from '../../objects/scheduling/allocation.ts';
import { peerOfNode } from '../../objects/node-member.ts';
import type { ObjectChange, ObjectView } from '../../objects/objects.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { isPodHolding } from '../../kinds/pod/pod-status.ts';
import type { ClusterView, NodeView } from './cluster-view.ts';
import { nodeTraits, nodeUse } from './cluster-view.ts';
import type { PodCounts } from './affinity/pod-counts.ts';
import type { PendingPod } from './demand.ts';
import { deviceView } from './devices/device-view.ts';
import { healthyPodsOf } from './healthy-pods.ts';
import { storageView } from './storage-view.ts';

export interface ClusterSources {
  readonly objects: ObjectView;
  /** The store with the allocation records. */
  readonly records: StoreView;
  readonly mesh: Pick<Mesh, 'member' | 'memberNamed'>;
  readonly podCounts: PodCounts;
  readonly nominated: () => readonly PendingPod[];
}

export interface ClusterReader {
  /** Call this for each changed object. */
  readonly follow: (change: ObjectChange) => void;
  /** The view at this moment. */
  readonly read: (nowMs: number) => ClusterView;
}

interface KnownNode {
  view: NodeView;
  /** The number of the last read that found an allocation record for the node. */
  recordedAt: number;
}

/** Creates the reader. The size of its cache is bounded by the number of nodes. */
export function createClusterReader(sources: ClusterSources): ClusterReader {
  const { objects, records, mesh, podCounts } = sources;
  const known = new Map<string, KnownNode>();
  let nodes: readonly NodeView[] | undefined;
  let reading = 0;

  const enter = (node: Stored<'Node'>): void => {
    const traits = nodeTraits(node);
    const peer = peerOfNode(node);
    const before = known.get(traits.name);
    const use = before?.view.use ?? nodeUse(records.get(allocationKey(traits.name)));
    const load: NodeView['load'] = () =>
      (peer === undefined ? mesh.memberNamed(traits.name) : mesh.member(peer))?.facts.load;
    known.set(traits.name, { view: { node, traits, use, load }, recordedAt: reading });
    nodes = undefined;
  };
  const readRecords = (): void => {
    reading += 1;
    for (const kv of records.range(ALLOCATIONS_PREFIX, prefixEnd(ALLOCATIONS_PREFIX)).kvs) {
      const one = known.get(kv.key.slice(ALLOCATIONS_PREFIX.length));
      if (one === undefined) continue;
      one.recordedAt = reading;
      if (one.view.use.record?.modRevision === kv.modRevision) continue;
      one.view = { ...one.view, use: nodeUse(kv) };
      nodes = undefined;
    }
    for (const one of known.values()) {
      if (one.recordedAt === reading || one.view.use.record === undefined) continue;
      one.view = { ...one.view, use: nodeUse(undefined) };
      nodes = undefined;
    }
  };

  for (const node of objects.list('Node')) enter(node);
  return {
    follow: (change) => {
      if (change.kind !== 'Node') return;
      const { object } = change as ObjectChange<'Node'>;
      if (object !== undefined) enter(object);
      else if (known.delete(change.key.name)) nodes = undefined;
    },
    read: (nowMs) => {
      readRecords();
      nodes ??= [...known.values()].map(({ view }) => view);
      return {
        nodes,
        podCounts,
        labelsOfNamespace: (name) => objects.get('Namespace', '', name)?.metadata?.labels ?? {},
        storage: storageView(objects, records),
        devices: deviceView(objects),
        podsOn: (node) => objects.podsOnNode(node).filter(isPodHolding),
        budgetsOf: ({ metadata }) =>
          objects.listSelecting('PodDisruptionBudget', metadata?.namespace ?? '', metadata?.labels),
        job: (uid) => objects.getByUid('Job', uid),
        podsOfJob: (uid) => objects.listOwnedBy('Pod', uid),
        healthyOf: (budget) => healthyPodsOf(objects, budget),
        nominated: sources.nominated(),
        allowsPreemption: hasLevelFeature(records, 'preemption'),
        nowMs,
      };
    },
  };
}
