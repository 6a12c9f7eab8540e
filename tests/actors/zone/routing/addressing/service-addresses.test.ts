// The addresses of Services are shown as objects: made, handed on and removed with them.

import assert from 'node:assert/strict';
import { addressingDuties } from '../../../../../actors/zone/routing/addressing/addressing-duties.ts';
import { createCluster, testService } from '../../replication/cluster.ts';

describe('the cluster address of a Service', () => {
  it('is an IPAddress that names the Service, and passes to the next Service with that address', async () => {
    const cluster = await createCluster(1, ['one'], {
      duties: ({ store, objects }) =>
        addressingDuties(store, objects, { isMember: () => true, prefix: '/members/' }),
    });
    await cluster.create('Namespace', { metadata: { name: 'default', uid: 'n' } });
    const { view, write } = cluster.eye().objects;
    const shown = (): string =>
      view
        .list('IPAddress')
        .map(({ metadata, spec }) => `${metadata?.name} ${spec?.parentRef.name}`)
        .join();
    const make = (name: string, clusterIP = '10.96.3.4') => {
      const service = testService(name);
      const spec = { ...service.spec, clusterIP, clusterIPs: [clusterIP] };
      return cluster.create('Service', { ...service, spec });
    };
    await make('web');
    await cluster.until('it is shown', () => shown() === '10.96.3.4 web');
    void write([
      { type: 'delete', kind: 'Service', object: view.get('Service', 'default', 'web')! },
    ]);
    await cluster.until('it is gone', () => shown() === '');
    await make('next');
    await cluster.until('another has it', () => shown() === '10.96.3.4 next');
    const [address] = view.list('IPAddress');
    assert.equal(address?.metadata?.labels?.['ipaddress.kubernetes.io/ip-family'], 'IPv4');
    await make('written-otherwise', 'FD00:96:0::00A1');
    await cluster.until('it has the usual form', () =>
      shown().split(',').includes('fd00:96::a1 written-otherwise'),
    );
  });
});
