// Explains to users where a pod can run and what would help: one reason and one remedy for each node.

import type { Stored } from '../../kinds/kinds.ts';
import { isPodTerminal, isPodTerminating } from '../../kinds/pod/pod-status.ts';
import { tolerates } from '../../kinds/pod/tolerations.ts';
import { formatSelector } from '../../kinds/values/label-selectors.ts';
import { bytesQuantity, millisQuantity } from '../../values/quantity.ts';
import type { ClusterView } from './cluster-view.ts';
import type { Term } from './affinity/terms.ts';
import type { PendingPod } from './demand.ts';
import { explain, tally } from './reasons.ts';
import { verdictsOn, type FilterVerdict } from './schedule.ts';

export interface NodeExplanation {
  readonly node: string;
  /** Why the pod cannot run on the node; undefined if it can. */
  readonly reason?: string;
  readonly remedy?: string;
}

/** A waiting Job's position in the queue. */
export interface QueuePosition {
  /** The Job's position in the queue, starting at 1. */
  readonly place: number;
  readonly length: number;
  /** The Jobs ahead in the queue, in order, limited to those that the user may see. */
  readonly before: readonly { readonly namespace: string; readonly name: string }[];
}

export interface Explanation {
  readonly summary: string;
  readonly nodes: readonly NodeExplanation[];
  readonly queue?: QueuePosition;
}

export function explainPod(view: ClusterView, pending: PendingPod): Explanation {
  const settled = settledSummary(pending.pod);
  if (settled !== undefined) return { summary: settled, nodes: [] };
  const verdicts = verdictsOn(view, pending);
  const nodes = verdicts.map((verdict): NodeExplanation => {
    const { reason } = verdict;
    const node = verdict.nodeState.node.traits.name;
    if (reason === undefined) return { node };
    const remedy = verdict.lack ?? remedyFor(pending, verdict, reason);
    return { node, reason, ...(remedy !== undefined && { remedy }) };
  });
  return { summary: waitingSummary(pending.pod, verdicts), nodes };
}

/** The summary for a pod that is not waiting for a node. */
function settledSummary(pod: Stored<'Pod'>): string | undefined {
  const { nodeName = '', schedulingGates = [], schedulerName } = pod.spec ?? {};
  if (isPodTerminal(pod)) return `It has terminated on node ${nodeName}: ${pod.status?.phase}.`;
  if (isPodTerminating(pod)) return 'It is being deleted.';
  if (nodeName !== '') return `It is scheduled on node ${nodeName}.`;
  if (schedulingGates.length > 0) {
    const gates = schedulingGates.map(({ name }) => name).join(', ');
    return `It is waiting for its scheduling gates to be removed: ${gates}.`;
  }
  return schedulerName === undefined || schedulerName === 'default-scheduler'
    ? undefined
    : `It is waiting for the scheduler ${schedulerName}, which is not built into the cluster.`;
}

function waitingSummary({ status }: Stored<'Pod'>, verdicts: readonly FilterVerdict[]): string {
  const reasons = verdicts.flatMap(({ reason }) => (reason === undefined ? [] : [reason]));
  const free = verdicts.length - reasons.length;
  if (free > 0)
    return `It is pending, but ${free} of ${verdicts.length} nodes can run it: it will be scheduled next.`;
  const sentence = `It is pending. ${explain(tally(reasons))}`;
  const { nominatedNodeName = '' } = status ?? {};
  return nominatedNodeName === ''
    ? sentence
    : `${sentence} Lower-priority pods are being preempted for it on node ${nominatedNodeName}.`;
}

type Remedy = (pending: PendingPod, verdict: FilterVerdict) => string | undefined;

/** The remedy for each refusal, matched by the beginning of the reason. */
const REMEDIES: readonly (readonly [string, Remedy])[] = [
  [
    'node(s) were unschedulable',
    (_pending, { nodeState }) => `allow new pods: skein uncordon ${nodeState.node.traits.name}`,
  ],
  ['node(s) were not ready', () => 'start its peer, or run `skein doctor`'],
  ['node(s) had untolerated taint', taintRemedy],
  ["node(s) didn't match Pod's node affinity/selector", selectorRemedy],
  [
    'node(s) only offered the driver',
    () => 'add `runtimeClassName: process`, or install a container engine',
  ],
  ['Insufficient ', capacityRemedy],
  ['Too many pods', () => 'delete or move one of its pods'],
  [
    "node(s) didn't have free ports",
    ({ demand }) => `another pod there uses ${demand.allocation.hostPorts.join(' or ')}`,
  ],
  [
    "node(s) didn't match pod affinity rules",
    ({ affinityTerms }) =>
      `its topology domain needs a pod with ${affinityTerms.near.map(termText).join(' and ')}`,
  ],
  [
    "node(s) didn't match pod anti-affinity rules",
    ({ affinityTerms }) =>
      `its topology domain must have no pod with ${affinityTerms.apart.map(termText).join(' or ')}`,
  ],
  [
    "node(s) didn't satisfy existing pods anti-affinity rules",
    () => 'a pod in its topology domain has an anti-affinity rule against this pod',
  ],
  ["node(s) didn't match pod topology spread constraints", spreadRemedy],
];

const remedyFor = (
  pending: PendingPod,
  verdict: FilterVerdict,
  reason: string,
): string | undefined =>
  REMEDIES.find(([start]) => reason.startsWith(start))?.[1](pending, verdict);

const termText = ({ pods, topologyKey }: Term): string =>
  `${formatSelector(pods.selector ?? [])} (by ${topologyKey})`;

function taintRemedy({ demand }: PendingPod, { nodeState }: FilterVerdict): string {
  const taints = nodeState.node.traits.taints.filter(
    (taint) =>
      taint.effect !== 'PreferNoSchedule' &&
      !demand.tolerations.some((toleration) => tolerates(toleration, taint)),
  );
  // Such a taint reports a fault of the machine, which the pod should not ignore.
  if (taints.some(({ key }) => key.startsWith('node.kubernetes.io/')))
    return `fix the machine: skein why node/${nodeState.node.traits.name}`;
  const names = taints.map(({ key, value = '', effect }) =>
    value === '' ? `${key}:${effect}` : `${key}=${value}:${effect}`,
  );
  return `let the pod tolerate ${names.join(' and ')}, or remove the taint`;
}

function selectorRemedy({ demand }: PendingPod, { nodeState }: FilterVerdict): string {
  const { name, labels } = nodeState.node.traits;
  const missing = Object.entries(demand.nodeSelector)
    .filter(([key, value]) => labels[key] !== value)
    .map(([key, value]) => `${key}=${value}`);
  const host = demand.nodeSelector['kubernetes.io/hostname'] ?? name;
  if (host !== name) return `the pod waits for the machine ${host}`;
  return missing.length > 0
    ? `label it: skein label node ${name} ${missing.join(' ')}`
    : 'none of the terms of its required node affinity matches';
}

/** Rounded down to a unit that people read: machines have odd amounts, such as 24316644Ki. */
function roundBytes(bytes: number): number {
  const unit = [2 ** 30, 2 ** 20].find((one) => bytes >= 10 * one) ?? 1;
  return bytes - (bytes % unit);
}

function capacityRemedy({ demand }: PendingPod, { nodeState, reason }: FilterVerdict): string {
  const name = (reason ?? '').replace('Insufficient ', '');
  const { cpuMillis, memoryBytes, storageBytes = 0, others = {} } = demand.allocation;
  const amounts: Readonly<Record<string, readonly [number, number, (amount: number) => string]>> = {
    cpu: [cpuMillis, nodeState.cpuMillis, millisQuantity],
    memory: [memoryBytes, roundBytes(nodeState.memoryBytes), bytesQuantity],
    'ephemeral-storage': [storageBytes, roundBytes(nodeState.storageBytes), bytesQuantity],
  };
  const [wanted, left, text] = amounts[name] ?? [others[name] ?? 0, nodeState.leftOf(name), String];
  return `the pod requests ${text(wanted)}, and ${left > 0 ? text(left) : 'nothing'} is free`;
}

function spreadRemedy({ affinityTerms }: PendingPod, { nodeState }: FilterVerdict): string {
  const { labels, name } = nodeState.node.traits;
  const required = affinityTerms.spreads.filter(({ isRequired }) => isRequired);
  const unlabelled = required.find(({ topologyKey }) => labels[topologyKey] === undefined);
  return unlabelled === undefined
    ? 'other topology domains must get such pods first, or maxSkew must be higher'
    : `label it: skein label node ${name} ${unlabelled.topologyKey}=VALUE`;
}
