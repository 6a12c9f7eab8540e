// Reboots machines in turn.
//
//   each: cordon --> move its pods, within their budgets --> reboot --> ready --> uncordon --> the workloads recover

import type { NodeSpec } from 'kubernetes-types/core/v1.d.ts';
import type { RebootObject, Stored } from '../../actors/index.ts';
import { assertAdministrator } from '../client/access-review.ts';
import type { Fields } from '../client/api/collection.ts';
import type { Client } from '../client/client.ts';
import type { OperationContext } from '../client/session.ts';
import { cleanUp, waitFor } from '../client/waiting.ts';
import { asFailure, isConflict, isNotFound, refused } from '../shell/failure.ts';
import {
  belongsTo,
  hasRecovered,
  needsSurge,
  podsToMove,
  readyCount,
  waitsForMachine,
  workloadId,
  type Workload,
  type WorkloadPods,
} from './reboot-plan.ts';

/** Replacements prefer machines that have rebooted, so that they need not move again. */
const PENDING_TAINT = { key: 'skein.dev/reboot-pending', effect: 'PreferNoSchedule' };
const SHUTDOWN_TAINT = 'skein.dev/shutting-down';
const SETTLE_MS = 10_000;
const POLL_INTERVAL_MS = 1_000;
/** A clean-up outlasts the timeout of its step, whose message says what has failed. */
const CLEANUP_MARGIN_MS = 300_000;
const OWN_ZONE = { isOfOwnZone: true };

type Pod = Stored<'Pod'>;

export interface RebootOptions {
  /** The names of peers; empty for all of the zone. */
  readonly names: readonly string[];
  readonly stepTimeoutMs: number;
}

interface Reboots extends OperationContext {
  readonly stepTimeoutMs: number;
  /** Ctrl-C, or the deadline of a clean-up. */
  readonly signal: AbortSignal;
}

interface Relocation extends WorkloadPods<Pod> {
  /** The workload's ready pods on all machines, before the first has moved. */
  readonly readyBefore: number;
}

/** Repeats `check` until it finds no obstacle. The last obstacle is the message at the timeout. */
async function step(
  { client, signal, stepTimeoutMs }: Reboots,
  check: () => Promise<string | undefined>,
): Promise<void> {
  signal.throwIfAborted();
  await waitFor(client, signal, check, {
    until: (obstacle) => obstacle === undefined,
    timeoutMs: stepTimeoutMs,
    timeoutText: (obstacle) => `Timed out: ${obstacle}`,
    intervalMs: POLL_INTERVAL_MS,
    expectsRestarts: true,
  });
}

/** Takes a cordon or a taint back, also after Ctrl-C. */
const undo = (reboots: Reboots, work: (reboots: Reboots) => Promise<void>): Promise<void> =>
  cleanUp(
    reboots.client,
    (signal) => work({ ...reboots, signal }),
    reboots.stepTimeoutMs + CLEANUP_MARGIN_MS,
  );

/** Does nothing for a witness, which has no node. */
function changeNode(
  reboots: Reboots,
  name: string,
  change: (spec: NodeSpec) => Fields<NodeSpec>,
): Promise<void> {
  const { nodes } = reboots.client.api;
  return step(reboots, async () => {
    const node = await nodes.find(name);
    if (node === undefined) return undefined;
    const { resourceVersion } = node.metadata;
    try {
      await nodes.patch(name, { metadata: { resourceVersion }, spec: change(node.spec ?? {}) });
      return undefined;
    } catch (error) {
      if (!isConflict(error)) throw error;
      return `a change of node ${name}`;
    }
  });
}

const markPending = (reboots: Reboots, name: string, isPending: boolean): Promise<void> =>
  changeNode(reboots, name, ({ taints = [] }) => ({
    taints: [
      ...taints.filter(({ key }) => key !== PENDING_TAINT.key),
      ...(isPending ? [PENDING_TAINT] : []),
    ],
  }));

const listPods = async ({ api }: Client, workload: Workload): Promise<readonly Pod[]> =>
  (await api.pods(workload.namespace).list(OWN_ZONE)).filter((pod) => belongsTo(pod, workload));

/** Resolves with whether it has started a rollout instead of evicting the pod. */
async function surge(
  { api, clock }: Client,
  { namespace, kind, name }: Workload,
): Promise<boolean> {
  const deployments = api.deployments(namespace);
  if (kind !== 'Deployment' || !needsSurge(await deployments.get(name))) return false;
  const annotations = {
    'kubectl.kubernetes.io/restartedAt': new Date(clock.wallMs()).toISOString(),
  };
  await deployments.patch(name, { spec: { template: { metadata: { annotations } } } });
  return true;
}

function evict(reboots: Reboots, { metadata }: Pod): Promise<void> {
  const { client } = reboots;
  return step(reboots, async () => {
    try {
      await client.api.evictPod(metadata, { preconditions: { uid: metadata.uid } });
      return undefined;
    } catch (error) {
      if (isNotFound(error) || isConflict(error)) return undefined;
      const { status, message } = asFailure(error);
      if (status?.code !== 429) throw error;
      const obstacle = `pod ${metadata.namespace}/${metadata.name}: ${message}`;
      client.note(`${obstacle}; retrying`);
      return obstacle;
    }
  });
}

/** With `mayStay`, the pod need not be gone if its replacement fits on no other machine. */
function awaitReplacement(
  reboots: Reboots,
  { workload, readyBefore }: Relocation,
  pod: Pod,
  { mayStay }: { readonly mayStay: boolean },
): Promise<void> {
  const { client } = reboots;
  const settledMs = client.clock.monotonicMs() + SETTLE_MS;
  return step(reboots, async () => {
    const pods = await listPods(client, workload);
    const isGone = !pods.some(({ metadata }) => metadata.uid === pod.metadata.uid);
    if (waitsForMachine(pods) && (mayStay || isGone)) return undefined;
    if (isGone && hasRecovered(pods, readyBefore, client.clock.monotonicMs() > settledMs))
      return undefined;
    return `the replacement of pod ${pod.metadata.name} of ${workloadId(workload)} is not ready`;
  });
}

/** One pod at a time, each after the replacement of the one before is ready. */
async function moveWorkload(reboots: Reboots, relocation: Relocation): Promise<void> {
  const { workload, pods, readyBefore } = relocation;
  const [first] = pods;
  const isSurging = readyBefore > 0 && (await surge(reboots.client, workload));
  if (isSurging && first !== undefined)
    await awaitReplacement(reboots, relocation, first, { mayStay: true });
  for (const pod of pods) {
    await evict(reboots, pod);
    await awaitReplacement(reboots, relocation, pod, { mayStay: false });
  }
}

async function readRebootStatus({ api }: Client, name: string): Promise<RebootObject['status']> {
  const machine = (await api.reboots.list(OWN_ZONE)).find(({ metadata }) => metadata.name === name);
  if (machine === undefined) throw refused(`${name} is no longer a member.`);
  return machine.status;
}

/** The response to the request may be lost with the peer that reboots, so the id of the boot decides. */
function reboot(reboots: Reboots, name: string, oldBoot: string | undefined): Promise<void> {
  const { client } = reboots;
  return step(reboots, async () => {
    const { boot, obstacle, isAlive } = await readRebootStatus(client, name);
    if (boot === oldBoot && obstacle === undefined) {
      await client.api.reboots.create({ metadata: { name } }).catch((error: unknown) => {
        if (!isConflict(error)) throw error;
      });
    }
    return isAlive && boot !== oldBoot ? undefined : `${name} has not come back from its reboot`;
  });
}

function isBackInService(node: Stored<'Node'> | undefined): boolean {
  if (node?.spec?.taints?.some(({ key }) => key === SHUTDOWN_TAINT)) return false;
  return (
    node?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ===
    true
  );
}

async function awaitRecovery(
  reboots: Reboots,
  name: string,
  relocations: readonly Relocation[],
): Promise<void> {
  const { client } = reboots;
  const settledMs = client.clock.monotonicMs() + SETTLE_MS;
  for (const { workload, readyBefore } of relocations) {
    await step(reboots, async () => {
      const pods = await listPods(client, workload);
      if (hasRecovered(pods, readyBefore, client.clock.monotonicMs() > settledMs)) return undefined;
      return `${workloadId(workload)} has fewer ready pods than before the reboot of ${name}`;
    });
  }
}

async function rebootMachine(reboots: Reboots, name: string, isAlone: boolean): Promise<void> {
  const { client, terminal } = reboots;
  const { nodes } = client.api;
  await step(reboots, async () => {
    const { obstacle } = await readRebootStatus(client, name);
    if (obstacle === undefined) return undefined;
    client.note(`${name}: waiting, because ${obstacle}`);
    return `${name} cannot be rebooted, because ${obstacle}`;
  });
  const { boot } = await readRebootStatus(client, name);
  const node = await nodes.find(name);
  const isWitness = node === undefined;
  const cordons = !isWitness && node.spec?.unschedulable !== true && !isAlone;
  const pods = await client.api.pods('').list(OWN_ZONE);
  const relocations = [...podsToMove(pods, name).values()].map((group) => ({
    ...group,
    readyBefore: readyCount(pods, group.workload),
  }));
  if (cordons) await changeNode(reboots, name, () => ({ unschedulable: true }));
  try {
    if (!isAlone && relocations.length > 0) {
      const names = relocations.map(({ workload }) => `${workload.namespace}/${workload.name}`);
      terminal.err(`${name}: moving the pods of ${names.join(', ')}\n`);
      await Promise.all(relocations.map((relocation) => moveWorkload(reboots, relocation)));
    }
    terminal.err(`${name}: rebooting\n`);
    await reboot(reboots, name, boot);
    await step(reboots, async () => {
      const rebooted = await nodes.find(name);
      return isWitness || isBackInService(rebooted) ? undefined : `node ${name} is not ready`;
    });
  } finally {
    if (cordons)
      await undo(reboots, (cleanup) => changeNode(cleanup, name, () => ({ unschedulable: null })));
  }
  await markPending(reboots, name, false);
  await awaitRecovery(reboots, name, relocations);
}

/** The machines in the order in which they are best rebooted. Throws unless all of them may be rebooted now. */
async function chooseMachines(
  { api }: Client,
  names: readonly string[],
): Promise<readonly string[]> {
  const all = await api.reboots.list(OWN_ZONE);
  const unknown = names.find((name) => !all.some(({ metadata }) => metadata.name === name));
  if (unknown !== undefined)
    throw refused(
      `There is no peer ${JSON.stringify(unknown)}. Give a name from \`skein peers\`, not a destination of SSH.`,
    );
  const chosen = all.filter(({ metadata }) => names.length === 0 || names.includes(metadata.name));
  const blocked = chosen.filter(({ status }) => status.obstacle !== undefined);
  if (blocked.length > 0)
    throw refused(
      [
        'Nothing was rebooted.',
        ...blocked.map(
          ({ metadata, status }) =>
            `${metadata.name} cannot be rebooted, because ${status.obstacle}.`,
        ),
        ...(blocked.length < chosen.length ? ['Name the machines that can.'] : []),
      ].join('\n'),
    );
  return chosen.map(({ metadata }) => metadata.name);
}

export async function rebootMachines(
  context: OperationContext,
  { names, stepTimeoutMs }: RebootOptions,
): Promise<void> {
  const { client, terminal } = context;
  await assertAdministrator(client, 'reboot machines');
  const chosen = await chooseMachines(client, names);
  const reboots = { ...context, stepTimeoutMs, signal: terminal.interrupted };
  const isAlone = (await client.api.nodes.list(OWN_ZONE)).length === 1;
  const pending = [...chosen];
  try {
    for (const name of chosen.slice(1)) await markPending(reboots, name, true);
    for (const name of chosen) {
      await rebootMachine(reboots, name, isAlone);
      pending.shift();
      terminal.out(`${name} rebooted\n`);
    }
  } finally {
    if (pending.length > 0)
      terminal.err(`To continue, run: skein machines reboot ${pending.join(' ')}\n`);
    for (const name of pending) await undo(reboots, (cleanup) => markPending(cleanup, name, false));
  }
}
