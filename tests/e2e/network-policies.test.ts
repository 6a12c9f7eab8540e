// Network policies between real containers on two machines: by address, through a Service, and from the first moment.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { machinesOrSkip } from '../containerd/machine.ts';
import { isReady, untilPods } from './cluster.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { eventually } from '../until.ts';

const pod = (image: string, name: string, node: string, more = ''): string => `
apiVersion: v1
kind: Pod
metadata: { name: ${name}, labels: { app: ${name.split('-')[0]} } }
spec:
  nodeName: ${node}
  terminationGracePeriodSeconds: 1
  containers:
    - name: web
      image: ${image}
      readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 }${more}
---`;

/** Policies that restrict ingress to the pods of `app: web`, and allow `shut` only DNS queries. */
const POLICIES = `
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
  ingress: [{ from: [{ podSelector: { matchLabels: { app: friend } } }], ports: [{ port: 8080 }] }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: shut }
spec: { podSelector: { matchLabels: { app: shut } }, policyTypes: [Egress] }
---`;

const LASTING = `
      command: [sh, -c, 'httpd -p 8080 -h /www/1; nc -l -p 9999']`;

describe('network policies between containers', function () {
  let zone: MachineZone;
  let addresses: ReadonlyMap<string, string>;

  const apply = async (text: string): Promise<void> => {
    const applied = await zone.skein('peer-1', ['apply', '-f', '-'], text);
    assert.equal(applied.code, 0, applied.err);
  };
  const untilReady = async (count: number): Promise<void> => {
    const all = await untilPods(
      zone.at('peer-1'),
      (found) => found.length === count && found.every(isReady),
    );
    const named = all.map((one) => one as unknown as Pod);
    addresses = new Map(named.map(({ metadata, status }) => [metadata!.name!, status!.podIP!]));
  };
  /** `yes`, or what wget says. */
  const reach = async (from: string, url: string): Promise<string> => {
    const words = ['exec', from, '--', 'wget', '-q', '-O', '-', `http://${url}/`];
    const { out, err } = await zone.skein('peer-1', words);
    return out === '1\n' ? 'yes' : /No route to host/.test(err) ? 'refused' : err;
  };

  before(async function () {
    await machinesOrSkip(this);
    zone = await startMachineZone(2, { hasPodNetwork: false });
    const image = zone.machineOf('peer-1').image('web:1');
    const names = ['web', 'friend', 'other', 'shut'];
    await apply(
      POLICIES +
        zone.names
          .flatMap((node, at) => names.map((name) => pod(image, `${name}-${at}`, node)))
          .join('') +
        // The pod ignores SIGTERM, and exits after the first connection.
        pod(image, 'lasting', 'peer-2', LASTING).replace('Seconds: 1', 'Seconds: 100'),
    );
    await untilReady(9);
  });
  after(() => zone?.end());

  it('hold by address, on one machine and between two', async () => {
    for (const to of ['web-0', 'web-1']) {
      for (const [from, verdict] of [
        ['friend-0', 'yes'],
        ['friend-1', 'yes'],
        ['other-0', 'refused'],
        ['other-1', 'refused'],
        ['shut-0', 'refused'],
      ] as const) {
        const at = `${addresses.get(to)}:8080`;
        assert.equal(
          await eventually(
            () => reach(from, at),
            (said) => said === verdict,
          ),
          verdict,
        );
      }
    }
  });

  it('hold through a Service, for which names are always found', async () => {
    const asked = ['get', 'service', 'web', '-o', 'jsonpath={.spec.clusterIP}'];
    const { out: address } = await zone.skein('peer-1', asked);
    assert.equal(await reach('friend-0', address), 'yes');
    assert.equal(await reach('other-0', address), 'refused');
    const { out } = await zone.skein('peer-1', [
      'exec',
      'shut-0',
      '--',
      'nslookup',
      'web.default.svc.cluster.local',
    ]);
    assert.match(out, /Address.*10\./);
  });

  it('admit the ingress proxy of another machine by its selector, but no other host process', async () => {
    await apply(`
apiVersion: v1
kind: Service
metadata: { name: site }
spec: { selector: { at: web-0 }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: site }
spec: { defaultBackend: { service: { name: site, port: { number: 80 } } } }`);
    await zone.skein('peer-1', ['label', 'pod', 'web-0', 'at=web-0']);
    const said = async (...words: string[]): Promise<string> =>
      (await zone.skein('peer-1', words)).out;
    await eventually(
      () => said('describe', 'ingress', 'site'),
      (text) => text.includes('BlockedByPolicy'),
    );
    await apply(`
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: from-ingress }
spec:
  podSelector: { matchLabels: { app: web } }
  ingress: [{ from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: ingress-nginx } } }] }]`);
    const fromHost = (target: string): Promise<string> => {
      const [program, ...words] = [
        ...zone.machineOf('peer-2').inside,
        'busybox',
        'wget',
        '-Y',
        'off',
        '-qO-',
        target,
      ];
      return promisify(execFile)(program, words).then(({ stdout }) => stdout, String);
    };
    const own = await said(
      'get',
      'node',
      'peer-2',
      '-o',
      'jsonpath={.status.addresses[0].address}',
    );
    await eventually(
      () => fromHost(`http://${own}/`),
      (text) => text === '1\n',
    );
    assert.match(await fromHost(`http://${addresses.get('web-0')}:8080/`), /No route to host/);
  });

  it('hold from the first moment of a pod', async () => {
    const url = `http://${addresses.get('other-1')}:8080/`;
    const image = zone.machineOf('peer-1').image('web:1');
    const ask = `
      command: [sh, -c, 'wget -q -O - ${url} && echo OPEN; exec httpd -f -p 8080 -h /www/1']`;
    await apply(pod(image, 'shut-new', 'peer-1', ask));
    await untilReady(10);
    const { out, err } = await zone.skein('peer-1', ['logs', 'shut-new']);
    assert.doesNotMatch(out + err, /OPEN/);
    assert.match(out + err, /No route to host/);
  });

  it('are unknown for a pod that is deleted while its peer is down, so nobody reaches it', async () => {
    const address = addresses.get('lasting')!;
    const ask = (): Promise<string> => reach('friend-0', `${address}:8080`);
    assert.equal(await eventually(ask, (said) => said === 'yes'), 'yes');
    await zone.kill('peer-2');
    const gone = await zone.skein('peer-1', ['delete', 'pod', 'lasting', '--grace-period=0']);
    assert.equal(gone.code, 0, gone.err);
    await zone.start('peer-2');
    const { inside } = zone.machineOf('peer-2');
    const [program, ...words] = [...inside, 'nft', 'list', 'map', 'ip', 'skein', 'to-pod'];
    await eventually(
      async () => (await promisify(execFile)(program, words)).stdout,
      (text) => text.includes(`${address} : jump closed`),
    );
    assert.equal(await ask(), 'refused');
    // Connections from the pod's own machine are always allowed.
    const call = [...inside, 'busybox', 'nc', '-w', '1', address, '9999'];
    await promisify(execFile)(call[0]!, call.slice(1));
  });
});
