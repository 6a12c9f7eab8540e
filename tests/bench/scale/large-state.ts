// Measures one real peer that holds a large zone and all of its duties: event-loop pauses, CPU time and memory.

import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, openSync } from 'node:fs';
import { json } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { somePorts } from '../../some-ports.ts';
import { serverOf } from '../api/api-server.ts';
import type { ApiServer } from '../api/api-server.ts';
import { deploymentOf } from './large-zone.ts';
import type { ZoneSize } from './large-zone.ts';
import type { PeerReport, PeerTask } from './measured-peer.ts';

export interface LargeStateOptions {
  readonly size: ZoneSize;
  /** Gets the peer's data and `peer.log`. If it has data already, the zone is not preloaded again. */
  readonly directory: string;
  /** Whether the peer sees all preloaded Nodes fail at once. By default they stay ready. */
  readonly losesNodes?: boolean;
  /** Flags for the peer's Node.js, such as `--cpu-prof`. */
  readonly nodeFlags?: readonly string[];
}

export interface PhaseFigures {
  readonly longestPauseMs: number;
  /** Of the peer's main thread. */
  readonly cpuMs: number;
  readonly wallMs: number;
}

export interface LargeStateFigures {
  /** From the start of the process until the peer is ready. */
  readonly loading: PhaseFigures;
  /** Until every duty has checked every object. */
  readonly startingDuties: PhaseFigures;
  /** `kubectl get pods -A`: tables of 500 pods. */
  readonly listingPods: PhaseFigures;
  /** From the creation of Deployments until their `BOUND_PODS` pods are bound. No node runs them. */
  readonly bindingPods: PhaseFigures;
  /** Writes that are large enough to cause compactions and a snapshot. */
  readonly snapshot: PhaseFigures;
  /** The longest pause after the peer was ready. */
  readonly longestPauseMs: number;
  readonly peakResidentMb: number;
}

const APPS = 50;
const PODS_PER_APP = 10;
export const BOUND_PODS = APPS * PODS_PER_APP;
/** Together more than the 96 MiB of Raft log after which a snapshot is due. */
const [LARGE_WRITES, LARGE_WRITE_BYTES] = [1_100, 100_000];
const TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io';
/** The peer is idle once it has used less than this share of a core for this many seconds in a row. */
const [IDLE_SHARE, IDLE_SECONDS] = [0.15, 3];
const POLL_INTERVAL_MS = 1_000;
const SETTLING_LIMIT_MS = 180_000;

type Report = () => Promise<PeerReport>;

function forkPeer(task: PeerTask, directory: string, flags: readonly string[] = []): ChildProcess {
  const log = openSync(`${directory}/peer.log`, 'w');
  const child = fork(new URL('./measured-peer.js', import.meta.url), [JSON.stringify(task)], {
    execArgv: ['--max-old-space-size=4096', ...flags],
    stdio: ['ignore', log, log, 'ipc'],
  });
  closeSync(log);
  return child;
}

const nextReport = (child: ChildProcess): Promise<PeerReport> =>
  new Promise((resolve, reject) => {
    const ended = (): void => reject(new Error('the peer ended: see peer.log'));
    child.once('exit', ended).once('message', (report: PeerReport) => {
      child.off('exit', ended);
      resolve(report);
    });
  });

async function stop(child: ChildProcess): Promise<void> {
  if (!child.connected) return;
  child.disconnect();
  await once(child, 'exit');
}

async function createZone(task: PeerTask, { directory, size }: LargeStateOptions): Promise<void> {
  const founder = forkPeer(task, directory);
  await nextReport(founder);
  await stop(founder);
  const [code] = await once(forkPeer({ ...task, preloads: size }, directory), 'exit');
  if (code !== 0) throw new Error('the zone could not be preloaded: see peer.log');
}

/** Runs `work`, and then waits until the peer is idle. */
async function measure(report: Report, work: () => Promise<void>): Promise<PhaseFigures> {
  const beganMs = performance.now();
  await work();
  const reports = [await report()];
  let wallMs = performance.now() - beganMs;
  for (let idle = 0; idle < IDLE_SECONDS && wallMs < SETTLING_LIMIT_MS;) {
    await delay(POLL_INTERVAL_MS);
    reports.push(await report());
    idle = reports.at(-1)!.cpuMs < IDLE_SHARE * POLL_INTERVAL_MS ? idle + 1 : 0;
    if (idle === 0) wallMs = performance.now() - beganMs;
  }
  return {
    longestPauseMs: Math.max(...reports.map(({ longestPauseMs }) => longestPauseMs)),
    cpuMs: reports.reduce((sum, { cpuMs }) => sum + cpuMs, 0),
    wallMs: Math.round(wallMs),
  };
}

async function listPods(api: ApiServer): Promise<void> {
  let token = '';
  do {
    const path = `/api/v1/pods?limit=500&continue=${encodeURIComponent(token)}`;
    const page = await json(await api.open('GET', path, undefined, undefined, TABLE));
    token = (page as { metadata: { continue?: string } }).metadata.continue ?? '';
  } while (token !== '');
}

async function bindPods(api: ApiServer, namespace: string): Promise<void> {
  await api.ask('POST', '/api/v1/namespaces', { metadata: { name: namespace } });
  for (let app = 0; app < APPS; app++) {
    const deployment = deploymentOf(namespace, `new-${app}`, PODS_PER_APP);
    await api.ask('POST', `/apis/apps/v1/namespaces/${namespace}/deployments`, deployment);
  }
  const path = `/api/v1/namespaces/${namespace}/pods?fieldSelector=spec.nodeName!=`;
  const beganMs = performance.now();
  while (performance.now() - beganMs < SETTLING_LIMIT_MS) {
    const { items } = (await json(await api.open('GET', path))) as { items: unknown[] };
    if (items.length === BOUND_PODS) return;
    await delay(POLL_INTERVAL_MS);
  }
  throw new Error('the new pods were not bound: see peer.log');
}

async function writeMuch(api: ApiServer, name: string): Promise<void> {
  const path = '/api/v1/namespaces/default/configmaps';
  await api.ask('POST', path, { metadata: { name } });
  for (let write = 0; write < LARGE_WRITES; write++) {
    const data = { text: String(write).padEnd(LARGE_WRITE_BYTES, 'x') };
    await api.ask('PUT', `${path}/${name}`, { metadata: { name }, data });
  }
}

export async function measureLargeState(options: LargeStateOptions): Promise<LargeStateFigures> {
  const { directory, losesNodes = false, nodeFlags } = options;
  const [meshPort, apiPort] = (await somePorts(2)) as [number, number];
  const task = { dataDirectory: `${directory}/data`, meshPort, apiPort, losesNodes };
  if (!existsSync(task.dataDirectory)) await createZone(task, options);
  const beganMs = performance.now();
  const child = forkPeer(task, directory, nodeFlags);
  const report: Report = () => (child.send('report'), nextReport(child));
  try {
    const { longestPauseMs, cpuMs } = await nextReport(child);
    const loading = { longestPauseMs, cpuMs, wallMs: Math.round(performance.now() - beganMs) };
    const api = serverOf(`${task.dataDirectory}/kubeconfig`, apiPort, [child.pid!]);
    const namespace = `bench-${Date.now()}`;
    const phases = {
      startingDuties: await measure(report, () => Promise.resolve()),
      listingPods: await measure(report, () => listPods(api)),
      bindingPods: await measure(report, () => (losesNodes ? delay(0) : bindPods(api, namespace))),
      snapshot: await measure(report, () => writeMuch(api, namespace)),
    };
    const { peakResidentMb } = await report();
    await api.stop();
    const pauses = Object.values(phases).map((phase) => phase.longestPauseMs);
    return { loading, ...phases, longestPauseMs: Math.max(...pauses), peakResidentMb };
  } finally {
    await stop(child);
  }
}
