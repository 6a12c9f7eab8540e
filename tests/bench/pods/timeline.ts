// Where the time goes from `kubectl apply` of a Deployment until its one pod runs, as a watch at the asked peer sees it.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { watchOnce, type ApiList, type ApiObject } from '../../../cli/client/watch.ts';
import { clientsOf } from '../../clients/clients.ts';
import { besideMachine } from '../../containerd/machine-network.ts';
import { PODS_PATH, run } from '../../e2e/cluster.ts';
import type { MachineZone } from '../../e2e/machine-zone.ts';
import { HANG_MS } from '../../timeouts.ts';
import { quantile } from '../consensus/contender.ts';
import { timeBarePods } from './bare-client.ts';
import { deploymentOf, DEPLOYMENTS, isRunning, removePods } from './measured-zone.ts';
import { withQuery } from '../../../cli/client/api/collection.ts';

const PEER = 'peer-1';

interface Step {
  readonly name: string;
  readonly path: string;
  readonly isDone: (object: ApiObject) => boolean;
}

const exists = (): boolean => true;

const STEPS: readonly Step[] = [
  { name: 'kubectl starts, until the Deployment is stored', path: DEPLOYMENTS, isDone: exists },
  { name: 'the ReplicaSet is stored', path: '/apis/apps/v1/replicasets', isDone: exists },
  { name: 'the pod is stored', path: PODS_PATH, isDone: exists },
  {
    name: 'it has a node',
    path: PODS_PATH,
    isDone: ({ spec }) => spec?.['nodeName'] !== undefined,
  },
  { name: 'it is known to run', path: PODS_PATH, isDone: isRunning },
];

const ALL = 'all of it';
const BARE = 'a bare client starts such a pod';

/** Begins to watch; `at` resolves with the moment at which the step is seen. */
async function awaited(
  zone: MachineZone,
  { path, isDone }: Step,
): Promise<{ at: Promise<number> }> {
  const client = zone.at(PEER);
  const { resourceVersion } = (await client.json<ApiList>({ path })).metadata!;
  const watched = withQuery(path, { watch: true, resourceVersion });
  const events = watchOnce(client, watched, 'application/json', AbortSignal.timeout(HANG_MS));
  const seen = async (): Promise<number> => {
    for await (const { type, object } of events) {
      if (type !== 'DELETED' && isDone(object)) return performance.now();
    }
    throw new Error(`the watch of ${path} ended`);
  };
  return { at: seen() };
}

async function applyCommand(zone: MachineZone): Promise<readonly string[]> {
  const clients = await clientsOf('1.36');
  if (typeof clients === 'string') throw new Error(clients);
  const { inside, directory } = zone.machineOf(PEER);
  const manifest = join(directory, 'measured.json');
  writeFileSync(manifest, JSON.stringify(deploymentOf(zone, 1)));
  return [
    ...besideMachine(inside),
    clients.kubectl,
    `--kubeconfig=${join(zone.directoryOf(PEER), 'kubeconfig')}`,
    `--cache-dir=${join(directory, 'kubectl')}`,
    'apply',
    `--filename=${manifest}`,
  ];
}

/** Milliseconds of each step, as the median and for 99 of 100. */
export async function measureTimeline(zone: MachineZone, rounds: number): Promise<unknown> {
  const [program, ...words] = await applyCommand(zone);
  const took = new Map<string, number[]>();
  const note = (name: string, ms: number): void =>
    void took.set(name, [...(took.get(name) ?? []), ms]);
  // The first round pulls the image, and fills the cache of kubectl.
  for (let round = -1; round < rounds; round++) {
    if (round === 0) took.clear();
    const watches = await Promise.all(STEPS.map((step) => awaited(zone, step)));
    const beganMs = performance.now();
    const { code, err } = await run(program!, words);
    if (code !== 0) throw new Error(err);
    const moments = await Promise.all(watches.map(({ at }) => at));
    STEPS.forEach(({ name }, at) => note(name, moments[at]! - (moments[at - 1] ?? beganMs)));
    note(ALL, moments.at(-1)! - beganMs);
    await removePods(zone);
    note(BARE, await timeBarePods([zone.machineOf(PEER)], 1));
  }
  return Object.fromEntries(
    [...took].map(([name, all]) => {
      const sorted = all.map(Math.round).sort((a, b) => a - b);
      return [name, { p50Ms: quantile(sorted, 0.5), p99Ms: quantile(sorted, 0.99) }];
    }),
  );
}
