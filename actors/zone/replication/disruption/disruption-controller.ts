// The controller of PodDisruptionBudgets: computes how many pods may be evicted now. Evictions count that down.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { Condition } from 'kubernetes-types/meta/v1.d.ts';
import type { PodDisruptionBudget } from 'kubernetes-types/policy/v1.d.ts';
import type { Store, StoreView } from '../../../../consensus/index.ts';
import type { Controller, Moment, Plan } from '../../duties/controller.ts';
import { keysSelecting, NO_PLAN, parseWorkKey, workKey } from '../../duties/controller.ts';
import { withCondition } from '../../../kinds/meta/conditions.ts';
import { selectorOf } from '../../../kinds/values/label-selectors.ts';
import { controllerOf, timestamp } from '../../../kinds/meta/meta.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ObjectChange, ObjectView } from '../../../objects/objects.ts';
import { isPodReady, isPodTerminating } from '../../../kinds/pod/pod-status.ts';
import { charterOf } from '../../../objects/federation/charter.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { availableElsewhere, watchDistribution } from '../deployment/shared-deployment.ts';
import { shareOf } from '../int-or-percent.ts';
import { expectedScale } from './expected-scale.ts';

interface Expectation {
  /** The number of pods that the selected workloads should have. */
  readonly expected: number;
  /** How many of the expected pods must stay healthy. */
  readonly desired: number;
}

/** The numbers that a budget requires, or a sentence that says why they are unknown. */
function expectationOf(
  view: ObjectView,
  { spec }: PodDisruptionBudget,
  pods: readonly Pod[],
): Expectation | string {
  const { minAvailable, maxUnavailable } = spec ?? {};
  if (maxUnavailable === undefined && typeof minAvailable !== 'string') {
    return { expected: pods.length, desired: minAvailable ?? 0 };
  }
  const expected = expectedScale(view, pods);
  if (typeof expected === 'string') return expected;
  if (maxUnavailable === undefined) {
    return { expected, desired: shareOf(minAvailable ?? 0, expected, Math.ceil) };
  }
  return {
    expected,
    desired: Math.max(0, expected - shareOf(maxUnavailable, expected, Math.ceil)),
  };
}

/** A pod that is listed in `disruptedPods` but still exists after this time no longer counts as disrupted. */
const DISRUPTION_MS = 2 * 60_000;

/** The pods in the status's `disruptedPods`, by name, with the time of their eviction. */
function disruptedPods(
  { status }: PodDisruptionBudget,
  pods: readonly Pod[],
  nowMs: number,
): Readonly<Record<string, string>> {
  const known = new Set(
    pods.filter((pod) => !isPodTerminating(pod)).map(({ metadata }) => metadata?.name),
  );
  return Object.fromEntries(
    Object.entries(status?.disruptedPods ?? {}).filter(
      ([name, time]) => known.has(name) && Date.parse(time) + DISRUPTION_MS > nowMs,
    ),
  );
}

/** Reconciles one budget. For a Deployment that zones share, the pods of all zones count. */
export function reconcileDisruption(
  view: ObjectView,
  records: Pick<StoreView, 'get'>,
  key: string,
  { nowMs }: Moment,
): Plan {
  const { namespace, name } = parseWorkKey(key);
  const budget = view.get('PodDisruptionBudget', namespace, name);
  if (budget === undefined) return NO_PLAN;
  const pods = view.listSelected('Pod', namespace, selectorOf(budget.spec?.selector));
  const disrupted = disruptedPods(budget, pods, nowMs);
  const isDisrupted = ({ metadata }: Pod): boolean =>
    Object.hasOwn(disrupted, metadata?.name ?? '');
  const isHealthy = (pod: Pod): boolean =>
    isPodReady(pod) && !isPodTerminating(pod) && !isDisrupted(pod);
  const currentHealthy = pods.filter(isHealthy).length + healthyElsewhere(view, records, pods);
  const expectation = expectationOf(view, budget, pods);
  const isKnown = typeof expectation !== 'string';
  const { expected, desired } = isKnown ? expectation : { expected: 0, desired: 0 };
  const disruptionsAllowed = expected === 0 ? 0 : Math.max(0, currentHealthy - desired);
  const { generation } = budget.metadata ?? {};
  const condition: Condition = {
    type: 'DisruptionAllowed',
    status: disruptionsAllowed > 0 ? 'True' : 'False',
    reason: !isKnown
      ? 'SyncFailed'
      : disruptionsAllowed > 0
        ? 'SufficientPods'
        : 'InsufficientPods',
    message: isKnown ? '' : expectation,
    lastTransitionTime: '',
    ...(generation === undefined ? {} : { observedGeneration: generation }),
  };
  const status = {
    currentHealthy: isKnown ? currentHealthy : (budget.status?.currentHealthy ?? 0),
    desiredHealthy: isKnown ? desired : (budget.status?.desiredHealthy ?? 0),
    disruptionsAllowed,
    expectedPods: isKnown ? expected : (budget.status?.expectedPods ?? 0),
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    conditions: [...withCondition(budget.status?.conditions, condition, timestamp(nowMs))],
    ...(Object.keys(disrupted).length === 0 ? {} : { disruptedPods: disrupted }),
  };
  const ends = Object.values(disrupted).map((time) => Date.parse(time) + DISRUPTION_MS - nowMs);
  const requeueAfterMs = ends.length === 0 ? undefined : Math.min(...ends);
  if (sameJson(status, budget.status)) return { writes: [], requeueAfterMs };
  const object = { ...budget, status };
  return { writes: [{ type: 'update', kind: 'PodDisruptionBudget', object }], requeueAfterMs };
}

/** Available pods of the same Deployments in other zones. */
function healthyElsewhere(
  view: ObjectView,
  records: Pick<StoreView, 'get'>,
  pods: readonly Pod[],
): number {
  if (charterOf(records) === undefined) return 0;
  const owners = new Set(
    pods.flatMap((pod) => {
      const { namespace = '' } = pod.metadata ?? {};
      const set = view.get('ReplicaSet', namespace, controllerOf(pod)?.name ?? '');
      const owner = set && controllerOf(set);
      return owner?.kind === 'Deployment' ? [workKey(namespace, owner.name)] : [];
    }),
  );
  return [...owners].reduce((sum, owner) => sum + availableElsewhere(records, owner), 0);
}

/** The fields of a workload that determine its number of pods. Other changes, such as its status, are frequent. */
const sizeFacts = (workload: ObjectChange['object']): unknown =>
  workload && [
    workload.metadata?.uid,
    controllerOf(workload)?.uid,
    (workload as Stored<'ReplicaSet'>).spec?.replicas,
  ];

/** The pods of a workload and of its ReplicaSets. */
function podsBelow(view: ObjectView, uid: string): readonly Pod[] {
  const sets = view.listOwnedBy('ReplicaSet', uid);
  return [uid, ...sets.map(({ metadata }) => metadata?.uid ?? '')].flatMap((owner) =>
    view.listOwnedBy('Pod', owner),
  );
}

/** The budgets that select a pod before or after its change, or a pod of a workload that changed its size. */
function keysOf(change: ObjectChange, view: ObjectView): readonly string[] {
  const { kind, key, object, previous } = change;
  if (kind === 'PodDisruptionBudget') return [workKey(key.namespace, key.name)];
  if (kind === 'Pod')
    return keysSelecting('PodDisruptionBudget', key.namespace, [object, previous], view);
  if (sameJson(sizeFacts(object), sizeFacts(previous))) return [];
  const pods = podsBelow(view, (object ?? previous)?.metadata?.uid ?? '');
  return keysSelecting('PodDisruptionBudget', key.namespace, pods, view);
}

export const disruptionController = (store: Pick<Store, 'view' | 'watch'>): Controller => ({
  name: 'disruption',
  writes: { PodDisruptionBudget: ['update-status'] },
  kinds: [
    'PodDisruptionBudget',
    'Pod',
    'Deployment',
    'ReplicaSet',
    'StatefulSet',
    'ReplicationController',
  ],
  keysOf,
  watchRecords: (view, concerned) =>
    watchDistribution(store, view, (deployments) => {
      for (const { namespace, name } of deployments.map(parseWorkKey)) {
        const uid = view.get('Deployment', namespace, name)?.metadata?.uid ?? '';
        concerned(keysSelecting('PodDisruptionBudget', namespace, podsBelow(view, uid), view));
      }
    }),
  allKeys: (view) =>
    view
      .list('PodDisruptionBudget')
      .map(({ metadata }) => workKey(metadata?.namespace, metadata?.name)),
  reconcile: (view, key, moment) => reconcileDisruption(view, store.view, key, moment),
});
