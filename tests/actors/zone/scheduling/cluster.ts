// Nodes, pods and views for tests of the scheduler's pure parts.

import type { Node, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import type { PodDisruptionBudget } from 'kubernetes-types/policy/v1.d.ts';
import type { NodeAllocation } from '../../../../actors/objects/scheduling/allocation.ts';
import type {
  ClusterView,
  NodeLoad,
  NodeView,
} from '../../../../actors/zone/scheduling/cluster-view.ts';
import { healthyPodsOf } from '../../../../actors/zone/scheduling/healthy-pods.ts';
import { createPodCounts } from '../../../../actors/zone/scheduling/affinity/pod-counts.ts';
import type { KindName, KubernetesObject, Stored } from '../../../../actors/kinds/kinds.ts';
import type { Labels } from '../../../../actors/kinds/values/label-selectors.ts';
import { encodeObject } from '../../../../actors/objects/store/object-codec.ts';
import { objectKey, storeKey } from '../../../../actors/objects/store/object-keys.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { nodeTraits, nodeUse } from '../../../../actors/zone/scheduling/cluster-view.ts';
import { deviceView } from '../../../../actors/zone/scheduling/devices/device-view.ts';
import { storageView } from '../../../../actors/zone/scheduling/storage-view.ts';
import { pendingPod, type PendingPod } from '../../../../actors/zone/scheduling/demand.ts';
import { asStored } from '../../../stored-objects.ts';

export interface NodeShape {
  readonly labels?: Record<string, string>;
  readonly annotations?: Record<string, string>;
  readonly spec?: NonNullable<Node['spec']>;
  readonly ready?: boolean;
  readonly cpu?: string;
  readonly memory?: string;
  readonly disk?: string;
  readonly pods?: string;
  readonly others?: Record<string, string>;
  readonly images?: NonNullable<Node['status']>['images'];
  readonly load?: NodeLoad;
  readonly held?: NodeAllocation;
}

export function nodeView(name: string, shape: NodeShape = {}): NodeView {
  const { cpu = '4', memory = '8Gi', disk = '100Gi', pods = '110' } = shape;
  const node: Stored<'Node'> = asStored({
    metadata: {
      name,
      labels: { 'kubernetes.io/hostname': name, ...shape.labels },
      annotations: { ...shape.annotations },
    },
    spec: { ...shape.spec },
    status: {
      allocatable: { cpu, memory, pods, 'ephemeral-storage': disk, ...shape.others },
      ...(shape.images !== undefined && { images: shape.images }),
      conditions: [{ type: 'Ready', status: shape.ready === false ? 'False' : 'True' }],
    },
  });
  const record =
    shape.held === undefined
      ? undefined
      : {
          key: `/skein/allocations/${name}`,
          value: JSON.stringify(shape.held),
          createRevision: 1,
          modRevision: 1,
          version: 1,
          lease: 0,
        };
  return { node, traits: nodeTraits(node), use: nodeUse(record), load: () => shape.load };
}

/** `running` are pods that have their nodes already. */
export function clusterView(
  nodes: readonly NodeView[],
  running: readonly Stored<'Pod'>[] = [],
  namespaces: Readonly<Record<string, Labels>> = {},
  more: {
    readonly budgets?: readonly PodDisruptionBudget[];
    readonly nominated?: readonly PendingPod[];
    readonly others?: readonly (readonly [KindName, KubernetesObject])[];
  } = {},
): ClusterView {
  const store = createMemoryStore();
  const put = (kind: KindName, object: KubernetesObject): void => {
    const key = storeKey(objectKey(kind, object));
    const value = encodeObject(kind, object);
    store.apply({ compare: [], success: [{ type: 'put', key, value }] });
  };
  for (const pod of running) put('Pod', pod);
  for (const [name, labels] of Object.entries(namespaces)) {
    put('Namespace', { metadata: { name, labels } });
  }
  for (const [kind, object] of more.others ?? []) put(kind, object);
  for (const budget of more.budgets ?? []) put('PodDisruptionBudget', budget);
  const { view } = createObjects(store);
  return {
    nodes,
    podCounts: createPodCounts(view),
    labelsOfNamespace: (name) => namespaces[name] ?? {},
    storage: storageView(view),
    devices: deviceView(view),
    podsOn: (node) => view.podsOnNode(node),
    budgetsOf: ({ metadata }) =>
      view.listSelecting('PodDisruptionBudget', metadata?.namespace ?? '', metadata?.labels),
    job: (uid) => view.getByUid('Job', uid),
    podsOfJob: (uid) => view.listOwnedBy('Pod', uid),
    healthyOf: (budget) => healthyPodsOf(view, budget),
    nominated: more.nominated ?? [],
    allowsPreemption: true,
    nowMs: Date.parse('2026-01-01T00:00:00Z'),
  };
}

/** A pod without requests, owned by `owner`. */
export function waitingPod(
  name: string,
  spec: Partial<PodSpec> = {},
  requests: Record<string, string> = {},
  owner = 'set-1',
  labels: Labels = {},
): PendingPod {
  return pendingPod(testPod(name, spec, requests, owner, labels), spec.runtimeClassName);
}

/** The same pod on a node. */
export const runningPod = (
  name: string,
  nodeName: string,
  labels: Labels = {},
  spec: Partial<PodSpec> = {},
): Stored<'Pod'> => testPod(name, { ...spec, nodeName }, {}, 'set-1', labels);

function testPod(
  name: string,
  spec: Partial<PodSpec>,
  requests: Record<string, string>,
  owner: string,
  labels: Labels,
): Stored<'Pod'> {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      namespace: 'default',
      uid: `uid-${name}`,
      labels: { ...labels },
      ownerReferences: [
        { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: owner, uid: owner, controller: true },
      ],
    },
    spec: { containers: [{ name: 'main', image: 'x', resources: { requests } }], ...spec },
    status: { phase: 'Pending' },
  };
}
