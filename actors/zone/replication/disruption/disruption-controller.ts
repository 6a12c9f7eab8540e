// The controller of PodDisruptionBudgets: computes how many pods may be evicted now. Evictions count that down.

import type { Condition } from 'kubernetes-types/meta/v1.d.ts';
import type { Controller, Moment, Plan } from '../../duties/controller.ts';
import { keysSelecting, parseWorkKey, workKey } from '../../duties/controller.ts';
import { withCondition } from '../../../kinds/meta/conditions.ts';
import { controllerOf, timestamp } from '../../../kinds/meta/meta.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ObjectChange, ObjectView } from '../../../objects/objects.ts';
import { isPodReady, isPodTerminating } from '../../../kinds/pod/pod-status.ts';
import { prefixEnd, watchAlways, type Store, type StoreView } from '../../../../consensus/index.ts';
import { charterKey, ownZone } from '../../../objects/federation/charter.ts';
import { countsPrefix, failoverStatesPrefix } from '../../../objects/federation/zone-records.ts';
import { zonesPrefix } from '../../../objects/federation/record-prefixes.ts';
import { podsOfBudget, unknownSumText } from '../../../objects/replication/spread-budget.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { watchDistribution } from '../deployment/spread-deployment.ts';
import { shareOf } from '../../../kinds/values/int-or-percent.ts';
import { budgetsOfRecord, sumReports, updateReport, type BudgetReport } from './budget-reports.ts';
import { expectedScales } from './expected-scale.ts';

interface Expectation {
  /** The number of pods that the selected workloads should have. */
  readonly expected: number;
  /** How many of the expected pods must stay healthy. */
  readonly desired: number;
}

/** Whether the budget refers to the desired replicas of its workloads. */
const isRelative = ({ spec }: Stored<'PodDisruptionBudget'>): boolean =>
  spec?.maxUnavailable !== undefined || typeof spec?.minAvailable === 'string';

/** The numbers that a budget requires. */
function expectationOf(
  budget: Stored<'PodDisruptionBudget'>,
  { pods, scales }: BudgetReport,
): Expectation {
  const { minAvailable, maxUnavailable } = budget.spec ?? {};
  if (!isRelative(budget)) return { expected: pods, desired: Number(minAvailable ?? 0) };
  const expected = Object.values(scales).reduce((sum, replicas) => sum + replicas, 0);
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
  { status }: Stored<'PodDisruptionBudget'>,
  pods: readonly Stored<'Pod'>[],
  nowMs: number,
): Readonly<Record<string, string>> {
  const known = new Set(
    pods.filter((pod) => !isPodTerminating(pod)).map(({ metadata }) => metadata.name),
  );
  return Object.fromEntries(
    Object.entries(status?.disruptedPods ?? {}).filter(
      ([name, time]) => known.has(name) && Date.parse(time) + DISRUPTION_MS > nowMs,
    ),
  );
}

function reasonOf(failure: string | undefined, lost: readonly string[], allowed: number) {
  if (failure !== undefined) return { reason: 'SyncFailed', message: failure };
  if (lost.length > 0) return { reason: 'ZoneUnreachable', message: unknownSumText(lost) };
  return { reason: allowed > 0 ? 'SufficientPods' : 'InsufficientPods', message: '' };
}

/** Reconciles one budget. In a namespace that zones share, the pods of all zones count. */
export function reconcileDisruption(
  view: ObjectView,
  records: Pick<StoreView, 'get'>,
  key: string,
  { nowMs }: Moment,
): Plan {
  const { namespace, name } = parseWorkKey(key);
  const budget = view.get('PodDisruptionBudget', namespace, name);
  const reporting = (report?: BudgetReport) => ({
    compare: [],
    success: updateReport(records, key, report),
  });
  if (budget === undefined) return { writes: [], also: reporting() };
  const pods = podsOfBudget(view, budget);
  const disrupted = disruptedPods(budget, pods, nowMs);
  const isDisrupted = ({ metadata }: Stored<'Pod'>): boolean =>
    Object.hasOwn(disrupted, metadata.name);
  const isHealthy = (pod: Stored<'Pod'>): boolean =>
    isPodReady(pod) && !isPodTerminating(pod) && !isDisrupted(pod);
  const scales = isRelative(budget) ? expectedScales(view, pods) : {};
  const isKnown = typeof scales !== 'string';
  const own = {
    healthy: pods.filter(isHealthy).length,
    pods: pods.length,
    scales: isKnown ? scales : {},
  };
  const { lost, ...all } = sumReports(records, key, own);
  const { healthy: currentHealthy } = all;
  const { expected, desired } = isKnown ? expectationOf(budget, all) : { expected: 0, desired: 0 };
  const disruptionsAllowed =
    expected === 0 || lost.length > 0 ? 0 : Math.max(0, currentHealthy - desired);
  const { generation } = budget.metadata;
  const condition: Condition = {
    type: 'DisruptionAllowed',
    status: disruptionsAllowed > 0 ? 'True' : 'False',
    ...reasonOf(isKnown ? undefined : scales, lost, disruptionsAllowed),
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
  const also = reporting(own);
  if (sameJson(status, budget.status)) return { writes: [], also, requeueAfterMs };
  const object = { ...budget, status };
  return {
    writes: [{ type: 'update', kind: 'PodDisruptionBudget', object }],
    also,
    requeueAfterMs,
  };
}

/** The fields of a workload that determine its number of pods. Other changes, such as its status, are frequent. */
const sizeFacts = (workload: ObjectChange['object']): unknown =>
  workload && [
    workload.metadata.uid,
    controllerOf(workload)?.uid,
    (workload as Stored<'ReplicaSet'>).spec?.replicas,
  ];

/** The pods of a workload and of its ReplicaSets. */
function podsBelow(view: ObjectView, uid: string): readonly Stored<'Pod'>[] {
  const sets = view.listOwnedBy('ReplicaSet', uid);
  return [uid, ...sets.map(({ metadata }) => metadata.uid)].flatMap((owner) =>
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
  const pods = podsBelow(view, (object ?? previous)?.metadata.uid ?? '');
  return keysSelecting('PodDisruptionBudget', key.namespace, pods, view);
}

/** All budgets, and deleted budgets that still have a report. */
function allKeys(view: ObjectView, records: StoreView): readonly string[] {
  const prefix = countsPrefix(ownZone(records) ?? '');
  return [
    ...view
      .list('PodDisruptionBudget')
      .map(({ metadata }) => workKey(metadata.namespace, metadata.name)),
    ...records.range(prefix, prefixEnd(prefix)).kvs.flatMap(({ key }) => budgetsOfRecord(key)),
  ];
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
  watchRecords: (view, concerned) => {
    const all = (): readonly string[] => allKeys(view, store.view);
    const keysOfRecord = (key: string): readonly string[] =>
      key === charterKey || key.startsWith(failoverStatesPrefix) ? all() : budgetsOfRecord(key);
    const stops = [
      watchAlways(store, zonesPrefix, prefixEnd(zonesPrefix), {
        events: (events) => concerned(events.flatMap(({ kv }) => keysOfRecord(kv.key))),
        skipped: () => concerned(all()),
      }),
      watchDistribution(store, view, (deployments) => {
        for (const { namespace, name } of deployments.map(parseWorkKey)) {
          const uid = view.get('Deployment', namespace, name)?.metadata.uid ?? '';
          concerned(keysSelecting('PodDisruptionBudget', namespace, podsBelow(view, uid), view));
        }
      }),
    ];
    return () => stops.forEach((stop) => stop());
  },
  allKeys: (view) => allKeys(view, store.view),
  reconcile: (view, key, moment) => reconcileDisruption(view, store.view, key, moment),
});
