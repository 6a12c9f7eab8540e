// A peer with containerd becomes a light peer and a full peer again, and is as useful in between.

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { machinesOrSkip } from '../containerd/machine.ts';
import { eventually } from '../until.ts';
import { isReady, untilPods } from './cluster.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { fullPeerSettings, insist } from './small-zone.ts';

const [FULL, LIGHT] = ['peer-1', 'peer-2'];

const pod = (image: string, name: string, node: string): string => `
apiVersion: v1
kind: Pod
metadata: { name: ${name}, labels: { app: ${name} } }
spec:
  nodeName: ${node}
  terminationGracePeriodSeconds: 1
  containers:
    - name: web
      image: ${image}
      envFrom: [{ secretRef: { name: password } }]
      readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 }
---`;

const SHARED = `
apiVersion: v1
kind: Secret
metadata: { name: password }
stringData: { PASSWORD: sesame }
---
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

describe('a light peer', function () {
  let zone: MachineZone;
  let image: string;

  const skein = async (words: readonly string[], input?: string): Promise<string> =>
    (await insist(() => zone.skein(LIGHT, words, input))).out;
  const untilRole = (role: string): Promise<unknown> =>
    eventually(
      () => zone.status(LIGHT).catch(() => undefined),
      (status) => status?.role === role && status.leader !== undefined,
    );
  const untilReady = async (count: number): Promise<readonly Pod[]> =>
    (await untilPods(
      zone.at(FULL),
      (all) => all.length === count && all.every(isReady),
    )) as unknown as Pod[];
  const fetchFrom = async (from: string): Promise<string> =>
    (await zone.skein(LIGHT, ['exec', from, '--', 'wget', '-q', '-O', '-', 'http://web/'])).out;

  before(async function () {
    await machinesOrSkip(this);
    zone = await startMachineZone(2, { hasPodNetwork: false });
    image = zone.machineOf(FULL).image('web:1');
    await skein(['apply', '-f', '-'], SHARED + pod(image, 'early', LIGHT));
    await untilReady(1);
    await skein(['create', '-f', '-'], fullPeerSettings(1));
    await untilRole('light');
  });
  after(() => zone?.end());

  it('gives up its Raft log, and still answers the API', async () => {
    const files = readdirSync(join(zone.directoryOf(LIGHT), 'log'));
    const others = files.filter((name) => !/^(lock\.|slice)/.test(name));
    assert.deepEqual(others.sort(), ['light', 'set-aside']);
    assert.match(await skein(['get', 'peers']), /peer-2 +alive +light/);
  });

  it('runs pods with their Secrets, behind Services and network policies', async () => {
    await skein(
      ['apply', '-f', '-'],
      pod(image, 'web', LIGHT) + pod(image, 'friend', FULL) + pod(image, 'other', FULL),
    );
    await untilReady(4);
    assert.equal(await skein(['exec', 'web', '--', 'sh', '-c', 'echo $PASSWORD']), 'sesame\n');
    await eventually(
      () => fetchFrom('friend'),
      (page) => page === '1\n',
    );
    assert.deepEqual([await fetchFrom('other'), await fetchFrom('early')], ['', '']);
  });

  it('becomes a full peer again, and no container restarts for either change', async () => {
    await skein(['create', '-f', '-'], fullPeerSettings(undefined));
    await untilRole('learner');
    const restarts = (await untilReady(4)).map(
      ({ status }) => status?.containerStatuses?.[0]?.restartCount,
    );
    assert.deepEqual(restarts, [0, 0, 0, 0]);
    await eventually(
      () => fetchFrom('friend'),
      (page) => page === '1\n',
    );
  });
});
