// Groups pods and their controllers into workloads: desired replicas, ready replicas, and why the rest is not ready.

import type { Health } from './health.ts';
import { byHealth, plural } from './health.ts';
import type { Controller, Pod } from './objects.ts';
import { conditionOf, timeOf } from './objects.ts';
import type { Cause, PodState } from './pod-state.ts';
import { podState, restartsOf } from './pod-state.ts';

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
  readonly why?: string;
  readonly cause?: Cause | 'rollout' | 'refused' | 'zone';
  /** The workload has completed, or failed long ago. */
  readonly isOver?: boolean;
}

export interface Running {
  readonly pods: Iterable<Pod>;
  /** The workload controllers, by kind. */
  readonly controllers: Readonly<Record<string, Iterable<Controller>>>;
}

/** A Job that failed longer ago than this is history, not a finding. */
const HISTORY_MS = 24 * 3_600_000;
const TEMPLATE_HASH = 'pod-template-hash';

/** The kind and name of the workload that a pod belongs to. */
export function workloadOf({ metadata = {} }: Pod): readonly [kind: string, name: string] {
  const owner = metadata.ownerReferences?.find(({ controller }) => controller === true);
  if (owner === undefined) return ['Pod', metadata.name ?? ''];
  const hash = metadata.labels?.[TEMPLATE_HASH];
  const isOfDeployment = owner.kind === 'ReplicaSet' && hash !== undefined;
  // A Deployment names its ReplicaSets by its own name and this hash.
  return isOfDeployment && owner.name.endsWith(`-${hash}`)
    ? ['Deployment', owner.name.slice(0, -hash.length - 1)]
    : [owner.kind, owner.name];
}

type Judgement = Pick<Workload, 'health' | 'word' | 'why' | 'cause' | 'isOver'>;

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

function judgeJob(controller: Controller, nowMs: number): Judgement | undefined {
  const failed = conditionOf(controller, 'Failed');
  if (failed?.status === 'True') {
    const atMs = timeOf(failed.lastTransitionTime) ?? nowMs;
    const isOver = nowMs - atMs > HISTORY_MS;
    const why = failed.message ?? 'its pods failed';
    return { health: isOver ? 'well' : 'fault', word: 'failed', why, cause: 'failed', isOver };
  }
  if (conditionOf(controller, 'Complete')?.status === 'True') {
    return { health: 'well', word: 'done', isOver: true };
  }
  return controller.spec?.suspend === true ? { health: 'well', word: 'paused' } : undefined;
}

function judge(
  kind: string,
  controller: Controller | undefined,
  { wanted, ready, isNew }: Counts,
  pods: readonly SeenPod[],
  nowMs: number,
): Judgement {
  const job = kind === 'Job' && controller ? judgeJob(controller, nowMs) : undefined;
  if (job !== undefined) return job;
  // A failed pod stays as an object, even after it was replaced.
  const living = pods.filter(({ state }) => state.cause !== 'failed');
  const present = kind !== 'Job' && living.length >= wanted ? living : pods;
  const worst = present.find(({ state }) => state.why !== undefined)?.state;
  const diagnosis = worst && {
    ...(worst.why !== undefined && { why: worst.why }),
    ...(worst.cause !== undefined && { cause: worst.cause }),
  };
  if (kind === 'Pod' && pods[0] !== undefined) {
    const { state } = pods[0];
    return { ...state, isOver: state.word === 'done' };
  }
  // The pods' owner is of a kind that the dashboard does not read.
  if (controller === undefined && pods.every(({ state }) => state.word === 'done')) {
    return { health: 'well', word: 'done', isOver: true };
  }
  if (wanted === 0) return { health: 'well', word: 'off' };
  const partly = ready === 0 ? 'does not run' : 'partly ready';
  const lost = controller && conditionOf(controller, 'ZoneUnreachable');
  if (lost?.status === 'True')
    return { health: 'fault', word: partly, why: lost.message ?? '', cause: 'zone' };
  const refused = controller && conditionOf(controller, 'ReplicaFailure');
  if (refused?.status === 'True' && ready < wanted) {
    const health = ready === 0 ? 'fault' : 'attention';
    const why = refused.message ?? 'its pods are rejected';
    return { health, word: partly, why, cause: 'refused' };
  }
  const stuck = controller && conditionOf(controller, 'Progressing');
  if (stuck?.reason === 'ProgressDeadlineExceeded' && (!isNew || ready < wanted)) {
    const health = ready === 0 ? 'fault' : 'attention';
    return { health, word: 'rollout is stuck', ...diagnosis, cause: 'rollout' };
  }
  const isTroubled = worst !== undefined && worst.health !== 'busy';
  if (ready < wanted) {
    const health = ready === 0 ? 'fault' : 'attention';
    if (isTroubled) return { health, word: partly, ...diagnosis };
    return { health: 'busy', word: isNew ? 'starting' : 'changing' };
  }
  if (isTroubled)
    return { health: 'attention', word: isNew ? 'unstable' : 'changing', ...diagnosis };
  return isNew ? { health: 'well', word: 'ready' } : { health: 'busy', word: 'changing' };
}

const imagesOf = (controller: Controller | undefined, pods: readonly SeenPod[]): string[] => {
  const spec = controller?.spec?.template?.spec ?? pods[0]?.pod.spec;
  return [...new Set((spec?.containers ?? []).flatMap(({ image }) => image ?? []))];
};

/** Sorted by namespace and name. */
export function workloadsOf({ pods, controllers }: Running, nowMs: number): readonly Workload[] {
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
    at(namespace, ...workloadOf(pod)).pods.push({ pod, name, state: podState(pod, nowMs) });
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
        ...judge(kind, controller, counts, seen, nowMs),
      };
    })
    .sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** A workload's name for sentences, such as `web in shop`. */
export const nameOf = ({ name, namespace }: Pick<Workload, 'name' | 'namespace'>): string =>
  namespace === 'default' ? name : `${name} in ${namespace}`;

/** How many replicas are ready, as a sentence without a full stop. */
export function stateText(workload: Workload): string {
  const { kind, wanted, ready, word } = workload;
  const name = nameOf(workload);
  if (word === 'failed') return `${name} failed`;
  if (kind === 'Pod' || word === 'does not run') {
    return ready === 0 ? `${name} does not run` : `${name} is ${word}`;
  }
  if (word === 'rollout is stuck') return `The rollout of ${name} is stuck`;
  return ready < wanted
    ? `${name} runs ${ready} of ${plural(wanted, 'pod')}`
    : `${name} runs, but is ${word}`;
}
