import assert from 'node:assert/strict';
import { createConnection, createServer, type AddressInfo, type Socket } from 'node:net';
import { once } from 'node:events';
import { fixedAddress } from '../../../../actors/objects/routing/own-addresses.ts';
import { createBalancer } from '../../../../actors/node/routing/balancer.ts';
import { createForwarder } from '../../../../actors/node/routing/forwarder.ts';
import type { EndpointDialers } from '../../../../actors/node/routing/forwarder.ts';
import { createTcpProxyListener } from '../../../../actors/node/routing/tcp-proxy-listener.ts';
import {
  routesOf,
  type Endpoint,
  type EndpointHealth,
  type Route,
} from '../../../../actors/node/routing/route-table.ts';
import type { PodStreams } from '../../../../actors/objects/containers/pod-streams.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import type { ListeningSocket } from '../../../../actors/node/routing/proxy-listener.ts';
import { createListenerRegistry } from '../../../../actors/node/routing/listener-status.ts';
import { routingActor } from '../../../../actors/node/routing/routing-actor.ts';
import {
  createActorSystem,
  failed,
  ok,
  SkeinError,
  type Result,
} from '../../../../runtime/index.ts';
import { viewOf } from '../../objects/view-of.ts';
import { nowhereElse, someRoute } from './some-route.ts';
import { createOwnTime } from '../../../own-time.ts';
import { asStored } from '../../../stored-objects.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

const service = (over: object = {}): Stored<'Service'> =>
  asStored({
    metadata: { name: 'web', namespace: 'default' },
    spec: {
      clusterIP: '10.96.0.1',
      ports: [{ name: 'http', port: 80, targetPort: 'http', protocol: 'TCP' }],
      ...over,
    },
  });
const slice = (nodes: readonly string[], ready = true): Stored<'EndpointSlice'> =>
  asStored({
    addressType: 'IPv4',
    metadata: { name: 's', namespace: 'default', labels: { 'kubernetes.io/service-name': 'web' } },
    ports: [{ name: 'http', port: 8080, protocol: 'TCP' }],
    endpoints: nodes.map((nodeName) => ({
      addresses: ['127.70.0.9'],
      conditions: { ready },
      nodeName,
      targetRef: { kind: 'Pod', uid: `pod-on-${nodeName}` },
    })),
  });

const outlook = (over: Partial<EndpointHealth> = {}): EndpointHealth => ({
  node: 'a',
  isReachable: () => true,
  isDoubted: () => false,
  ...over,
});
const nodesOf = (endpoints: readonly Endpoint[] = []): readonly string[] =>
  endpoints.map((endpoint) => ('node' in endpoint ? endpoint.node : endpoint.address));

describe('the route table', () => {
  it('routes a port to the ready pods behind it, by their own port', () => {
    const [route] = routesOf(service(), [slice(['a', 'b'])], outlook());
    assert.equal(route?.key, 'default/web:80');
    assert.deepEqual(route.endpoints, [
      { node: 'a', podUid: 'pod-on-a', port: 8080 },
      { node: 'b', podUid: 'pod-on-b', port: 8080 },
    ]);
  });

  it('leaves out pods that are not ready and nodes that are suspected', () => {
    const notReady = routesOf(service(), [slice(['a'], false)], outlook());
    assert.deepEqual(notReady[0]?.endpoints, []);
    const doubting = outlook({ isReachable: (node) => node !== 'a' });
    const suspected = routesOf(service(), [slice(['a', 'b'])], doubting);
    assert.deepEqual(nodesOf(suspected[0]?.endpoints), ['b']);
  });

  it('uses the pods of a suspected node if there is no other, but never those of a dead one', () => {
    const health = outlook({
      isReachable: (node) => node === 'c',
      isSuspected: (node) => node === 'a',
    });
    const used = (nodes: string[]): unknown =>
      nodesOf(routesOf(service(), [slice(nodes)], health)[0]?.endpoints);
    assert.deepEqual([used(['a', 'b', 'c']), used(['a', 'b']), used(['b'])], [['c'], ['a'], []]);
  });

  it('leaves out pods that their own peer reports as not ready, unless the Service wants those too', () => {
    const isDoubted = (node: string, podUid: string): boolean =>
      node === 'a' && podUid === 'pod-on-a';
    const endpoints = (over: object) =>
      routesOf(service(over), [slice(['a', 'b'])], outlook({ isDoubted }))[0]?.endpoints;
    assert.deepEqual(nodesOf(endpoints({})), ['b']);
    assert.equal(endpoints({ publishNotReadyAddresses: true })?.length, 2);
  });

  it('routes to addresses that are not pods, but to no machine-local address', () => {
    const addresses = ['192.0.2.1', '127.0.0.1', '169.254.169.254'];
    const outside = {
      ...slice([]),
      endpoints: addresses.map((address) => ({ addresses: [address], nodeName: 'a' })),
    };
    const [route] = routesOf(service(), [outside], outlook());
    assert.deepEqual(route?.endpoints, [{ address: '192.0.2.1', port: 8080 }]);
  });

  it('routes to the API of each peer, and to one on loopback only on its own machine', () => {
    const api = asStored({
      metadata: { name: 'kubernetes', namespace: 'default' },
      spec: { clusterIP: '10.96.0.1', ports: [{ name: 'https', port: 443 }] },
    });
    const behind: Stored<'EndpointSlice'> = asStored({
      addressType: 'IPv4',
      metadata: {
        name: 's',
        namespace: 'default',
        labels: { 'kubernetes.io/service-name': 'kubernetes' },
      },
      ports: [{ name: 'https', port: 6443 }],
      endpoints: [
        { addresses: ['127.0.0.1'], nodeName: 'a' },
        { addresses: ['192.0.2.2'], nodeName: 'b' },
      ],
    });
    const at = (node: string) => nodesOf(routesOf(api, [behind], outlook({ node }))[0]?.endpoints);
    assert.deepEqual(at('a'), ['127.0.0.1', '192.0.2.2']);
    assert.deepEqual(at('b'), ['192.0.2.2']);
  });

  it('has no route for headless Services and external names', () => {
    assert.deepEqual(routesOf(service({ clusterIP: 'None' }), [], outlook()), []);
    assert.deepEqual(routesOf(service({ type: 'ExternalName' }), [], outlook()), []);
  });
});

describe('the balancer', () => {
  it('begins with the next endpoint each time and keeps the others behind it', () => {
    const balancer = createBalancer();
    const endpoints = ['a', 'b', 'c'].map((node) => ({ node, podUid: node, port: 1 }));
    const route = { key: 'r', isSticky: false, staySeconds: 60 };
    const order = () => nodesOf(balancer.order({ ...route, endpoints }, 'somebody', 0));
    assert.deepEqual(
      [order(), order(), order(), order()].map((nodes) => nodes.join('')),
      ['abc', 'bca', 'cab', 'abc'],
    );
    assert.deepEqual(balancer.order({ ...route, endpoints: [] }, 'somebody', 0), []);
  });
});

describe('a Service with session affinity', () => {
  const balancer = createBalancer();
  const endpoints = ['a', 'b', 'c'].map((node) => ({ node, podUid: `pod-${node}`, port: 1 }));
  const clients = Array.from({ length: 300 }, (_, i) => `10.244.${i % 7}.${i}`);
  const route = { key: 'r', isSticky: true, staySeconds: 10_800 };
  const first = (client: string, among: readonly Endpoint[], nowMs = 0): string =>
    nodesOf(balancer.order({ ...route, endpoints: among }, client, nowMs))[0]!;

  it('routes a client to the same endpoint, and spreads clients', () => {
    const counts = new Map<string, number>();
    for (const client of clients) {
      const node = first(client, endpoints);
      assert.equal(first(client, endpoints.toReversed()), node);
      counts.set(node, (counts.get(node) ?? 0) + 1);
    }
    for (const node of ['a', 'b', 'c'])
      assert.ok(counts.get(node)! > 50, JSON.stringify([...counts]));
  });

  it('keeps the endpoint of a client when others are added, until its timeout', () => {
    const [a = [], ...others] = endpoints.map((one) => [one]);
    for (const client of clients) {
      balancer.forget('r');
      const hashed = first(client, endpoints);
      const before = others.flat().find(({ node }) => node !== hashed) ?? a[0]!;
      first(client, [before], 20_000_000);
      assert.equal(first(client, endpoints, 30_000_000), before.node);
      assert.equal(first(client, endpoints, 40_799_999), before.node);
      assert.equal(first(client, endpoints, 51_599_999), hashed);
    }
  });

  it('redistributes clients after a timeout that is shorter than the default', () => {
    const short = { ...route, staySeconds: 10, endpoints };
    const at = (nowMs: number) =>
      clients.map((client) => nodesOf(balancer.order(short, client, nowMs))[0]);
    const [begun, within, later] = [at(0), at(9_999), at(19_999)];
    assert.deepEqual(within, begun);
    assert.notDeepEqual(later, begun);
    balancer.forget('r');
  });

  it('moves only the clients of an endpoint that is removed', () => {
    for (const client of clients) {
      const before = first(client, endpoints);
      const after = first(client, endpoints.slice(0, 2));
      if (before !== 'c') assert.equal(after, before);
    }
  });
});

describe('a proxy listener', () => {
  const clock = createOwnTime();

  /** A pod that answers with its name, and half-closes. */
  async function pod(name: string) {
    const server = createServer({ allowHalfOpen: true }, (socket) => {
      socket.once('data', (data) => socket.end(`${name}:${data.toString()}`));
    });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    return { port: (server.address() as AddressInfo).port, close: () => server.close() };
  }

  async function answerAt(port: number, text: string): Promise<string> {
    const socket = createConnection({ port, host: '127.0.0.1', allowHalfOpen: true });
    socket.end(text);
    let answer = '';
    socket.on('data', (chunk: Buffer) => (answer += chunk.toString()));
    await once(socket, 'close').catch(() => undefined);
    return answer;
  }

  const routeTo = (ports: Readonly<Record<string, number>>): Route =>
    someRoute({
      endpoints: Object.entries(ports).map(([node, port]) => ({ node, podUid: node, port })),
    });
  const streams: Pick<PodStreams, 'connect'> = {
    connect: async ({ node }, port) => {
      if (node === 'gone') return failed(new SkeinError('unavailable', 'no such peer'));
      const socket: Socket = createConnection({ port, host: '127.0.0.1', allowHalfOpen: true });
      await once(socket, 'connect');
      return ok(socket);
    },
  };

  const reach: EndpointDialers = {
    streams,
    dial: (_host, port) => streams.connect({ node: 'here', uid: '' }, port),
  };

  it('carries bytes both ways and tries the next endpoint when one cannot be reached', async () => {
    const web = await pod('web');
    const forwarder = createForwarder(reach, createBalancer(), clock);
    const route = routeTo({ gone: 1, here: web.port });
    const listening = await createTcpProxyListener().listen(
      '127.0.0.1',
      0,
      (connection, client) => void forwarder.accept(route, connection, client),
    );
    assert.ok(listening.ok);
    assert.equal(await answerAt(listening.value.port, 'one'), 'web:one');
    assert.equal(await answerAt(listening.value.port, 'two'), 'web:two');
    assert.equal(forwarder.counters.failedAttempts, 1);
    listening.value.close();
    web.close();
  });

  it('closes the connection when nothing is behind the route', async () => {
    const forwarder = createForwarder(reach, createBalancer(), clock);
    const listening = await createTcpProxyListener().listen(
      '127.0.0.1',
      0,
      (connection, client) => void forwarder.accept(routeTo({}), connection, client),
    );
    assert.ok(listening.ok);
    assert.equal(await answerAt(listening.value.port, 'x'), '');
    assert.equal(forwarder.counters.refused, 1);
    listening.value.close();
  });

  it('says which port is taken', async () => {
    const listener = createTcpProxyListener();
    const first = await listener.listen('127.0.0.1', 0, () => undefined);
    assert.ok(first.ok);
    const second = await listener.listen('127.0.0.1', first.value.port, () => undefined);
    assert.ok(!second.ok && second.error.code === 'conflict');
    assert.match(second.error.message, new RegExp(`127\\.0\\.0\\.1:${first.value.port}`));
    first.value.close();
  });

  it('tries the next endpoint when reaching one throws', async () => {
    const web = await pod('web');
    const connect: PodStreams['connect'] = (target, port) =>
      target.node === 'odd' ? Promise.reject(new Error('broken')) : streams.connect(target, port);
    const forwarder = createForwarder({ ...reach, streams: { connect } }, createBalancer(), clock);
    const route = routeTo({ odd: 1, here: web.port });
    const listening = await createTcpProxyListener().listen(
      '127.0.0.1',
      0,
      (connection, client) => void forwarder.accept(route, connection, client),
    );
    assert.ok(listening.ok);
    assert.equal(await answerAt(listening.value.port, 'one'), 'web:one');
    listening.value.close();
    web.close();
  });

  it('is closed when it opens after its peer has stopped', async () => {
    const simulation = createSimulation(1);
    const { clock: simulated, random, dispatcher } = simulation.peer('a');
    const log = createRingLogger(simulated, 10);
    const system = createActorSystem({
      peer: 'a',
      clock: simulated,
      random,
      dispatcher,
      log,
      onFailure: () => undefined,
    });
    let isClosed = false;
    let opened: (listening: Result<ListeningSocket>) => void = () => undefined;
    system.spawn('routing', routingActor, {
      view: viewOf([{ kind: 'Service', object: service() }]),
      mesh: {
        member: () => undefined,
        memberNamed: () => undefined,
        onMember: () => () => undefined,
      },
      listener: { listen: () => new Promise((resolve) => (opened = resolve)) },
      forwarder: createForwarder(reach, createBalancer(), clock),
      balancer: createBalancer(),
      remoteZones: nowhereElse,
      nodeName: 'a',
      hasClusterAddresses: false,
      machine: fixedAddress('127.70.0.1'),
      frontAddress: '127.70.0.1',
      listeners: createListenerRegistry(),
    });
    await simulation.run({ untilMs: simulation.nowMs() + 100 });
    let isStopped = false;
    void system.stop().then(() => (isStopped = true));
    await simulation.run({ until: () => isStopped, limitMs: 1_000 });
    opened(ok({ port: 80, close: () => (isClosed = true) }));
    await simulation.run({ untilMs: simulation.nowMs() + 100 });
    assert.equal(isClosed, true);
  });
});
