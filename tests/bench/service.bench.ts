// Service throughput through nftables and through a peer's userspace proxy, compared with the pod's own address and the
// real kube-proxy. Also what maintaining the rules of many Services costs Skein and kube-proxy.
//
//   npm run bench -- service [-- --seconds 2] [--rounds 5] [--sizes 1000,10000] [--alone]
//
// Needs root on Debian. --alone leaves kube-proxy out, which otherwise is
// built first: that takes minutes and needs Go.

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { machineTrouble } from '../containerd/machine.ts';
import { missingPackages } from '../debian-packages.ts';
import { startMachineZone } from '../e2e/machine-zone.ts';
import { untilWritten } from '../e2e/small-zone.ts';
import { serverOf } from './api/api-server.ts';
import type { Awaited } from './service/answers.ts';
import { KUBERNETES_VERSION } from '../upstream/built-programs.ts';
import { prepareKubeProxy, startKubeProxy, type KubeProxy } from './service/kube-proxy.ts';
import { createManyServices } from './service/many-services.ts';
import { cpuMsOf, endedCpuMs } from './service/process-cost.ts';
import { HTTP_PORT, SPEAKERS } from './service/pod-server.ts';
import { tableOf } from './service/table.ts';
import { measureTraffic } from './service/traffic.ts';
import { createTwoMachines, type Place, type Router } from './service/two-machines.ts';
import { measureUpkeep, type Upkeep } from './service/upkeep.ts';

const { values: options } = parseArgs({
  options: {
    seconds: { type: 'string', default: '2' },
    rounds: { type: 'string', default: '5' },
    sizes: { type: 'string', default: '1000,10000' },
    alone: { type: 'boolean', default: false },
  },
});
const PEER = 'peer-1';
const FRONT_PORT = 8081;

const missing =
  (await machineTrouble()) ?? missingPackages([{ name: 'wrk', holds: '/usr/bin/wrk' }]);
if (missing !== undefined) throw new Error(missing);
const without = options.alone
  ? '--alone'
  : await prepareKubeProxy().then(
      () => undefined,
      ({ message }: Error) => message,
    );
if (without !== undefined) console.log(`kube-proxy is left out: ${without}`);

const loadBefore = loadavg()[0]!.toFixed(1);
const zone = await startMachineZone(1);
const machine = zone.machineOf(PEER);
const children: ChildProcess[] = [];
const machines = await createTwoMachines(machine);
let kube: KubeProxy | undefined;

/** Runs one of this folder's programs, until this one ends. Resolves once it is ready. */
async function start(
  place: Place,
  file: string,
  ...words: readonly string[]
): Promise<ChildProcess> {
  const path = fileURLToPath(new URL(`service/${file}.js`, import.meta.url));
  const [program = '', ...rest] = [...machines.inside(place), process.execPath, path, ...words];
  const child = spawn(program, rest, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  children.push(child);
  await once(child, 'message');
  return child;
}

try {
  const podServer = await start('pod', 'pod-server', 'serve');
  const client = await start('client', 'answers');
  const untilAnswered = async (awaited: Awaited): Promise<void> => {
    const answered = once(client, 'message');
    client.send(awaited);
    await answered;
  };
  const kubeconfig = join(zone.directoryOf(PEER), 'kubeconfig');
  const port = Number(new URL(zone.apiOf(PEER)).port);
  const server = serverOf(kubeconfig, port, [zone.pidOf(PEER)]);
  await untilWritten(() => zone.at(PEER));
  const services = await createManyServices(server, PEER);

  /** Two Services by each machine: one that is asked, and one that changes. */
  const routers: readonly Router[] = without === undefined ? ['skein', 'kube'] : ['skein'];
  const asked: Partial<Record<Router, string>> = {};
  const watched = new Map<Router, Parameters<typeof measureUpkeep>[1]>();
  for (const router of routers) {
    const [web, moved] = [
      await services.add(`${router}-web`, HTTP_PORT),
      await services.add(`${router}-moved`, SPEAKERS.old),
    ];
    await machines.lead(web, router);
    await machines.lead(moved, router);
    asked[router] = `${web}:80`;
    const answers = async (answer: string): Promise<void> => {
      const answered = untilAnswered({ host: moved, port: 80, answer });
      await (router === 'kube' ? Promise.race([answered, kube!.failure]) : answered);
    };
    watched.set(router, { name: `${router}-moved`, answers });
  }

  const startSkein = async (): Promise<number> => {
    await zone.start(PEER);
    return zone.pidOf(PEER);
  };
  const startKube = (): Promise<number> => {
    kube = startKubeProxy(machines, machine.directory, kubeconfig, PEER);
    return Promise.resolve(kube.pid);
  };

  const upkeep: Record<string, Partial<Record<Router, Upkeep>>> = {};
  for (const size of options.sizes.split(',')) {
    await kube?.stop();
    await services.fill(Number(size));
    // Its rules would outlive it.
    await zone.kill(PEER);
    await machines.run('skein', 'nft', 'flush', 'ruleset');
    const skein = await measureUpkeep(services, watched.get('skein')!, startSkein);
    upkeep[size] = { skein };
    if (without === undefined) {
      const measured = await measureUpkeep(services, watched.get('kube')!, startKube);
      upkeep[size] = { skein, kube: measured };
    }
  }

  const [pod, own] = [machines.podAt('skein'), machines.gateway];
  const front = await start('skein', 'service-front', own, `${FRONT_PORT}`, pod, `${HTTP_PORT}`);
  const ways = { own: `${pod}:${HTTP_PORT}`, ...asked, peer: `${own}:${FRONT_PORT}` };
  const traffic = await measureTraffic(ways, {
    run: (...words) => machines.run('client', ...words),
    cpuMs: () => endedCpuMs() + cpuMsOf(podServer.pid!) + cpuMsOf(front.pid!),
    seconds: Number(options.seconds),
    rounds: Number(options.rounds),
  });
  console.log(tableOf(traffic, upkeep));
  const load = { loadBefore, loadAfter: loadavg()[0]!.toFixed(1) };
  const beside = without === undefined ? { kubeProxy: KUBERNETES_VERSION } : {};
  console.log(JSON.stringify({ bench: 'service', ...beside, ...load, upkeep, traffic }));
} finally {
  await kube?.stop();
  for (const child of children) if (child.connected) child.disconnect();
  await machines.remove();
  await zone.end();
}
