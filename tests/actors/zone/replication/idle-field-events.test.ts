// An object whose fields have no effect says so in one Event, however often it changes.

import assert from 'node:assert/strict';
import { serviceAddressController } from '../../../../actors/zone/routing/addressing/service-address-controller.ts';
import { controllerDuty } from '../../../../actors/zone/duties/controller-actor.ts';
import { createCluster, testService } from './cluster.ts';

describe('Events about fields without effect', () => {
  it('are made when such a field is set, and not repeated by later changes', async () => {
    const cluster = await createCluster(1, ['one', 'two', 'three']);
    const notes = () =>
      cluster
        .eye()
        .objects.view.list('Event')
        .filter(({ reason }) => reason === 'WithoutEffect')
        .map(({ involvedObject, message, count }) => [involvedObject.name, message, count]);
    const ingress = (name: string, defaultBackend: object) => ({
      metadata: { name, namespace: 'default' },
      spec: { defaultBackend },
    });
    const service = { name: 'web', port: { number: 80 } };
    await cluster.create('Ingress', ingress('plain', { service }));
    const resource = { apiGroup: 'example.org', kind: 'Bucket', name: 'a' };
    await cluster.create('Ingress', ingress('stored', { resource }));
    await cluster.until('it is noted', () => notes().length > 0);
    const expected =
      'spec.defaultBackend.resource has no effect in this cluster: requests are answered with 503: specify a Service';
    assert.deepEqual(notes(), [['stored', expected, 1]]);
    await cluster.change('Ingress', 'stored', ({ metadata, ...others }) => ({
      ...others,
      metadata: { ...metadata, labels: { changed: 'yes' } },
    }));
    await cluster.run(5_000);
    assert.deepEqual(notes(), [['stored', expected, 1]]);
  });

  it('are not made about the IPAddress that the cluster itself shows for a Service', async () => {
    const cluster = await createCluster(2, ['one'], {
      duties: ({ objects }) => [controllerDuty(serviceAddressController, objects)],
    });
    const { view } = cluster.eye().objects;
    const service = testService('web');
    const spec = { ...service.spec, clusterIP: '10.96.0.7', clusterIPs: ['10.96.0.7'] };
    await cluster.create('Service', { ...service, spec });
    await cluster.until('its address is shown', () => view.list('IPAddress').length === 1);
    await cluster.run(5_000);
    const notes = view.list('Event').filter(({ reason }) => reason === 'WithoutEffect');
    assert.deepEqual(notes, []);
  });
});
