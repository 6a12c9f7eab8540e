// Gateway routes on a real HAProxy: streams routed by host, weighted Services, and ports that belong to one Gateway.

import assert from 'node:assert/strict';
import { connect, createServer as createTcpServer, type Server, type Socket } from 'node:net';
import { connect as connectTls, createServer as createTlsServer, TLSSocket } from 'node:tls';
import { GATEWAY_KINDS } from '../../../../actors/objects/ingress/gateway/gateway-kinds.ts';
import { missingPackages } from '../../../debian-packages.ts';
import { skipBecause } from '../../../skip-because.ts';
import { somePorts } from '../../../some-ports.ts';
import { createAuthority, type TestAuthority } from '../../api/certificates.ts';
import { createIngressScene, ingress, leading, tlsSecret } from './ingress-scene.ts';
import type { IngressScene } from './ingress-scene.ts';
import type { TestObject } from '../../../stored-objects.ts';

type Kind = keyof typeof GATEWAY_KINDS;

const object = (kind: Kind, name: string, spec: object): TestObject => ({
  kind: GATEWAY_KINDS[kind],
  object: { metadata: { name, namespace: 'default', uid: name }, spec },
});

const ours = {
  kind: GATEWAY_KINDS.GatewayClass,
  object: { metadata: { name: 'skein' }, spec: { controllerName: 'skein.dev/gateway' } },
} as never;
const gateway = (name: string, ...listeners: readonly object[]): TestObject =>
  object('Gateway', name, { gatewayClassName: 'skein', listeners });
const route = (kind: Kind, name: string, front: string, spec: object): TestObject =>
  object(kind, name, { parentRefs: [{ name: front }], ...spec });
const to = (name: string, more: object = {}): object => ({ name, port: 80, ...more });

/** The Service by which a Gateway has addresses of its own. */
const serviceOf = (name: string, port: number, nodePort: number): TestObject =>
  ({
    kind: 'Service',
    object: {
      metadata: { name: `${name}-skein`, namespace: 'default', ownerReferences: [{ uid: name }] },
      spec: { ports: [{ port, nodePort }] },
    },
  }) as never;

describe('HAProxy in front of Gateways', function () {
  let scene: IngressScene;
  let authority: TestAuthority;

  before(async function () {
    const why = missingPackages([{ name: 'haproxy', holds: '/usr/sbin/haproxy' }]);
    skipBecause(this, 'haproxy', why);
    authority = await createAuthority();
    scene = await createIngressScene(await authority.issue('CN=nobody', 'server', ['nobody']));
    for (const name of ['a', 'b', 'c']) await scene.pod(name);
  });
  after(() => scene?.close());

  const serve = async (...objects: readonly TestObject[]): Promise<void> => {
    const served = await scene.serve(ours, ...objects);
    assert.ok(served.ok, served.ok ? '' : served.error.message);
  };
  /** Says its name, and then what it hears. */
  const speaker =
    (name: string) =>
    (socket: Socket): void => {
      socket.on('error', () => undefined).write(`${name}:`);
      socket.pipe(socket);
    };
  const add = (service: string, server: Server) => scene.pod(service, server as never);
  /** Who answers at a port, and with which certificate. */
  const receivedAt = (port: number, servername?: string): Promise<string> =>
    new Promise((settle) => {
      const at = { host: '127.0.0.1', port };
      const socket =
        servername === undefined
          ? connect(at)
          : connectTls({ ...at, servername, rejectUnauthorized: false });
      let text = '';
      socket.on('error', () => undefined).on('close', () => settle(text || 'closed'));
      socket.write('hello');
      socket.on('data', (chunk: Buffer) => {
        text += chunk.toString();
        if (!text.endsWith(':hello')) return;
        const shown = socket instanceof TLSSocket ? socket.getPeerCertificate().subject.CN : '';
        text = `${text.split(':', 1)[0]} ${String(shown)}`.trim();
        socket.destroy();
      });
    });

  it('routes TLS by SNI: passed through, terminated, or to Ingresses of the same port', async () => {
    const issue = (host: string) => authority.issue(`CN=${host}`, 'server', [host]);
    const inside = await issue('pod.org');
    const passing = createTlsServer(
      { cert: inside.certificate, key: inside.key },
      speaker('passed'),
    );
    const pods = [
      await add('tls', passing),
      await add('plain', createTcpServer(speaker('opened'))),
    ];
    const listener = (name: string, hostname: string, tls: object): object => ({
      name,
      hostname,
      port: 443,
      protocol: 'TLS',
      tls,
    });
    const certificateRefs = [{ name: 'opened' }];
    await serve(
      gateway(
        'front',
        listener('passed', '*.pod.org', { mode: 'Passthrough' }),
        listener('opened', 'opened.org', { mode: 'Terminate', certificateRefs }),
      ),
      tlsSecret('opened', await issue('opened.org')),
      route('TLSRoute', 'passed', 'front', {
        hostnames: ['*.pod.org'],
        rules: [{ backendRefs: [to('tls')] }],
      }),
      route('TLSRoute', 'opened', 'front', {
        hostnames: ['opened.org'],
        rules: [{ backendRefs: [to('plain')] }],
      }),
      ingress('one', {
        ...leading({ 'web.pod.org/': 'a', 'x.org/': 'b' }),
        tls: [{ secretName: 'web' }],
      }),
      tlsSecret('web', await issue('web.pod.org')),
    );
    assert.equal(await receivedAt(scene.httpsPort, 'x.y.pod.org'), 'passed pod.org');
    assert.equal(await receivedAt(scene.httpsPort, 'opened.org'), 'opened opened.org');
    // A host of an Ingress goes before the wildcard.
    for (const [host, name] of Object.entries({ 'web.pod.org': 'a', 'x.org': 'b' })) {
      const told = JSON.parse((await scene.ask(`https://${host}/`)).body) as {
        readonly name: string;
        readonly headers: Readonly<Record<string, string>>;
      };
      assert.deepEqual([told.name, told.headers['x-forwarded-for']], [name, '127.0.0.1']);
    }
    pods.forEach((pod) => scene.endPod(pod));
  });

  it('leaves a host of TLS to the Ingress that has a certificate for it, or to the older route', async () => {
    const inside = await authority.issue('CN=pod', 'server', ['pod']);
    const pod = await add(
      'tls',
      createTlsServer({ cert: inside.certificate, key: inside.key }, speaker('passed')),
    );
    const certificateRefs = [{ name: 'web' }];
    const listener = { name: 'tls', port: 443, protocol: 'TLS', tls: { mode: 'Passthrough' } };
    await serve(
      ingress('one', {
        ...leading({ 'x.org/': 'a', '*.y.org/': 'b' }),
        tls: [{ secretName: 'web' }],
      }),
      tlsSecret('web', await authority.issue('CN=web', 'server', ['web'])),
      gateway('first', { ...listener, protocol: 'HTTPS', tls: { certificateRefs } }),
      // Of equal age, the first by name counts as older.
      route('HTTPRoute', 'a', 'first', {
        hostnames: ['z.org'],
        rules: [{ backendRefs: [to('c')] }],
      }),
      gateway('second', listener),
      route('TLSRoute', 'b', 'second', {
        hostnames: ['x.org', '*.y.org', 'z.org', 'free.org'],
        rules: [{ backendRefs: [to('tls')] }],
      }),
    );
    const nameAt = async (host: string): Promise<string> =>
      (JSON.parse((await scene.ask(`https://${host}/`)).body) as { readonly name: string }).name;
    assert.deepEqual(await Promise.all(['x.org', 'w.y.org', 'z.org'].map(nameAt)), ['a', 'b', 'c']);
    // A star of an Ingress stands for one label.
    for (const host of ['v.w.y.org', 'free.org']) {
      assert.equal(await receivedAt(scene.httpsPort, host), 'passed pod');
    }
    scene.endPod(pod);
  });

  it('routes all connections of a port to the Service of a TCPRoute, or closes them', async () => {
    const [port, other] = (await somePorts(2)) as [number, number];
    const pod = await add('plain', createTcpServer(speaker('tcp')));
    await serve(
      gateway(
        'front',
        { name: 'tcp', port, protocol: 'TCP' },
        { name: 'idle', port: other, protocol: 'TCP' },
      ),
      object('TCPRoute', 'one', {
        parentRefs: [{ name: 'front', sectionName: 'tcp' }],
        rules: [{ backendRefs: [to('plain')] }],
      }),
    );
    assert.equal(await receivedAt(port), 'tcp');
    assert.equal(await receivedAt(other), 'closed');
    scene.endPod(pod);
  });

  it('gives each Service its weighted share and its headers, and an error for a missing one', async () => {
    const header = (value: string): object => ({
      filters: [
        {
          type: 'RequestHeaderModifier',
          requestHeaderModifier: { set: [{ name: 'x-for', value }] },
        },
      ],
    });
    await serve(
      gateway('front', { name: 'http', port: 80, protocol: 'HTTP' }),
      route('HTTPRoute', 'one', 'front', {
        rules: [{ backendRefs: [to('a', header('a')), to('b', header('b')), to('missing')] }],
      }),
    );
    const counts: Record<string, number> = {};
    for (let i = 0; i < 90; i++) {
      const { status, body } = await scene.ask('http://x.org/');
      const told =
        status === 200 ? (JSON.parse(body) as { name: string; headers: object }) : undefined;
      const key =
        told === undefined ? String(status) : `${told.name} ${Reflect.get(told.headers, 'x-for')}`;
      counts[key] = (counts[key] ?? 0) + 1;
    }
    // Each is expected 30 times. That one comes less than 8 times happens once in a million runs.
    assert.deepEqual(Object.keys(counts).sort(), ['500', 'a a', 'b b']);
    assert.ok(Math.min(...Object.values(counts)) >= 8, JSON.stringify(counts));
  });

  it('keeps Gateways apart that have addresses of their own, and tells pods the port that clients know', async () => {
    const [one, other] = (await somePorts(2)) as [number, number];
    const listener = { name: 'http', port: 80, protocol: 'HTTP' };
    await serve(
      gateway('first', listener),
      serviceOf('first', 80, one),
      gateway('second', listener),
      serviceOf('second', 80, other),
      route('HTTPRoute', 'first', 'first', { rules: [{ backendRefs: [to('a')] }] }),
      route('HTTPRoute', 'second', 'second', { rules: [{ backendRefs: [to('b')] }] }),
    );
    const at = async (port: number): Promise<readonly (string | undefined)[]> => {
      const { name, headers } = JSON.parse((await scene.ask('http://x.org/', { port })).body) as {
        readonly name: string;
        readonly headers: Readonly<Record<string, string>>;
      };
      return [name, headers['x-forwarded-port']];
    };
    assert.deepEqual(await at(one), ['a', '80']);
    assert.deepEqual(await at(other), ['b', '80']);
  });

  it('serves at each port the certificate of its own Gateway, even if others have the same host', async () => {
    const ports = await somePorts(2);
    const names = ['first', 'second'];
    const secrets = await Promise.all(
      names.map(async (name) =>
        tlsSecret(name, await authority.issue(`CN=${name}`, 'server', ['x.org'])),
      ),
    );
    const listener = { name: 'web', port: 443, protocol: 'HTTPS', hostname: 'x.org' };
    await serve(
      ...secrets,
      ...names.map((name) => gateway(name, { ...listener, tls: { certificateRefs: [{ name }] } })),
      ...names.map((name, i) => serviceOf(name, 443, ports[i]!)),
    );
    const shownAt = (port: number): Promise<string> =>
      new Promise((settle, reject) => {
        const at = { host: '127.0.0.1', port, servername: 'x.org', rejectUnauthorized: false };
        const socket = connectTls(at, () => {
          settle(String(socket.getPeerCertificate().subject.CN));
          socket.destroy();
        });
        socket.on('error', reject);
      });
    assert.deepEqual(await Promise.all(ports.map(shownAt)), names);
  });

  it('reserves the hostname of a listener for that listener', async () => {
    const listener = (name: string, hostname?: string): object => ({
      name,
      port: 80,
      protocol: 'HTTP',
      ...(hostname !== undefined && { hostname }),
    });
    await serve(
      gateway('front', listener('all'), listener('some', '*.x.org'), listener('none', 'z.x.org')),
      ...Object.entries({ all: 'a', some: 'b' }).map(([sectionName, service]) =>
        object('HTTPRoute', sectionName, {
          parentRefs: [{ name: 'front', sectionName }],
          rules: [{ matches: [{ path: { value: `/${service}` } }], backendRefs: [to(service)] }],
        }),
      ),
    );
    const statusOf = async (url: string): Promise<number> =>
      (await scene.ask(`http://${url}`)).status;
    const urls = ['y.org/a', 'y.x.org/a', 'y.x.org/b', 'y.org/b', 'z.x.org/b', 'z.x.org/a'];
    assert.deepEqual(await Promise.all(urls.map(statusOf)), [200, 404, 200, 404, 404, 404]);
  });
});
