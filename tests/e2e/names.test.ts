// Containers find Services, each other and the API as in every Kubernetes cluster: by name and by cluster address.

import assert from 'node:assert/strict';
import { machinesOrSkip } from '../containerd/machine.ts';
import { isReady, untilPods } from './cluster.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { eventually } from '../until.ts';
import { ALLOW_MACHINES } from '../privileged.ts';

const manifest = (image: (name: 'busybox:1' | 'node:1' | 'web:1') => string): string => `
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: 8080 }, { name: other, port: 8000, targetPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: flock }
spec: { clusterIP: None, selector: { app: web }, ports: [{ name: http, port: 8080 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: goose }
spec:
  serviceName: flock
  replicas: 2
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: ${image('web:1')}
          readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 }
---
apiVersion: v1
kind: Pod
metadata: { name: native }
spec:
  hostNetwork: true
  dnsPolicy: ClusterFirstWithHostNet
  terminationGracePeriodSeconds: 1
  containers: [{ name: main, image: ${image('busybox:1')}, command: [sleep, '1000'] }]
---
apiVersion: v1
kind: Pod
metadata: { name: client }
spec:
  terminationGracePeriodSeconds: 1
  nodeName: peer-1
  containers: [{ name: main, image: ${image('node:1')}, command: [sleep, '1000'] }]
`;

/** Files in the client pod, which appear once the API has answered, and once a peer has died. */
const [ASKED, DIED] = ['/tmp/asked', '/tmp/died'];

/** Calls the API as in-cluster client libraries do, repeatedly over new connections, and prints the results. */
const ASK_API = `
const { existsSync, readFileSync, writeFileSync } = require('node:fs');
const { get } = require('node:https');
const place = '/var/run/secrets/kubernetes.io/serviceaccount';
const [ca, token] = ['ca.crt', 'token'].map((name) => readFileSync(place + '/' + name));
const { KUBERNETES_SERVICE_HOST: address, KUBERNETES_SERVICE_PORT: port } = process.env;
const ask = (host) => new Promise((settle) => {
  const headers = { authorization: 'Bearer ' + token };
  get({ host, port, ca, path: '/api/v1', headers, agent: false }, (answer) => {
    answer.resume();
    answer.on('end', () => settle(answer.statusCode));
  }).on('error', (error) => settle(error.code ?? error.message));
});
(async () => {
  const failures = new Set();
  // Chance chooses among three peers: if it were led to a dead one, so many in a row would hardly be answered.
  let left = 30;
  while (left > 0) {
    for (const host of [address, 'kubernetes.default.svc']) {
      const heard = await ask(host);
      left = existsSync('${DIED}') && heard === 200 ? left - 1 : 30;
      if (heard !== 200) failures.add(heard);
    }
    writeFileSync('${ASKED}', '');
  }
  console.log(JSON.stringify([address + ':' + port, ...failures]));
})();
`;

describe('containers on three machines', function () {
  let zone: MachineZone;

  before(async function () {
    await machinesOrSkip(this);
    zone = await startMachineZone(3);
    const { image } = zone.machineOf('peer-1');
    assert.equal((await zone.skein('peer-1', ALLOW_MACHINES)).code, 0);
    const applied = await zone.skein('peer-1', ['apply', '-f', '-'], manifest(image));
    assert.equal(applied.code, 0, applied.err);
    await untilPods(zone.at('peer-1'), (all) => all.length === 4 && all.every(isReady));
  });
  after(() => zone?.end());

  const inPod = async (pod: string, ...words: readonly string[]): Promise<string> => {
    const { out, err } = await zone.skein('peer-1', ['exec', pod, '--', ...words]);
    return out + err;
  };
  const inClient = (...words: readonly string[]): Promise<string> => inPod('client', ...words);

  for (const url of [
    'http://web/',
    'http://web.default.svc.cluster.local:8000/',
    'http://goose-1.flock:8080/',
    'http://goose-0.flock.default.svc.cluster.local:8080/',
  ]) {
    it(`reach ${url}`, async () => {
      // A peer learns that pods are ready with a short delay.
      await eventually(
        () => inClient('wget', '-q', '-O', '-', url),
        (text) => text === '1\n',
      );
    });
  }

  it('reach the same from the network of their machine', async () => {
    await eventually(
      () => inPod('native', 'wget', '-q', '-O', '-', 'http://web/'),
      (text) => text === '1\n',
    );
  });

  it('learn at once that there is no such name', async () => {
    const said = await inClient('nslookup', 'nobody.default.svc.cluster.local');
    assert.match(said, /NXDOMAIN/);
  });

  it('ask the API by its Service with their own token, also while a peer dies', async () => {
    const asking = inClient('node', '-e', ASK_API);
    await eventually(
      () => inClient('ls', ASKED),
      (text) => text === `${ASKED}\n`,
    );
    await zone.kill('peer-3');
    await inClient('touch', DIED);
    const [address, ...failures] = JSON.parse(await asking) as readonly string[];
    assert.equal(address, '10.96.0.1:443');
    // Until the others notice that the peer is dead, connections are routed to it and refused. Nothing else may fail.
    for (const why of failures) assert.match(why, /^(ECONNREFUSED|ECONNRESET)$/);
  });
});
