// A port on a machine has one owner. A later claimant waits and gets an Event, and its status lists no such address.

import assert from 'node:assert/strict';
import type { Pod, Service, ServiceSpec } from 'kubernetes-types/core/v1.d.ts';
import { fixedAddress } from '../../../../../actors/objects/routing/own-addresses.ts';
import type { KindId, KubernetesObject } from '../../../../../actors/kinds/kinds.ts';
import { timestamp } from '../../../../../actors/kinds/meta/meta.ts';
import { routesOf } from '../../../../../actors/node/routing/route-table.ts';
import { ownedFrontends } from '../../../../../actors/node/routing/services/owned-ports.ts';
import { GATEWAY_KINDS } from '../../../../../actors/objects/ingress/gateway/gateway-kinds.ts';
import type { Gateway } from '../../../../../actors/objects/ingress/gateway/gateway-kinds.ts';
import { createRouteWatch } from '../../../../../actors/objects/ingress/route-watch.ts';
import { portsOfOthers } from '../../../../../actors/objects/ingress/ingress-readiness.ts';
import { createPortWatch } from '../../../../../actors/objects/routing/port-watch.ts';
import { rangeOwnerOf } from '../../../../../actors/objects/routing/foreign-addresses.ts';
import { RESERVED_KEY } from '../../../../../actors/objects/routing/reserved-addresses.ts';
import {
  FIRST_NETWORK,
  networkKey,
  networkOf,
} from '../../../../../actors/objects/routing/zone-network.ts';
import { objectKey, storeKey } from '../../../../../actors/objects/store/object-keys.ts';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import { loadBalancerController } from '../../../../../actors/zone/routing/addressing/load-balancer-controller.ts';
import { noteWrites } from '../../../../../actors/zone/duties/event-notes.ts';
import { gatewayStatus } from '../../../../../actors/zone/ingress/gateway/gateway-status.ts';
import { ingressStatusController } from '../../../../../actors/zone/ingress/ingress-status-controller.ts';
import { createSeededRandom } from '../../../../../runtime/index.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';

const [A, B] = ['192.0.2.1', '192.0.2.2'];
const FLOATING = '192.0.2.100';
const PEER_PORT = 6443;

type Given = readonly [KindId, string, object];
const service = (name: string, spec: ServiceSpec, status: Service['status'] = {}): Given => [
  'Service',
  name,
  { spec, status },
];
const balancer = (name: string, ...numbers: readonly number[]): Given =>
  service(name, { type: 'LoadBalancer', ports: numbers.map((port) => ({ port })) });
const pod = (name: string, port: number, metadata: Pod['metadata'] = {}): Given => {
  const containers = [{ name: 'main', ports: [{ hostPort: port, containerPort: 80 }] }];
  return ['Pod', name, { metadata, spec: { nodeName: 'a', containers } }];
};
const ingress: Given = ['Ingress', 'shop', { spec: { rules: [{ host: 'shop.test' }] } }];
const gateway = (port: number): Given => [
  GATEWAY_KINDS.Gateway,
  'front',
  { spec: { gatewayClassName: 'skein', listeners: [{ name: 'web', port, protocol: 'HTTP' }] } },
];

/** Two machines, with the controllers and the port table of machine `a`. */
/** `inherited` are objects from before the zone recorded the order of claims. */
async function createWorld(...inherited: readonly Given[]) {
  const store = createMemoryStore();
  const objects = createObjects(store);
  const { view } = objects;
  const moment = { nowMs: Date.UTC(2026, 0, 1), random: createSeededRandom(1) };
  const set = (key: string, value: string): void =>
    void store.apply({ compare: [], success: [{ type: 'put', key, value }] });
  const put = ([kind, name, body]: Given, namespace = 'default'): void => {
    const creationTimestamp =
      view.get(kind, namespace, name)?.metadata?.creationTimestamp ??
      timestamp((moment.nowMs += 1_000));
    const metadata = {
      ...(body as KubernetesObject).metadata,
      name,
      namespace,
      uid: name,
      creationTimestamp,
    };
    const object = { ...body, metadata };
    set(storeKey(objectKey(kind, object)), JSON.stringify(object));
  };
  put(['IngressClass', 'skein', { spec: { controller: 'skein.dev/ingress' } }], '');
  put([GATEWAY_KINDS.GatewayClass, 'skein', { spec: { controllerName: 'skein.dev/gateway' } }], '');
  const conditions = ['Ready', 'IngressReady'].map((type) => ({ type, status: 'True' }));
  for (const [name, address] of Object.entries({ a: A, b: B })) {
    put(
      ['Node', name, { status: { conditions, addresses: [{ type: 'InternalIP', address }] } }],
      '',
    );
  }
  for (const one of inherited) put(one);
  const controllers = [
    loadBalancerController(store, createPortWatch(store, view), [PEER_PORT]),
    ingressStatusController(createPortWatch(store, view), createRouteWatch(store, view)),
  ].map((controller) => {
    const queue = new Set(controller.allKeys(view));
    const add = (keys: Iterable<string>): void => [...keys].forEach((key) => queue.add(key));
    view.watch(controller.kinds, (change) => add(controller.keysOf(change, view)));
    controller.watchRecords!(view, add);
    return { controller, queue };
  });
  const ports = createPortWatch(store, view, 'a');
  ports.watch(() => undefined);
  const settle = async (): Promise<void> => {
    await new Promise(setImmediate);
    for (const { controller, queue } of controllers) {
      for (const key of queue) {
        queue.delete(key);
        const { writes, also, notes = [] } = controller.reconcile(view, key, moment);
        const all = [...writes, ...noteWrites(view, notes, controller.name, moment)];
        if (all.length + (also?.success.length ?? 0) > 0)
          assert.ok((await objects.write(all, also)).ok);
      }
    }
    await new Promise(setImmediate);
    if (controllers.some(({ queue }) => queue.size > 0)) await settle();
  };
  const add = async (...all: readonly Given[]): Promise<void> => {
    for (const one of all) {
      put(one);
      await settle();
    }
  };
  await settle();
  const entries = (kind: 'Service' | 'Ingress', name: string) =>
    view.get(kind, 'default', name)!.status?.loadBalancer?.ingress ?? [];
  return {
    add,
    put,
    entries,
    remove: async ([kind, name]: Given) => {
      assert.ok(
        (await objects.write([{ type: 'delete', kind, object: view.get(kind, 'default', name)! }]))
          .ok,
      );
      await settle();
    },
    listed: (kind: 'Service' | 'Ingress', name: string) => entries(kind, name).map(({ ip }) => ip),
    told: () => [
      ...new Set(
        view
          .list('Event')
          .filter(({ reason }) => reason === 'PortInUse')
          .map(({ involvedObject }) => involvedObject.name!),
      ),
    ],
    /** The ports of machine `a` that its kernel routes to the Service. */
    routed: (name: string) => {
      const outlook = { node: 'a', isReachable: () => true, isDoubted: () => false };
      const here = { nodeName: 'a', machine: fixedAddress(A), view, ports, ownPorts: [PEER_PORT] };
      return routesOf(view.get('Service', 'default', name)!, [], outlook)
        .flatMap((route) => ownedFrontends(here, { ...route, machineAddresses: [A] }))
        .flatMap(({ address, port }) => (address === A ? port : []));
    },
    /** The same at a floating address of that machine. */
    floating: (name: string) => {
      const outlook = { node: 'a', isReachable: () => true, isDoubted: () => false };
      const machine = { current: () => ({ ...fixedAddress(A).current(), reachable: [FLOATING] }) };
      return routesOf(view.get('Service', 'default', name)!, [], outlook)
        .flatMap((route) =>
          ownedFrontends(
            { nodeName: 'a', machine, view, ports },
            { ...route, machineAddresses: [A, FLOATING] },
          ),
        )
        .flatMap(({ address, port }) => (address === FLOATING ? port : []));
    },
    externalIPs: (name: string) => {
      const outlook = { node: 'a', isReachable: () => true, isDoubted: () => false };
      const isInZoneRange = (ip: string) => rangeOwnerOf(ip, networkOf(store.view)) !== undefined;
      return routesOf(view.get('Service', 'default', name)!, [], outlook)
        .flatMap((route) =>
          ownedFrontends({ nodeName: 'a', machine: fixedAddress(A), view, isInZoneRange }, route),
        )
        .flatMap(({ address }) => address || []);
    },
    setPool: (pool: readonly string[]) =>
      set(networkKey, JSON.stringify({ ...FIRST_NETWORK, pool })),
    rivalOf: (claimant: string, port: number) =>
      ports.table().rivalOf(claimant, { address: A, protocol: 'TCP', port }),
    gatewayAddresses: () => {
      const front = view.get(GATEWAY_KINDS.Gateway, 'default', 'front') as unknown as Gateway;
      const status = gatewayStatus(
        front,
        view,
        createRouteWatch(store, view).table(),
        '',
        portsOfOthers(view.list('Node'), ports.table()),
      );
      return (status as { addresses: { value: string }[] }).addresses.map(({ value }) => value);
    },
  };
}

describe('a port on a machine', () => {
  it('stays with Ingresses until the last is gone', async () => {
    const world = await createWorld();
    await world.add(ingress, balancer('late', 80, 9000));
    assert.deepEqual([world.listed('Ingress', 'shop'), world.told()], [[A, B], ['late']]);
    assert.deepEqual([world.listed('Service', 'late'), world.routed('late')], [[], []]);
    await world.remove(ingress);
    assert.deepEqual(
      [world.listed('Service', 'late'), world.routed('late')],
      [
        [A, B],
        [80, 9000],
      ],
    );
  });

  it('stays with a LoadBalancer when an Ingress, a Gateway, a Service or a pod comes', async () => {
    const world = await createWorld();
    await world.add(
      balancer('web', 80),
      ingress,
      gateway(80),
      balancer('other', 80),
      pod('late', 80),
    );
    assert.deepEqual([world.listed('Service', 'web'), world.routed('web')], [[A, B], [80]]);
    assert.deepEqual(
      [world.listed('Ingress', 'shop'), world.gatewayAddresses(), world.listed('Service', 'other')],
      [[], [], []],
    );
    assert.equal(world.rivalOf('Pod default/late', 80), 'Service default/web');
    assert.deepEqual(world.told().sort(), ['front', 'late', 'other', 'shop']);
    await world.remove(balancer('web'));
    assert.deepEqual(
      [world.listed('Ingress', 'shop'), world.gatewayAddresses()],
      [
        [A, B],
        [A, B],
      ],
    );
  });

  it('is not taken by an older Service that is edited, which keeps its other ports', async () => {
    const world = await createWorld();
    await world.add(balancer('old', 9000), gateway(81), balancer('old', 9000, 81));
    assert.deepEqual([world.routed('old'), world.gatewayAddresses()], [[9000], [A, B]]);
    assert.deepEqual(
      world.entries('Service', 'old')[0]!.ports?.map(({ error }) => error),
      [undefined, 'skein.dev/PortInUse'],
    );
  });

  it('is lost to a host port or an external IP on that machine only', async () => {
    const external = service('external', { externalIPs: [A], ports: [{ port: 80 }] });
    for (const first of [pod('first', 80), external]) {
      const world = await createWorld();
      await world.add(first, ingress);
      assert.deepEqual([world.listed('Ingress', 'shop'), world.told()], [[B], ['shop']]);
    }
    const world = await createWorld();
    await world.add(ingress, external);
    assert.deepEqual([world.routed('external'), world.told()], [[], ['external']]);
  });

  it('goes to a node port or a host port, whichever came first', async () => {
    const nodePort = service('web', { type: 'NodePort', ports: [{ port: 80, nodePort: 30_080 }] });
    const [one, two] = [await createWorld(), await createWorld()];
    await one.add(nodePort, pod('host', 30_080));
    await two.add(pod('host', 30_080), nodePort);
    assert.deepEqual([one.routed('web'), one.told()], [[30_080], ['host']]);
    assert.deepEqual([two.routed('web'), two.told()], [[], ['web']]);
  });

  it('stays with a workload through a rollout', async () => {
    const world = await createWorld();
    const ownerReferences = [
      { apiVersion: 'apps/v1', kind: 'DaemonSet', name: 'edge', uid: 'edge', controller: true },
    ];
    await world.add(pod('edge-1', 80, { ownerReferences }), ingress);
    await world.remove(pod('edge-1', 80));
    await world.add(pod('edge-2', 80, { ownerReferences }));
    assert.deepEqual(world.listed('Ingress', 'shop'), [B]);
  });

  it('is never that of the peers', async () => {
    const world = await createWorld();
    await world.add(balancer('api', PEER_PORT), pod('host', PEER_PORT));
    assert.deepEqual([world.listed('Service', 'api'), world.told().sort()], [[], ['api', 'host']]);
  });

  it('stays with the object that release 0.2.0 routed it to', async () => {
    const status = { loadBalancer: { ingress: [{ ip: A }, { ip: B }] } };
    const spec = { type: 'LoadBalancer', ports: [{ port: 80 }] };
    const world = await createWorld(
      ingress,
      service('serving', spec, status),
      service('another', spec, status),
    );
    assert.deepEqual([world.routed('serving'), world.routed('another')], [[80], []]);
    assert.deepEqual(
      [world.listed('Service', 'serving'), world.listed('Ingress', 'shop')],
      [[A, B], []],
    );
  });
});

describe('an external IP', () => {
  const owned = {
    pod: '10.244.1.7',
    service: '10.96.0.10',
    pool: '192.0.2.130',
    router: '192.0.2.254',
  };
  for (const [owner, address] of Object.entries(owned)) {
    it(`has no effect but an Event if it is the address of a ${owner}`, async () => {
      const world = await createWorld();
      world.setPool(['192.0.2.128/29']);
      world.put(['Node', 'c', { metadata: { annotations: { [RESERVED_KEY]: owned.router } } }], '');
      await world.add(
        service('thief', { ports: [{ port: 53 }], externalIPs: [address, '203.0.113.1'] }),
      );
      assert.deepEqual([world.externalIPs('thief'), world.told()], [['203.0.113.1'], ['thief']]);
    });
  }
});

describe('a port at a floating address', () => {
  it("belongs to its owner at the machine's address, and is never that of SSH", async () => {
    const world = await createWorld();
    const nodePort = service('node', { type: 'NodePort', ports: [{ port: 1, nodePort: 30_080 }] });
    await world.add(ingress, pod('first', 30_080), nodePort, balancer('web', 8080));
    await world.add(balancer('http', 80), balancer('ssh', 22));
    assert.deepEqual(['web', 'node', 'http', 'ssh'].map(world.floating), [[8080], [], [], []]);
  });

  it('stays with a Service that names the address', async () => {
    const world = await createWorld();
    const git = service('git', { externalIPs: [FLOATING], ports: [{ port: 22 }, { port: 8080 }] });
    await world.add(balancer('web', 8080), git);
    assert.deepEqual([world.floating('git'), world.floating('web')], [[22, 8080], []]);
  });
});
