// The stored records of a large zone at rest: Nodes, and Deployments with running pods, Services and Events.
//
// The real controllers derive ReplicaSets, statuses, slices and Endpoints, so a peer that loads them has nothing to write.

import type { Deployment } from 'kubernetes-types/apps/v1.d.ts';
import type { Node, Pod, PodStatus, Service } from 'kubernetes-types/core/v1.d.ts';
import type { KindId, KubernetesObject, Stored } from '../../../actors/kinds/kinds.ts';
import { timestamp } from '../../../actors/kinds/meta/meta.ts';
import { controllerReference } from '../../../actors/kinds/meta/owner-reference.ts';
import { podRequests, type PodAllocation } from '../../../actors/kinds/pod/pod-requests.ts';
import { recordEvent } from '../../../actors/objects/event-recording.ts';
import type { ObjectView } from '../../../actors/objects/objects.ts';
import { allocationKey } from '../../../actors/objects/scheduling/allocation.ts';
import { encodeObject } from '../../../actors/objects/store/object-codec.ts';
import { objectKey, storeKey } from '../../../actors/objects/store/object-keys.ts';
import { createParsedObjects } from '../../../actors/objects/store/parsed-objects.ts';
import type { Moment } from '../../../actors/zone/duties/controller.ts';
import { deploymentController } from '../../../actors/zone/replication/deployment/deployment-controller.ts';
import { coreEndpointsController } from '../../../actors/zone/replication/endpoints/core-endpoints-controller.ts';
import { endpointsController } from '../../../actors/zone/replication/endpoints/endpoints-controller.ts';
import { replicaSetController } from '../../../actors/zone/replication/replica-set/replica-set-controller.ts';
import { serviceAddressController } from '../../../actors/zone/routing/addressing/service-address-controller.ts';
import type { Store } from '../../../consensus/index.ts';
import { createSeededRandom, randomUuid } from '../../../runtime/index.ts';
import { createMemoryStore } from '../../actors/objects/memory-store.ts';
import { nodeRangeKey } from '../../../actors/objects/routing/node-ranges.ts';
import { FIRST_NETWORK, networkKey } from '../../../actors/objects/routing/zone-network.ts';

export interface ZoneSize {
  readonly nodes: number;
  readonly pods: number;
  /** Each Service selects the pods of one Deployment. */
  readonly services: number;
  /** At most one for each pod. */
  readonly events: number;
  /** How many of the Nodes have `STAND_IN_LABEL`. */
  readonly standIns?: number;
}

export const STAND_IN_LABEL = { bench: 'stand-in' };

/** The proportions of Kubernetes' scalability target: 150,000 pods, 5,000 Nodes and 10,000 Services. */
export const zoneWithPods = (pods: number): ZoneSize => ({
  pods,
  nodes: Math.ceil(pods / 30),
  services: Math.ceil(pods / 15),
  events: Math.ceil(pods / 3),
});

export interface StoredRecord {
  readonly key: string;
  readonly value: string;
}

const APPS_PER_NAMESPACE = 100;
const RECORDS_PER_TRANSACTION = 100;

export const nodeName = (index: number): string => `node-${index}`;
/** The namespace and name of the Deployment and Service with this index. */
export const appAt = (index: number): { readonly namespace: string; readonly name: string } => ({
  namespace: `team-${Math.floor(index / APPS_PER_NAMESPACE)}`,
  name: `app-${index}`,
});

const POD_RANGE = '10.128.0.0/9';
const twoBytes = (index: number): string => `${index >> 8}.${index & 255}`;
const podPrefix = (node: number): string => `10.${twoBytes((128 << 8) + node)}`;
/** Loopback addresses, because a peer probes the machines of its Nodes. */
const nodeAddress = (node: number): string => `127.1.${twoBytes(node + 1)}`;

function nodeOf(index: number, { standIns = 0 }: ZoneSize, at: string): Node {
  const name = nodeName(index);
  const amounts = { cpu: '16', memory: '64Gi', pods: '110', 'ephemeral-storage': '200Gi' };
  const podCIDR = `${podPrefix(index)}.0/24`;
  const labels = {
    'kubernetes.io/hostname': name,
    'kubernetes.io/os': 'linux',
    'topology.kubernetes.io/zone': `rack-${index % 3}`,
    ...(index < standIns && STAND_IN_LABEL),
  };
  return {
    metadata: { name, labels, annotations: { 'skein.dev/drivers': 'cri' } },
    spec: { podCIDR, podCIDRs: [podCIDR] },
    status: {
      capacity: amounts,
      allocatable: amounts,
      addresses: [{ type: 'InternalIP', address: nodeAddress(index) }],
      conditions: [{ type: 'Ready', status: 'True', reason: 'PeerAlive', lastTransitionTime: at }],
    },
  };
}

/** A Deployment whose pods are selected by the label `app`. */
export function deploymentOf(namespace: string, name: string, replicas: number): Deployment {
  const container = {
    name: 'main',
    image: `registry.example/${name}:1`,
    ports: [{ containerPort: 8080, protocol: 'TCP' }],
    env: ['MODE', 'REGION', 'DATABASE'].map((one) => ({ name: one, value: `value-of-${one}` })),
    resources: { requests: { cpu: '100m', memory: '128Mi' } },
    terminationMessagePath: '/dev/termination-log',
    terminationMessagePolicy: 'File',
    imagePullPolicy: 'IfNotPresent',
  };
  const spec = {
    containers: [container],
    restartPolicy: 'Always',
    terminationGracePeriodSeconds: 30,
    dnsPolicy: 'ClusterFirst',
    schedulerName: 'default-scheduler',
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { namespace, name, generation: 1 },
    spec: {
      replicas,
      selector: { matchLabels: { app: name } },
      template: { metadata: { labels: { app: name } }, spec },
      strategy: {
        type: 'RollingUpdate',
        rollingUpdate: { maxSurge: '25%', maxUnavailable: '25%' },
      },
    },
  };
}

function serviceOf(index: number): Service {
  const clusterIP = `10.97.${twoBytes(index)}`;
  const metadata = appAt(index);
  return {
    metadata,
    spec: {
      type: 'ClusterIP',
      selector: { app: metadata.name },
      ports: [{ port: 80, targetPort: 8080, protocol: 'TCP' }],
      clusterIP,
      clusterIPs: [clusterIP],
      ipFamilies: ['IPv4'],
    },
  };
}

/** The status of a pod that runs on this node. `host` is the last byte of its address. */
export function runningStatus(
  { metadata, spec }: Pod,
  node: number,
  host: number,
  at: string,
): PodStatus {
  const podIP = `${podPrefix(node)}.${host}`;
  const conditions = ['Initialized', 'Ready', 'ContainersReady', 'PodScheduled'].map((type) => ({
    type,
    status: 'True',
    lastTransitionTime: at,
  }));
  const containerStatuses = spec!.containers.map(({ name, image = '' }) => ({
    name,
    image,
    imageID: `sha256:${'0'.repeat(64)}`,
    containerID: `containerd://${metadata!.name!.padStart(64, '0')}`,
    ready: true,
    started: true,
    restartCount: 0,
    state: { running: { startedAt: at } },
  }));
  const addresses = { hostIP: nodeAddress(node), podIP, podIPs: [{ ip: podIP }] };
  return { phase: 'Running', conditions, containerStatuses, ...addresses, startTime: at };
}

/** The pod with this index in the zone. Pods are dealt to the nodes in turn. */
function podOf(set: Stored<'ReplicaSet'>, index: number, nodes: number, at: string): Pod {
  const { metadata, spec } = set.spec!.template!;
  const node = index % nodes;
  const pod = {
    metadata: {
      namespace: set.metadata.namespace,
      name: `${set.metadata.name}-${index}`,
      labels: metadata!.labels!,
      ownerReferences: [controllerReference('ReplicaSet', set)],
    },
    spec: { ...spec!, nodeName: nodeName(node) },
  };
  return { ...pod, status: runningStatus(pod, node, 2 + Math.floor(index / nodes), at) };
}

/** A view of the Nodes and of the one application that is being built. */
function createWorkbench(moment: Moment) {
  const objects = createParsedObjects(Infinity);
  const view: ObjectView = { ...objects.reads, revision: () => 1, watch: () => () => undefined };
  const written = new Map<string, string>();
  const revisions = { createRevision: 1, modRevision: 1, version: 1, lease: 0 };
  const put = (kind: KindId, object: KubernetesObject): void => {
    const made = { uid: randomUuid(moment.random), creationTimestamp: timestamp(moment.nowMs) };
    const key = storeKey(objectKey(kind, object));
    const value = encodeObject(kind, { ...object, metadata: { ...made, ...object.metadata } });
    written.set(key, value);
    objects.absorbQuietly({ key, value, ...revisions }, true);
  };
  /** Returns the records since the last call, and removes them from the view unless they `stay`. */
  const take = (stay = false): readonly StoredRecord[] => {
    const records = [...written].map(([key, value]) => ({ key, value }));
    written.clear();
    if (!stay) for (const one of records) objects.absorbQuietly({ ...one, ...revisions }, false);
    return records;
  };
  return { view, put, take };
}

/** The same size and time give the same records. */
export function* largeZone(size: ZoneSize, nowMs: number): Generator<StoredRecord> {
  const moment = { nowMs, random: createSeededRandom(1) };
  const at = timestamp(nowMs);
  const { view, put, take } = createWorkbench(moment);
  const settle = ({ reconcile }: typeof replicaSetController, key: string): void => {
    for (let plan; (plan = reconcile(view, key, moment)).writes.length > 0;) {
      for (const { kind, object } of plan.writes) put(kind, object);
    }
  };
  const deployments = deploymentController(createMemoryStore());
  const endpoints = endpointsController;
  const allocations = Array.from({ length: size.nodes }, (): Record<string, PodAllocation> => ({}));
  for (let node = 0; node < size.nodes; node++) put('Node', nodeOf(node, size, at));
  yield* take(true);
  for (let app = 0, index = 0; app < size.services; app++) {
    const { namespace, name } = appAt(app);
    const key = `${namespace}/${name}`;
    if (app % APPS_PER_NAMESPACE === 0) {
      const phase = { spec: { finalizers: ['kubernetes'] }, status: { phase: 'Active' } };
      put('Namespace', { metadata: { name: namespace }, ...phase });
    }
    const end = Math.round((size.pods * (app + 1)) / size.services);
    put('Deployment', deploymentOf(namespace, name, end - index));
    settle(deployments, key);
    const set = view.list('ReplicaSet', namespace)[0]!;
    for (; index < end; index++) {
      const bare = podOf(set, index, size.nodes, at);
      const uid = randomUuid(moment.random);
      const pod = { ...bare, metadata: { ...bare.metadata, uid } };
      put('Pod', pod);
      allocations[index % size.nodes]![uid] = podRequests(pod);
      if (index >= size.events) continue;
      const note = { type: 'Normal', reason: 'Started', message: 'Started container' } as const;
      const source = { component: 'kubelet', nowMs, uid: randomUuid(moment.random) };
      put('Event', recordEvent(view, { kind: 'Pod', regarding: pod, ...note, ...source })!.object);
    }
    const service = serviceOf(app);
    put('Service', service);
    settle(replicaSetController, `${namespace}/${set.metadata.name}`);
    for (const controller of [deployments, endpoints, coreEndpointsController]) {
      settle(controller, key);
    }
    settle(serviceAddressController, service.spec!.clusterIP!);
    yield* take();
  }
  for (const [node, allocation] of allocations.entries()) {
    yield { key: allocationKey(nodeName(node)), value: JSON.stringify(allocation) };
    yield { key: nodeRangeKey(`${podPrefix(node)}.0/24`), value: nodeName(node) };
  }
  yield { key: networkKey, value: JSON.stringify({ ...FIRST_NETWORK, pods: [POD_RANGE] }) };
}

/** Writes a large zone into a store. Rejects if the store refuses a write. */
export async function preload(
  store: Pick<Store, 'transact'>,
  size: ZoneSize,
  nowMs: number,
): Promise<void> {
  let batch: StoredRecord[] = [];
  const write = async (): Promise<void> => {
    const success = batch.map((record) => ({ type: 'put' as const, ...record }));
    batch = [];
    const done = await store.transact({ compare: [], success });
    if (!done.ok) throw done.error;
  };
  for (const record of largeZone(size, nowMs)) {
    if (batch.push(record) === RECORDS_PER_TRANSACTION) await write();
  }
  if (batch.length > 0) await write();
}
