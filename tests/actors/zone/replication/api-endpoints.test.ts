// The Service through which containers find the API: it exists where containers run, with every live peer as an
// endpoint.

import assert from 'node:assert/strict';
import { createCluster, testNode } from './cluster.ts';

const NAMES = ['one', 'two', 'three'];

const nodeWith = (drivers: string) => (name: string) =>
  testNode(name, {
    metadata: {
      annotations: {
        'skein.dev/drivers': drivers,
        'skein.dev/api': `192.0.2.${NAMES.indexOf(name) + 1}:6443`,
      },
    },
  });

describe('the Service of the API', () => {
  it('routes to every live peer, and is recreated when it is deleted', async () => {
    const cluster = await createCluster(1, NAMES, { node: nodeWith('cri') });
    await cluster.create('Namespace', { metadata: { name: 'default', uid: 'n' } });
    const { view, write } = cluster.eye().objects;
    const service = () => view.get('Service', 'default', 'kubernetes');
    const addresses = () =>
      (view.get('Endpoints', 'default', 'kubernetes')?.subsets ?? []).flatMap(
        ({ addresses: ready = [], ports = [] }) => ready.map(({ ip }) => `${ip}:${ports[0]?.port}`),
      );
    await cluster.until('all are behind it', () => addresses().length === 3);
    assert.deepEqual(addresses(), ['192.0.2.1:6443', '192.0.2.2:6443', '192.0.2.3:6443']);
    assert.equal(service()?.spec?.clusterIP, '10.96.0.1');

    cluster.kill('three');
    await cluster.until('the dead one is not', () => addresses().length === 2);

    const gone = service()!;
    void write([{ type: 'delete', kind: 'Service', object: gone }]);
    const isNew = () => ![undefined, gone.metadata?.uid].includes(service()?.metadata?.uid);
    await cluster.until('it is back', () => isNew() && addresses().length === 2);
  });

  it('is not there where all pods are processes', async () => {
    const cluster = await createCluster(2, NAMES, { node: nodeWith('process') });
    await cluster.create('Namespace', { metadata: { name: 'default', uid: 'n' } });
    const { view } = cluster.eye().objects;
    const account = () => view.get('ServiceAccount', 'default', 'default');
    await cluster.until('the zone is at work', () => account() !== undefined);
    assert.deepEqual(view.list('Service'), []);
  });
});
