// The real kube-scheduler at work on the same zone, with kube-apiserver and one etcd, as processes of this machine.

import { spawn, type ChildProcess } from 'node:child_process';
import { openSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import type { Node, Pod } from 'kubernetes-types/core/v1.d.ts';
import { somePorts } from '../../some-ports.ts';
import { kubernetesProgram } from '../../upstream/built-programs.ts';
import { prepareApiserver, startApiserver, type Apiserver } from '../../upstream/kube-apiserver.ts';
import { quantile } from '../consensus/contender.ts';
import { nodesOf, runningPods, waitingPod, waitingPods } from './crowded-zone.ts';
import type { PlacementLoad } from './crowded-zone.ts';
import type { PlacementAnswer } from './placements.ts';

const PROGRAM = 'kube-scheduler';
/** How many objects are created at once. */
const AT_ONCE = 32;
const LOOK_MS = 20;

/** Builds the programs if they are missing. Throws with the reason if that fails. */
export const prepareKubernetes = (): Promise<void> => prepareApiserver([PROGRAM]);

async function create(
  { ask }: Apiserver,
  target: string,
  objects: readonly (Node | Pod)[],
): Promise<void> {
  const left = [...objects];
  const one = async (): Promise<void> => {
    for (let object = left.pop(); object !== undefined; object = left.pop()) {
      const { code, body } = await ask({ method: 'POST', target, body: object });
      if (code !== 201) throw new Error(`${object.metadata?.name}: ${JSON.stringify(body)}`);
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, one));
}

function startScheduler(directory: string, { port, token }: Apiserver, own: number): ChildProcess {
  const file = (name: string, content: object): string => {
    writeFileSync(join(directory, name), JSON.stringify(content), { mode: 0o600 });
    return join(directory, name);
  };
  const cluster = { server: `https://127.0.0.1:${port}`, 'insecure-skip-tls-verify': true };
  const kubeconfig = file('scheduler.kubeconfig', {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'here', cluster }],
    users: [{ name: 'admin', user: { token } }],
    contexts: [{ name: 'here', context: { cluster: 'here', user: 'admin' } }],
    'current-context': 'here',
  });
  const config = file('scheduler.json', {
    apiVersion: 'kubescheduler.config.k8s.io/v1',
    kind: 'KubeSchedulerConfiguration',
    // Otherwise only its default limit of 50 requests per second would be measured.
    clientConnection: { kubeconfig, qps: 100_000, burst: 100_000 },
    leaderElection: { leaderElect: false },
  });
  const output = openSync(join(directory, 'kube-scheduler.log'), 'w');
  const words = [
    `--config=${config}`,
    '--bind-address=127.0.0.1',
    `--secure-port=${own}`,
    `--cert-dir=${directory}`,
    '--authorization-always-allow-paths=/metrics',
  ];
  return spawn(kubernetesProgram(PROGRAM), words, { stdio: ['ignore', output, output] });
}

/** How many pods the scheduler has bound. */
async function bound(port: number): Promise<number> {
  const answer = await new Promise<string>((answered) => {
    const options = { host: '127.0.0.1', port, path: '/metrics', rejectUnauthorized: false };
    const asked = request(options, (response) => void text(response).then(answered));
    asked.on('error', () => answered(''));
    asked.end();
  });
  const lines = answer.match(
    /^scheduler_schedule_attempts_total\{.*result="scheduled".*\} (\S+)$/gm,
  );
  return (lines ?? []).reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}

async function untilPlaced({ ask }: Apiserver, name: string): Promise<number> {
  for (;;) {
    const { body } = await ask({
      method: 'GET',
      target: `/api/v1/namespaces/default/pods/${name}`,
    });
    if ((body as Pod).spec?.nodeName !== undefined) return performance.now();
    await delay(1);
  }
}

/** `directory` keeps all files of the three programs. */
export async function placeByKubernetes(
  directory: string,
  load: PlacementLoad,
): Promise<Omit<PlacementAnswer, 'cpuMs'>> {
  // No controller runs here that would remove the taint from a new node.
  const server = await startApiserver(directory, ['TaintNodesByCondition']);
  const [own] = (await somePorts(1)) as [number];
  let scheduler: ChildProcess | undefined;
  try {
    const pods = '/api/v1/namespaces/default/pods';
    await create(server, '/api/v1/nodes', nodesOf(load));
    await create(server, pods, runningPods(load));
    await create(server, pods, waitingPods(load));
    scheduler = startScheduler(directory, server, own);
    let [count, first, startedMs] = [0, 0, 0];
    while (count < load.waiting) {
      await delay(LOOK_MS);
      if (scheduler.exitCode !== null) throw new Error(`kube-scheduler ended: see ${directory}`);
      count = await bound(own);
      if (first > 0 || count === 0) continue;
      first = count;
      startedMs = performance.now();
    }
    const perSecond = ((load.waiting - first) * 1_000) / (performance.now() - startedMs);
    const latencies: number[] = [];
    for (let at = 0; at < load.single; at++) {
      const name = `single-${at}`;
      await create(server, pods, [waitingPod(load, name, at)]);
      const createdMs = performance.now();
      latencies.push((await untilPlaced(server, name)) - createdMs);
    }
    latencies.sort((a, b) => a - b);
    return { perSecond, p50Ms: quantile(latencies, 0.5), p99Ms: quantile(latencies, 0.99) };
  } finally {
    scheduler?.kill('SIGKILL');
    await server.stop();
  }
}
