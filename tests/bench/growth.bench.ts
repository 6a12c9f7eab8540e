// Measures the cost of one change at several cluster sizes, to find what grows faster than the size.
//
//   node dist/tests/bench/growth.bench.js [--sizes 1000,3000,10000]
//
// A size of N means N Services with two endpoints each, N running pods, N pods that wait for room, and 2N ConfigMaps.
// First, all controllers run in one process over a store in memory. Then a real peer gets N Services, and N pods that
// are listed. Needs root, or user namespaces.

import { spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { isInOwnNetwork } from '../conformance/kubernetes/own-network.ts';
import { startSkein } from './api/api-server.ts';
import { createCrowd, type Crowd } from './growth/crowd.ts';
import { measureListing } from './growth/listed-pods.ts';
import { measureServed } from './growth/served-services.ts';
import { median } from './consensus/contender.ts';

const { values: options } = parseArgs({
  options: { sizes: { type: 'string', default: '1000,3000,10000' }, one: { type: 'string' } },
});

const ROUNDS = 30;
/** The virtual time within which a change must take effect. */
const SERVED_MS = 100;

/** The CPU time that this process spends, in milliseconds. */
async function cpuMsOf(work: () => unknown): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

/** The median CPU time of a change, without that of an idle zone. Throws when a change takes no effect in time. */
async function costOf(
  { run }: Crowd,
  change: (round: number) => void,
  hasArrived: (round: number) => boolean = () => true,
): Promise<number> {
  const costs: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const idleMs = await cpuMsOf(() => run(SERVED_MS));
    const busyMs = await cpuMsOf(async () => {
      change(round);
      await run(SERVED_MS);
    });
    if (!hasArrived(round)) throw new Error(`change ${round} has not arrived`);
    costs.push(busyMs - idleMs);
  }
  return Number(median(costs).toFixed(2));
}

async function measure(size: number): Promise<Readonly<Record<string, number>>> {
  let crowd: Crowd | undefined;
  const fillMs = await cpuMsOf(async () => (crowd = await createCrowd(size)));
  const { setReady, endpointsOf, movePort, deleteWaiting, objects } = crowd!;
  globalThis.gc?.();
  const heapMb = Math.round(process.memoryUsage().heapUsed / 2 ** 20);
  // Each round changes a pod of another Service.
  const podMs = await costOf(
    crowd!,
    (round) => setReady(2 * round, false),
    (round) => endpointsOf(2 * round) === 1,
  );
  const serviceMs = await costOf(crowd!, movePort);
  const waitingMs = await costOf(crowd!, deleteWaiting);
  return {
    size,
    objects: objects(),
    fillMs: Math.round(fillMs),
    heapMb,
    podMs,
    serviceMs,
    waitingMs,
  };
}

/** Runs each size in its own process, so that memory is measured from the start. */
function measureApart(size: string): unknown {
  const words = ['--expose-gc', fileURLToPath(import.meta.url), '--one', size];
  const { stdout, status } = spawnSync(process.execPath, words, {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  if (status !== 0) throw new Error(`size ${size} ended with ${status}`);
  return JSON.parse(stdout);
}

async function measureAtPeer(size: string): Promise<unknown> {
  const directory = await mkdtemp(join(tmpdir(), 'skein-growth-'));
  const peer = await startSkein(directory);
  try {
    const served = await measureServed(peer, Number(size));
    const kubeconfig = join(directory, 'skein', 'data', 'kubeconfig');
    return { ...served, ...(await measureListing(peer, kubeconfig, Number(size))) };
  } finally {
    await peer.stop();
    await rm(directory, { recursive: true, force: true });
  }
}

if (options.one !== undefined) console.log(JSON.stringify(await measure(Number(options.one))));
else if (isInOwnNetwork()) {
  const loadBefore = loadavg()[0]!.toFixed(1);
  const figures: unknown[] = [];
  for (const size of options.sizes.split(',')) {
    for (const measured of [measureApart, measureAtPeer]) {
      const figure = await measured(size);
      console.log(JSON.stringify(figure));
      figures.push(figure);
    }
  }
  const load = { loadBefore, loadAfter: loadavg()[0]!.toFixed(1) };
  console.log(JSON.stringify({ bench: 'growth', ...load, figures }));
}
