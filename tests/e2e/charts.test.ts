// What popular charts assume of a cluster: kube-dns, logs in /var/log, token Secrets and the kubelet's endpoints.

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import type { Node, Secret } from 'kubernetes-types/core/v1.d.ts';
import { machinesOrSkip } from '../containerd/machine.ts';
import { eventually, until } from '../until.ts';
import { isReady, untilPods } from './cluster.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { ALLOW_MACHINES } from '../privileged.ts';

const HOME = '/api/v1/namespaces/default';

const manifest = (image: string): string => `
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata: { name: agent, annotations: { kubernetes.io/service-account.name: default } }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: agent }
rules: [{ apiGroups: [''], resources: [nodes/metrics], verbs: [get] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: agent }
roleRef: { kind: ClusterRole, name: agent }
subjects: [{ kind: ServiceAccount, name: default, namespace: default }]
---
apiVersion: v1
kind: Pod
metadata: { name: agent, labels: { app: agent } }
spec:
  nodeName: peer-2
  terminationGracePeriodSeconds: 0
  containers:
    - name: main
      image: ${image}
      command: [sh, -c, 'echo hello; exec sleep 1000']
      volumeMounts: [{ name: logs, mountPath: /var/log, readOnly: true }]
  volumes: [{ name: logs, hostPath: { path: /var/log } }]
`;

const DNS_ONLY = `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: dns-only }
spec:
  podSelector: {}
  policyTypes: [Egress]
  egress:
    - to:
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
          podSelector: { matchLabels: { k8s-app: kube-dns } }
      ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
`;

/** Verifies the server's certificate with the cluster's authority, as metrics-server does. */
const READ_KUBELET = `
const [url, token, ca] = process.argv.slice(1);
require('https').get(url, { ca, headers: { authorization: 'Bearer ' + token } }, (response) => {
  console.log(response.statusCode);
  response.pipe(process.stdout);
});`;

/** Resolves a name at the address of kube-dns, and opens a TCP connection to that address. */
const RESOLVE = `
const dns = require('dns').promises;
dns.lookup('kube-dns.kube-system.svc.cluster.local').then(async ({ address }) => {
  dns.setServers([address]);
  console.log(address, await dns.resolve4('nas.example').catch(({ code }) => code) + '');
  const socket = require('net').connect(53, address, () => socket.destroy());
});`;

describe('a cluster for charts', function () {
  let zone: MachineZone;
  const skein = async (words: readonly string[], input?: string): Promise<string> => {
    const { out, err } = await zone.skein('peer-1', words, input);
    return out + err;
  };
  const inPod = (...words: readonly string[]): Promise<string> =>
    skein(['exec', 'agent', '--', ...words]);
  const get = <T>(path: string): Promise<T> => zone.at('peer-1').json<T>({ path });
  const uidOfAgent = async (): Promise<string> =>
    (await get<Node>(`${HOME}/pods/agent`)).metadata!.uid!;

  before(async function () {
    await machinesOrSkip(this);
    zone = await startMachineZone(2, undefined, ['--provider-id=hcloud://1']);
    await skein(ALLOW_MACHINES);
    await skein(['apply', '-f', '-'], manifest(zone.machineOf('peer-2').image('node:1')));
    await untilPods(zone.at('peer-1'), (all) => all.length === 1 && all.every(isReady));
  });
  after(() => zone?.end());

  it('serves the kubelet’s endpoints at the Node’s address, to the token of a Secret until it is deleted', async () => {
    const { data } = await eventually(
      () => get<Secret>(`${HOME}/secrets/agent`),
      (secret) => secret.data !== undefined,
    );
    const { status } = await get<Node>('/api/v1/nodes/peer-2');
    assert.equal(status?.daemonEndpoints?.kubeletEndpoint?.Port, 10_250);
    const read = (path: string): Promise<string> => {
      const url = `https://${status.addresses![0]!.address}:10250${path}`;
      return inPod('node', '-e', READ_KUBELET, url, atob(data!['token']!), atob(data!['ca.crt']!));
    };
    await eventually(
      () => read('/metrics/resource'),
      (text) =>
        text.includes(
          'container_memory_working_set_bytes{container="main",namespace="default",pod="agent"}',
        ),
    );
    assert.match(await read('/pods'), /^403/);
    await skein(['delete', 'secret', 'agent']);
    await eventually(
      () => read('/metrics'),
      (text) => text.startsWith('401'),
    );
  });

  it('proxies the endpoints of another node, and gives a Node its providerID', async () => {
    const { pods } = await get<{ pods: { podRef: { name: string } }[] }>(
      '/api/v1/nodes/peer-2/proxy/stats/summary',
    );
    assert.deepEqual(
      pods.map(({ podRef }) => podRef.name),
      ['agent'],
    );
    assert.equal((await get<Node>('/api/v1/nodes/peer-1')).spec?.providerID, 'hcloud://1');
  });

  it('answers at kube-dns with custom names, under the usual policy for DNS', async () => {
    await skein(['apply', '-f', '-'], DNS_ONLY);
    assert.match(
      await skein(['dns', '--host', 'nas.example=192.0.2.7']),
      /nas\.example +192\.0\.2\.7/,
    );
    await eventually(
      () => inPod('node', '-e', RESOLVE),
      (text) => text === '10.96.0.10 192.0.2.7\n',
    );
  });

  it('shows logs to a pod that mounts /var/log, and removes them with their pod', async () => {
    const uid = await uidOfAgent();
    const script = `for link in /var/log/containers/agent_default_main-*.log; do
      [ "$(readlink $link)" = /var/log/pods/default_agent_${uid}/main/0.log ] && cat $link; done`;
    assert.match(await inPod('sh', '-c', script), /^\S+ stdout F hello\n$/);
    await skein(['delete', 'pod', 'agent']);
    await until('the logs are gone', () => !readdirSync('/var/log/pods').join().includes(uid));
  });
});
