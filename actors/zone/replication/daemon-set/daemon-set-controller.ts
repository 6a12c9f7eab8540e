// The DaemonSet controller: keeps one pod on each node that fits, and updates them node by node.

import type { DaemonSet, DaemonSetStatus } from 'kubernetes-types/apps/v1.d.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { Controller, Moment, Note, Plan } from '../../duties/controller.ts';
import { keysSelecting, NO_PLAN, parseWorkKey, workKey } from '../../duties/controller.ts';
import { burstSize, PLAN_LIMIT, takeBurst } from '../../duties/plan-size.ts';
import { matchesLabels, selectorOf } from '../../../kinds/values/label-selectors.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import { controllerReference } from '../../../kinds/meta/owner-reference.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isPodReady, isPodTerminal, isPodTerminating } from '../../../kinds/pod/pod-status.ts';
import type { ObjectChange, ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { candidatesOf, claim } from '../ownership.ts';
import { createPods, RETRY_MS } from '../pod-creation.ts';
import { podDeletion } from '../../../objects/containers/pod-deletion.ts';
import { podsNote } from '../pod-events.ts';
import { podAvailability } from '../replica-set/replica-set-status.ts';
import { templateRevisions } from '../revisions/template-revisions.ts';
import { shareOf } from '../../../kinds/values/int-or-percent.ts';
import { daemonTolerations, HASH_LABEL, newDaemonPod, targetNode } from './daemon-pod.ts';
import { settleNode, type DaemonNode, type DaemonState } from './daemon-node.ts';
import { updateStep, type UpdateLimits } from './daemon-update.ts';
import { failureBackoffMs, asSuccessorOf } from '../../../objects/replication/failure-backoff.ts';
import { fitOf } from './node-fit.ts';

/**
 * The maximum number of pods that one transaction creates, and the maximum that it deletes. The transaction must also
 * have space for an Event about each pod.
 */
const BURST_LIMIT = PLAN_LIMIT / 4;

function limitsOf({ spec }: DaemonSet, desired: number): UpdateLimits | undefined {
  const { type, rollingUpdate } = spec?.updateStrategy ?? {};
  if (type === 'OnDelete') return undefined;
  const maxSurge = shareOf(rollingUpdate?.maxSurge ?? 0, desired, Math.ceil);
  const maxUnavailable = shareOf(rollingUpdate?.maxUnavailable ?? 1, desired, Math.ceil);
  return {
    maxSurge,
    maxUnavailable: maxSurge === 0 ? Math.max(1, maxUnavailable) : maxUnavailable,
  };
}

/** Sorts bound pods first, then the oldest. If a node has several pods, the first is kept. */
function byRank(a: Stored<'Pod'>, b: Stored<'Pod'>): number {
  const rank = ({ spec, metadata }: Stored<'Pod'>): string =>
    `${(spec?.nodeName ?? '') === '' ? 1 : 0} ${metadata.creationTimestamp} ${metadata.name}`;
  return rank(a) < rank(b) ? -1 : 1;
}

function stateOf(set: DaemonSet, pod: Pod, hash: string, nowMs: number): DaemonState {
  const phase = pod.status?.phase ?? 'Pending';
  return {
    pod,
    phase,
    isTerminating: isPodTerminating(pod),
    isUpdated: pod.metadata?.labels?.[HASH_LABEL] === hash,
    isReady: isPodReady(pod),
    isAvailable: podAvailability(pod, set.spec?.minReadySeconds ?? 0, nowMs).isAvailable,
    restsMs: phase === 'Failed' ? failureBackoffMs(pod, nowMs) : 0,
  };
}

interface DaemonNodes {
  readonly places: readonly DaemonNode[];
  /** Unbound pods whose target node no longer exists, or that have no target node. */
  readonly homeless: readonly Pod[];
}

function daemonNodesOf(
  view: ObjectView,
  set: Stored<'DaemonSet'>,
  pods: readonly Stored<'Pod'>[],
  hash: string,
  nowMs: number,
): DaemonNodes {
  const spec = set.spec?.template.spec;
  const tolerations = daemonTolerations(spec);
  const podsOf = new Map<string | undefined, Stored<'Pod'>[]>();
  for (const pod of pods) {
    // Only a finalizer keeps such a pod, so it is ignored here.
    if (isPodTerminal(pod) && isPodTerminating(pod)) continue;
    const node = targetNode(pod);
    podsOf.getOrInsert(node, []).push(pod);
  }
  const nodes = view.list('Node').map((node): DaemonNode => {
    const name = node.metadata.name;
    const own = podsOf.get(name) ?? [];
    podsOf.delete(name);
    return {
      node: name,
      fit: fitOf(spec, tolerations, node),
      pods: own.sort(byRank).map((pod) => stateOf(set, pod, hash, nowMs)),
    };
  });
  // Only unbound pods are collected: pods that ran on a deleted node are deleted together with the node.
  const homeless = [...podsOf.values()]
    .flat()
    .filter((pod) => (pod.spec?.nodeName ?? '') === '' && !isPodTerminating(pod));
  return { places: nodes, homeless };
}

interface Step {
  readonly create: readonly string[];
  readonly end: readonly Pod[];
  /** When a failed pod may be replaced. */
  readonly waitsMs: readonly number[];
}

/** A rolling update proceeds only while no node has missing or surplus pods. */
function nextStep(set: DaemonSet, { places, homeless }: DaemonNodes): Step {
  const limits = limitsOf(set, places.filter(({ fit }) => fit.shouldRun).length);
  const steps = places.map((daemonNode) => ({
    node: daemonNode.node,
    ...settleNode(daemonNode, (limits?.maxSurge ?? 0) > 0),
  }));
  const waitsMs = steps.flatMap(({ inMs }) => (inMs === undefined ? [] : [inMs]));
  const create = steps.filter(({ creates }) => creates).map(({ node }) => node);
  const end = [...homeless, ...steps.flatMap((step) => step.end.map(({ pod }) => pod))];
  if (create.length + end.length > 0 || limits === undefined) return { create, end, waitsMs };
  const update = updateStep(places, limits);
  return { create: update.create, end: update.end.map(({ pod }) => pod), waitsMs };
}

const endedNote = (set: DaemonSet, { metadata, status }: Pod, node: string): Note => {
  const [state, type, reason, verb] =
    status?.phase === 'Failed'
      ? (['failed', 'Warning', 'FailedDaemonPod', 'kill'] as const)
      : (['succeeded', 'Normal', 'SucceededDaemonPod', 'delete'] as const);
  const pod = `${metadata?.namespace}/${metadata?.name}`;
  const message = `Found ${state} daemon pod ${pod} on node ${node}, will try to ${verb} it`;
  return { kind: 'DaemonSet', about: set, type, reason, message };
};

/** Computes a DaemonSet's status from its nodes. */
function daemonStatus(
  set: Stored<'DaemonSet'>,
  nodes: readonly DaemonNode[],
  collisionCount: number | undefined,
): DaemonSetStatus {
  const wanted = nodes.filter(({ fit }) => fit.shouldRun);
  // Of several pods on a node, such as during a surge, the first stands for the node.
  const first = wanted.flatMap(({ pods }) => pods.slice(0, 1));
  const numberAvailable = first.filter(({ isAvailable }) => isAvailable).length;
  return {
    desiredNumberScheduled: wanted.length,
    currentNumberScheduled: first.length,
    numberMisscheduled: nodes.filter(({ fit, pods }) => !fit.shouldRun && pods.length > 0).length,
    numberReady: first.filter(({ isReady }) => isReady).length,
    updatedNumberScheduled: first.filter(({ isUpdated }) => isUpdated).length,
    numberAvailable,
    numberUnavailable: wanted.length - numberAvailable,
    ...(collisionCount === undefined ? {} : { collisionCount }),
    ...(set.metadata.generation === undefined
      ? {}
      : { observedGeneration: set.metadata.generation }),
    ...(set.status?.conditions === undefined ? {} : { conditions: set.status.conditions }),
  };
}

function plan(
  view: ObjectView,
  set: Stored<'DaemonSet'>,
  pods: readonly Stored<'Pod'>[],
  moment: Moment,
): Plan {
  const { nowMs } = moment;
  const hashes = new Set(pods.map(({ metadata }) => metadata.labels?.[HASH_LABEL]));
  const inUse = [...hashes].map((one) => `${set.metadata.name}-${one}`);
  const owner = { kind: 'DaemonSet', object: set, hashLabel: HASH_LABEL } as const;
  const revisions = templateRevisions(view, owner, new Set(inUse), moment);
  const hash = revisions.update.metadata.labels?.[HASH_LABEL] ?? '';
  const found = daemonNodesOf(view, set, pods, hash, nowMs);
  const step = nextStep(set, found);
  const ended = takeBurst(step.end, BURST_LIMIT, moment);
  const wanted = step.create.slice(0, burstSize(set, BURST_LIMIT, moment)).map((node) => {
    const pod = newDaemonPod(set, node, hash, moment);
    const failed = ended.find((one) => one.status?.phase === 'Failed' && targetNode(one) === node);
    return failed === undefined ? pod : asSuccessorOf(pod, failed);
  });
  const made = createPods(view, wanted, moment);
  const created = new Map(made.pods.map((pod) => [targetNode(pod), pod]));
  const after = found.places.map((daemonNode) => {
    const pod = created.get(daemonNode.node);
    if (pod === undefined) return daemonNode;
    return { ...daemonNode, pods: [...daemonNode.pods, stateOf(set, pod, hash, nowMs)] };
  });
  const status = daemonStatus(set, after, revisions.collisionCount);
  const minReadySeconds = set.spec?.minReadySeconds ?? 0;
  const waits = [
    ...step.waitsMs,
    ...(minReadySeconds === 0
      ? []
      : pods.flatMap((pod) => podAvailability(pod, minReadySeconds, nowMs).inMs ?? [])),
    ...(made.refusal === undefined ? [] : [RETRY_MS]),
    ...(ended.length < step.end.length || wanted.length < step.create.length ? [0] : []),
  ];
  const failure: Note[] =
    made.refusal === undefined
      ? []
      : [
          {
            kind: 'DaemonSet',
            about: set,
            type: 'Warning',
            reason: 'FailedCreate',
            message: `Error creating: ${made.refusal}`,
          },
        ];
  return {
    writes: [
      ...revisions.writes,
      ...ended.map((pod) => podDeletion(pod, nowMs)),
      ...made.writes,
      ...(sameJson(status, set.status)
        ? []
        : [{ type: 'update', kind: 'DaemonSet', object: { ...set, status } } as const]),
    ],
    notes: [
      ...ended.filter(isPodTerminal).map((pod) => endedNote(set, pod, targetNode(pod) ?? '')),
      ...podsNote('DaemonSet', set, 'SuccessfulDelete', 'Deleted', ended),
      ...podsNote('DaemonSet', set, 'SuccessfulCreate', 'Created', made.pods),
      ...failure,
    ],
    requeueAfterMs: waits.length === 0 ? undefined : Math.min(...waits),
  };
}

/** Reconciles one DaemonSet. */
export function reconcileDaemonSet(view: ObjectView, key: string, moment: Moment): Plan {
  const { namespace, name } = parseWorkKey(key);
  const set = view.get('DaemonSet', namespace, name);
  if (set === undefined || set.metadata.deletionTimestamp !== undefined) return NO_PLAN;
  const { selector, template } = set.spec ?? {};
  if (!matchesLabels(selectorOf(selector), template?.metadata?.labels)) return NO_PLAN;
  const reference = controllerReference('DaemonSet', set);
  const { owned, changed } = claim(set, reference, selector, candidatesOf(view, 'Pod', set));
  if (changed.length === 0) return plan(view, set, owned, moment);
  const writes = takeBurst(changed, BURST_LIMIT, moment).map((object): ObjectWrite => ({
    type: 'update',
    kind: 'Pod',
    object,
  }));
  return { writes };
}

/** Most changes of a Node only update its status, which matters to no DaemonSet. */
function hasFitChanged(
  node: Stored<'Node'> | undefined,
  previous: Stored<'Node'> | undefined,
): boolean {
  if (node === undefined || previous === undefined) return true;
  return (
    !sameJson(node.metadata.labels, previous.metadata.labels) ||
    !sameJson(node.spec?.taints, previous.spec?.taints)
  );
}

const allKeys = (view: ObjectView): readonly string[] =>
  view.list('DaemonSet').map(({ metadata }) => workKey(metadata.namespace, metadata.name));

function keysOf(change: ObjectChange, view: ObjectView): readonly string[] {
  const { kind, key, object, previous } = change;
  if (kind === 'DaemonSet') return [workKey(key.namespace, key.name)];
  if (kind === 'Node')
    return hasFitChanged(object as Stored<'Node'>, previous as Stored<'Node'>) ? allKeys(view) : [];
  const keys = [object, previous].flatMap((pod) => {
    const owner = pod === undefined ? undefined : controllerOf(pod);
    if (owner === undefined) return keysSelecting('DaemonSet', key.namespace, [pod], view);
    return owner.kind === 'DaemonSet' ? [workKey(key.namespace, owner.name)] : [];
  });
  return [...new Set(keys)];
}

export const daemonSetController: Controller = {
  name: 'daemon-set',
  writes: {
    DaemonSet: ['update-status'],
    Pod: ['create', 'update-metadata', 'delete'],
    ResourceQuota: ['update-status'],
    ControllerRevision: ['create', 'update', 'delete'],
  },
  awaits: ['DaemonSet'],
  kinds: ['DaemonSet', 'Pod', 'Node'],
  keysOf,
  allKeys,
  reconcile: reconcileDaemonSet,
};
