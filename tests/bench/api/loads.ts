// The workloads of the API benchmark. Each returns its main figure.

import { once } from 'node:events';
import { performance } from 'node:perf_hooks';
import { cpuSeconds } from '../mesh/idle.ts';
import { median } from '../consensus/contender.ts';
import type { ApiServer } from './api-server.ts';

/** Requests in flight. */
const clients = 32;
const forMs = 2_000;
export const listed = 10_000;
export const watchers = 1_000;
const events = 20;

const pods = (namespace: string): string => `/api/v1/namespaces/${namespace}/pods`;
const MERGE = 'application/merge-patch+json';

/** A pod like those of a Deployment, but assigned to no running scheduler, so that nothing else works on it. */
export const pod = (name: string): object => ({
  metadata: { name, labels: { app: 'web', tier: 'front' } },
  spec: {
    schedulerName: 'nobody',
    containers: [
      {
        name: 'c',
        image: 'example.com/web:1',
        ports: [{ containerPort: 80 }],
        env: [{ name: 'A', value: '1' }],
        resources: { requests: { cpu: '100m', memory: '64Mi' } },
      },
    ],
  },
});

export const podName = (at: number): string => `pod-${String(at).padStart(5, '0')}`;

export interface Rate {
  readonly perSecond: number;
  /** What one request costs the server and its store, of all cores. */
  readonly cpuMs: number;
}

const cpuSecondsOf = ({ pids }: ApiServer): number =>
  pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);

/** Measures the rate with closed-loop clients. `ask` gets the number of the request. */
async function rateOf(server: ApiServer, ask: (turn: number) => Promise<unknown>): Promise<Rate> {
  const cpuBefore = cpuSecondsOf(server);
  const startMs = performance.now();
  let done = 0;
  let turn = 0;
  const client = async (): Promise<void> => {
    while (performance.now() - startMs < forMs) {
      await ask(turn++);
      done += 1;
    }
  };
  await Promise.all(Array.from({ length: clients }, client));
  return {
    perSecond: done / ((performance.now() - startMs) / 1_000),
    cpuMs: ((cpuSecondsOf(server) - cpuBefore) * 1_000) / done,
  };
}

export async function makeNamespace(server: ApiServer, name: string): Promise<void> {
  await server.ask('POST', '/api/v1/namespaces', { metadata: { name } });
}

/** As fast as the server takes them. */
export async function makeMany(
  count: number,
  make: (at: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const client = async (): Promise<void> => {
    while (next < count) await make(next++);
  };
  await Promise.all(Array.from({ length: clients }, client));
}

/** The pods that are listed, got and patched. */
export async function fill(server: ApiServer): Promise<void> {
  await makeNamespace(server, 'full');
  await makeMany(listed, (at) => server.ask('POST', pods('full'), pod(podName(at))));
}

export const create = (server: ApiServer, round: string): Promise<Rate> =>
  rateOf(server, (turn) => server.ask('POST', pods('made'), pod(`${round}-${turn}`)));

export const get = (server: ApiServer): Promise<Rate> =>
  rateOf(server, (turn) =>
    server.ask('GET', `${pods('full')}/${podName((turn * 7_919) % listed)}`),
  );

export const patch = (server: ApiServer, round: string): Promise<Rate> =>
  rateOf(server, (turn) =>
    server.ask(
      'PATCH',
      `${pods('full')}/${podName((turn * 7_919) % listed)}`,
      { metadata: { labels: { round: `${round}-${turn}` } } },
      MERGE,
    ),
  );

/** Milliseconds for one list of all, the median of five. */
async function listIn(server: ApiServer, accept: string): Promise<number> {
  const tookMs: number[] = [];
  for (let turn = 0; turn < 5; turn++) {
    const fromMs = performance.now();
    await server.ask('GET', pods('full'), undefined, undefined, accept);
    tookMs.push(performance.now() - fromMs);
  }
  return median(tookMs);
}

export const list = (server: ApiServer): Promise<number> => listIn(server, 'application/json');

export const listProtobuf = (server: ApiServer): Promise<number> =>
  listIn(server, 'application/vnd.kubernetes.protobuf');

/** Watches of one object's namespace, open until they are closed. */
export interface Watches {
  /** Milliseconds from a write until the last watcher has its event, the median of some. */
  readonly fanOut: () => Promise<number>;
  readonly close: () => void;
}

export async function openWatches(server: ApiServer): Promise<Watches> {
  await makeNamespace(server, 'watched');
  const maps = '/api/v1/namespaces/watched/configmaps';
  await server.ask('POST', maps, { metadata: { name: 'a' } });
  let received = 0;
  let all: () => void = () => undefined;
  const open = async (): Promise<() => void> => {
    const response = await server.open('GET', `${maps}?watch=true&resourceVersion=0`);
    // Events are small, so each arrives in one chunk. The first is for the existing object.
    const first = once(response, 'data');
    await first;
    response.on('data', () => {
      received += 1;
      if (received === watchers) all();
    });
    response.on('error', () => undefined);
    return () => void response.destroy();
  };
  const closes: (() => void)[] = [];
  while (closes.length < watchers) {
    closes.push(...(await Promise.all(Array.from({ length: 50 }, open))));
  }
  const fanOut = async (): Promise<number> => {
    const tookMs: number[] = [];
    for (let turn = 0; turn < events; turn++) {
      received = 0;
      const told = new Promise<void>((resolve) => (all = resolve));
      const fromMs = performance.now();
      await server.ask('PATCH', `${maps}/a`, { data: { turn: `${fromMs}` } }, MERGE);
      await told;
      tookMs.push(performance.now() - fromMs);
    }
    return median(tookMs);
  };
  return { fanOut, close: () => closes.forEach((close) => close()) };
}
