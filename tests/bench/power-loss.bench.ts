// How long pods are away after their machine loses its power: three installed machines with systemd and containerd.
//
//   node dist/tests/bench/power-loss.bench.js [--cuts 3]
//
// Each time runs from the cut until the API shows a ready replacement. Needs root.

import { loadavg } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { isPodActive, isPodReady } from '../../actors/kinds/pod/pod-status.ts';
import { startSite, type Site } from '../acceptance/site.ts';
import { currentArchive } from '../e2e/released-build.ts';
import { installCluster, MACHINES, workload } from '../torture/containers/shop.ts';
import { eventually } from '../until.ts';

const { values: options } = parseArgs({ options: { cuts: { type: 'string', default: '3' } } });
const cuts = Number(options.cuts);
/** A peer that has just started is given more time to answer probes. */
const SETTLE_MS = 20_000;

const idle = { command: ['sh', '-c', 'trap exit INT; sleep 1000000 & wait'] };
const items = [
  workload('Deployment', 'stateless', idle, { replicas: MACHINES.length }),
  workload('StatefulSet', 'writer', idle, { serviceName: 'writer' }),
];

/** Asks from outside the machines, which is cheaper than a start of `skein`. */
async function readyPods(site: Site, asked: string): Promise<readonly Pod[]> {
  const address = `192.0.2.1${asked.slice(1)}`;
  const curl = `curl -sk --cert client.pem https://${address}:6443/api/v1/namespaces/default/pods`;
  const { items: pods } = JSON.parse((await site.onLaptop(curl)).output) as { items: Pod[] };
  return pods.filter((pod) => isPodActive(pod) && isPodReady(pod));
}

async function cutOnce(site: Site): Promise<readonly [number, number]> {
  const isWhole = (pods: readonly Pod[]): boolean => pods.length === MACHINES.length + 1;
  await eventually(() => readyPods(site, 'm1'), isWhole);
  await delay(SETTLE_MS);
  const before = await readyPods(site, 'm1');
  const victim = before.find(({ metadata }) => metadata?.name === 'writer-0')!.spec!.nodeName!;
  const asked = MACHINES.find((name) => name !== victim)!;
  const cutAtMs = performance.now();
  const off = site.machine(victim).powerOff();
  const replacedMs = async (app: string, replicas: number): Promise<number> => {
    const counts = ({ metadata, spec }: Pod): boolean =>
      metadata?.labels?.['app'] === app && spec?.nodeName !== victim;
    await eventually(
      () => readyPods(site, asked),
      (pods) => pods.filter(counts).length === replicas,
    );
    return Math.round(performance.now() - cutAtMs);
  };
  const times = [
    await replacedMs('stateless', MACHINES.length),
    await replacedMs('writer', 1),
  ] as const;
  await off;
  await site.machine(victim).boot();
  await eventually(
    () => readyPods(site, asked),
    (pods) => isWhole(pods) && pods.some(({ spec }) => spec?.nodeName === victim),
  );
  return times;
}

const site = await startSite(MACHINES, [await currentArchive()]);
try {
  await installCluster(site);
  const first = site.machine('m1');
  await first.run(
    `skein apply -f - <<'EOF'\n${JSON.stringify({ apiVersion: 'v1', kind: 'List', items })}\nEOF`,
  );
  await first.run(
    `skein kubeconfig | sed -nE 's/.*client-(certificate|key)-data: *"?([^"]*).*/\\2/p' |
      while read -r part; do echo "$part" | base64 -d; done > client.pem`,
  );
  await site.onLaptop(`cp ${join(first.root, 'root/client.pem')} .`);
  const times: (readonly [number, number])[] = [];
  while (times.length < cuts) times.push(await cutOnce(site));
  const summary = (at: 0 | 1): object => {
    const sorted = times.map((one) => one[at]).toSorted((a, b) => a - b);
    return { medianMs: sorted[Math.floor(cuts / 2)], maxMs: sorted.at(-1) };
  };
  const load = loadavg()[0];
  console.log(
    JSON.stringify({ bench: 'power-loss', cuts, load, stateless: summary(0), writer: summary(1) }),
  );
} finally {
  await site.close();
}
