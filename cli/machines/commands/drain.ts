// `skein drain NODE`: cordons a node and evicts its pods, which are replaced elsewhere.
//
//   cordon --> pods of the node --> each: evict --429: a budget forbids--> again a little later
//                                         └--accepted--> wait until it is gone

import type { Command, Invocation } from '../../shell/command.ts';
import { delay, portsOf } from '../../client/command-ports.ts';
import { CommandFailure, EXIT, isNotFound, refused, wrongUsage } from '../../shell/failure.ts';
import { localClaims } from '../../storage/local-data.ts';
import { pathOf } from '../../client/resources.ts';
import { waitUntil, type ApiList, type ApiObject } from '../../client/watch.ts';
import { nodeNames, setUnschedulable } from './cordon.ts';
import { parseSeconds } from '../../shell/durations.ts';
import { moveVolumesOff } from '../../storage/volume-moves.ts';
import { withQuery } from '../../client/api/collection.ts';

/** If a disruption budget forbids an eviction, it is tried again after this time. */
const RETRY_MS = 2_000;
const DEFAULT_TIMEOUT_SECONDS = 600;

const controllerOf = (pod: ApiObject): string | undefined =>
  pod.metadata?.ownerReferences?.find(({ controller }) => controller === true)?.kind;

const isOver = (pod: ApiObject): boolean =>
  ['Succeeded', 'Failed'].includes(String(pod.status?.['phase']));

const hasLocalData = (pod: ApiObject): boolean =>
  ((pod.spec?.['volumes'] ?? []) as readonly object[]).some((volume) => 'emptyDir' in volume);

const label = ({ metadata }: ApiObject): string => `${metadata?.namespace}/${metadata?.name}`;

/** Chooses the pods to evict. Refuses when pods or data would be lost and no flag allows it. */
export function podsToEvict(
  pods: readonly ApiObject[],
  accepts: {
    readonly force: boolean;
    readonly ignoreDaemonSets: boolean;
    readonly deleteLocalData: boolean;
  },
): readonly ApiObject[] {
  const problems: string[] = [];
  const going = pods.filter((pod) => {
    const controller = controllerOf(pod);
    if (controller === 'DaemonSet') {
      if (!accepts.ignoreDaemonSets) {
        problems.push(`${label(pod)} belongs to a DaemonSet: use --ignore-daemonsets to skip it`);
      }
      return false;
    }
    if (isOver(pod)) return true;
    if (controller === undefined && !accepts.force) {
      problems.push(`${label(pod)} has no controller and would not be replaced: use --force`);
    }
    if (hasLocalData(pod) && !accepts.deleteLocalData) {
      problems.push(`${label(pod)} has an emptyDir that would be lost: use --delete-emptydir-data`);
    }
    return true;
  });
  if (problems.length === 0) return going;
  throw refused(`Some pods cannot be evicted:\n${problems.map((p) => `  ${p}`).join('\n')}`);
}

async function evict(invocation: Invocation, pod: ApiObject, untilMs: number): Promise<void> {
  const { args, terminal } = invocation;
  const { client, resources } = await invocation.session();
  const { name = '', namespace = '', uid } = pod.metadata ?? {};
  const pods = (await resources()).named('pods');
  const gracePeriodSeconds = args.count('grace-period');
  for (;;) {
    try {
      await client.json({
        method: 'POST',
        path: pathOf(pods, namespace, name, 'eviction'),
        body: {
          apiVersion: 'policy/v1',
          kind: 'Eviction',
          metadata: { name, namespace },
          deleteOptions: gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds },
        },
      });
      break;
    } catch (error) {
      if (isNotFound(error)) return;
      const isForbidden = error instanceof CommandFailure && error.status?.code === 429;
      if (!isForbidden) throw error;
      const obstacle = `pod ${label(pod)}: ${error.message}`;
      if (client.clock.monotonicMs() > untilMs)
        throw refused(`Timed out, and the node stays cordoned: ${obstacle}`, error.status);
      client.note(`${obstacle}; retrying`);
      await delay(client.clock, RETRY_MS, terminal.interrupted);
    }
  }
  const timeoutMs = Math.max(1_000, Math.round(untilMs - client.clock.monotonicMs()));
  await waitUntil(
    client,
    { resource: pods, namespace, name, timeoutMs, interrupted: terminal.interrupted },
    (object) => object === undefined || object.metadata?.uid !== uid,
    `pod ${label(pod)} to be deleted`,
  );
  terminal.out(`pod/${name} evicted\n`);
}

/** Resolves with the deadline, which is postponed by the time that volumes took to move. */
async function drain(invocation: Invocation, node: string, deadlineMs: number): Promise<number> {
  const { args, terminal } = invocation;
  const { client, resources } = await invocation.session();
  const known = await resources();
  const isChanged = await setUnschedulable(client, known, node, true);
  terminal.out(`node/${node} ${isChanged ? '' : 'already '}cordoned\n`);
  const fieldSelector = `spec.nodeName=${node}`;
  const path = withQuery(pathOf(known.named('pods'), ''), {
    fieldSelector,
    labelSelector: args.text('pod-selector'),
  });
  const evictable = async (): Promise<readonly ApiObject[]> =>
    podsToEvict((await client.json<ApiList>({ path })).items, {
      force: args.isSet('force') === true,
      ignoreDaemonSets: args.isSet('ignore-daemonsets') === true,
      deleteLocalData: args.isSet('delete-emptydir-data') === true,
    });
  let going = await evictable();
  const movesVolumes = args.isSet('move-volumes') === true;
  let untilMs = deadlineMs;
  if (movesVolumes) {
    const startMs = client.clock.monotonicMs();
    await moveVolumesOff(client, node, terminal).catch((error: unknown) => {
      terminal.err(`The node stays cordoned. To undo that, run: skein uncordon ${node}\n`);
      throw error;
    });
    untilMs += client.clock.monotonicMs() - startMs;
    going = await evictable();
  }
  const claims = await localClaims(client, known, node);
  if (claims !== '') {
    terminal.err(
      `These claims have their data on ${node} only. It stays there, and pods that need it wait until the node is uncordoned:\n${claims}${movesVolumes ? '' : 'To take them to other machines, add --move-volumes.\n'}`,
    );
  }
  for (const pod of going) terminal.out(`evicting pod ${label(pod)}\n`);
  await Promise.all(going.map((pod) => evict(invocation, pod, untilMs)));
  terminal.out(`node/${node} drained\n`);
  return untilMs;
}

export const drainCommand: Command = {
  name: 'drain',
  summary: 'Cordon a node, evict its pods, and move Raft leadership away',
  usage: 'NODE…',
  flags: {
    force: { help: 'also pods without a controller: nothing replaces them' },
    'ignore-daemonsets': { help: 'leave pods of daemon sets where they are' },
    'delete-emptydir-data': { help: 'also pods whose emptyDir volumes are lost' },
    'move-volumes': {
      help: 'first move the claims whose data is only on the node to other machines',
    },
    'grace-period': { value: 'SECONDS', help: 'termination grace period of pods' },
    'pod-selector': { value: 'SELECTOR', help: 'only pods with these labels' },
    timeout: {
      value: 'TIME',
      help: `how long to try, apart from moves (default: ${DEFAULT_TIMEOUT_SECONDS}s)`,
    },
  },
  asksPeer: true,
  run: async (invocation) => {
    const { args } = invocation;
    const names = nodeNames(args.positionals, 'drain');
    const timeout = args.text('timeout') ?? `${DEFAULT_TIMEOUT_SECONDS}s`;
    const seconds = parseSeconds(timeout);
    if (seconds === undefined) {
      throw wrongUsage(`--timeout ${JSON.stringify(timeout)} is not a time such as 2m.`, 'drain');
    }
    let untilMs = portsOf(invocation.terminal).clock.monotonicMs() + seconds * 1_000;
    for (const name of names) untilMs = await drain(invocation, name, untilMs);
    return EXIT.done;
  },
};
