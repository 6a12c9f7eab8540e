// Builds the scheduler's view of the zone. Objects that did not change since the last view are not processed again.

import type { StoreView } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import { allocationKey } from '../../objects/scheduling/allocation.ts';
import { peerOfNode } from '../../objects/node-member.ts';
import type { ObjectChange, ObjectView } from '../../objects/objects.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { isPodHolding } from '../../kinds/pod/pod-status.ts';
import type { ClusterView, NodeView } from './cluster-view.ts';
import { nodeTraits, nodeUse, positionsOf } from './cluster-view.ts';
import type { PodCounts } from './affinity/pod-counts.ts';
import type { PendingPod } from './demand.ts';
import { deviceView } from './devices/device-view.ts';
import { healthyPodsOf } from './healthy-pods.ts';
import { storageView } from './storage-view.ts';

export interface ClusterDependencies {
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
  /** Call this when the allocation record of a node has changed, or without a name if any may have. */
  readonly followRecord: (node?: string) => void;
  /** The view at this moment. */
  readonly read: (nowMs: number) => ClusterView;
}

/** Creates the reader. Nodes that are not in `initial` must be passed to `follow` before the first read. */
export function createClusterReader(
  sources: ClusterDependencies,
  initial: readonly Stored<'Node'>[] = sources.objects.list('Node'),
): ClusterReader {
  const { objects, records, mesh, podCounts } = sources;
  const known = new Map<string, NodeView>();
  /** The nodes whose entry in `nodes` or whose record is outdated. */
  const outdated = new Set<string>();
  let nodes: readonly NodeView[] = [];
  /** Undefined after a node was added or removed. */
  let positions: ReadonlyMap<string, number> | undefined;

  const enter = (node: Stored<'Node'>): void => {
    const traits = nodeTraits(node);
    const peer = peerOfNode(node);
    const before = known.get(traits.name);
    const use = before?.use ?? nodeUse(records.get(allocationKey(traits.name)));
    const load: NodeView['load'] = () =>
      (peer === undefined ? mesh.memberNamed(traits.name) : mesh.member(peer))?.facts.load;
    known.set(traits.name, { node, traits, use, load });
    if (before === undefined) positions = undefined;
    else outdated.add(traits.name);
  };
  const refresh = (): ReadonlyMap<string, number> => {
    const changed = [...outdated].flatMap((name) => {
      const view = known.get(name);
      if (view === undefined) return [];
      const record = records.get(allocationKey(name));
      const isSame = view.use.record?.modRevision === record?.modRevision;
      return [isSame ? view : { ...view, use: nodeUse(record) }];
    });
    outdated.clear();
    for (const view of changed) known.set(view.traits.name, view);
    if (positions === undefined) {
      nodes = [...known.values()];
      positions = positionsOf(nodes);
    } else if (changed.length > 0) {
      const next = nodes.slice();
      for (const view of changed) next[positions.get(view.traits.name)!] = view;
      nodes = next;
    }
    return positions;
  };

  for (const node of initial) enter(node);
  return {
    follow: (change) => {
      if (change.kind !== 'Node') return;
      const { object } = change as ObjectChange<'Node'>;
      if (object !== undefined) enter(object);
      else if (known.delete(change.key.name)) positions = undefined;
    },
    followRecord: (node) => {
      for (const name of node === undefined ? known.keys() : [node]) {
        if (known.has(name)) outdated.add(name);
      }
    },
    read: (nowMs) => {
      const current = refresh();
      return {
        nodes,
        positions: current,
        podCounts,
        labelsOfNamespace: (name) => objects.get('Namespace', '', name)?.metadata.labels ?? {},
        storage: storageView(objects, records),
        devices: deviceView(objects),
        podsOn: (node) => objects.podsOnNode(node).filter(isPodHolding),
        budgetsOf: ({ metadata }) =>
          objects.listSelecting('PodDisruptionBudget', metadata.namespace, metadata.labels),
        job: (uid) => objects.getByUid('Job', uid),
        podsOfJob: (uid) => objects.listOwnedBy('Pod', uid),
        healthyOf: (budget) => healthyPodsOf(objects, budget),
        nominated: sources.nominated(),
        allowsPreemption: true,
        nowMs,
      };
    },
  };
}
