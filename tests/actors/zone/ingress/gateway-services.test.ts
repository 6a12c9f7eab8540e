// The Service by which a Gateway has an address of its own.

import assert from 'node:assert/strict';
import type { Service } from 'kubernetes-types/core/v1.d.ts';
import type { EndpointSlice } from 'kubernetes-types/discovery/v1.d.ts';
import { GATEWAY_LABEL } from '../../../../actors/objects/ingress/gateway/gateway-address.ts';
import { GATEWAY_KINDS } from '../../../../actors/objects/ingress/gateway/gateway-kinds.ts';
import { networkKey } from '../../../../actors/objects/routing/zone-network.ts';
import { nodePortKey } from '../../../../actors/objects/routing/service-addresses.ts';
import { objectKey, storeKey } from '../../../../actors/objects/store/object-keys.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import type { Plan } from '../../../../actors/zone/duties/controller.ts';
import { gatewayServiceController } from '../../../../actors/zone/ingress/gateway/gateway-service-controller.ts';
import { gatewayController } from '../../../../actors/zone/ingress/gateway/gateway-controller.ts';
import { createRouteWatch } from '../../../../actors/objects/ingress/route-watch.ts';
import { createPortWatch } from '../../../../actors/objects/routing/port-watch.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import type { TestObject } from '../../../stored-objects.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

const front = (...ports: readonly number[]): TestObject =>
  ({
    kind: GATEWAY_KINDS.Gateway,
    object: {
      metadata: { name: 'front', namespace: 'default', uid: 'front' },
      spec: {
        gatewayClassName: 'skein',
        listeners: ports.map((port) => ({ name: `at-${port}`, port, protocol: 'HTTP' })),
      },
    },
  }) as never;

const SERVING_NODE: TestObject = {
  kind: 'Node',
  object: {
    metadata: { name: 'a' },
    status: {
      addresses: [{ type: 'InternalIP', address: '192.0.2.1' }],
      conditions: ['Ready', 'IngressReady'].map((type) => ({ type, status: 'True' })),
    },
  },
};

function scene() {
  const store = createMemoryStore();
  const put = (key: string, value: unknown): void => {
    const text = typeof value === 'string' ? value : JSON.stringify(value);
    store.apply({ compare: [], success: [{ type: 'put', key, value: text }] });
  };
  const add = ({ kind, object }: TestObject): void =>
    put(storeKey(objectKey(kind, object)), object);
  put(networkKey, { services: ['10.96.0.0/16', 'fd00:96::/112'], pool: ['198.51.100.0/28'] });
  add({
    kind: GATEWAY_KINDS.GatewayClass,
    object: { metadata: { name: 'skein' }, spec: { controllerName: 'skein.dev/gateway' } },
  } as never);
  add(front(80));
  const { view } = createObjects(store);
  const controller = gatewayServiceController(store);
  const moment = { nowMs: Date.parse('2026-01-01T00:01:00Z'), random: createSeededRandom(1) };
  const decide = (): Plan => controller.reconcile(view, 'default/front', moment);
  const services = ({ writes }: Plan): readonly Service[] =>
    writes.filter(({ kind }) => kind === 'Service').map(({ object }) => object as Service);
  /** Stores the status that the other controller gives the Gateway now. */
  const report = (): { addresses: readonly string[]; isProgrammed: boolean } => {
    const routes = createRouteWatch(store, view, createSimulation('gateway').peer('a').clock);
    const { reconcile } = gatewayController(store, createPortWatch(store, view), routes);
    for (const { object } of reconcile(view, 'Gateway/default/front', moment).writes) {
      add({ kind: GATEWAY_KINDS.Gateway, object });
    }
    const { status } = view.get(GATEWAY_KINDS.Gateway, 'default', 'front') as unknown as {
      status: { addresses: { value: string }[]; conditions: { type: string; status: string }[] };
    };
    return {
      addresses: status.addresses.map(({ value }) => value),
      isProgrammed: status.conditions.some(
        (one) => one.type === 'Programmed' && one.status === 'True',
      ),
    };
  };
  return { put, add, decide, services, report };
}

describe('the Service of a Gateway', () => {
  it('keeps what others write on it, and is not written again for that', () => {
    const { add, decide, services } = scene();
    const [made] = services(decide());
    const metadata = {
      ...made!.metadata,
      labels: { ...made!.metadata?.labels, team: 'a' },
      annotations: { note: 'b' },
    };
    add({ kind: 'Service', object: { ...made!, metadata } });
    assert.deepEqual(services(decide()), []);
    add(front(80, 81));
    const [changed] = services(decide());
    assert.deepEqual([changed?.metadata?.labels?.['team'], changed?.spec?.ports?.length], ['a', 2]);
    assert.deepEqual(changed?.metadata?.annotations, { note: 'b' });
  });

  it('loses the labels and annotations that its Gateway no longer has, and no others', () => {
    const { add, decide, services } = scene();
    const withInfrastructure = (infrastructure: object): void => {
      const { kind, object } = front(80) as unknown as { kind: never; object: { spec: object } };
      add({ kind, object: { ...object, spec: { ...object.spec, infrastructure } } as never });
    };
    withInfrastructure({ labels: { a: '1', b: '2' }, annotations: { 'example.org/c': '3' } });
    const [made] = services(decide());
    const labels = { ...made!.metadata?.labels, team: 'x' };
    add({ kind: 'Service', object: { ...made!, metadata: { ...made!.metadata, labels } } });
    assert.deepEqual(services(decide()), []);
    withInfrastructure({ labels: { b: '2' } });
    const [changed] = services(decide());
    const { [GATEWAY_LABEL]: _, ...left } = changed!.metadata!.labels!;
    assert.deepEqual(left, { b: '2', team: 'x' });
    assert.deepEqual(changed!.metadata?.annotations?.['example.org/c'], undefined);
    add({ kind: 'Service', object: changed! });
    add(front(80));
    assert.deepEqual(services(decide())[0]?.metadata?.annotations, {});
  });

  it("routes to the addresses on which the machines' proxies listen, and not to a cloud's NAT addresses", () => {
    const { add, decide, services } = scene();
    const conditions = ['Ready', 'IngressReady'].map((type) => ({ type, status: 'True' }));
    const addresses = [
      { type: 'ExternalIP', address: '203.0.113.1' },
      { type: 'InternalIP', address: '192.0.2.1' },
    ];
    add({ kind: 'Node', object: { metadata: { name: 'a' }, status: { addresses, conditions } } });
    add({ kind: 'Service', object: services(decide())[0]! });
    const slices = decide().writes.map(({ object }) => object as EndpointSlice);
    assert.deepEqual(
      slices.flatMap(({ endpoints }) => endpoints.map((one) => one.addresses)),
      [['192.0.2.1']],
    );
  });

  it("is awaited by a new Gateway, which never reports the machines' addresses", () => {
    const { add, decide, services, report } = scene();
    add(SERVING_NODE);
    assert.deepEqual(report(), { addresses: [], isProgrammed: false });
    const status = { loadBalancer: { ingress: [{ ip: '198.51.100.1' }] } };
    add({ kind: 'Service', object: { ...services(decide())[0]!, status } });
    assert.deepEqual(report(), { addresses: ['198.51.100.1'], isProgrammed: true });
  });

  it("is not awaited by a Gateway that had the machines' addresses before there was a pool", () => {
    const { put, add, report } = scene();
    add(SERVING_NODE);
    for (const pool of [[], ['198.51.100.0/28']]) {
      put(networkKey, { services: ['10.96.0.0/16'], pool });
      assert.deepEqual(report(), { addresses: ['192.0.2.1'], isProgrammed: true });
    }
  });

  it('keeps the second address that somebody asked for', () => {
    const { add, decide, services } = scene();
    const [made] = services(decide());
    const clusterIPs = [made!.spec!.clusterIP!, 'fd00:96::20'];
    const both = { ipFamilyPolicy: 'PreferDualStack', ipFamilies: ['IPv4', 'IPv6'], clusterIPs };
    add({ kind: 'Service', object: { ...made!, spec: { ...made!.spec, ...both } } });
    add(front(80, 81));
    assert.deepEqual(services(decide())[0]?.spec?.clusterIPs, clusterIPs);
  });

  it('is retried when no port is free, and its owner is notified', () => {
    const { put, add, decide } = scene();
    const greedy = { metadata: { name: 'greedy', namespace: 'default', uid: 'greedy' }, spec: {} };
    add({ kind: 'Service', object: greedy });
    for (let port = 30_000; port < 32_768; port++) put(nodePortKey(port), 'greedy');
    const { writes, notes = [] } = decide();
    assert.deepEqual(writes, []);
    assert.deepEqual(
      notes.map(({ message }) => message),
      ['no node port is free'],
    );
  });
});
