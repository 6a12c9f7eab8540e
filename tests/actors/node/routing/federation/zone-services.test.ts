// Ingress backends, load balancers, headless Services, UDP and hand-written endpoints work in every zone of a namespace.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { prefixEnd } from '../../../../../consensus/index.ts';
import { recordsAt } from '../../../../../actors/node/routing/dns/cluster-records.ts';
import { namesOf } from '../../../../../actors/node/routing/dns/reverse-names.ts';
import {
  createFlowTracker,
  FLOW_IDLE_TIMEOUT_MS,
  FLOWS_LIMIT,
} from '../../../../../actors/node/routing/federation/datagram-flows.ts';
import { socketsOf } from '../../../../../actors/node/routing/proxy-sockets.ts';
import { REPORTED_LIMIT } from '../../../../../actors/objects/federation/endpoint-reports.ts';
import { addressKey } from '../../../../../actors/objects/routing/service-addresses.ts';
import { networkKey } from '../../../../../actors/objects/routing/zone-network.ts';
import { connectedPair } from '../../../../mesh/federation/connected-pair.ts';
import { createZone } from '../../../zone/duties/zone.ts';
import { createShopZones, podEndpoint, type ShopZone, type ShopZones } from './shop-zones.ts';
import { asStored } from '../../../../stored-objects.ts';

describe('a Service of a spread namespace', () => {
  let zones: ShopZones;
  let paris: ShopZone;
  let office: ShopZone;

  beforeEach(async () => {
    zones = await createShopZones();
    ({ paris, office } = zones);
  });

  const record = ({ zone }: ShopZone, key: string, value: string): void =>
    void zone.memory.apply({ compare: [], success: [{ type: 'put', key, value }] });
  const warnings = ({ view }: ShopZone): string =>
    view
      .list('Event', 'shop')
      .map(({ reason, message }) => `${reason} ${message}`)
      .join('\n');
  const resolve = ({ view, remoteZones }: ShopZone, name: string, type = 'A') =>
    recordsAt(`${name}.shop.svc`.split('.'), { ...view, remoteZones })
      ?.filter((one) => one.type === type)
      .map(({ data }) => data);
  const headless = async (names: readonly string[], service = 'db'): Promise<void> => {
    await zones.service(service, { clusterIP: 'None' });
    for (const name of names) paris.pod(name, { app: 'db' });
    paris.slice(
      service,
      names.map((hostname) => podEndpoint(hostname, { hostname })),
    );
    await zones.settle();
  };

  it('is an Ingress backend through the userspace proxy while no local pod is ready and the other zone is reachable', async () => {
    await zones.service('web');
    assert.deepEqual(office.servers('web'), []);
    paris.pod('far', {});
    paris.slice('web', ['far']);
    office.pod('near', {});
    office.slice('web', ['near']);
    await zones.settle();
    assert.deepEqual(office.servers('web'), ['10.244.0.2:8080']);
    const conditions = { ready: false, serving: true, terminating: true };
    office.slice('web', [podEndpoint('near', { conditions })]);
    await zones.settle();
    const listener = `${office.get('Service', 'web')!.spec!.clusterIP}:80`;
    assert.deepEqual(office.servers('web'), [listener]);
    assert.equal(await office.ask(office.routes('web')[0], 'proxy'), 'far:8080/TCP');
    assert.deepEqual(office.servers('web', 'another'), [listener]);
    await zones.policy({ ingress: [{ from: [{ podSelector: {} }] }] });
    assert.deepEqual(office.servers('web', 'another'), []);
    let changes = 0;
    const stop = office.remoteZones.watch(() => changes++);
    zones.ties.cut('office', 'paris');
    stop();
    assert.ok(changes > 0);
    assert.deepEqual(office.servers('web'), ['10.244.0.2:8080']);
  });

  it('has a virtual IP of its own in each zone, which leads to the declared ports of remote pods', async () => {
    const metadata = { annotations: { 'skein.dev/virtual-ip': 'true' } };
    const spec = { clusterIP: 'None', ipFamilies: ['IPv4'], selector: { app: 'db' } };
    await paris.create('Service', 'db', { metadata, spec });
    paris.pod('far', { app: 'db' });
    paris.slice('db', ['far']);
    await zones.settle();
    const routeTo = (port: number) =>
      office.routes('db').find((one) => one.isVirtual && one.port === port);
    const key = addressKey(routeTo(0)!.clusterIP);
    assert.equal(office.store.view.get(key)?.value, office.get('Service', 'db')!.metadata!.uid);
    assert.ok(paris.routes('db').some(({ isVirtual }) => isVirtual));
    assert.equal(await office.ask(routeTo(8080)), 'far:8080/TCP');
    assert.equal(await office.ask({ ...routeTo(9000)!, port: 22 }), 'refused');
    const client = office.pod('client', {});
    await zones.policy({ policyTypes: ['Egress'], egress: [{ ports: [{ port: 9000 }] }] });
    assert.equal(await office.ask(routeTo(8080), client), 'refused');
    assert.equal(await office.ask(routeTo(9000), client), 'far:9000/TCP');
    await paris.change('Service', 'db', {
      metadata: { annotations: { 'skein.dev/virtual-ip': 'false' } },
    });
    await zones.settle();
    assert.equal(office.store.view.get(key), undefined);
  });

  it('stays on its node with internalTrafficPolicy Local', async () => {
    await zones.service('agent', { internalTrafficPolicy: 'Local' });
    paris.pod('far', {});
    paris.slice('agent', ['far']);
    await zones.settle();
    assert.equal(await office.ask(office.routes('agent')[0]), 'refused');
  });

  it("gets load balancer addresses from each zone's own machines or pool", async () => {
    const status = {
      addresses: [{ type: 'InternalIP', address: '192.0.2.2' }],
      conditions: [{ type: 'Ready', status: 'True' }],
    };
    office.put('Node', { name: 'n' }, { status });
    record(paris, networkKey, JSON.stringify({ pool: ['198.51.100.0/28'] }));
    const spec = { type: 'LoadBalancer', loadBalancerIP: '198.51.100.7', ipFamilies: ['IPv4'] };
    await zones.service('web', spec);
    const addressIn = (zone: ShopZone) =>
      zone.get('Service', 'web')?.status?.loadBalancer?.ingress?.[0]?.ip;
    await zones.until('both have addresses', () => !!addressIn(office) && !!addressIn(paris));
    assert.deepEqual([paris, office].map(addressIn), ['198.51.100.7', '192.0.2.2']);
    record(office, networkKey, JSON.stringify({ pool: ['203.0.113.9'] }));
    await zones.until('office uses its pool', () => addressIn(office) === '203.0.113.9');
    zones.share({ home: 'office' });
    await zones.run(3_000);
    assert.deepEqual([paris, office].map(addressIn), ['198.51.100.7', '203.0.113.9']);
    assert.match(warnings(office), /OtherAddressAllocated/);
  });

  it('has names for remote pods if it is headless, and each address leads to that very pod', async () => {
    await headless(['db-0', 'db-1']);
    office.pod('db-2', { app: 'db' });
    office.slice('db', [podEndpoint('db-2', { hostname: 'db-2' })]);
    await zones.settle();
    const [first, second] = ['db-0.db', 'db-1.db'].map(
      (name) => resolve(office, name)![0] as string,
    );
    assert.deepEqual(resolve(office, 'db'), ['10.244.0.2', first, second]);
    assert.equal(resolve(paris, 'db')?.length, 2);
    assert.deepEqual(
      resolve(office, '_http._tcp.db', 'SRV'),
      [2, 0, 1].map((n) => ({
        priority: 0,
        weight: 100,
        port: 8080,
        target: `db-${n}.db.shop.svc.cluster.local`,
      })),
    );
    const names = namesOf(second!, { ...office.view, remoteZones: office.remoteZones });
    assert.deepEqual(names, ['db-1.db.shop.svc.cluster.local']);
    const routeTo = (address: unknown, port: number) =>
      office.routes('db').find((one) => one.clusterIP === address && one.port === port);
    assert.equal(await office.ask(routeTo(first, 8080)), 'db-0:8080/TCP');
    assert.equal(await office.ask(routeTo(second, 9000)), 'db-1:9000/TCP');
    assert.equal(await office.ask({ ...routeTo(second, 9000)!, port: 22 }), 'refused');
    const outsider = { zone: 'paris', name: paris.pod('outsider', {}).metadata.name };
    assert.equal(await office.ask({ ...routeTo(second, 9000)!, remotePod: outsider }), 'refused');

    const client = office.get('Pod', 'db-2')!;
    const ports = [{ port: 'admin' }];
    for (const policy of [
      { ingress: [{ ports }] },
      { policyTypes: ['Egress'], egress: [{ ports }] },
    ]) {
      await zones.policy(policy);
      assert.equal(await office.ask(routeTo(first, 8080), asStored(client)), 'refused');
      assert.equal(await office.ask(routeTo(first, 9000), asStored(client)), 'db-0:9000/TCP');
    }
    office.slice('db', []);
    await zones.settle();
    assert.deepEqual(office.servers('db'), [`${first}:8080`, `${second}:8080`]);
    zones.ties.cut('office', 'paris');
    assert.equal(resolve(office, 'db-0.db'), undefined);
  });

  it('keeps an alias while its pod is not ready, releases aliases with the Service, and writes nothing when idle', async () => {
    await headless(['db-0']);
    const alias = resolve(office, 'db-0.db')![0] as string;
    assert.equal(office.remoteZones.holderOf(alias), office.get('Service', 'db')!.metadata!.uid);
    const conditions = { ready: false };
    paris.slice('db', [podEndpoint('db-0', { hostname: 'db-0', conditions })]);
    await zones.settle();
    assert.equal(resolve(office, 'db-0.db'), undefined);
    assert.equal(await office.ask(office.routes('db')[0]), 'db-0:8080/TCP');
    const revision = office.store.view.revision();
    await zones.run(3_000);
    assert.equal(office.store.view.revision(), revision);
    await paris.remove('Service', 'db');
    await zones.until('the alias is free', () => !office.remoteZones.holderOf(alias));
  });

  it('has a limited number of aliases, and says so', async () => {
    const names = Array.from({ length: REPORTED_LIMIT + 1 }, (_, n) => `db-${n}`);
    await headless(names);
    assert.equal(new Set(resolve(office, 'db')).size, REPORTED_LIMIT);
    assert.match(warnings(office), /RemotePodsLimited zone paris describes only some/);
    for (const service of ['b', 'c', 'd']) await headless(names, service);
    assert.match(warnings(office), /RemotePodsLimited .* 2000 ports/);
    const held = office.store.view.range(addressKey(''), prefixEnd(addressKey(''))).kvs;
    assert.equal(held.length, 1_000);
  });

  it('forwards UDP, until the pod is no longer an endpoint', async () => {
    await zones.service('dns', { ports: [{ name: 'http', port: 80, protocol: 'UDP' }] });
    paris.pod('far', {});
    paris.slice('dns', ['far'], 'UDP');
    await zones.settle();
    const route = office.routes('dns')[0]!;
    const addresses = { frontAddress: '', hasClusterAddresses: true };
    assert.ok(socketsOf(route, addresses, true).some(({ takes }) => takes === 'rest'));
    const flow = await office.open(route, 'host');
    flow.write('hello');
    assert.equal(String(await once(flow, 'data')), 'far:8080/UDP');
    paris.slice('dns', [], 'UDP');
    await zones.until('the flow ends', () => flow.destroyed, 5_000);
  });

  it('without a selector uses external addresses from every zone, and pod addresses only in their own', async () => {
    await zones.service('db', { selector: {} });
    const answerWith = async (endpoint: object): Promise<string> => {
      for (const zone of [paris, office]) zone.slice('db', [endpoint]);
      await zones.settle();
      return office.ask(office.routes('db')[0]);
    };
    paris.pod('leader', {});
    office.pod('unrelated', {});
    assert.equal(await answerWith({ addresses: ['192.0.2.5'] }), 'office dialled 192.0.2.5:8080');
    assert.equal(await answerWith({ addresses: ['10.244.0.2'] }), 'paris dialled 10.244.0.2:8080');
    assert.equal(await answerWith(podEndpoint('leader')), 'leader:8080/TCP');
    assert.deepEqual(office.routes('db')[0]!.endpoints, []);
  });
});

describe('UDP flows between zones', () => {
  const scene = () => {
    const zone = createZone(1, ['a']);
    const track = createFlowTracker(zone.peers[0]!.simulated.clock);
    const open = (namespace: string) => track(namespace, connectedPair()[0], () => true);
    return { zone, open };
  };

  it('end when they are idle', async () => {
    const { zone, open } = scene();
    const [idle, busy] = [open('shop'), open('shop')];
    await zone.run(FLOW_IDLE_TIMEOUT_MS / 2);
    busy.write('hello');
    await zone.run(FLOW_IDLE_TIMEOUT_MS * 0.6);
    assert.deepEqual([idle.destroyed, busy.destroyed], [true, false]);
  });

  it('are limited at the expense of the namespace that has the most', () => {
    const { open } = scene();
    const quiet = open('quiet');
    const flood = Array.from({ length: 2 * FLOWS_LIMIT }, () => open('flood'));
    assert.equal(flood.filter(({ destroyed }) => !destroyed).length, FLOWS_LIMIT - 1);
    assert.ok(!quiet.destroyed && !flood.at(-1)!.destroyed);
  });
});
