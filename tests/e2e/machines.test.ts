// Pods as real containers on three machines: reachable through a Service, updated without downtime, and replaced when a
// machine dies.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { KubeConfig, PortForward } from '@kubernetes/client-node';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { ApiObject } from '../../cli/client/watch.ts';
import { ask } from '../../cli/machines/demo/service-check.ts';
import { machinesOrSkip } from '../containerd/machine.ts';
import { killSandbox } from '../containerd/sandbox-loss.ts';
import { isReady, nodeOf, untilPods } from './cluster.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { pressSteadily } from './steady-requests.ts';
import { eventually } from '../until.ts';

const REPLICAS = 6;
const NODE_PORT = 30_080;

const manifest = (image: string): string => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: ${REPLICAS}
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 2
      containers:
        - name: web
          image: ${image}
          ports: [{ containerPort: 8080 }]
          readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 }
          lifecycle: { preStop: { exec: { command: [sleep, '1'] } } }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  type: NodePort
  selector: { app: web }
  ports: [{ port: 80, targetPort: 8080, nodePort: ${NODE_PORT} }]
`;

const nodesOf = (pods: readonly ApiObject[]): readonly string[] =>
  [...new Set(pods.map(nodeOf))].sort();
const podOf = (object: ApiObject): Pod => object as unknown as Pod;

describe('a zone on three machines with a container engine each', function () {
  let zone: MachineZone;
  let pods: readonly ApiObject[];

  before(async function () {
    await machinesOrSkip(this);
    zone = await startMachineZone(3);
  });
  after(() => zone?.end());

  const apply = async (text: string): Promise<void> => {
    const applied = await zone.skein('peer-1', ['apply', '-f', '-'], text);
    assert.equal(applied.code, 0, applied.err);
  };
  const image = (version: number): string => zone.machineOf('peer-1').image(`web:${version as 1}`);
  /** Waits until all pods of the Deployment have that version and are ready, and there are no others. */
  const untilServing = (version: number, without?: string): Promise<readonly ApiObject[]> =>
    untilPods(zone.at('peer-1'), (all) => {
      const here = all.filter((pod) => nodeOf(pod) !== without);
      const isNew = (pod: ApiObject): boolean =>
        podOf(pod).spec?.containers[0]?.image === image(version);
      return here.length === REPLICAS && here.every((pod) => isNew(pod) && isReady(pod));
    });
  const fronts = (names: readonly string[]): Promise<readonly string[]> =>
    Promise.all(names.map((name) => zone.reach(zone.machineOf(name).address, NODE_PORT)));

  it('runs pods on all three, with addresses of their own, and every peer leads to them', async () => {
    await apply(manifest(image(1)));
    pods = await untilServing(1);
    assert.deepEqual(nodesOf(pods), zone.names);
    const addresses = new Set(pods.map((pod) => podOf(pod).status?.podIP));
    assert.equal(addresses.size, REPLICAS);
    for (const pod of pods) {
      const place = zone.names.indexOf(nodeOf(pod)) + 1;
      assert.match(podOf(pod).status?.podIP ?? '', new RegExp(`^10\\.244\\.${place}\\.`));
      assert.equal(podOf(pod).status?.hostIP, zone.machineOf(nodeOf(pod)).address);
    }
    // A peer learns that pods are ready with a short delay.
    const answer = (front: string): Promise<string> => ask(front).catch(String);
    for (const front of await fronts(zone.names)) {
      await eventually(
        () => answer(front),
        (text) => text === '1\n',
      );
    }
  });

  it('gives commands, logs and ports of a pod at another peer', async () => {
    const far = pods.find((pod) => nodeOf(pod) === 'peer-3')!;
    const name = far.metadata!.name!;
    const said = await zone.skein('peer-2', [
      'exec',
      name,
      '--',
      'sh',
      '-c',
      'echo heard > /proc/1/fd/1; cat /www/1/index.html',
    ]);
    assert.deepEqual(said, { code: 0, out: '1\n', err: '' });
    assert.match((await zone.skein('peer-2', ['logs', name])).out, /heard/);

    const config = new KubeConfig();
    const text = readFileSync(join(zone.directoryOf('peer-2'), 'kubeconfig'), 'utf8');
    config.loadFromString(text.replaceAll(/server: .*/g, `server: ${zone.apiOf('peer-2')}`));
    const [input, output] = [new PassThrough(), new PassThrough()];
    const forward = new PortForward(config);
    const made = await forward.portForward('default', name, [8080], output, null, input);
    input.write('GET / HTTP/1.0\r\n\r\n');
    const [chunk] = (await once(output, 'data')) as [Buffer];
    assert.match(String(chunk), /^HTTP\/1\.[01] 200/);
    (typeof made === 'function' ? made() : made)?.close();
  });

  it('renews all pods while requests go on, and none fails', async () => {
    const requests = pressSteadily(await fronts(zone.names));
    await apply(manifest(image(2)));
    await untilServing(2);
    const { answers, failures } = await requests.stop();
    assert.deepEqual(failures, []);
    assert.ok(answers.has('1\n') && answers.has('2\n'), JSON.stringify([...answers]));
  });

  it('goes on answering when a pod loses its sandbox, and leads to its new address', async () => {
    const [victim] = await untilServing(2);
    const { name, uid } = victim!.metadata!;
    const { podIP } = podOf(victim!).status!;
    const requests = pressSteadily(await fronts(zone.names));
    await killSandbox(zone.machineOf(nodeOf(victim!)), uid!);
    const moved = await untilPods(
      zone.at('peer-1'),
      (all) => all.every(isReady) && all.every((pod) => podOf(pod).status?.podIP !== podIP),
    );
    const next = podOf(moved.find((pod) => pod.metadata?.name === name)!).status!.podIP!;
    await eventually(
      async () => (await zone.skein('peer-2', ['get', 'endpointslices', '-o', 'json'])).out,
      (slices) => slices.includes(`"${next}"`) && !slices.includes(`"${podIP}"`),
    );
    assert.deepEqual((await requests.stop()).failures, []);
  });

  it('replaces the pods of a machine that died, goes on answering, and has no pod too many when it is back', async () => {
    const lost = 'peer-3';
    const machine = zone.machineOf(lost);
    const requests = pressSteadily(await fronts(['peer-1', 'peer-2']));
    await Promise.all([zone.kill(lost), machine.engine.kill()]);
    await untilServing(2, lost);
    const { failures } = await requests.stop();
    // Only requests that were in flight at the pods that died may fail.
    assert.ok(failures.length <= 2 * REPLICAS, failures.join('\n'));

    await machine.engine.start();
    await zone.start(lost);
    await untilServing(2);
  });

  it('leaves nothing on any machine when all is deleted', async () => {
    const removed = await zone.skein('peer-1', ['delete', 'deployment/web', 'service/web']);
    assert.equal(removed.code, 0, removed.err);
    await untilPods(zone.at('peer-1'), (all) => all.length === 0);
    for (const name of zone.names) assert.deepEqual(await zone.machineOf(name).leftovers(), []);
  });
});
