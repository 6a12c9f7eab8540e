// Measures one real peer that holds a large zone and all of its duties: event-loop pauses, CPU time and memory.

import { existsSync } from 'node:fs';
import { json } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { somePorts } from '../../some-ports.ts';
import { serverOf, type ApiServer } from '../api/api-server.ts';
import { createZone, startMeasuredPeer, untilIdle, type MeasuredPeer } from './forked-peer.ts';
import { deploymentOf, type ZoneSize } from './large-zone.ts';

export interface LargeStateOptions {
  readonly size: ZoneSize;
  /** Gets the peer's data and `measured.log`. If it has data already, the zone is not preloaded again. */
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
const POLL_INTERVAL_MS = 1_000;
const BINDING_LIMIT_MS = 180_000;

/** Runs `work`, and then waits until the peer is idle. */
async function measure(
  report: MeasuredPeer['report'],
  work: () => Promise<void>,
): Promise<PhaseFigures> {
  const beganMs = performance.now();
  await work();
  const workMs = performance.now() - beganMs;
  const { reports, busyMs } = await untilIdle(report);
  return {
    longestPauseMs: Math.max(...reports.map(({ longestPauseMs }) => longestPauseMs)),
    cpuMs: reports.reduce((sum, { cpuMs }) => sum + cpuMs, 0),
    wallMs: Math.round(workMs + busyMs),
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
  while (performance.now() - beganMs < BINDING_LIMIT_MS) {
    const { items } = (await json(await api.open('GET', path))) as { items: unknown[] };
    if (items.length === BOUND_PODS) return;
    await delay(POLL_INTERVAL_MS);
  }
  throw new Error('the new pods were not bound: see measured.log');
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
  const { directory, size, losesNodes = false, nodeFlags } = options;
  const [meshPort, apiPort] = (await somePorts(2)) as [number, number];
  const task = { name: 'measured', directory, meshPort, apiPort, losesNodes };
  if (!existsSync(`${directory}/measured`)) await createZone(task, size);
  const beganMs = performance.now();
  const peer = await startMeasuredPeer(task, nodeFlags);
  const { report } = peer;
  try {
    const { longestPauseMs, cpuMs } = peer.loading;
    const loading = { longestPauseMs, cpuMs, wallMs: Math.round(performance.now() - beganMs) };
    const api = serverOf(`${directory}/measured/kubeconfig`, apiPort, [peer.pid]);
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
    await peer.stop();
  }
}
