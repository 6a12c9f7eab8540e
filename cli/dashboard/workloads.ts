// Groups pods and their controllers into workloads, with their desired and ready replicas.

import { byHealth, type Health, type HealthOf } from './health.ts';
import { conditionOf, ownerOf, type Controller, type Pod } from './objects.ts';
import { podState, restartsOf, type PodState } from './pod-state.ts';

export interface SeenPod {
  readonly pod: Pod;
  readonly name: string;
  readonly state: PodState;
}

export interface Workload {
  /** `NAMESPACE/KIND/NAME`. */
  readonly id: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  /** Undefined for a workload that is known only through its pods. */
  readonly controller?: Controller;
  readonly wanted: number;
  readonly ready: number;
  /** How many pods are updated, during a rollout. */
  readonly renewed?: number;
  readonly images: readonly string[];
  readonly restarts: number;
  /** The workload's pods, the least healthy first. */
  readonly pods: readonly SeenPod[];
  readonly health: Health;
  readonly word: string;
  /** The workload has completed or failed. */
  readonly isOver?: boolean;
}

export interface Running {
  readonly pods: Iterable<Pod>;
  /** The workload controllers, by kind. */
  readonly controllers: Readonly<Record<string, Iterable<Controller>>>;
}

const TEMPLATE_HASH = 'pod-template-hash';

/** The kind and name of the workload that a pod belongs to. */
export function workloadOf(pod: Pod): readonly [kind: string, name: string] {
  const { metadata = {} } = pod;
  const owner = ownerOf(pod);
  if (owner === undefined) return ['Pod', metadata.name ?? ''];
  const hash = metadata.labels?.[TEMPLATE_HASH];
  const isOfDeployment = owner.kind === 'ReplicaSet' && hash !== undefined;
  // A Deployment names its ReplicaSets by its own name and this hash.
  return isOfDeployment && owner.name.endsWith(`-${hash}`)
    ? ['Deployment', owner.name.slice(0, -hash.length - 1)]
    : [owner.kind, owner.name];
}

type State = Pick<Workload, 'health' | 'word' | 'isOver'>;

interface Counts {
  readonly wanted: number;
  readonly ready: number;
  /** Whether all pods have the newest template. */
  readonly isNew: boolean;
  readonly renewed?: number;
}

function countsOf(
  kind: string,
  controller: Controller | undefined,
  pods: readonly SeenPod[],
): Counts {
  const readyPods = pods.filter(({ state }) => state.word === 'ready').length;
  if (controller === undefined) {
    const lasting = pods.filter(({ state }) => state.word !== 'done').length;
    return { wanted: Math.max(1, lasting), ready: readyPods, isNew: true };
  }
  const { spec = {}, status = {}, metadata = {} } = controller;
  const isSeen = (status.observedGeneration ?? 0) >= (metadata.generation ?? 0);
  if (kind === 'DaemonSet') {
    const wanted = status.desiredNumberScheduled ?? 0;
    const renewed = status.updatedNumberScheduled ?? 0;
    return { wanted, ready: status.numberReady ?? 0, isNew: isSeen && renewed >= wanted, renewed };
  }
  if (kind === 'Job') {
    const wanted = spec.parallelism ?? 1;
    return { wanted, ready: status.ready ?? readyPods, isNew: true };
  }
  const wanted = spec.replicas ?? 1;
  const isWhole =
    status.updateRevision === undefined || status.currentRevision === status.updateRevision;
  const renewed = kind === 'StatefulSet' && isWhole ? wanted : (status.updatedReplicas ?? 0);
  const isNew = isSeen && renewed >= wanted;
  return { wanted, ready: status.readyReplicas ?? 0, isNew, renewed };
}

/** `done` or `failed` for a workload that has ended. */
function endOf(controller: Controller | undefined, pods: readonly SeenPod[]): string | undefined {
  if (controller !== undefined) {
    if (conditionOf(controller, 'Failed')?.status === 'True') return 'failed';
    return conditionOf(controller, 'Complete')?.status === 'True' ? 'done' : undefined;
  }
  const words = pods.map(({ state }) => state.word);
  if (!words.every((word) => word === 'done' || word === 'failed')) return undefined;
  return words.includes('failed') ? 'failed' : 'done';
}

/** What is wrong with the least healthy pod, or why there is none. */
function troubleOf(
  controller: Controller | undefined,
  [worst]: readonly SeenPod[],
): string | undefined {
  if (conditionOf(controller ?? {}, 'ReplicaFailure')?.status === 'True') return 'pods refused';
  if (worst === undefined)
    return (controller?.status?.readyReplicas ?? 0) === 0 ? 'no pods' : undefined;
  return worst.state.health === 'fault' || worst.state.word === 'pending'
    ? worst.state.word
    : undefined;
}

/** `found` is the health according to the findings. The counts only say whether the workload is changing. */
function stateOf(
  controller: Controller | undefined,
  { wanted, ready, isNew }: Counts,
  pods: readonly SeenPod[],
  found: Health,
): State {
  const end = endOf(controller, pods);
  if (end !== undefined) return { health: found, word: end, isOver: true };
  if (controller?.spec?.suspend === true) return { health: found, word: 'suspended' };
  if (wanted === 0) return { health: found, word: 'off' };
  if (found === 'well') {
    if (ready >= wanted && isNew) return { health: found, word: 'ready' };
    return { health: 'busy', word: isNew ? 'starting' : 'changing' };
  }
  const trouble = troubleOf(controller, pods);
  if (ready === 0) return { health: found, word: trouble ?? 'not ready' };
  if (found === 'unknown')
    return { health: found, word: ready < wanted ? 'partly ready' : 'running' };
  // Ready pods may still fail every request.
  if (ready >= wanted && trouble === undefined)
    return { health: found, word: found === 'fault' ? 'failing' : 'needs attention' };
  // One cause can stop some workloads and only degrade others.
  return {
    health: 'attention',
    word: trouble ?? (ready < wanted ? 'partly ready' : 'needs attention'),
  };
}

const imagesOf = (controller: Controller | undefined, pods: readonly SeenPod[]): string[] => {
  const spec = controller?.spec?.template?.spec ?? pods[0]?.pod.spec;
  return [...new Set((spec?.containers ?? []).flatMap(({ image }) => image ?? []))];
};

/** Sorted by namespace and name. */
export function workloadsOf(
  { pods, controllers }: Running,
  healthOf: HealthOf,
): readonly Workload[] {
  const found = new Map<string, { controller?: Controller; pods: SeenPod[] }>();
  const at = (namespace: string, kind: string, name: string) => {
    const id = `${namespace}/${kind}/${name}`;
    const known = found.get(id) ?? { pods: [] };
    found.set(id, known);
    return known;
  };
  for (const [kind, all] of Object.entries(controllers)) {
    for (const controller of all) {
      const { namespace = '', name = '' } = controller.metadata ?? {};
      at(namespace, kind, name).controller = controller;
    }
  }
  for (const pod of pods) {
    const { namespace = '', name = '' } = pod.metadata ?? {};
    at(namespace, ...workloadOf(pod)).pods.push({ pod, name, state: podState(pod) });
  }
  return [...found]
    .map(([id, { controller, pods: seen }]): Workload => {
      const [namespace = '', kind = '', name = ''] = id.split('/');
      seen.sort((a, b) => byHealth(a.state.health, b.state.health) || (a.name < b.name ? -1 : 1));
      const counts = countsOf(kind, controller, seen);
      return {
        id,
        kind,
        namespace,
        name,
        ...(controller !== undefined && { controller }),
        wanted: counts.wanted,
        ready: counts.ready,
        ...(!counts.isNew && counts.renewed !== undefined && { renewed: counts.renewed }),
        images: imagesOf(controller, seen),
        restarts: seen.reduce((sum, { pod }) => sum + restartsOf(pod), 0),
        pods: seen,
        ...stateOf(controller, counts, seen, healthOf(id)),
      };
    })
    .sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** A run of a CronJob that has ended without a finding. The Jobs page lists these. */
export const isFinishedRun = ({ controller = {}, isOver, health }: Workload): boolean =>
  isOver === true && health === 'well' && ownerOf(controller)?.kind === 'CronJob';

/** A workload's name for sentences, such as `web in shop`. */
export const nameOf = ({ name, namespace }: Pick<Workload, 'name' | 'namespace'>): string =>
  namespace === 'default' ? name : `${name} in ${namespace}`;
