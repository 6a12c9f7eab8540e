// A peer is killed and restarted: its pods' existing and new connections keep working, and network policies stay
// enforced.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { machinesOrSkip } from '../containerd/machine.ts';
import { isReady, untilPods } from './cluster.ts';
import { startMachineZone } from './machine-zone.ts';
import type { MachineZone } from './machine-zone.ts';
import { eventually } from '../until.ts';

/** Sends the client's address, and then echoes what it receives. */
const WEB = `
require('net').createServer((s) => {
  s.on('error', () => {});
  s.write(s.remoteAddress.replace('::ffff:', '') + '\\n');
  s.pipe(s);
}).listen(8080);
process.on('SIGTERM', () => process.exit());`;

/**
 * Keeps connecting to the names in TARGETS, and holds one connection to each. Prints each new result, followed by a
 * count.
 */
const ASK = `
const net = require('net');
const seen = new Map();
const say = (text) => {
  seen.set(text, (seen.get(text) ?? 0) + 1);
  if (seen.get(text) === 1) console.log(text);
};
const once = (host, port) => {
  const socket = net.connect({ host, port: Number(port) });
  const end = (text) => { socket.destroy(); say(host + ' ' + text); setTimeout(once, 20, host, port); };
  socket.once('data', (data) => end(String(data).trim()));
  socket.once('error', (error) => end(error.code));
};
const keep = (host, port) => {
  const socket = net.connect({ host, port: Number(port) });
  socket.on('error', (error) => say('kept ' + host + ' ' + error.code)).on('close', () => say('kept ' + host + ' ended'));
  socket.on('data', () => setTimeout(() => socket.write('.'), 20));
};
for (const target of process.env.TARGETS.split(',')) {
  once(...target.split(':'));
  if (process.env.KEEPS) keep(...target.split(':'));
}
setInterval(() => console.log('round', [...seen.values()].reduce((sum, each) => sum + each, 0)), 500);
process.on('SIGTERM', () => process.exit());`;

const pod = (image: string, name: string, node: string, code: string, env = ''): string => `
apiVersion: v1
kind: Pod
metadata: { name: ${name}, labels: { app: ${name.split('-')[0]} } }
spec:
  nodeName: ${node}
  terminationGracePeriodSeconds: 1
  containers:
    - { name: main, image: ${image}, command: [node, -e, ${JSON.stringify(code)}], env: [${env}] }
---`;

const SERVICE = `
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: web }
spec:
  podSelector: { matchLabels: { app: web } }
  ingress: [{ from: [{ podSelector: { matchLabels: { app: friend } } }] }]
---`;

describe('a peer that is killed and comes back', function () {
  let zone: MachineZone;

  before(async function () {
    await machinesOrSkip(this);
    zone = await startMachineZone(2, { hasPodNetwork: false });
  });
  after(() => zone?.end());

  const skein = async (words: readonly string[], input?: string): Promise<string> => {
    const { code, out, err } = await zone.skein('peer-2', words, input);
    assert.equal(code, 0, err);
    return out;
  };
  const untilReady = async (count: number): Promise<ReadonlyMap<string, Pod>> => {
    const all = await untilPods(
      zone.at('peer-2'),
      (found) => found.length === count && found.every(isReady),
    );
    return new Map(all.map((one) => [one.metadata!.name!, one as unknown as Pod]));
  };
  /** A pod's results so far without the counts, and the last count. */
  const heard = async (name: string): Promise<{ lines: readonly string[]; rounds: number }> => {
    const all = (await skein(['logs', name])).trim().split('\n');
    const rounds = all.filter((line) => line.startsWith('round ')).at(-1) ?? '';
    return {
      lines: all.filter((line) => !line.startsWith('round ')).sort(),
      rounds: Number(rounds.slice('round '.length)),
    };
  };

  it('leaves its pods their connections, and its policies in force', async () => {
    // Packets keep flowing without the peer only where the kernel routes them by itself.
    await skein(['network', 'set', '--trusted-lan', 'yes']);
    const image = zone.machineOf('peer-1').image('node:1');
    const webs = zone.names.map((node, at) => pod(image, `web-${at}`, node, WEB));
    await skein(['apply', '-f', '-'], SERVICE + webs.join(''));
    const pods = await untilReady(2);
    await eventually(
      async () => (await zone.skein('peer-2', ['doctor'])).out,
      (said) => !/are tunnelled through their peer processes/.test(said) && said !== '',
    );
    const service = await skein(['get', 'service', 'web', '-o', 'jsonpath={.spec.clusterIP}']);
    const ports = [...pods.values()].map(({ status }) => `${status!.podIP}:8080`);
    const targets = `{ name: TARGETS, value: "${[...ports, `${service}:80`].join(',')}" }`;
    await skein(
      ['apply', '-f', '-'],
      pod(image, 'friend', 'peer-1', ASK, `${targets}, { name: KEEPS, value: "1" }`) +
        pod(image, 'other', 'peer-1', ASK, targets),
    );
    const { friend } = Object.fromEntries(await untilReady(4));
    const hosts = [...ports, `${service}:80`].map((each) => each.split(':')[0]!);
    const wanted = {
      friend: hosts.map((host) => `${host} ${friend!.status!.podIP}`).sort(),
      other: hosts.map((host) => `${host} EHOSTUNREACH`).sort(),
    };
    const goesOn = async (): Promise<void> => {
      // The kernel answers only about one connection per second of those that a policy rejects.
      for (const [name, more] of [
        ['friend', 50],
        ['other', 10],
      ] as const) {
        const { rounds } = await heard(name);
        const now = await eventually(
          () => heard(name),
          (each) => each.rounds > rounds + more,
        );
        assert.deepEqual(now.lines, wanted[name], name);
      }
    };
    await goesOn();
    // The pods print whatever happens to them meanwhile.
    await zone.kill('peer-1');
    await zone.start('peer-1');
    await eventually(
      () => heard('friend'),
      ({ rounds }) => rounds > 0,
    );
    await goesOn();
    await goesOn();
  });
});
