// An Ingress with a host name and TLS answers on ports 80 and 443 of every machine, while peers and pods come and go.

import assert from 'node:assert/strict';
import { request, type IncomingMessage } from 'node:http';
import { request as requestTls } from 'node:https';
import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';
import { createAuthority } from '../actors/api/certificates.ts';
import { machinesOrSkip } from '../containerd/machine.ts';
import { missingPackages } from '../debian-packages.ts';
import { skipBecause } from '../skip-because.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { eventually } from '../until.ts';

const HOST = 'shop.example.org';
const ROUTED = 'routed.example.org';

const manifest = (image: string, certificate: string, key: string): string => `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: shop }
spec:
  tls: [{ hosts: [${HOST}], secretName: shop }]
  rules:
    - host: ${HOST}
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: shop, port: { name: http } } } }] }
---
apiVersion: v1
kind: Secret
metadata: { name: shop }
type: kubernetes.io/tls
stringData:
  tls.crt: ${JSON.stringify(certificate)}
  tls.key: ${JSON.stringify(key)}
---
apiVersion: v1
kind: Service
metadata: { name: shop }
spec: { selector: { app: shop }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: shop }
spec:
  selector: { matchLabels: { app: shop } }
  template:
    metadata: { labels: { app: shop } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{ name: web, image: ${image}, readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 } }]
`;

const GATEWAY = `
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: { name: front }
spec: { gatewayClassName: skein, listeners: [{ name: http, port: 80, protocol: HTTP }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: shop }
spec:
  parentRefs: [{ name: front }]
  hostnames: [${ROUTED}]
  rules: [{ backendRefs: [{ name: shop, port: 80 }] }]
`;

interface Routed {
  readonly status?: {
    readonly parents?: readonly {
      readonly conditions: readonly { readonly type: string; readonly status: string }[];
    }[];
  };
}

interface Fronted {
  readonly status?: { readonly addresses?: readonly { readonly value: string }[] };
}

describe('an Ingress', function () {
  let zone: MachineZone;
  let ca: string;

  before(async function () {
    await machinesOrSkip(this);
    skipBecause(
      this,
      'haproxy',
      missingPackages([{ name: 'haproxy', holds: '/usr/sbin/haproxy' }]),
    );
    zone = await startMachineZone(2);
    const authority = await createAuthority();
    ca = authority.certificate;
    const { certificate, key } = await authority.issue(`CN=${HOST}`, 'server', [HOST]);
    const image = zone.machineOf('peer-1').image('web:1');
    const applied = await zone.skein(
      'peer-1',
      ['apply', '-f', '-'],
      manifest(image, certificate, key),
    );
    assert.equal(applied.code, 0, applied.err);
  });
  after(() => zone?.end());

  /** Returns the status, followed by the body or the redirect location. The certificate is verified. */
  const ask = (name: string, port: 80 | 443 = 443, asked = HOST): Promise<string> =>
    askAt(zone.machineOf(name).address, port, asked);
  const askAt = async (address: string, port: 80 | 443, asked: string): Promise<string> => {
    const [host, at] = (await zone.reach(address, port)).split(':');
    const send = port === 443 ? requestTls : request;
    const options = {
      host,
      port: at,
      ca,
      servername: asked,
      headers: { host: asked },
      agent: false,
    };
    return new Promise((settle) => {
      send(options, (answer: IncomingMessage) => {
        let text = `${answer.statusCode} ${answer.headers.location ?? ''}`;
        answer.on('data', (chunk: Buffer) => (text += chunk.toString()));
        answer.on('end', () => settle(text));
      })
        .on('error', ({ message }: Error) => settle(message))
        .end();
    });
  };

  it('answers on every machine, with the certificate of its Secret', async () => {
    for (const name of zone.names) {
      await eventually(
        () => ask(name),
        (text) => text === '200 1\n',
      );
    }
  });

  it('leads from port 80 to TLS', async () => {
    assert.equal(await ask('peer-2', 80), `308 https://${HOST}/`);
  });

  it('says where it answers', async () => {
    const addresses = zone.names.map((name) => zone.machineOf(name).address).sort();
    const path = '/apis/networking.k8s.io/v1/namespaces/default/ingresses/shop';
    await eventually(
      () => zone.at('peer-1').json<Ingress>({ path }),
      ({ status }) =>
        status?.loadBalancer?.ingress?.map(({ ip }) => ip).join() === addresses.join(),
    );
  });

  it('shares its ports with the routes of a Gateway', async () => {
    await eventually(
      () => zone.skein('peer-1', ['apply', '-f', '-'], GATEWAY),
      ({ code }) => code === 0,
    );
    await eventually(
      () => ask('peer-2', 80, ROUTED),
      (text) => text === '200 1\n',
    );
    assert.equal(await ask('peer-1'), '200 1\n');
    const path = '/apis/gateway.networking.k8s.io/v1/namespaces/default/httproutes/shop';
    await eventually(
      () => zone.at('peer-1').json<Routed>({ path }),
      ({ status }) =>
        status?.parents?.[0]?.conditions.map((one) => `${one.type} ${one.status}`).join() ===
        'Accepted True,ResolvedRefs True',
    );
  });

  it('leaves the ports of machines to Ingresses once Gateways have addresses of their own', async () => {
    const pool = zone.machineOf('peer-1').address.replace(/\d+$/, '200');
    assert.equal((await zone.skein('peer-1', ['network', 'set', '--pool', pool])).code, 0);
    const path = '/apis/gateway.networking.k8s.io/v1/namespaces/default/gateways/front';
    await eventually(
      () => zone.at('peer-1').json<Fronted>({ path }),
      ({ status }) => status?.addresses?.map(({ value }) => value).join() === pool,
    );
    await eventually(
      () => askAt(pool, 80, ROUTED),
      (text) => text === '200 1\n',
    );
    await eventually(
      () => ask('peer-2', 80, ROUTED),
      (text) => text.startsWith('404'),
    );
    assert.equal(await ask('peer-1'), '200 1\n');
  });
});
