// The containers actor over real processes: bound pods run, answer probes, and end.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { conditionOf, markDeleted } from './containers-world.ts';
import { valueOf } from './driver-compliance.ts';
import { createLivePeer, type LivePeer } from './live-peer.ts';
import { makeProcessHarness, type ProcessHarness } from './process-driver-harness.ts';

const server = `const { createServer } = require('node:http');
createServer((_, response) => response.end('hello from ' + process.env.HOSTNAME))
  .listen(Number(process.env.SKEIN_PORT_HTTP), process.env.SKEIN_POD_IP);`;

function podOf(name: string): Pod {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      namespace: 'default',
      uid: randomUUID(),
      creationTimestamp: '2026-01-01T00:00:00Z',
    },
    spec: {
      nodeName: 'node-a',
      terminationGracePeriodSeconds: 2,
      containers: [
        {
          name: 'web',
          image: 'none',
          command: ['node', '-e', server],
          ports: [{ name: 'http', containerPort: 8080 }],
          readinessProbe: { httpGet: { path: '/', port: 'http' }, periodSeconds: 1 },
        },
      ],
    },
  };
}

describe('a peer with the process driver', () => {
  let harness: ProcessHarness;
  let peer: LivePeer;
  beforeEach(async () => {
    harness = await makeProcessHarness();
    peer = createLivePeer();
  });
  afterEach(async () => {
    await peer.close();
    await harness.close();
  });

  it('runs a service of two pods, takes them over when it comes back, and ends them', async () => {
    const names = ['web-1', 'web-2'];
    for (const name of names) await peer.create(podOf(name));
    peer.boot(harness.driver());
    await peer.when(() => names.every((name) => conditionOf(peer.find(name), 'Ready') === 'True'));
    for (const name of names) {
      const { podIP } = peer.find(name)!.status!;
      const answer = await fetch(`http://${podIP}:8080/`);
      assert.equal(await answer.text(), `hello from ${name}`);
    }
    const ids = (): (string | undefined)[] =>
      names.map((name) => peer.find(name)?.status?.containerStatuses?.[0]?.containerID);
    const before = ids();

    await peer.halt();
    await harness.crashPeer();
    peer.boot(harness.driver());
    const [one] = names;
    await peer.when(() => conditionOf(peer.find(one!), 'Ready') === 'True');
    assert.deepEqual(ids(), before);

    for (const name of names) await peer.change(name, (pod) => markDeleted(pod, 2));
    await peer.when(() => names.every((name) => peer.find(name) === undefined));
    assert.deepEqual(valueOf(await harness.driver().pods()), []);
  });
});
