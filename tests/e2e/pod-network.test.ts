// Pods of three machines whose engines have no network of their own: they reach each other by address.

import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { ApiObject } from '../../cli/client/watch.ts';
import { machinesOrSkip } from '../containerd/machine.ts';
import { isReady, nodeOf, run, untilPods } from './cluster.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { eventually } from '../until.ts';

const manifest = (image: string): string => `
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: ${image}
          readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 }
`;

describe('pods of machines whose engines have no network', function () {
  let zone: MachineZone;
  /** By the name of their node. */
  let pods: ReadonlyMap<string, Pod>;

  before(async function () {
    await machinesOrSkip(this);
    zone = await startMachineZone(3, { hasPodNetwork: false });
  });
  after(() => zone?.end());

  const addressOf = (node: string): string => pods.get(node)?.status?.podIP ?? '';
  /** What a pod gets from an address. */
  const fetchFrom = async (node: string, address: string): Promise<string> => {
    const name = pods.get(node)?.metadata?.name ?? '';
    const words = ['exec', name, '--', 'wget', '-q', '-O', '-', `http://${address}:8080/`];
    const { out, err } = await zone.skein('peer-1', words);
    return out + err;
  };

  it('have addresses of their machine, and reach each other and themselves', async () => {
    const applied = await zone.skein(
      'peer-1',
      ['apply', '-f', '-'],
      manifest(zone.machineOf('peer-1').image('web:1')),
    );
    assert.equal(applied.code, 0, applied.err);
    const ready = await untilPods(
      zone.at('peer-1'),
      (all) => all.length === 3 && all.every(isReady),
    );
    pods = new Map(ready.map((pod: ApiObject) => [nodeOf(pod), pod as unknown as Pod]));
    for (const from of zone.names) {
      for (const to of zone.names) {
        assert.equal(await fetchFrom(from, addressOf(to)), '1\n', `${from} to ${to}`);
      }
    }
  });

  it('reach each other again after another program has changed the kernel', async () => {
    const [program = '', ...words] = zone.machineOf('peer-1').inside;
    const shell = async (line: string): Promise<string> =>
      (await run(program, [...words, 'sh', '-c', line])).out;
    const state = (): Promise<string> =>
      shell(
        'cat /proc/sys/net/ipv4/ip_forward; ip route; ip route show table local dev lo; nft -s -t list table ip skein | sort',
      );
    const before = await state();
    await shell(
      'echo 0 > /proc/sys/net/ipv4/ip_forward; ip link del skein-mesh; ip link set skein-post down; ' +
        'ip route flush table local dev lo root 10.0.0.0/8; nft flush table ip skein; ' +
        `link=$(ip route show ${addressOf('peer-1')} | cut -d ' ' -f 3); ip address flush dev $link scope global`,
    );
    assert.notEqual(await state(), before);
    await eventually(state, (now) => now === before);
    assert.equal(await fetchFrom('peer-1', addressOf('peer-2')), '1\n');
  });

  it('leave addresses, links and routes behind as little as their machine when they end with its peer', async () => {
    const { inside, directory } = zone.machineOf('peer-3');
    const configuration = join(directory, 'cni/05-skein.conflist');
    const { plugins } = JSON.parse(readFileSync(configuration, 'utf8')) as {
      readonly plugins: readonly { readonly ipam: { readonly dataDir: string } }[];
    };
    const { dataDir } = plugins[0]!.ipam;
    const held = readdirSync(join(dataDir, 'skein')).filter((name) => /^[\d.]+$/.test(name));
    assert.deepEqual(held, [addressOf('peer-3')]);
    await zone.stop('peer-3');
    assert.ok(!existsSync(dataDir));
    assert.ok(!existsSync(configuration));
    const [program = '', ...words] = inside;
    const left = await run(program, [...words, 'sh', '-c', 'ip link; ip route']);
    assert.doesNotMatch(left.out, /skein-(post|mesh|lan|wire)|10\.244\./);
  });

  it('do so, too, when their engine does not answer any more', async () => {
    const { inside, directory, engine } = zone.machineOf('peer-2');
    const configuration = join(directory, 'cni/05-skein.conflist');
    assert.ok(existsSync(configuration));
    await engine.kill();
    await zone.stop('peer-2');
    assert.ok(!existsSync(configuration));
    const [program = '', ...words] = inside;
    const left = await run(program, [...words, 'sh', '-c', 'ip link']);
    assert.doesNotMatch(left.out, /skein-(post|mesh|lan|wire)/);
    await engine.start();
  });
});
