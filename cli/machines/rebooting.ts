// Reboots machines in turn.
//
//   each: cordon --> move its pods, within their budgets --> reboot --> ready --> uncordon --> the workloads recover

import type { Deployment } from 'kubernetes-types/apps/v1.d.ts';
import type { Node, Pod } from 'kubernetes-types/core/v1.d.ts';
import type { RebootObject } from '../../actors/index.ts';
import { assertAdministrator } from '../client/access-review.ts';
import type { Client } from '../client/client.ts';
import type { Invocation } from '../shell/command.ts';
import { parseSeconds } from '../shell/durations.ts';
import { asFailure, isConflict, isNotFound, refused, wrongUsage } from '../shell/failure.ts';
import { pollUntil } from './polling.ts';
import {
  hasRecovered,
  needsSurge,
  podsToMove,
  readyCounts,
  waitsForMachine,
  workloadOf,
} from './reboot-plan.ts';

const REBOOTS_PATH = '/apis/skein.dev/v1/reboots';
const MERGE = 'application/merge-patch+json';
/** Replacements prefer machines that have rebooted, so that they need not move again. */
const PENDING_TAINT = { key: 'skein.dev/reboot-pending', effect: 'PreferNoSchedule' };
const SHUTDOWN_TAINT = 'skein.dev/shutting-down';
const SETTLE_MS = 10_000;

interface Reboots {
  readonly client: Client;
  readonly until: (check: () => Promise<string | undefined>) => Promise<void>;
  readonly progress: (text: string) => void;
}

const items = async <T>(client: Client, path: string): Promise<readonly T[]> =>
  (await client.json<{ readonly items: readonly T[] }>({ path, isOfOwnZone: true })).items;

/** Undefined for a witness. */
const readNode = (client: Client, name: string): Promise<Node | undefined> =>
  client
    .json<Node>({ path: `/api/v1/nodes/${name}` })
    .catch((error: unknown) => (isNotFound(error) ? undefined : Promise.reject(error as Error)));

function changeNode(
  { client, until }: Reboots,
  name: string,
  change: (spec: NonNullable<Node['spec']>) => object,
): Promise<void> {
  return until(async () => {
    const node = await readNode(client, name);
    if (node === undefined) return undefined;
    const body = {
      metadata: { resourceVersion: node.metadata?.resourceVersion },
      spec: change(node.spec ?? {}),
    };
    return client
      .json({ method: 'PATCH', path: `/api/v1/nodes/${name}`, body, contentType: MERGE })
      .then(
        () => undefined,
        (error: unknown) =>
          isConflict(error) ? `a change of node ${name}` : Promise.reject(error as Error),
      );
  });
}

const markPending = (reboots: Reboots, name: string, isPending: boolean): Promise<void> =>
  changeNode(reboots, name, ({ taints = [] }) => ({
    taints: [
      ...taints.filter(({ key }) => key !== PENDING_TAINT.key),
      ...(isPending ? [PENDING_TAINT] : []),
    ],
  }));

const podsOf = async (client: Client, workload: string): Promise<readonly Pod[]> =>
  (await items<Pod>(client, `/api/v1/namespaces/${workload.split('/')[0]}/pods`)).filter(
    (pod) => workloadOf(pod) === workload,
  );

/** Resolves with whether it has started a rollout instead of evicting the pod. */
async function surge(client: Client, workload: string): Promise<boolean> {
  const [namespace, kind, name] = workload.split('/');
  const path = `/apis/apps/v1/namespaces/${namespace}/deployments/${name}`;
  if (kind !== 'Deployment' || !needsSurge(await client.json<Deployment>({ path }))) return false;
  const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date().toISOString() };
  await client.json({
    method: 'PATCH',
    path,
    body: { spec: { template: { metadata: { annotations } } } },
    contentType: MERGE,
  });
  return true;
}

function evict(
  { client, until }: Reboots,
  { metadata: { namespace, name, uid } = {} }: Pod,
): Promise<void> {
  const body = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { namespace, name },
    deleteOptions: { preconditions: { uid } },
  };
  return until(() =>
    client
      .json({ method: 'POST', path: `/api/v1/namespaces/${namespace}/pods/${name}/eviction`, body })
      .then(
        () => undefined,
        (error: unknown) => {
          const { status, message } = asFailure(error);
          if (isNotFound(error) || isConflict(error)) return undefined;
          if (status?.code !== 429) throw error;
          client.note(`pod ${namespace}/${name}: ${message}; retrying`);
          return `pod ${namespace}/${name}: ${message}`;
        },
      ),
  );
}

/** One pod at a time, each after the replacement of the one before is ready. */
async function moveWorkload(
  reboots: Reboots,
  workload: string,
  going: readonly Pod[],
  had: number,
): Promise<void> {
  const { client, until } = reboots;
  const moved = (pod: Pod, mayStay: boolean): Promise<void> => {
    const startMs = performance.now();
    return until(async () => {
      const pods = await podsOf(client, workload);
      const isThere = pods.some(({ metadata }) => metadata?.uid === pod.metadata?.uid);
      if (waitsForMachine(pods) && (mayStay || !isThere)) return undefined;
      return !isThere && hasRecovered(pods, had, performance.now() - startMs > SETTLE_MS)
        ? undefined
        : `the replacement of pod ${pod.metadata?.name} of ${workload} is not ready`;
    });
  };
  if (had > 0 && (await surge(client, workload))) await moved(going[0]!, true);
  for (const pod of going) {
    await evict(reboots, pod);
    await moved(pod, false);
  }
}

async function rebootMachine(reboots: Reboots, name: string, isAlone: boolean): Promise<void> {
  const { client, until, progress } = reboots;
  const stateOf = async (): Promise<RebootObject['status']> =>
    (await items<RebootObject>(client, REBOOTS_PATH)).find(({ metadata }) => metadata.name === name)
      ?.status ?? Promise.reject(refused(`${name} is no longer a member.`));
  await until(async () => {
    const { obstacle } = await stateOf();
    if (obstacle !== undefined) client.note(`${name}: waiting, because ${obstacle}`);
    return obstacle && `${name} cannot be rebooted, because ${obstacle}`;
  });
  const { boot } = await stateOf();
  const node = await readNode(client, name);
  const cordons = node !== undefined && node.spec?.unschedulable !== true && !isAlone;
  const pods = await items<Pod>(client, '/api/v1/pods');
  const going = podsToMove(pods, name);
  const had = readyCounts(pods);
  if (cordons) await changeNode(reboots, name, () => ({ unschedulable: true }));
  try {
    if (!isAlone && going.size > 0) {
      progress(
        `${name}: moving the pods of ${[...going.keys()].map((id) => id.replace(/\/\w+\//, '/')).join(', ')}`,
      );
      await Promise.all(
        [...going].map(([workload, its]) =>
          moveWorkload(reboots, workload, its, had.get(workload) ?? 0),
        ),
      );
    }
    progress(`${name}: rebooting`);
    // The response may be lost with the peer that reboots, so the state decides.
    await until(async () => {
      const now = await stateOf();
      if (now.boot === boot && now.obstacle === undefined)
        await client
          .json({ method: 'POST', path: REBOOTS_PATH, body: { metadata: { name } } })
          .catch((error: unknown) => isConflict(error) || Promise.reject(error as Error));
      return now.isAlive && now.boot !== boot
        ? undefined
        : `${name} has not come back from its reboot`;
    });
    await until(async () => {
      const { spec, status } = (await readNode(client, name)) ?? {};
      const isReady = status?.conditions?.some(
        ({ type, status: is }) => type === 'Ready' && is === 'True',
      );
      return node === undefined ||
        (isReady && !spec?.taints?.some(({ key }) => key === SHUTDOWN_TAINT))
        ? undefined
        : `node ${name} is not ready`;
    });
  } finally {
    if (cordons) await changeNode(reboots, name, () => ({ unschedulable: null }));
  }
  await markPending(reboots, name, false);
  const startMs = performance.now();
  for (const workload of going.keys()) {
    await until(async () =>
      hasRecovered(
        await podsOf(client, workload),
        had.get(workload) ?? 0,
        performance.now() - startMs > SETTLE_MS,
      )
        ? undefined
        : `${workload} has fewer ready pods than before the reboot of ${name}`,
    );
  }
}

export async function rebootMachines({
  args,
  terminal,
  session,
  command,
}: Invocation): Promise<void> {
  const seconds = parseSeconds(args.text('timeout') ?? '15m');
  if (!seconds)
    throw wrongUsage(
      `--timeout ${JSON.stringify(args.text('timeout'))} is not a time such as 15m.`,
      command.name,
    );
  const { client } = await session();
  await assertAdministrator(client, 'reboot machines');
  const all = await items<RebootObject>(client, REBOOTS_PATH);
  const unknown = args.positionals.find(
    (name) => !all.some(({ metadata }) => metadata.name === name),
  );
  if (unknown !== undefined)
    throw refused(
      `There is no peer ${JSON.stringify(unknown)}. Give a name from \`skein peers\`, not a destination of SSH.`,
    );
  const chosen = all.filter(
    ({ metadata }) => args.positionals.length === 0 || args.positionals.includes(metadata.name),
  );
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
  // After Ctrl-C, cordons and taints are still taken back.
  const reboots: Reboots = {
    client,
    until: (check) => pollUntil(terminal, seconds * 1_000, check),
    progress: (text) => terminal.err(`${text}\n`),
  };
  const pending = chosen.map(({ metadata }) => metadata.name);
  const isAlone = (await items<Node>(client, '/api/v1/nodes')).length === 1;
  try {
    for (const name of pending.slice(1)) await markPending(reboots, name, true);
    while (pending.length > 0) {
      await rebootMachine(reboots, pending[0]!, isAlone);
      terminal.out(`${pending.shift()} rebooted\n`);
    }
  } finally {
    if (pending.length > 0)
      terminal.err(`To continue, run: skein machines reboot ${pending.join(' ')}\n`);
    for (const name of pending) await markPending(reboots, name, false);
  }
}
