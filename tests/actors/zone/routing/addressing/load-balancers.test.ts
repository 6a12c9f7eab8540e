// LoadBalancer Services get the machines' addresses or a pool address, and none if another controller assigns them.

import assert from 'node:assert/strict';
import type { Service } from 'kubernetes-types/core/v1.d.ts';
import {
  poolAllocations,
  poolHolders,
} from '../../../../../actors/objects/routing/address-pool.ts';
import { networkKey } from '../../../../../actors/objects/routing/zone-network.ts';
import { addressingDuties } from '../../../../../actors/zone/routing/addressing/addressing-duties.ts';
import { createCluster, testNode, testService, type Cluster } from '../../replication/cluster.ts';

const PEERS = ['one', 'three', 'two'];

const machine = (name: string) =>
  testNode(name, {
    metadata: {
      name,
      annotations: { 'skein.dev/reserved-addresses': '198.51.100.0,198.51.100.1,198.51.100.255' },
    },
    status: {
      addresses: [{ type: 'InternalIP', address: `192.0.2.${PEERS.indexOf(name) + 1}` }],
      allocatable: { cpu: '4', memory: '8Gi', pods: '110' },
      conditions: [{ type: 'Ready', status: 'True', reason: 'PeerReady' }],
    },
  });

const balanced = (name: string, change: Service['spec'] = {}, annotations = {}): Service => {
  const service = testService(name);
  const spec = { ...service.spec, type: 'LoadBalancer', ipFamilies: ['IPv4'], ...change };
  return { ...service, metadata: { ...service.metadata, annotations }, spec };
};

describe('a Service of type LoadBalancer', () => {
  let cluster: Cluster;
  const addressesOf = (name: string) => {
    const service = cluster.eye().objects.view.get('Service', 'default', name);
    const ingress = service?.status?.loadBalancer?.ingress ?? [];
    return ingress.map(({ ip }) => ip).join(' ');
  };
  const until = (name: string, expected: string) =>
    cluster.until(`${name} has ${expected || 'none'}`, () => addressesOf(name) === expected);
  const pool = (...addresses: readonly string[]): void => {
    const value = JSON.stringify({ pool: addresses });
    cluster.memory.apply({ compare: [], success: [{ type: 'put', key: networkKey, value }] });
  };

  beforeEach(async () => {
    cluster = await createCluster(3, PEERS, {
      node: machine,
      duties: ({ store, objects }) =>
        addressingDuties(store, objects, { isMember: () => true, prefix: '/members/' }),
    });
    await cluster.create('Namespace', { metadata: { name: 'default', uid: 'n' } });
  });

  it('has the addresses of all ready machines', async () => {
    await cluster.create('Service', balanced('web'));
    await until('web', '192.0.2.1 192.0.2.2 192.0.2.3');
    cluster.kill('two');
    await until('web', '192.0.2.1 192.0.2.2');
    await cluster.change('Service', 'web', (service) => ({
      ...service,
      spec: { ...service.spec, type: 'ClusterIP' },
    }));
    await until('web', '');
  });

  it("gets a warning that it cannot have the machines' SSH port", async () => {
    const ssh = balanced('git', { ports: [{ port: 22 }] });
    await cluster.create('Service', ssh);
    const said = (): boolean =>
      cluster
        .eye()
        .objects.view.list('Event')
        .some(({ message = '' }) => /port 22 .* is reserved for SSH.*--pool/.test(message));
    await cluster.until('an Event says so', said);
  });

  it('has the addresses of the machines with its pods, if its traffic policy is Local', async () => {
    await cluster.create('Service', balanced('web', { externalTrafficPolicy: 'Local' }));
    await cluster.create('EndpointSlice', {
      metadata: {
        name: 'web-1',
        namespace: 'default',
        uid: 'slice',
        labels: { 'kubernetes.io/service-name': 'web' },
      },
      addressType: 'IPv4',
      endpoints: [{ addresses: ['10.244.1.2'], nodeName: 'three', conditions: { ready: true } }],
    });
    await until('web', '192.0.2.2');
  });

  it('has one address of the pool, which nobody else gets, until it is gone', async () => {
    pool('198.51.100.7', '198.51.100.8');
    for (const name of ['a', 'b']) await cluster.create('Service', balanced(name));
    await cluster.until('both have one', () => addressesOf('a') !== '' && addressesOf('b') !== '');
    assert.equal(new Set([addressesOf('a'), addressesOf('b')]).size, 2);
    await cluster.create('Service', balanced('c'));
    const events = () => cluster.eye().objects.view.list('Event');
    await cluster.until('the third is told why not', () =>
      events().some(({ message }) => message?.includes('the pool has no free address') === true),
    );
    const { view, write } = cluster.eye().objects;
    const freed = addressesOf('a');
    void write([{ type: 'delete', kind: 'Service', object: view.get('Service', 'default', 'a')! }]);
    await cluster.until('it is free', () => poolAllocations(cluster.memory.view).size === 1);
    await until('c', freed);
  });

  it('shares an address with Services that have other ports and agree to it', async () => {
    pool('198.51.100.7', '198.51.100.8');
    const key = { 'metallb.io/allow-shared-ip': 'dns' };
    const asking = (port: number, protocol = 'TCP') => ({
      loadBalancerIP: '198.51.100.8',
      ports: [{ port, protocol }],
    });
    const said = (text: RegExp) =>
      cluster.until(`an Event says ${text}`, () =>
        cluster
          .eye()
          .objects.view.list('Event')
          .some(({ message = '' }) => text.test(message)),
      );
    await cluster.create('Service', balanced('tcp', asking(53), key));
    await until('tcp', '198.51.100.8');
    await cluster.create('Service', balanced('udp', asking(53, 'UDP'), key));
    await until('udp', '198.51.100.8');
    await cluster.create('Service', balanced('any', { ports: [{ port: 853 }] }, key));
    await until('any', '198.51.100.8');
    await cluster.create('Service', balanced('keyless', asking(80)));
    await said(/give both the same annotation/);
    await cluster.create(
      'Service',
      balanced('local', { ...asking(81), externalTrafficPolicy: 'Local' }, key),
    );
    await said(/both need the externalTrafficPolicy Cluster/);
    await cluster.create('Service', balanced('twin', asking(53), key));
    await said(/both have the port 53\/TCP/);
    const { view, write } = cluster.eye().objects;
    void write([
      { type: 'delete', kind: 'Service', object: view.get('Service', 'default', 'tcp')! },
    ]);
    await until('twin', '198.51.100.8');
    assert.deepEqual(
      [...poolHolders(cluster.memory.view).values()],
      [['default/udp', 'default/any', 'default/twin']],
    );
  });

  it('has no address of a router or machine, even if the pool is their whole network', async () => {
    pool('198.51.100.0/30', '192.0.2.1', '192.0.2.9');
    await cluster.create('Service', balanced('a'));
    await until('a', '198.51.100.2');
    await cluster.create('Service', balanced('b', { loadBalancerIP: '198.51.100.1' }));
    await cluster.until('the second is told why not', () =>
      cluster
        .eye()
        .objects.view.list('Event')
        .some(({ message = '' }) => message.startsWith('198.51.100.1 is a router of ')),
    );
    for (const name of ['c', 'd']) await cluster.create('Service', balanced(name));
    await cluster.until('both have one', () =>
      ['c', 'd'].every((name) => addressesOf(name) !== ''),
    );
    const given = ['c', 'd'].map(addressesOf).sort();
    assert.deepEqual(given, ['192.0.2.9', '198.51.100.3']);
  });

  it('may request an address, in the forms that other load balancers accept', async () => {
    pool('198.51.100.0/24');
    const desired = { 'metallb.io/loadBalancerIPs': '198.51.100.40' };
    await cluster.create('Service', balanced('a', {}, desired));
    await cluster.create('Service', balanced('b', { loadBalancerIP: '198.51.100.41' }));
    await until('a', '198.51.100.40');
    await until('b', '198.51.100.41');
  });

  it('is left alone where another program gives the address', async () => {
    const told = { loadBalancer: { ingress: [{ ip: '203.0.113.9' }] } };
    const fieldsV1 = { 'f:status': { 'f:loadBalancer': { 'f:ingress': {} } } };
    const written = balanced('written');
    await cluster.create('Service', {
      ...written,
      metadata: {
        ...written.metadata,
        managedFields: [
          { manager: 'metallb', operation: 'Update', subresource: 'status', fieldsV1 },
        ],
      },
      status: told,
    });
    const classed = balanced('classed', { loadBalancerClass: 'example.com/theirs' });
    await cluster.create('Service', { ...classed, status: told });
    await cluster.create('Service', balanced('ours'));
    await until('ours', '192.0.2.1 192.0.2.2 192.0.2.3');
    assert.deepEqual(
      [addressesOf('written'), addressesOf('classed')],
      ['203.0.113.9', '203.0.113.9'],
    );
  });
});
