// Explains a Job's progress to users: what it waits for, and which Jobs are ahead of it in the queue. Pure.

import type { JobCondition } from 'kubernetes-types/batch/v1.d.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { isInGang, jobOf, podsAtOnce } from '../../../kinds/batch/batch-options.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import { podRequests } from '../../../kinds/pod/pod-requests.ts';
import { isPodActive, isPodHolding } from '../../../kinds/pod/pod-status.ts';
import type { ClusterView } from '../cluster-view.ts';
import { isPending, type PendingPod } from '../demand.ts';
import { explainPod, type Explanation, type QueuePosition } from '../explanation.ts';
import { priorityOf, rankOf } from '../priority.ts';
import { explain, tally } from '../reasons.ts';
import { schedule } from '../schedule.ts';
import { hasBegun, jobSinceMs, missingPods } from './gangs.ts';
import { amountsOf, createHoldings, plus, zoneAmounts } from './dominant-share.ts';
import { inTurn, type WaitingJob } from './job-order.ts';

type Pod = Stored<'Pod'>;

/** The maximum number of Jobs to list as ahead in the queue. */
const NAMES_LIMIT = 20;
/** The maximum number of Jobs ahead in the queue to name in the summary. */
const SUMMARY_NAMES_LIMIT = 3;

export interface JobExplanationRequest {
  readonly view: ClusterView;
  /** The pods of all Jobs, and all other pods that wait. */
  readonly pods: readonly Pod[];
  readonly pendingPod: (pod: Pod) => PendingPod;
  /** Whether the person who asks may see the Jobs of this namespace. */
  readonly maySee: (namespace: string) => boolean;
}

export function explainJob(request: JobExplanationRequest, job: Stored<'Job'>): Explanation {
  const { view } = request;
  const settled = settledSummary(job);
  if (settled !== undefined) return { summary: settled, nodes: [] };
  const active = view.podsOfJob(job.metadata.uid).filter(isPodActive);
  const waiting = active.filter(isPending);
  const first = waiting[0];
  const progress = progressText(job, active);
  if (first === undefined) return { summary: progress, nodes: [] };
  const queue = queuePositionOf(request, job);
  const { nodes } = explainPod(view, request.pendingPod(first));
  const reasons = nodes.flatMap(({ reason }) => (reason === undefined ? [] : [reason]));
  const free = nodes.length - reasons.length;
  const capacity =
    free > 0
      ? `Nodes with capacity for one of its pods: ${free} of ${nodes.length}.`
      : explain(tally(reasons));
  const texts = [
    progress,
    queueText(queue),
    ...(isInGang(first) ? [gangText(request, job, waiting)] : []),
    capacity,
    ...reservationTexts(request, waiting),
  ];
  return { summary: texts.join(' '), nodes, queue };
}

const endedText = ({ type, reason, message }: JobCondition): string =>
  type === 'Complete' ? 'It is complete' : `It has failed: ${reason}: ${message}`;

/** The summary for a Job that is not waiting for a node. */
function settledSummary({ metadata, spec, status }: Stored<'Job'>): string | undefined {
  const end = ['Complete', 'Failed']
    .map((type) => findCondition(status?.conditions, type))
    .find((condition) => condition?.status === 'True');
  const { succeeded = 0, failed = 0 } = status ?? {};
  if (end !== undefined) {
    return `${endedText(end)}. Pods: ${succeeded} succeeded, ${failed} failed.`;
  }
  if (metadata.deletionTimestamp !== undefined) return 'It is being deleted.';
  if (spec?.suspend === true) return 'It is suspended, until `spec.suspend` is false.';
  const manager = spec?.managedBy ?? 'kubernetes.io/job-controller';
  return manager === 'kubernetes.io/job-controller'
    ? undefined
    : `It is waiting for the controller ${manager}, which is not built into the cluster.`;
}

function progressText(job: Stored<'Job'>, active: readonly Pod[]): string {
  const running = active.filter(isPodHolding).length;
  const waiting = active.length - running;
  const { completions } = job.spec ?? {};
  const succeeded = job.status?.succeeded ?? 0;
  const missing = podsAtOnce(job) - active.length;
  const parts = [
    `${running} running`,
    ...(waiting > 0 ? [`${waiting} waiting for a node`] : []),
    ...(missing > 0 ? [`${missing} not created yet`] : []),
    `${succeeded}${completions === undefined ? '' : ` of ${completions}`} succeeded`,
  ];
  return `Pods: ${parts.join(', ')}.`;
}

function gangText(
  { view, pendingPod }: JobExplanationRequest,
  job: Stored<'Job'>,
  waiting: readonly Pod[],
): string {
  const uid = job.metadata.uid;
  if (hasBegun(view, uid)) return 'It has lost pods, which are replaced one by one.';
  const missing = missingPods(view, uid);
  if (missing > 0) {
    return `All pods start together, once ${missing} more ${missing === 1 ? 'is' : 'are'} created.`;
  }
  // Only the number of placements matters, so the random seed is irrelevant.
  const decisions = schedule(view, waiting.map(pendingPod), createSeededRandom(0));
  const fitting = decisions.filter(({ type }) => type === 'placed').length;
  return `All ${waiting.length} pods must start together, and there is capacity for ${fitting}.`;
}

const nominatedNode = ({ status }: Pod): string => status?.nominatedNodeName ?? '';

/** Describes the capacity that is reserved for this Job, or withheld from it. */
function reservationTexts(
  { pods }: JobExplanationRequest,
  waiting: readonly Pod[],
): readonly string[] {
  const own = new Set(waiting.map(nominatedNode).filter((node) => node !== ''));
  const uid = jobOf(waiting[0]!)?.uid;
  const others = pods.filter(
    (pod) =>
      isPending(pod) &&
      nominatedNode(pod) !== '' &&
      jobOf(pod)?.uid !== uid &&
      rankOf(pod) >= rankOf(waiting[0]!),
  );
  const namesOf = (nodes: ReadonlySet<string>): string =>
    [...nodes].slice(0, SUMMARY_NAMES_LIMIT).join(', ') +
    (nodes.size > SUMMARY_NAMES_LIMIT ? ' and others' : '');
  return [
    ...(own.size > 0 ? [`Capacity is reserved for it on ${namesOf(own)}.`] : []),
    ...(others.length > 0
      ? [`Capacity on ${namesOf(new Set(others.map(nominatedNode)))} is reserved for other pods.`]
      : []),
  ];
}

/** The Job's position among all waiting Jobs, as the scheduler sees it. */
function queuePositionOf(
  { view, pods, maySee }: JobExplanationRequest,
  job: Stored<'Job'>,
): QueuePosition {
  const jobs = new Map<string, WaitingJob & { readonly name: string }>();
  for (const pod of pods) {
    const owner = jobOf(pod);
    if (owner === undefined || !isPending(pod)) continue;
    const asked = amountsOf(podRequests(pod));
    const known = jobs.get(owner.uid);
    jobs.set(owner.uid, {
      uid: owner.uid,
      name: owner.name,
      namespace: pod.metadata.namespace,
      priority: priorityOf(pod),
      sinceMs: known?.sinceMs ?? jobSinceMs(view, pod),
      asked: known === undefined ? asked : plus(known.asked, asked),
    });
  }
  const turns = inTurn([...jobs.values()], createHoldings(pods).of, zoneAmounts(view));
  const at = turns.findIndex(({ uid }) => uid === job.metadata.uid);
  const before = turns.slice(0, at);
  const seen = before.filter(({ namespace }) => maySee(namespace)).slice(0, NAMES_LIMIT);
  return {
    place: at + 1,
    length: turns.length,
    before: seen.map(({ namespace, name }) => ({ namespace, name })),
  };
}

function queueText({ place, length, before }: QueuePosition): string {
  if (length === 1) return 'It is alone in the queue.';
  if (place === 1) return `It is the first of ${length} in the queue.`;
  const names = before
    .slice(0, SUMMARY_NAMES_LIMIT)
    .map(({ namespace, name }) => `${namespace}/${name}`);
  const others = place - 1 - names.length;
  const all = [...names, ...(others > 0 ? [`${others} other${others === 1 ? '' : 's'}`] : [])];
  const last = all.pop();
  const behind = all.length === 0 ? last : `${all.join(', ')} and ${last}`;
  return `It is number ${place} of ${length} in the queue, behind ${behind}.`;
}
