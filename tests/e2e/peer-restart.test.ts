// A restart changes nothing: with every node feature in use, a full and a light peer report and program the same after
// a restart of the peer and of the engine, and their pods' connections keep working.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { machinesOrSkip } from '../containerd/machine.ts';
import { besideMachine } from '../containerd/machine-network.ts';
import { missingPackages } from '../debian-packages.ts';
import { skipBecause } from '../skip-because.ts';
import { eventually, until } from '../until.ts';
import { isReady, run, untilPods } from './cluster.ts';
import { startMachineZone } from './machine-zone.ts';
import type { MachineZone } from './machine-zone.ts';
import { differences, printOn, recordNodes } from './node-record.ts';
import { insist } from './small-zone.ts';

const [FULL, LIGHT] = ['peer-1', 'peer-2'];
const NODE_PORT = 30_080;
/** A record takes several processes and a diagnosis. */
const RECORD_INTERVAL_MS = 500;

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

const SHOP = `
apiVersion: v1
kind: ConfigMap
metadata: { name: shop }
data: { colour: red }
---
apiVersion: v1
kind: Secret
metadata: { name: shop }
stringData: { password: sesame }
---
apiVersion: v1
kind: Service
metadata: { name: shop }
spec:
  type: NodePort
  selector: { app: shop }
  ports: [{ port: 8000, targetPort: 8080, nodePort: ${NODE_PORT} }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: shop }
spec: { defaultBackend: { service: { name: shop, port: { number: 8000 } } } }
---`;

/** A pod with every kind of volume, container and probe, and a single writer that is fenced by a lease. */
const shopOn = (image: string, node: string): string => `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data-${node} }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: shop-${node}, labels: { app: shop } }
spec:
  nodeSelector: { kubernetes.io/hostname: ${node} }
  terminationGracePeriodSeconds: 1
  initContainers:
    - name: init
      image: ${image}
      command: [sh, -c, echo ${node} > /data/index.html]
      volumeMounts: [{ name: data, mountPath: /data }]
    - { name: sidecar, image: ${image}, restartPolicy: Always, command: [sh, -c, echo started; exec sleep 3600] }
  containers:
    - name: main
      image: ${image}
      command: [httpd, -f, -p, "8080", -h, /data]
      ports: [{ containerPort: 8080, hostPort: 8081 }]
      resources: { requests: { cpu: 10m }, limits: { memory: 64Mi } }
      startupProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1, failureThreshold: 120 }
      readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1, timeoutSeconds: 30 }
      livenessProbe: { exec: { command: ["true"] }, periodSeconds: 5, timeoutSeconds: 30 }
      volumeMounts:
        - { name: data, mountPath: /data }
        - { name: config, mountPath: /config }
        - { name: config, mountPath: /colour, subPath: colour }
        - { name: secret, mountPath: /secret }
        - { name: projected, mountPath: /projected }
        - { name: memory, mountPath: /memory }
  volumes:
    - { name: data, persistentVolumeClaim: { claimName: data-${node} } }
    - { name: config, configMap: { name: shop } }
    - { name: secret, secret: { secretName: shop } }
    - { name: memory, emptyDir: { medium: Memory } }
    - name: projected
      projected:
        sources:
          - serviceAccountToken: { path: token }
          - downwardAPI: { items: [{ path: name, fieldRef: { fieldPath: metadata.name } }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: writer-${node} }
spec:
  selector: { matchLabels: { writer: ${node} } }
  template:
    metadata: { labels: { writer: ${node} } }
    spec:
      nodeSelector: { kubernetes.io/hostname: ${node} }
      terminationGracePeriodSeconds: 1
      containers: [{ name: main, image: ${image} }]
---`;

/** What each peer's record must contain before it is compared, so that every feature is in use. */
const expectedOf = (name: string): readonly RegExp[] =>
  [
    `^nodes/${name}.status.images.*/web:1`,
    `^nodes/${name}.status.images.*/node:1`,
    `^nodes/${name}.status.conditions.*Ingress.*status = "True"`,
    `^ingresses/shop.status.* = "10.90.0.${name.at(-1)}"`,
    `^${name} route 10.244.* via 10.90.0.. dev eth0`,
    `^${name} nft element members`,
    `^${name} nft element services .*${NODE_PORT}`,
    `^${name} nft element services .*8081`,
    `^${name} mount .*subpaths`,
    `^${name} proxy`,
    `^${name} page /metrics kubelet_volume_stats_used_bytes`,
    `^${name} series .*kubelet_volume_stats_used_bytes`,
  ].map((pattern) => new RegExp(pattern));

describe('nodes that use every feature', function () {
  let zone: MachineZone;
  /** What the pods `friend` and `other` get from their targets. */
  let wanted: Readonly<Record<string, readonly string[]>>;
  let record: ReadonlySet<string>;
  /** When the pods were ready, or the peers last started. Older samples of metrics do not count. */
  let sinceMs: number;

  const skein = async (words: readonly string[], input?: string): Promise<string> =>
    (await insist(() => zone.skein(FULL, words, input))).out;
  const untilReady = async (count: number): Promise<ReadonlyMap<string, Pod>> => {
    const all = await untilPods(
      zone.at(FULL),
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
  /** The pods print whatever happens to their connections, also while no peer runs. */
  const assertConnections = async (): Promise<void> => {
    // The kernel answers only about one connection per second of those that a policy rejects.
    const counts = Object.entries({ friend: 50, other: 3 });
    await Promise.all(
      counts.map(async ([name, more]) => {
        const { rounds } = await eventually(
          () => heard(name),
          (each) => each.rounds > 0,
        );
        const now = await eventually(
          () => heard(name),
          (each) => each.rounds > rounds + more,
        );
        assert.deepEqual(now.lines, wanted[name], name);
      }),
    );
  };
  /** The nodes whose pods answer requests from outside to a port of a machine, or the errors. */
  const answersAt = async (
    name: string,
    port: number,
    count: number,
  ): Promise<readonly string[]> => {
    const { inside, address } = zone.machineOf(name);
    const [program = '', ...words] = besideMachine(inside);
    const ask = `busybox timeout 20 busybox wget -q -O - http://${address}:${port}/ 2>&1 || echo failed`;
    const { out } = await run(program, [
      ...words,
      'sh',
      '-c',
      `for i in $(seq ${count}); do { ${ask}; } & done; wait`,
    ]);
    return [...new Set(out.trim().split('\n'))].sort();
  };
  /** Uses exec, logs, volumes, DNS, a Service, a host port and the Ingress on each node. */
  const assertServing = async (): Promise<void> => {
    const script =
      'cat /config/colour /colour /secret/password /projected/name; wget -q -O - http://shop:8000/';
    await Promise.all(
      zone.names.map(async (name) => {
        const printed = await skein([
          'exec',
          `shop-${name}`,
          '-c',
          'main',
          '--',
          'sh',
          '-c',
          script,
        ]);
        assert.match(printed, new RegExp(`^redredsesameshop-${name}peer-[12]\n$`));
        assert.equal(await skein(['logs', `shop-${name}`, '-c', 'sidecar']), 'started\n');
        assert.deepEqual(await answersAt(name, 8081, 1), [name]);
        for (const port of [80, NODE_PORT]) {
          await eventually(
            () => answersAt(name, port, 4),
            (nodes) => nodes.join() === zone.names.join(),
          );
        }
      }),
    );
  };
  /** Waits until `problemsOf` finds nothing wrong with a record, and returns that record. */
  const untilRecord = async (
    problemsOf: (now: ReadonlySet<string>) => readonly string[],
  ): Promise<ReadonlySet<string>> => {
    let now: ReadonlySet<string> = new Set();
    let problems: readonly string[] = [];
    const isRight = async (): Promise<boolean> => {
      try {
        now = await recordNodes(zone, sinceMs);
        problems = problemsOf(now);
      } catch (error) {
        problems = [String(error)];
      }
      return problems.length === 0;
    };
    await until(() => `\n${problems.join('\n')}`, isRight, RECORD_INTERVAL_MS);
    return now;
  };
  const assertUnchanged = async (): Promise<void> => {
    await assertServing();
    await untilRecord((now) => differences(record, now));
    await assertConnections();
  };
  /** Runs `restart`, and waits until these peers have replaced the nftables rules of their previous runs. */
  const rewriting = async (
    names: readonly string[],
    restart: () => Promise<void>,
  ): Promise<void> => {
    const handleOf = (name: string): Promise<string> =>
      printOn(zone, name, 'nft -a list table ip skein | head -n 1');
    const before = await Promise.all(names.map(handleOf));
    await restart();
    for (const [index, name] of names.entries()) {
      await eventually(
        () => handleOf(name),
        (handle) => handle !== before[index],
      );
    }
  };

  before(async function () {
    await machinesOrSkip(this);
    skipBecause(
      this,
      'haproxy',
      missingPackages([{ name: 'haproxy', holds: '/usr/sbin/haproxy' }]),
    );
    zone = await startMachineZone(2, { hasPodNetwork: false, fullPeers: 1, keepsPods: true });
    // Packets keep flowing without the peer only where the kernel routes them by itself.
    await skein(['network', 'set', '--trusted-lan', 'yes']);
    const { image } = zone.machineOf(FULL);
    const perNode = zone.names.map(
      (node, at) => pod(image('node:1'), `web-${at}`, node, WEB) + shopOn(image('web:1'), node),
    );
    await skein(['apply', '-f', '-'], SERVICE + SHOP + perNode.join(''));
    const pods = await untilReady(6);
    for (const name of zone.names) {
      await eventually(
        () => printOn(zone, name, 'ip route show proto 74'),
        (routes) => routes.includes('dev eth0'),
      );
    }
    const service = await skein(['get', 'service', 'web', '-o', 'jsonpath={.spec.clusterIP}']);
    const addresses = ['web-0', 'web-1'].map((name) => pods.get(name)!.status!.podIP!);
    const ports = [...addresses.map((address) => `${address}:8080`), `${service}:80`];
    const targets = `{ name: TARGETS, value: "${ports.join(',')}" }`;
    await skein(
      ['apply', '-f', '-'],
      pod(image('node:1'), 'friend', FULL, ASK, `${targets}, { name: KEEPS, value: "1" }`) +
        pod(image('node:1'), 'other', FULL, ASK, targets),
    );
    const friend = (await untilReady(8)).get('friend')!.status!.podIP!;
    const hosts = [...addresses, service];
    wanted = {
      friend: hosts.map((host) => `${host} ${friend}`).sort(),
      other: hosts.map((host) => `${host} EHOSTUNREACH`).sort(),
    };
    sinceMs = Date.now();
    await assertServing();
    await assertConnections();
    const expected = [...zone.names.flatMap(expectedOf), /^peer-2 status.role = "light"/];
    let previous: ReadonlySet<string> = new Set();
    record = await untilRecord((now) => {
      const lines = [...now];
      const missing = expected.filter((pattern) => !lines.some((line) => pattern.test(line)));
      const changes = missing.length > 0 ? [] : differences(previous, now);
      previous = now;
      return [...missing.map((pattern) => `no line matches ${String(pattern)}`), ...changes];
    });
  });
  after(() => zone?.end());

  it('are the same after a restart of their peers', async () => {
    await rewriting(zone.names, async () => {
      // The light peer needs the full peer to extend the lease of its single writer.
      for (const name of [LIGHT, FULL]) await zone.stop(name);
      sinceMs = Date.now();
      for (const name of [FULL, LIGHT]) await zone.start(name);
    });
    await assertUnchanged();
  });

  it('are the same after a restart of their engines', async () => {
    for (const name of zone.names) {
      await zone.machineOf(name).engine.kill();
      await zone.machineOf(name).engine.start();
    }
    await assertUnchanged();
  });

  it('keep their connections, policies and Ingress while a peer is killed and comes back', async () => {
    await rewriting([FULL], async () => {
      await zone.kill(FULL);
      for (const port of [80, NODE_PORT]) {
        assert.ok(!(await answersAt(FULL, port, 8)).includes('failed'), `port ${port}`);
      }
      await zone.start(FULL);
    });
    await assertConnections();
  });

  it('send no request into the tunnel of a peer that was stopped', async () => {
    await skein(['network', 'set', '--trusted-lan', 'no']);
    await eventually(
      () => printOn(zone, LIGHT, 'ip route show proto 74'),
      (routes) => routes.includes('dev skein-mesh'),
    );
    await assertServing();
    await zone.stop(LIGHT);
    for (const port of [80, NODE_PORT]) assert.deepEqual(await answersAt(LIGHT, port, 20), [LIGHT]);
    await zone.start(LIGHT);
    await assertServing();
  });
});
