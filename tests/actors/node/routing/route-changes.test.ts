// Incrementally updated routes equal those of a full recomputation.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { fixedAddress } from '../../../../actors/objects/routing/own-addresses.ts';
import { createBalancer } from '../../../../actors/node/routing/balancer.ts';
import { createRouteTable, routesOf } from '../../../../actors/node/routing/route-table.ts';
import type { Route } from '../../../../actors/node/routing/route-table.ts';
import { createPodPathTable } from '../../../../actors/node/routing/pod-network/pod-paths.ts';
import { createListenerRegistry } from '../../../../actors/node/routing/listener-status.ts';
import { routingActor } from '../../../../actors/node/routing/routing-actor.ts';
import type { RoutingOptions } from '../../../../actors/node/routing/routing-actor.ts';
import type { KernelServices } from '../../../../actors/node/routing/services/kernel-services.ts';
import { slicesOfService } from '../../../../actors/objects/routing/service-slices.ts';
import { storeKey } from '../../../../actors/objects/store/object-keys.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import type { Operation } from '../../../../consensus/index.ts';
import type { Member, MemberEvent } from '../../../../mesh/index.ts';
import { createActorSystem, ok } from '../../../../runtime/index.ts';
import { assertBounded } from '../growth/growth.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { nowhereElse, someRoute } from './some-route.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

const services = ['a', 'b', 'c'];
const nodes = ['n1', 'n2'];
const pods = ['p1', 'p2', 'p3'];

type Step =
  | { readonly type: 'write'; readonly operation: Operation }
  | {
      readonly type: 'member';
      readonly node: string;
      readonly status: 'alive' | 'suspect' | 'dead';
      readonly unready: readonly string[];
    };

const write = (kind: 'Service' | 'EndpointSlice' | 'Node', name: string, object: object): Step => {
  const key = storeKey({ kind, namespace: 'default', name });
  return { type: 'write', operation: { type: 'put', key, value: JSON.stringify(object) } };
};

const step: fc.Arbitrary<Step> = fc.oneof(
  fc
    .record({
      name: fc.constantFrom(...services),
      ports: fc.subarray([80, 81], { minLength: 1 }),
      publishNotReadyAddresses: fc.boolean(),
      clusterIP: fc.constantFrom('10.96.0.1', 'None'),
    })
    .map(({ name, ports, ...spec }) =>
      write('Service', name, {
        metadata: { name, namespace: 'default' },
        spec: { ...spec, ports: ports.map((port) => ({ name: `${port}`, port })) },
      }),
    ),
  fc
    .record({
      name: fc.constantFrom('s1', 's2', 's3'),
      service: fc.constantFrom(...services),
      endpoints: fc.array(
        fc.record({ nodeName: fc.constantFrom(...nodes), uid: fc.constantFrom(...pods) }),
        { maxLength: 3 },
      ),
    })
    .map(({ name, service, endpoints }) =>
      write('EndpointSlice', name, {
        metadata: { name, namespace: 'default', labels: { 'kubernetes.io/service-name': service } },
        ports: [{ name: '80', port: 8080 }],
        endpoints: endpoints.map(({ nodeName, uid }) => ({
          addresses: ['10.244.0.1'],
          nodeName,
          targetRef: { uid },
        })),
      }),
    ),
  fc
    .record({
      kind: fc.constantFrom('Service' as const, 'EndpointSlice' as const),
      name: fc.constantFrom(...services, 's1', 's2', 's3'),
    })
    .map(({ kind, name }): Step => {
      const key = storeKey({ kind, namespace: 'default', name });
      return { type: 'write', operation: { type: 'delete', key } };
    }),
  // Which peer a node is may change: then another one speaks for its pods.
  fc
    .record({ name: fc.constantFrom(...nodes), peer: fc.constantFrom(...nodes) })
    .map(({ name, peer }) =>
      write('Node', name, { metadata: { name, annotations: { 'skein.dev/peer-id': peer } } }),
    ),
  fc.record({
    type: fc.constant('member' as const),
    node: fc.constantFrom(...nodes),
    status: fc.constantFrom('alive' as const, 'suspect' as const, 'dead' as const),
    unready: fc.subarray(pods),
  }),
);

/** Every Service routes to a pod on each node, and one node is suspect, so that most later changes have an effect. */
const beginning: readonly Step[] = [
  ...services.flatMap((name) => [
    write('Service', name, {
      metadata: { name, namespace: 'default' },
      spec: { clusterIP: '10.96.0.1', ports: [{ name: '80', port: 80 }] },
    }),
    write('EndpointSlice', `${name}-1`, {
      metadata: {
        name: `${name}-1`,
        namespace: 'default',
        labels: { 'kubernetes.io/service-name': name },
      },
      ports: [{ name: '80', port: 8080 }],
      endpoints: nodes.map((nodeName, at) => ({
        addresses: ['10.244.0.1'],
        nodeName,
        targetRef: { uid: pods[at] },
      })),
    }),
  ]),
  { type: 'member', node: 'n1', status: 'alive', unready: [] },
  { type: 'member', node: 'n2', status: 'suspect', unready: [] },
];

/** A peer's routing over an in-memory store. `routes` are those that connections to its proxy listeners use. */
function scene(options: Partial<RoutingOptions> = {}) {
  const simulation = createSimulation(1);
  const { clock, random, dispatcher } = simulation.peer('a');
  const log = createRingLogger(clock, 10);
  const onFailure = (): void => undefined;
  const system = createActorSystem({ peer: 'a', clock, random, dispatcher, log, onFailure });
  const store = createMemoryStore();
  const { view } = createObjects(store);
  const members = new Map<string, Member>();
  const counts = { lookups: 0 };
  const member = (peer: string): Member | undefined => {
    counts.lookups++;
    return members.get(peer);
  };
  let tell: (event: MemberEvent) => void = () => undefined;
  const sockets = new Map<string, () => void>();
  let led: Route | undefined;
  const board = createListenerRegistry();
  let port = 1_000;
  const routing = system.spawn('routing', routingActor, {
    view,
    mesh: {
      member,
      memberNamed: member,
      onMember: (changed) => {
        tell = changed;
        return () => undefined;
      },
    },
    listener: {
      listen: (host, _wanted, onConnection) => {
        port += 1;
        const at = `${host}:${port}`;
        sockets.set(at, () => onConnection(undefined as never, 'somebody'));
        return Promise.resolve(ok({ port, close: () => void sockets.delete(at) }));
      },
    },
    forwarder: {
      accept: (route) => {
        led = route;
        return Promise.resolve();
      },
      counters: { connections: 0, refused: 0, failedAttempts: 0 },
    },
    balancer: createBalancer(),
    remoteZones: nowhereElse,
    nodeName: 'n1',
    hasClusterAddresses: false,
    machine: fixedAddress('127.70.0.1'),
    frontAddress: '127.70.0.1',
    listeners: board,
    ...options,
  });
  return {
    view,
    members,
    counts,
    routing,
    routes: () =>
      [...sockets.values()]
        .map((connect) => {
          connect();
          return led!;
        })
        .sort((a, b) => (a.key < b.key ? -1 : 1)),
    shown: () => board.listeners.map(({ service, port: at }) => `default/${service}:${at}`).sort(),
    take: (one: Step): void => {
      if (one.type === 'write') {
        store.apply({ compare: [], success: [one.operation] });
        return;
      }
      const { node: peer, status, unready } = one;
      const next = { peer, status, facts: { name: peer, unready } } as unknown as Member;
      members.set(peer, next);
      tell({ type: 'status', member: next } as unknown as MemberEvent);
    },
    settle: () => simulation.run({ untilMs: simulation.nowMs() + 100 }),
  };
}

describe('the routes of a peer', () => {
  it('follow the failure of a node with work that does not grow with nodes and Services', () =>
    assertBounded(async (size) => {
      const { counts, routes, take, settle } = scene();
      for (const name of Array.from({ length: size }, (_, index) => `n${index}`)) {
        const metadata = { name, namespace: 'default' };
        const labels = { 'kubernetes.io/service-name': name };
        take(write('Service', name, { metadata, spec: { ports: [{ port: 80 }] } }));
        take(
          write('EndpointSlice', name, {
            metadata: { ...metadata, labels },
            ports: [{ port: 8080 }],
            endpoints: [{ addresses: ['10.244.0.1'], nodeName: name, targetRef: { uid: name } }],
          }),
        );
      }
      await settle();
      counts.lookups = 0;
      take({ type: 'member', node: 'n7', status: 'dead', unready: [] });
      await settle();
      assert.equal(routes().filter(({ endpoints }) => endpoints.length === 1).length, size - 1);
      return counts.lookups;
    }, 100));

  it('replace the rules of the previous run only once all Services have theirs', async () => {
    const owners = new Set<string>();
    const synced: number[] = [];
    const kernel: KernelServices = {
      put: (owner) => void owners.add(owner),
      putPod: () => undefined,
      putFurther: () => undefined,
      begin: () => () => void synced.push(owners.size),
      isOwnAddress: () => Promise.resolve(true),
      settled: () => Promise.resolve(),
    };
    const { take, settle } = scene({ kernel });
    for (const name of Array.from({ length: 450 }, (_, index) => `s${index}`)) {
      const metadata = { name, namespace: 'default' };
      take(write('Service', name, { metadata, spec: { ports: [{ port: 80 }] } }));
    }
    await settle();
    assert.deepEqual(synced, [450]);
  });

  it('lead only to pods that the kernel reaches without the peer, once the peer stops', async () => {
    let targets: readonly string[] = [];
    const kernel: KernelServices = {
      put: (_owner, [frontend]) => {
        targets =
          frontend?.endpoints.flatMap((one) => ('node' in one ? one.podUid : one.address)) ?? [];
      },
      putPod: () => undefined,
      putFurther: () => undefined,
      begin: () => () => undefined,
      isOwnAddress: () => Promise.resolve(true),
      settled: () => Promise.resolve(),
    };
    const podPaths = createPodPathTable();
    const ranges = { n2: ['10.244.2.0/24'], n3: ['10.244.3.0/24'] };
    podPaths.show(new Map(Object.entries(ranges)), new Set(['n2']));
    const { take, settle, routing } = scene({ kernel, podPaths });
    const metadata = { name: 'a', namespace: 'default' };
    const podAt = (uid: string, nodeName: string, address: string): object => ({
      addresses: [address],
      nodeName,
      targetRef: { uid },
    });
    take(
      write('Service', 'a', { metadata, spec: { clusterIP: '10.96.0.9', ports: [{ port: 80 }] } }),
    );
    take(
      write('EndpointSlice', 'a', {
        metadata: { ...metadata, labels: { 'kubernetes.io/service-name': 'a' } },
        ports: [{ port: 8080 }],
        endpoints: [
          podAt('local', 'n1', '10.244.1.2'),
          podAt('direct', 'n2', '10.244.2.2'),
          podAt('proxied', 'n2', '192.0.2.2'),
          podAt('tunnelled', 'n3', '10.244.3.2'),
          { addresses: ['192.0.2.3'], nodeName: 'n3' },
        ],
      }),
    );
    await settle();
    assert.equal(targets.length, 5);
    const left: (readonly string[])[] = [];
    routing.tell({ type: 'depart', done: () => void left.push(targets) });
    await settle();
    assert.deepEqual(left, [['local', 'direct', '192.0.2.3']]);
  });

  it('equal those of a full recomputation, after any changes', async () => {
    await fc.assert(
      fc.property(fc.array(fc.array(step, { maxLength: 4 }), { maxLength: 8 }), async (all) => {
        const { view, members, routes, shown, take, settle } = scene();
        const memberOf = (node: string): Member | undefined =>
          members.get(
            view.get('Node', '', node)?.metadata?.annotations?.['skein.dev/peer-id'] ?? node,
          );
        const outlook = {
          node: 'n1',
          isReachable: (node: string) => (memberOf(node)?.status ?? 'alive') === 'alive',
          isSuspected: (node: string) => memberOf(node)?.status === 'suspect',
          isDoubted: (node: string, uid: string) =>
            memberOf(node)?.facts.unready?.includes(uid) === true,
        };
        for (const steps of [beginning, ...all]) {
          for (const one of steps) take(one);
          await settle();
          const expected = view
            .list('Service')
            .flatMap((service) =>
              routesOf(service, slicesOfService(view, 'default', service.metadata.name), outlook),
            )
            .sort((a, b) => (a.key < b.key ? -1 : 1));
          assert.deepEqual(routes(), expected);
          assert.deepEqual(
            shown(),
            expected.map(({ key }) => key),
          );
        }
      }),
      { numRuns: 100 },
    );
  });

  it('change by one element when one port of one Service is routed elsewhere', () => {
    const route = (port: number, node: string): Route =>
      someRoute({
        key: `default/a:${port}`,
        port,
        endpoints: [{ node, podUid: 'p1', port }],
      });
    const table = createRouteTable();
    table.put('default/b', [{ ...route(80, 'n1'), key: 'default/b:80' }]);
    assert.equal(table.put('default/a', [route(80, 'n1'), route(81, 'n1')]).length, 2);
    const next = route(81, 'n2');
    assert.deepEqual(table.put('default/a', [route(80, 'n1'), next]), [
      { old: route(81, 'n1'), next },
    ]);
    assert.deepEqual(table.put('default/a', [next]), [{ old: route(80, 'n1'), next: undefined }]);
    assert.equal(table.get('default/b:80')?.key, 'default/b:80');
  });
});
