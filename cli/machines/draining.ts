// Drains nodes: cordons each and evicts its pods, which are replaced elsewhere.
//
//   cordon --> pods of the node --> each: evict --429: a budget forbids--> again a little later
//                                         └--accepted--> wait until it is gone

import type { Stored } from '../../actors/index.ts';
import type { OperationContext, Session } from '../client/session.ts';
import type { Resources } from '../client/resources.ts';
import { waitFor } from '../client/waiting.ts';
import { waitUntil } from '../client/watch.ts';
import { asFailure, isNotFound, refused } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';
import { localClaims } from '../storage/local-data.ts';
import { moveVolumesOff } from '../storage/volume-moves.ts';
import { setUnschedulable } from './cordoning.ts';

/** If a disruption budget forbids an eviction, it is tried again after this time. */
const RETRY_MS = 2_000;
export const DRAIN_TIMEOUT_SECONDS = 600;

type Pod = Stored<'Pod'>;

export interface DrainOptions {
  readonly nodes: readonly string[];
  /** For all nodes together, apart from the moves of volumes. */
  readonly timeoutMs: number;
  /** Also evicts pods without a controller. */
  readonly force: boolean;
  readonly ignoresDaemonSets: boolean;
  readonly deletesEmptyDirs: boolean;
  readonly movesVolumes: boolean;
  readonly podSelector?: string | undefined;
  readonly gracePeriodSeconds?: number | undefined;
}

interface Drain extends OperationContext {
  readonly resources: Resources;
  readonly options: DrainOptions;
}

type Eviction =
  | { readonly type: 'accepted' | 'not-found' }
  | { readonly type: 'forbidden'; readonly obstacle: string };

const controllerKind = ({ metadata }: Pod): string | undefined =>
  metadata.ownerReferences?.find(({ controller }) => controller === true)?.kind;

const podName = ({ metadata }: Pod): string => `${metadata.namespace}/${metadata.name}`;

/** What the eviction of the pod would lose, unless the options allow it. */
function evictionProblems(pod: Pod, options: DrainOptions): readonly string[] {
  const controller = controllerKind(pod);
  if (controller === 'DaemonSet') {
    return options.ignoresDaemonSets
      ? []
      : ['belongs to a DaemonSet: use --ignore-daemonsets to skip it'];
  }
  if (pod.status?.phase === 'Succeeded' || pod.status?.phase === 'Failed') return [];
  const problems: string[] = [];
  if (controller === undefined && !options.force) {
    problems.push('has no controller and would not be replaced: use --force');
  }
  if (pod.spec?.volumes?.some((volume) => 'emptyDir' in volume) && !options.deletesEmptyDirs) {
    problems.push('has an emptyDir that would be lost: use --delete-emptydir-data');
  }
  return problems;
}

/** Refuses when pods or data would be lost and no option allows it. */
async function podsToEvict({ client, options }: Drain, node: string): Promise<readonly Pod[]> {
  const query = { fieldSelector: `spec.nodeName=${node}`, labelSelector: options.podSelector };
  const pods = await client.api.pods('').list({ query });
  const lines = pods.flatMap((pod) =>
    evictionProblems(pod, options).map((problem) => `  ${podName(pod)} ${problem}`),
  );
  if (lines.length > 0) throw refused(`Some pods cannot be evicted:\n${lines.join('\n')}`);
  return pods.filter((pod) => controllerKind(pod) !== 'DaemonSet');
}

/** Repeats the eviction until it is no longer forbidden, or until the deadline. */
function requestEviction(
  { client, terminal, options }: Drain,
  pod: Pod,
  deadlineMs: number,
): Promise<Eviction> {
  const { namespace, name, uid } = pod.metadata;
  const { gracePeriodSeconds } = options;
  let mayBeEvicted = false;
  const attempt = async (): Promise<Eviction> => {
    // After a lost response, the name may belong to the pod's replacement, which must stay.
    if (mayBeEvicted) {
      const present = await client.api.pods(namespace).find(name);
      if (present?.metadata.uid !== uid) return { type: 'accepted' };
    }
    try {
      await client.api.evictPod(
        pod.metadata,
        gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds },
      );
      return { type: 'accepted' };
    } catch (error) {
      if (isNotFound(error)) return { type: 'not-found' };
      const { status, message } = asFailure(error);
      if (status?.code === 429)
        return { type: 'forbidden', obstacle: `pod ${podName(pod)}: ${message}` };
      mayBeEvicted = true;
      throw error;
    }
  };
  return waitFor(client, terminal.interrupted, attempt, {
    until: ({ type }) => type !== 'forbidden',
    timeoutMs: deadlineMs - client.clock.monotonicMs(),
    intervalMs: RETRY_MS,
    progress: (eviction) =>
      eviction.type === 'forbidden' ? [`${eviction.obstacle}; retrying`] : [],
  });
}

async function evict(drain: Drain, pod: Pod, deadlineMs: number): Promise<void> {
  const { client, terminal, resources } = drain;
  const { namespace, name, uid } = pod.metadata;
  const eviction = await requestEviction(drain, pod, deadlineMs);
  if (eviction.type === 'not-found') return;
  if (eviction.type === 'forbidden') {
    throw refused(`Timed out, and the node stays cordoned: ${eviction.obstacle}`);
  }
  const timeoutMs = Math.max(1_000, Math.round(deadlineMs - client.clock.monotonicMs()));
  await waitUntil(
    client,
    {
      resource: resources.named('pods'),
      namespace,
      name,
      timeoutMs,
      interrupted: terminal.interrupted,
    },
    (object) => object === undefined || object.metadata?.uid !== uid,
    `pod ${podName(pod)} to be deleted`,
  );
  terminal.out(`pod/${name} evicted\n`);
}

/** Resolves with the deadline, which is postponed by the time that volumes took to move. */
async function drainNode(drain: Drain, node: string, deadlineMs: number): Promise<number> {
  const { client, terminal } = drain;
  const { movesVolumes } = drain.options;
  const isChanged = await setUnschedulable(client, node, true);
  terminal.out(`node/${node} ${isChanged ? '' : 'already '}cordoned\n`);
  let pods = await podsToEvict(drain, node);
  let postponedMs = deadlineMs;
  if (movesVolumes) {
    const startMs = client.clock.monotonicMs();
    await moveVolumesOff(client, node, terminal).catch((error: unknown) => {
      terminal.err(`The node stays cordoned. To undo that, run: skein uncordon ${node}\n`);
      throw error;
    });
    postponedMs += client.clock.monotonicMs() - startMs;
    pods = await podsToEvict(drain, node);
  }
  const claims = await localClaims(client, node);
  if (claims !== '') {
    const remedy = movesVolumes ? '' : 'To take them to other machines, add --move-volumes.\n';
    terminal.err(
      `These claims have their data on ${node} only. It stays there, and pods that need it wait until the node is uncordoned:\n${claims}${remedy}`,
    );
  }
  for (const pod of pods) terminal.out(`evicting pod ${podName(pod)}\n`);
  await Promise.all(pods.map((pod) => evict(drain, pod, postponedMs)));
  terminal.out(`node/${node} drained\n`);
  return postponedMs;
}

export async function drainNodes(
  { client, resources }: Session,
  terminal: Terminal,
  options: DrainOptions,
): Promise<void> {
  let deadlineMs = client.clock.monotonicMs() + options.timeoutMs;
  const drain = { client, terminal, options, resources: await resources() };
  for (const node of options.nodes) deadlineMs = await drainNode(drain, node, deadlineMs);
}
