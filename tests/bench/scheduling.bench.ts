// Scheduling throughput in a large zone, with bindings committed by three voters in separate processes. Compared with
// the real kube-scheduler, kube-apiserver and one etcd on the same objects.
//
//   npm run bench -- scheduling [--nodes 5000] [--running 30000] [--waiting 16000] [--alone] [--profile FILE]
//
// First plain pods, then pods that must run near others and apart from each other. --alone leaves Kubernetes out, which
// otherwise is built first: that takes minutes and needs Go.

import { mkdtemp, rm } from 'node:fs/promises';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { isInOwnNetwork } from '../conformance/kubernetes/own-network.ts';
import { createTestAuthority } from '../mesh/libp2p/libp2p-peers.ts';
import { startReplica, untilStatus, type Replica } from './consensus/skein-contender.ts';
import { newMember } from './mesh-bench-peer.ts';
import type { PlacementLoad } from './scheduling/crowded-zone.ts';
import { placeByKubernetes, prepareKubernetes } from './scheduling/kube-scheduler.ts';
import type { PlacementAnswer } from './scheduling/placements.ts';

const { values: options } = parseArgs({
  options: {
    nodes: { type: 'string', default: '5000' },
    running: { type: 'string', default: '30000' },
    waiting: { type: 'string', default: '16000' },
    alone: { type: 'boolean', default: false },
    profile: { type: 'string' },
  },
});

/** Pods with affinity are placed more slowly, so there are fewer. */
const FEWER = 8;
const SINGLE = 200;

const loadWith = (hasAffinity: boolean): PlacementLoad => ({
  nodes: Number(options.nodes),
  running: Number(options.running),
  waiting: Math.round(Number(options.waiting) / (hasAffinity ? FEWER : 1)),
  hasAffinity,
  single: SINGLE,
});

async function within<T>(work: (directory: string) => Promise<T>): Promise<T> {
  const directory = await mkdtemp(join(tmpdir(), 'skein-scheduling-'));
  try {
    return await work(directory);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

async function placeBySkein(directory: string, load: PlacementLoad): Promise<PlacementAnswer> {
  const authority = createTestAuthority();
  const replicas: Replica[] = [];
  try {
    for (const name of ['one', 'two', 'three']) {
      const member = newMember(authority);
      replicas.push(await startReplica(member, join(directory, name), replicas, false));
    }
    const founder = replicas[0]!;
    await untilStatus(founder, (status) => status.voters.length === 3);
    const isProfiled = options.profile !== undefined && !load.hasAffinity;
    if (isProfiled) await founder.ask('start-profile');
    const answer = await founder.ask('place', { placement: load });
    if (isProfiled) await founder.ask('stop-profile', { path: options.profile! });
    return answer;
  } finally {
    for (const { process: child } of replicas) child.kill('SIGKILL');
  }
}

type Figures = Omit<PlacementAnswer, 'cpuMs'> & Partial<PlacementAnswer>;

function report(name: string, { perSecond, cpuMs, p50Ms, p99Ms }: Figures): Figures {
  const cpu = cpuMs === undefined ? '' : `, ${cpuMs.toFixed(3)} ms of CPU each`;
  console.log(
    `${name}: ${Math.round(perSecond)} placements/s${cpu}; a single pod after ${p50Ms.toFixed(1)} ms, 99 of 100 within ${p99Ms.toFixed(1)} ms`,
  );
  return { perSecond, ...(cpuMs !== undefined && { cpuMs }), p50Ms, p99Ms };
}

async function run(): Promise<void> {
  const loadBefore = loadavg()[0]!.toFixed(1);
  const figures: Record<string, Figures> = {};
  for (const hasAffinity of [false, true]) {
    const load = loadWith(hasAffinity);
    const what = hasAffinity ? 'affinity' : 'plain';
    const skein = await within((directory) => placeBySkein(directory, load));
    figures[what] = report(`${what}, Skein`, skein);
    if (options.alone) continue;
    const kubernetes = await within((directory) => placeByKubernetes(directory, load));
    figures[`${what}-kubernetes`] = report(`${what}, Kubernetes`, kubernetes);
  }
  console.log(JSON.stringify({ bench: 'scheduling', ...options, load: loadBefore, ...figures }));
}

if (options.alone) await run();
else {
  // The programs are fetched where there is a network, and run where there is none.
  if (process.env['SKEIN_OWN_NETWORK'] === undefined) await prepareKubernetes();
  if (isInOwnNetwork()) await run();
}
