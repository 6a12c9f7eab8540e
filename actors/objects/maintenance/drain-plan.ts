// Decides which pods leave a machine next. Pure.
//
//   a Deployment's pods         get their replacements first
//   pods that share a volume    go together, because one machine at a time has the volume
//   other pods with a place     go one at a time for each workload, each after the one before is replaced
//   pods that cannot move       go last, once their disruption budgets allow that. A reboot leaves them to the shutdown

import type { Stored } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { isTemporary } from '../../kinds/meta/temporary-objects.ts';
import {
  isPodAvailable,
  isPodLive,
  isPodTerminal,
  isPodTerminating,
} from '../../kinds/pod/pod-status.ts';
import { hasSurgeMark } from '../../kinds/pod/surge-mark.ts';
import { matchesLabels, parseLabelSelector } from '../../kinds/values/label-selectors.ts';
import { MOVE_LABEL } from '../storage/volume-moves.ts';
import { resultOf, type MaintenanceAction, type MaintenanceFacts } from './maintenance-facts.ts';
import {
  presentMachine,
  type DrainedPod,
  type Maintenance,
  type MaintenanceSpec,
} from './maintenance-record.ts';
import {
  allowsSurge,
  belongsTo,
  findWorkload,
  hasRecovered,
  isOfMachine,
  isServing,
  isUnschedulable,
  readyCount,
  workloadId,
  isShared,
} from './workloads.ts';
import { claimNamesOf } from '../storage/volume-claims.ts';

type Pod = Stored<'Pod'>;
type CountedWorkload = Maintenance['workloads'][number];

/** The time that controllers and the scheduler have to replace a pod, before their silence means that they cannot. */
export const SETTLE_MS = 10_000;
/** The record lists at most this many pods of finished machines. */
const PAST_PODS_LIMIT = 250;

export const isMoveHolder = ({ metadata }: Pod): boolean =>
  metadata.labels?.[MOVE_LABEL] !== undefined;

const podName = ({ metadata }: Pod): string => `${metadata.namespace}/${metadata.name}`;

/** What the eviction of the pod would lose, unless the request allows it. */
function lossesOf(pod: Pod, spec: MaintenanceSpec): readonly string[] {
  if (isPodTerminal(pod) || isTemporary(pod) || isOfMachine(pod)) return [];
  const isBare = controllerOf(pod) === undefined && spec.force !== true;
  const hasEmptyDir = pod.spec?.volumes?.some((volume) => 'emptyDir' in volume) === true;
  return [
    ...(isBare ? ['has no controller and would not be replaced: use --force'] : []),
    ...(hasEmptyDir && spec.deletesEmptyDirs !== true
      ? ['has an emptyDir that would be lost: use --delete-emptydir-data']
      : []),
  ];
}

function selectedPods({ podSelector = '' }: MaintenanceSpec, pods: readonly Pod[]): readonly Pod[] {
  const selector = parseLabelSelector(podSelector);
  return pods.filter(
    (pod) =>
      !isMoveHolder(pod) && selector.ok && matchesLabels(selector.value, pod.metadata.labels),
  );
}

/** A ready pod is not stopped if its replacement may not get an image. No flag allows that. */
function imageRefusal(
  spec: MaintenanceSpec,
  machines: readonly string[],
  { podsOn, imageObstacle }: MaintenanceFacts,
): string | undefined {
  const pods = selectedPods(spec, machines.flatMap(podsOn)).filter(
    (pod) => isServing(pod) && findWorkload(pod) !== undefined,
  );
  const lines = pods.flatMap((pod) => {
    // Machines reboot one at a time.
    const closed = spec.type === 'reboot' ? [pod.spec!.nodeName!] : spec.machines;
    const obstacle = imageObstacle?.(pod, closed);
    return obstacle ? `  ${podName(pod)}: ${obstacle.why}\n    To fix: ${obstacle.remedy}` : [];
  });
  if (lines.length === 0) return undefined;
  return `Some pods may not start again:\n${lines.join('\n')}\nTo go on without one, scale its workload to 0.`;
}

/** Why the request does not allow the drain of these machines. */
export function drainRefusal(
  spec: MaintenanceSpec,
  machines: readonly string[],
  facts: MaintenanceFacts,
): string | undefined {
  const selector = parseLabelSelector(spec.podSelector ?? '');
  if (!selector.ok) return selector.error.message;
  const noImage = imageRefusal(spec, machines, facts);
  if (noImage !== undefined || spec.type === 'reboot' || spec.skipsLosses === true) return noImage;
  const problemsOf = (pod: Pod): readonly string[] =>
    controllerOf(pod)?.kind === 'DaemonSet' && spec.ignoresDaemonSets !== true
      ? ['belongs to a DaemonSet: use --ignore-daemonsets to skip it']
      : lossesOf(pod, spec);
  const lines = selectedPods(spec, machines.flatMap(facts.podsOn)).flatMap((pod) =>
    problemsOf(pod).map((problem) => `  ${podName(pod)} ${problem}`),
  );
  return lines.length === 0 ? undefined : `Some pods cannot be evicted:\n${lines.join('\n')}`;
}

/** The pods to drain are fixed now: one that tolerates the cordon would come back for ever. */
export function beginDrain(
  maintenance: Maintenance,
  facts: MaintenanceFacts,
): Pick<Maintenance, 'pods' | 'workloads'> {
  const { spec } = maintenance;
  const node = presentMachine(maintenance);
  const pods = selectedPods(spec, facts.podsOn(node)).filter((pod) =>
    spec.type === 'reboot' ? findWorkload(pod) !== undefined && isPodLive(pod) : !isOfMachine(pod),
  );
  const entries = pods.map((pod): DrainedPod => {
    const { namespace, name, uid } = pod.metadata;
    const [loss] = spec.skipsLosses === true ? lossesOf(pod, spec) : [];
    const why = loss?.replace(/: use .*/, '');
    return { namespace, name, uid, node, state: why === undefined ? 'waiting' : 'kept', why };
  });
  const found = new Map(
    pods
      .flatMap((pod) => findWorkload(pod) ?? [])
      .map((workload) => [workloadId(workload), workload]),
  );
  const workloads = [...found.values()].map((workload) => ({
    ...workload,
    ready: readyCount(facts.podsOf(workload), workload),
  }));
  return { pods: [...maintenance.pods.slice(-PAST_PODS_LIMIT), ...entries], workloads };
}

/** What happens to some pods in this step. */
interface Moves {
  readonly evicted?: readonly Pod[];
  readonly surged?: readonly Pod[];
  /** They fit nowhere else. */
  readonly stuck?: readonly Pod[];
  readonly waitingFor?: string | undefined;
}

interface DrainState {
  readonly facts: MaintenanceFacts;
  readonly surged: ReadonlySet<string>;
  readonly unplaceable: ReadonlySet<Pod>;
  readonly isSettled: boolean;
}

const replacementText = (workload: CountedWorkload): string =>
  `a replacement pod of ${workloadId(workload)} is not ready`;

function maySurge({ facts }: DrainState, workload: CountedWorkload, pod: Pod): boolean {
  const deployment = workload.kind === 'Deployment' ? facts.deployment(workload) : undefined;
  if (deployment === undefined || !facts.mayMark(pod)) return false;
  return allowsSurge(deployment, pod, (name) =>
    facts.claim({ namespace: workload.namespace, name }),
  );
}

/** How many more pods are available than the workload had, or wants now. */
function spareCount({ facts }: DrainState, workload: CountedWorkload, all: readonly Pod[]): number {
  const { minReadySeconds = 0, replicas = workload.ready } = facts.deployment(workload)?.spec ?? {};
  const available = all.filter(
    (pod) => isPodLive(pod) && isPodAvailable(pod, minReadySeconds, facts.nowMs),
  );
  return available.length - Math.min(workload.ready, replicas);
}

/** `pods` are the workload's live pods on the machine. */
function moveWorkload(state: DrainState, workload: CountedWorkload, pods: readonly Pod[]): Moves {
  const all = state.facts.podsOf(workload);
  const isSurged = (pod: Pod): boolean => state.surged.has(pod.metadata.uid);
  const stuck = pods.filter((pod) => state.unplaceable.has(pod));
  const movable = pods.filter((pod) => !stuck.includes(pod));
  const idle = movable.filter((pod) => !isServing(pod) || workload.kind === 'Job');
  const serving = movable.filter((pod) => !idle.includes(pod));
  const [first] = serving;
  if (first === undefined) return { evicted: idle, stuck };
  const waitingFor = replacementText(workload);
  if (!serving.some(isSurged) && maySurge(state, workload, first))
    return { evicted: idle, surged: serving, stuck, waitingFor };
  const spare = serving.some(isSurged) ? spareCount(state, workload, all) : 0;
  if (spare > 0) return { evicted: [...idle, ...serving.slice(0, spare)], stuck, waitingFor };
  if (state.isSettled && all.some(isUnschedulable))
    return { evicted: idle, stuck: [...stuck, ...serving] };
  // Without a further pod by now, a quota forbids one, or nothing starts one.
  const hasNoSurge =
    !serving.some(isSurged) || (state.isSettled && all.filter(isPodLive).length <= workload.ready);
  const isNext = hasNoSurge && hasRecovered(all, workload.ready, state.isSettled);
  return { evicted: isNext ? [...idle, first] : idle, stuck, waitingFor };
}

/** The pods that can run elsewhere only once the other pods of one of their volumes have ended. */
function sharingPods({ facts, unplaceable }: DrainState, pods: readonly Pod[]): readonly Pod[] {
  const claimsOf = (pod: Pod): readonly string[] =>
    claimNamesOf(pod)
      .filter((name) => !isShared(facts.claim({ namespace: pod.metadata.namespace, name })))
      .map((name) => `${pod.metadata.namespace}/${name}`);
  const users = Map.groupBy(
    pods.flatMap((pod) => claimsOf(pod).map((claim) => ({ claim, pod }))),
    ({ claim }) => claim,
  );
  const canGo = ({ pod }: { readonly pod: Pod }): boolean =>
    !unplaceable.has(pod) && findWorkload(pod) !== undefined;
  const groups = [...users.values()].filter((group) => group.length > 1 && group.every(canGo));
  return [...new Set(groups.flat().map(({ pod }) => pod))];
}

function withStates(
  maintenance: Maintenance,
  present: ReadonlyMap<string, Pod>,
  facts: MaintenanceFacts,
): readonly DrainedPod[] {
  return maintenance.pods.map((entry): DrainedPod => {
    if (entry.state === 'evicted' || entry.state === 'kept') return entry;
    const { why: _why, ...plain } = entry;
    const pod = present.get(entry.uid);
    if (pod === undefined) return { ...plain, state: 'evicted' };
    if (isPodTerminating(pod)) return { ...plain, state: 'terminating' };
    const result =
      resultOf(facts, { type: 'evict', pod }) ?? resultOf(facts, { type: 'check-eviction', pod });
    if (result === undefined) return entry;
    return result.type === 'ok'
      ? { ...plain, state: 'waiting' }
      : { ...plain, state: 'blocked', why: result.why };
  });
}

/** A check cannot count the pods of one budget together, so all but one of a workload are really evicted first. */
function lastActions(
  { type }: MaintenanceSpec,
  stuck: readonly Pod[],
  facts: MaintenanceFacts,
): readonly MaintenanceAction[] {
  const further = stuck.filter((pod, index) => {
    const workload = findWorkload(pod);
    return (
      workload !== undefined && stuck.slice(0, index).some((other) => belongsTo(other, workload))
    );
  });
  if (further.length > 0) return further.map((pod) => ({ type: 'evict', pod }));
  const checks = stuck.map((pod) => ({ type: 'check-eviction', pod }) as const);
  if (checks.some((check) => resultOf(facts, check)?.type !== 'ok')) return checks;
  return type === 'reboot' ? [] : stuck.map((pod) => ({ type: 'evict', pod }));
}

function surgeActions(
  state: DrainState,
  added: readonly Pod[],
  live: readonly Pod[],
): readonly MaintenanceAction[] {
  return live
    .filter(
      (pod) => (added.includes(pod) || state.surged.has(pod.metadata.uid)) && !hasSurgeMark(pod),
    )
    .map((pod) => ({ type: 'mark', pod }));
}

export interface DrainStep {
  readonly pods: readonly DrainedPod[];
  readonly actions: readonly MaintenanceAction[];
  readonly hasProgressed: boolean;
  /** Undefined once the machine is drained. */
  readonly waitingFor: string | undefined;
}

/** A reboot does not begin while a workload that has moved is still starting. */
function awaitedRecovery(
  { spec, workloads }: Maintenance,
  { facts, isSettled }: DrainState,
): string | undefined {
  const starting = (spec.type === 'reboot' ? workloads : []).find((workload) => {
    const all = facts.podsOf(workload);
    return (
      !hasRecovered(all, workload.ready, isSettled) && !(isSettled && all.some(isUnschedulable))
    );
  });
  return starting && replacementText(starting);
}

export function planDrain(maintenance: Maintenance, facts: MaintenanceFacts): DrainStep {
  const node = presentMachine(maintenance);
  const present = new Map(facts.podsOn(node).map((pod) => [pod.metadata.uid, pod]));
  const observed = withStates(maintenance, present, facts);
  const isGoing = ({ state }: DrainedPod): boolean =>
    state === 'terminating' || state === 'evicted';
  const hasMoved = observed.some(
    (entry, index) => isGoing(entry) && entry.state !== maintenance.pods[index]!.state,
  );
  const open = observed.filter(({ state }) => state === 'waiting' || state === 'blocked');
  const pods = open.flatMap(({ uid }) => present.get(uid) ?? []);
  const live = pods.filter(isPodLive);
  const surged = new Set(open.filter(({ isSurged }) => isSurged === true).map(({ uid }) => uid));
  // The replacement of a surged pod has taken its place already.
  const unsurged = live.filter(
    (pod) => findWorkload(pod) !== undefined && !surged.has(pod.metadata.uid),
  );
  const isSettled = !hasMoved && facts.nowMs - maintenance.sinceMs > SETTLE_MS;
  const state = {
    facts,
    surged,
    unplaceable: new Set(facts.unplaceable(unsurged, node)),
    isSettled,
  };
  const sharing = sharingPods(state, live);
  const moves: readonly Moves[] = [
    {
      evicted: [...pods.filter(isPodTerminal), ...sharing],
      stuck: live.filter((pod) => findWorkload(pod) === undefined),
    },
    ...maintenance.workloads.map((workload) =>
      moveWorkload(
        state,
        workload,
        live.filter((pod) => belongsTo(pod, workload) && !sharing.includes(pod)),
      ),
    ),
  ];
  const evicted = moves.flatMap((move) => move.evicted ?? []);
  const added = moves.flatMap((move) => move.surged ?? []);
  const stuck = moves.flatMap((move) => move.stuck ?? []);
  const terminating = observed.find(({ state: its }) => its === 'terminating');
  const holder = [...present.values()].find(isMoveHolder);
  const awaited =
    moves.find((move) => move.waitingFor !== undefined)?.waitingFor ??
    (terminating && `pod ${terminating.namespace}/${terminating.name} has not ended`) ??
    (holder && `a volume of namespace ${holder.metadata.namespace} is moving`) ??
    awaitedRecovery(maintenance, state);
  const isLast = awaited === undefined && evicted.length === 0;
  const actions = [
    ...surgeActions(
      state,
      added,
      live.filter((pod) => !evicted.includes(pod)),
    ),
    ...evicted.map((pod) => ({ type: 'evict', pod }) as const),
    ...(isLast ? lastActions(maintenance.spec, stuck, facts) : []),
  ];
  const blocked = observed.find(({ state: its }) => its === 'blocked');
  const isDrained = isLast && actions.length === 0;
  const next = observed.map((entry): DrainedPod => {
    if (isDrained && open.includes(entry))
      return { ...entry, state: 'kept', why: 'it fits on no other machine' };
    const pod = present.get(entry.uid);
    if (isLast && pod !== undefined && stuck.includes(pod) && findWorkload(pod) !== undefined)
      return { ...entry, isStuck: true };
    return added.some(({ metadata }) => metadata.uid === entry.uid)
      ? { ...entry, isSurged: true }
      : entry;
  });
  const why = (blocked && `pod ${blocked.namespace}/${blocked.name}: ${blocked.why}`) ?? awaited;
  return {
    pods: next,
    actions,
    hasProgressed: hasMoved || added.length > 0,
    waitingFor: isDrained ? undefined : (why ?? `${node} still has pods`),
  };
}

/** Takes the marks off the pods that have stayed, so that their ReplicaSets drop the further pods. */
export function unmarkActions(
  { pods, phase }: Maintenance,
  facts: MaintenanceFacts,
): readonly MaintenanceAction[] {
  const ended = pods.filter(
    ({ isSurged, state }) =>
      isSurged === true && state !== 'evicted' && (phase !== 'draining' || state === 'kept'),
  );
  return ended.flatMap(({ node, uid }) =>
    facts
      .podsOn(node)
      .filter((pod) => pod.metadata.uid === uid && hasSurgeMark(pod) && isPodLive(pod))
      .map((pod) => ({ type: 'unmark', pod }) as const),
  );
}
