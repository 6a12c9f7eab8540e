// Three machines are drained and rebooted in turn, and clients notice nothing, whichever route they use.

import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { besideMachine } from '../containerd/machine-network.ts';
import { givePower, takePower } from '../containerd/machine-power.ts';
import { machinesOrSkip } from '../containerd/machine.ts';
import { missingPackages } from '../debian-packages.ts';
import { HANG_MS } from '../timeouts.ts';
import { skipBecause } from '../skip-because.ts';
import { isReady, temporaryDirectory, untilPods } from './cluster.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { CUSTOMER, notesIn, type Note } from './steady-customers.ts';
import { eventually } from '../until.ts';
import { ALLOW_MACHINES } from '../privileged.ts';

const HOST = 'web.example.org';
const [CLUSTER_ADDRESS, POOL, NODE_PORT] = ['10.96.0.50', '10.90.0.200', 30_080];
/**
 * The server exits only after a period without requests, because on a busy machine it may take long until all peers
 * know that it is terminating. It does not wait long for an idle connection, whose other end may have vanished.
 */
const SERVER = `
let [lastMs, isEnding] = [0, false];
const server = require('node:http').createServer(({ url }, answer) => {
  if (url !== '/probe') lastMs = Date.now();
  if (isEnding) answer.setHeader('connection', 'close');
  answer.end('1');
});
server.listen(8080);
process.on('SIGTERM', () => {
  [lastMs, isEnding] = [Date.now(), true];
  setInterval(() => {
    const quietMs = Date.now() - lastMs;
    if (quietMs > 20000) process.exit();
    if (quietMs > 4000 && server.listening) server.close(() => process.exit());
  }, 100);
});`;

function manifest(image: string, notes: string): string {
  const labels = (app: string): object => ({ metadata: { labels: { app } } });
  const selector = (app: string): object => ({ matchLabels: { app } });
  // A lenient probe: on a busy machine, a strict one would make the pod's readiness flap.
  const readinessProbe = {
    httpGet: { port: 8080, path: '/probe' },
    periodSeconds: 1,
    timeoutSeconds: 100,
  };
  const web = { name: 'web', image, command: ['node', '-e', SERVER], readinessProbe };
  const ask = `exec node -e "$0" /notes/$NODE ${HANG_MS} address=${CLUSTER_ADDRESS}:80 name=web:80`;
  const customer = {
    name: 'main',
    image,
    env: [{ name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
    command: ['sh', '-c', ask, CUSTOMER],
    volumeMounts: [{ name: 'notes', mountPath: '/notes' }],
  };
  const ports = [{ port: 80, targetPort: 8080, nodePort: NODE_PORT }];
  const backend = { service: { name: 'web', port: { number: 80 } } };
  const items = [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web' },
      spec: {
        replicas: 3,
        selector: selector('web'),
        template: {
          ...labels('web'),
          spec: { containers: [web], terminationGracePeriodSeconds: 100 },
        },
      },
    },
    {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata: { name: 'web' },
      spec: { minAvailable: 2, selector: selector('web') },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'web' },
      spec: { type: 'LoadBalancer', clusterIP: CLUSTER_ADDRESS, selector: { app: 'web' }, ports },
    },
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { name: 'web' },
      spec: {
        rules: [{ host: HOST, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }],
      },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'DaemonSet',
      metadata: { name: 'customer' },
      spec: {
        selector: selector('customer'),
        template: {
          ...labels('customer'),
          spec: {
            terminationGracePeriodSeconds: 1,
            volumes: [{ name: 'notes', hostPath: { path: notes } }],
            containers: [customer],
          },
        },
      },
    },
  ];
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
}

describe('customers of a Service on three machines', function () {
  // It takes three restarts of a machine, one after the other.
  this.timeout(900_000);
  const notes = temporaryDirectory();
  let zone: MachineZone;
  let outside: ChildProcess | undefined;
  /** When each machine was off. Requests to or from it have to wait meanwhile. */
  const off: { readonly name: string; readonly from: number; to: number }[] = [];

  const doing = (peer: string, words: readonly string[], input?: string): Promise<unknown> =>
    eventually(
      () => zone.skein(peer, words, input),
      ({ code }) => code === 0,
    );
  const untilReady = (): Promise<unknown> =>
    untilPods(zone.at('peer-1'), (all) => all.length === 6 && all.every(isReady));
  const notesOf = (name: string): readonly Note[] =>
    existsSync(join(notes.path, name)) ? notesIn(join(notes.path, name)) : [];
  /**
   * Waits for new successes on every route, so that no machine reboots before all peers know that the previous one is
   * back.
   */
  const untilAnswered = (): Promise<unknown> => {
    const since = Date.now();
    const isGood = (name: string, ways: number): boolean => {
      const good = notesOf(name).filter(({ at, why }) => at > since && why === '');
      return new Set(good.map(({ way }) => way)).size === ways;
    };
    return eventually(
      () => Promise.resolve(isGood('outside', 14) && zone.names.every((name) => isGood(name, 4))),
      Boolean,
    );
  };

  before(async function () {
    await machinesOrSkip(this);
    skipBecause(
      this,
      'haproxy',
      missingPackages([{ name: 'haproxy', holds: '/usr/sbin/haproxy' }]),
    );
    zone = await startMachineZone(3, { hasPodNetwork: false });
    await doing('peer-1', ['network', 'set', '--trusted-lan', 'yes', '--pool', `${POOL}-${POOL}`]);
    const { image, inside } = zone.machineOf('peer-1');
    await doing('peer-1', ALLOW_MACHINES);
    await doing('peer-1', ['apply', '-f', '-'], manifest(image('node:1'), notes.path));
    await untilReady();
    const ways = zone.names.flatMap((name) => {
      const { address } = zone.machineOf(name);
      return [`port ${name}=${address}:${NODE_PORT}`, `ingress ${name}=${address}:80=${HOST}`];
    });
    const [program, ...words] = [...besideMachine(inside), process.execPath, '-e', CUSTOMER];
    const asked = [join(notes.path, 'outside'), String(HANG_MS), ...ways, `pool=${POOL}:80`];
    outside = spawn(program, [...words, ...asked], { stdio: ['ignore', 'inherit', 'inherit'] });
    await untilAnswered();
  });
  after(async () => {
    outside?.kill();
    await zone?.end();
    notes.remove();
  });

  it('notice nothing while each is drained and rebooted in turn', async () => {
    const beganMs = Date.now();
    for (const [index, name] of zone.names.entries()) {
      const other = zone.names[(index + 1) % 3]!;
      await doing(other, ['drain', name, '--ignore-daemonsets']);
      const pause = { name, from: Date.now(), to: Infinity };
      off.push(pause);
      await zone.stop(name);
      await takePower(zone.machineOf(name));
      await givePower(zone.machineOf(name));
      await zone.start(name);
      await doing(other, ['uncordon', name]);
      await untilReady();
      await untilAnswered();
      pause.to = Date.now();
    }
    const failures = ['outside', ...zone.names].flatMap((place) =>
      notesOf(place)
        .filter(({ at, why }) => at >= beganMs && why !== '')
        // A pool address moves to another machine, which does not know the existing connections.
        .filter(({ way, why }) => !(way === 'pool' && why === 'ECONNRESET'))
        .filter(({ way, at, tookMs }) =>
          off.every(
            ({ name, from, to }) =>
              at > to || at + tookMs < from || !(way.includes(name) || place === name),
          ),
        )
        .map(({ way, why, at }) => `${place}, ${way}: ${why} after ${at - beganMs} ms`),
    );
    assert.deepEqual(failures, []);
  });
});
