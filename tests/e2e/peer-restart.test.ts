// A restart changes nothing: with every node feature in use, a full and a light peer report and program the same after
// a restart of the peer and of the engine, and their pods' connections keep working.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { machinesOrSkip } from '../containerd/machine.ts';
import { besideMachine } from '../containerd/machine-network.ts';
import { wireGuardTrouble } from '../containerd/userspace-wireguard.ts';
import { missingPackages } from '../debian-packages.ts';
import { skipBecause } from '../skip-because.ts';
import { eventually, until } from '../until.ts';
import { isReady, run, untilPods } from './cluster.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { differences, POOL_ADDRESS, printOn, recordNodes } from './node-record.ts';
import { startNodePlugins, type NodePlugins } from './node-plugins.ts';
import { ASK, NODE_PORT, pod, SERVICE, SHOP, shopOn, WEB } from './restart-workloads.ts';
import { insist } from './small-zone.ts';
import { ALLOW_MACHINES } from '../privileged.ts';

const [FULL, LIGHT] = ['peer-1', 'peer-2'];
const BLOCK_WIREGUARD =
  'table ip firewall { chain input { type filter hook input priority 0; udp dport 7480 drop; }; }';
/** A record takes several processes and a diagnosis. */
const RECORD_INTERVAL_MS = 500;

/** What each peer's record must contain before it is compared, so that every feature is in use. */
const expectedOf = (name: string, link: string): readonly RegExp[] =>
  [
    `^nodes/${name}.status.images.*/web:1`,
    `^nodes/${name}.status.images.*/node:1`,
    `^nodes/${name}.status.conditions.*Ingress.*status = "True"`,
    `^ingresses/shop.status.* = "10.90.0.${name.at(-1)}"`,
    `^${name} route 10.244.* dev ${link}`,
    link === 'eth0' ? `^${name} nft element members` : `^${name} wireguard .*10.244`,
    `^${name} nft element services .*${NODE_PORT}`,
    `^${name} nft element services .*8081`,
    `^${name} mount .*subpaths`,
    `^${name} mount .*/disks/volume-1`,
    `^csinodes/${name}.spec.drivers`,
    `^resourceclaims/device-${name}.status.reservedFor`,
    `^${name} wireguard 7480`,
    `^${name} proxy`,
    `^${name} page /metrics kubelet_volume_stats_used_bytes`,
    `^${name} series .*kubelet_volume_stats_used_bytes`,
  ].map((pattern) => new RegExp(pattern));

describe('nodes that use every feature', function () {
  let zone: MachineZone;
  const plugins = new Map<string, NodePlugins>();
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
  const received = async (name: string): Promise<{ lines: readonly string[]; rounds: number }> => {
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
          () => received(name),
          (each) => each.rounds > 0,
        );
        const now = await eventually(
          () => received(name),
          (each) => each.rounds > rounds + more,
        );
        assert.deepEqual(now.lines, wanted[name], name);
      }),
    );
  };
  /** The nodes whose pods answer requests from outside to a port of a machine or an address, or the errors. */
  const answersAt = async (
    host: string,
    port: number,
    count: number,
  ): Promise<readonly string[]> => {
    const address = zone.names.includes(host) ? zone.machineOf(host).address : host;
    const [program = '', ...words] = besideMachine(zone.machineOf(FULL).inside);
    const ask = `busybox timeout 20 busybox wget -q -O - http://${address}:${port}/ 2>&1 || echo failed`;
    const { out } = await run(program, [
      ...words,
      'sh',
      '-c',
      `for i in $(seq ${count}); do { ${ask}; } & done; wait`,
    ]);
    return [...new Set(out.trim().split('\n'))].sort();
  };
  /** Uses exec, logs, volumes, DNS, a Service, a host port and the Ingress on each node, and the pool's address. */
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
    await eventually(
      () => answersAt(POOL_ADDRESS, 8001, 4),
      (nodes) => nodes.join() === zone.names.join(),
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
    await until(() => `\n${problems.slice(0, 40).join('\n')}`, isRight, RECORD_INTERVAL_MS);
    return now;
  };
  /** Takes the record that later ones are compared with, once it shows every feature and no longer changes. */
  const takeRecord = async (link: string): Promise<void> => {
    const expected = [
      ...zone.names.flatMap((name) => expectedOf(name, link)),
      /^peer-2 status.role = "light"/,
      new RegExp(`^services/pooled.status.* = "${POOL_ADDRESS}"`),
    ];
    let previous: ReadonlySet<string> = new Set();
    record = await untilRecord((now) => {
      const lines = [...now];
      const missing = expected.filter((pattern) => !lines.some((line) => pattern.test(line)));
      const changes = missing.length > 0 ? [] : differences(previous, now);
      previous = now;
      return [...missing.map((pattern) => `no line matches ${String(pattern)}`), ...changes];
    });
  };
  const untilRoutedBy = async (link: string): Promise<void> => {
    for (const name of zone.names) {
      await eventually(
        () => printOn(zone, name, 'ip route show proto 74'),
        (routes) => routes.includes(`dev ${link}`),
      );
    }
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
  const restartPeers = (): Promise<void> =>
    rewriting(zone.names, async () => {
      // The light peer needs the full peer to extend the lease of its single writer.
      for (const name of [LIGHT, FULL]) await zone.stop(name);
      sinceMs = Date.now();
      for (const name of [FULL, LIGHT]) await zone.start(name);
    });
  /** Starts the pods `friend` and `other`, which keep connecting to the pods and the Service `web`. */
  const startClients = async (): Promise<void> => {
    const { image } = zone.machineOf(FULL);
    const pods = await untilReady(8);
    const service = await skein(['get', 'service', 'web', '-o', 'jsonpath={.spec.clusterIP}']);
    const addresses = ['web-0', 'web-1'].map((name) => pods.get(name)!.status!.podIP!);
    const ports = [...addresses.map((address) => `${address}:8080`), `${service}:80`];
    const targets = `{ name: TARGETS, value: "${ports.join(',')}" }`;
    await skein(
      ['apply', '-f', '-'],
      pod(image('node:1'), 'friend', FULL, ASK, `${targets}, { name: KEEPS, value: "1" }`) +
        pod(image('node:1'), 'other', FULL, ASK, targets),
    );
    const friend = (await untilReady(10)).get('friend')!.status!.podIP!;
    const hosts = [...addresses, service];
    wanted = {
      friend: hosts.map((host) => `${host} ${friend}`).sort(),
      other: hosts.map((host) => `${host} EHOSTUNREACH`).sort(),
    };
  };

  before(async function () {
    await machinesOrSkip(this);
    skipBecause(
      this,
      'haproxy',
      missingPackages([{ name: 'haproxy', holds: '/usr/sbin/haproxy' }]),
    );
    skipBecause(this, 'WireGuard', wireGuardTrouble());
    zone = await startMachineZone(2, {
      hasPodNetwork: false,
      fullPeers: 1,
      keepsPods: true,
      hasWireGuard: true,
      hasPlugins: true,
    });
    await printOn(zone, LIGHT, `nft '${BLOCK_WIREGUARD}'`);
    // Packets keep flowing without the peer only where the kernel routes them by itself.
    await skein([
      'network',
      'set',
      '--trusted-lan',
      'yes',
      '--pool',
      `${POOL_ADDRESS}-${POOL_ADDRESS}`,
    ]);
    const { image } = zone.machineOf(FULL);
    const perNode = zone.names.map(
      (node, at) => pod(image('node:1'), `web-${at}`, node, WEB) + shopOn(image('web:1'), node),
    );
    await skein(ALLOW_MACHINES);
    await skein(['apply', '-f', '-'], SERVICE + SHOP + perNode.join(''));
    for (const name of zone.names) plugins.set(name, await startNodePlugins(zone, name));
    await untilRoutedBy('eth0');
    await startClients();
    sinceMs = Date.now();
    await assertServing();
    await assertConnections();
    await takeRecord('eth0');
  });
  after(async () => {
    await zone?.end();
    for (const { stop } of plugins.values()) await stop();
  });

  it('are the same after a restart of their peers', async () => {
    await restartPeers();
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
    await skein(['delete', 'pod', 'friend', 'other']);
    await skein(['network', 'set', '--trusted-lan', 'no']);
    await untilRoutedBy('skein-mesh');
    await assertServing();
    await zone.stop(LIGHT);
    for (const port of [80, NODE_PORT]) assert.deepEqual(await answersAt(LIGHT, port, 20), [LIGHT]);
    await zone.start(LIGHT);
    await assertServing();
  });

  it('are the same after a restart of their peers, with WireGuard between them', async () => {
    await printOn(zone, LIGHT, 'nft delete table ip firewall');
    // Peers search for better paths at their start, and otherwise only rarely.
    await restartPeers();
    await untilRoutedBy('skein-wire');
    await startClients();
    sinceMs = Date.now();
    await assertServing();
    await assertConnections();
    await takeRecord('skein-wire');
    await restartPeers();
    await assertUnchanged();
  });

  it('release the volumes and devices of drivers only when the pods from before the restarts are deleted', async () => {
    for (const [name, { releases }] of plugins) {
      assert.deepEqual(releases(), []);
      await skein(['delete', 'pod', `plugins-${name}`]);
      const volume = `Volume disk-${name}`;
      const expected = [
        `NodeUnpublish${volume}`,
        `NodeUnstage${volume}`,
        `unprepare device-${name}`,
      ];
      await until(
        () => `${expected.join()} instead of ${releases().join()}`,
        () => releases().join() === expected.join(),
      );
    }
  });
});
