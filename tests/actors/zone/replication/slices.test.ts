// Slices of Services by the names that other programs know them by, and those of Endpoints written by hand.

import assert from 'node:assert/strict';
import type { Endpoints, Service } from 'kubernetes-types/core/v1.d.ts';
import { createObjects, type ObjectStore } from '../../../../actors/objects/store/object-store.ts';
import type { Controller } from '../../../../actors/zone/duties/controller.ts';
import { coreEndpointsController } from '../../../../actors/zone/replication/endpoints/core-endpoints-controller.ts';
import { endpointsController } from '../../../../actors/zone/replication/endpoints/endpoints-controller.ts';
import { mirroringController } from '../../../../actors/zone/replication/endpoints/mirroring-controller.ts';
import { serviceRangeController } from '../../../../actors/zone/routing/addressing/service-range-controller.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { testService } from './cluster.ts';

const MANAGED_BY = 'endpointslice.kubernetes.io/managed-by';

describe('slices', () => {
  let objects: ObjectStore;
  const random = createSeededRandom(1);

  beforeEach(() => {
    objects = createObjects(createMemoryStore());
  });

  const write = async (...writes: Parameters<ObjectStore['write']>[0]): Promise<void> => {
    const written = await objects.write(writes);
    if (!written.ok) throw written.error;
  };
  /** Lets a controller do all its work; how many writes it took. */
  const run = async (controller: Controller): Promise<number> => {
    let count = 0;
    for (const key of controller.allKeys(objects.view)) {
      const { writes } = controller.reconcile(objects.view, key, { nowMs: 0, random });
      await write(...writes);
      count += writes.length;
    }
    return count;
  };
  const slices = () => objects.view.list('EndpointSlice');
  const managers = () => slices().map(({ metadata }) => metadata?.labels?.[MANAGED_BY]);

  it("have Kubernetes' managed-by label, which replaces that of format level 1", async () => {
    await write({ type: 'create', kind: 'Service', object: testService('web') });
    await run(endpointsController);
    const slice = slices()[0]!;
    const labels = { ...slice.metadata.labels, [MANAGED_BY]: 'endpoints.skein.dev' };
    const object = { ...slice, metadata: { ...slice.metadata, labels } };
    await write({ type: 'update', kind: 'EndpointSlice', object });
    await run(endpointsController);
    assert.deepEqual(managers(), ['endpointslice-controller.k8s.io']);
  });

  it('mirror Endpoints that somebody wrote for a Service without a selector', async () => {
    const { selector: _, ...spec } = testService('web').spec!;
    const service: Service = { ...testService('web'), spec };
    const endpoints = (ip: string): Endpoints => ({
      metadata: { name: 'web', namespace: 'default', uid: 'hand', labels: { mine: 'yes' } },
      subsets: [
        { addresses: [{ ip }], notReadyAddresses: [{ ip: '10.1.2.9' }], ports: [{ port: 80 }] },
      ],
    });
    await write({ type: 'create', kind: 'Service', object: service });
    await write({ type: 'create', kind: 'Endpoints', object: endpoints('10.1.2.3') });
    await run(mirroringController);
    const [slice] = slices();
    assert.deepEqual(slice?.endpoints, [
      { addresses: ['10.1.2.3'], conditions: { ready: true } },
      { addresses: ['10.1.2.9'], conditions: { ready: false } },
    ]);
    assert.deepEqual(slice.ports, [{ name: '', port: 80, protocol: 'TCP' }]);
    assert.deepEqual(slice.metadata?.labels, {
      mine: 'yes',
      'kubernetes.io/service-name': 'web',
      [MANAGED_BY]: 'endpointslicemirroring-controller.k8s.io',
    });
    assert.equal(await run(coreEndpointsController), 0, 'they stay as they were written');
    assert.equal(await run(mirroringController), 0);

    const found = objects.view.get('Endpoints', 'default', 'web')!;
    const object = { ...found, subsets: endpoints('10.2.3.4').subsets! };
    await write({ type: 'update', kind: 'Endpoints', object });
    await run(mirroringController);
    const addresses = slices().flatMap((one) => one.endpoints.flatMap((end) => end.addresses));
    assert.deepEqual(addresses.sort(), ['10.1.2.9', '10.2.3.4']);
    const last = objects.view.get('Endpoints', 'default', 'web')!;
    await write({ type: 'delete', kind: 'Endpoints', object: last });
    await run(mirroringController);
    assert.deepEqual(slices(), []);
  });

  it('have the addresses of pods in the families of the Service', async () => {
    const pod = (name: string, ...ips: readonly string[]) => ({
      metadata: { name, namespace: 'default', uid: name, labels: { app: 'web' } },
      spec: {
        containers: [{ name: 'main', image: 'x', ports: [{ name: 'http', containerPort: 8080 }] }],
      },
      status: { phase: 'Running', podIP: ips[0]!, podIPs: ips.map((ip) => ({ ip })) },
    });
    const service = testService('web');
    const within = (...ipFamilies: string[]) => ({
      ...service,
      spec: { ...service.spec, ipFamilies },
    });
    await write(
      { type: 'create', kind: 'Service', object: within('IPv4', 'IPv6') },
      { type: 'create', kind: 'Pod', object: pod('both', '10.244.1.2', 'fd00::2') },
      // Its machine has no IPv6.
      { type: 'create', kind: 'Pod', object: pod('old', '10.244.2.2') },
    );
    const told = () =>
      slices()
        .map(({ addressType, endpoints }) =>
          [addressType, ...endpoints.flatMap(({ addresses }) => addresses)].join(' '),
        )
        .toSorted((a, b) => a.localeCompare(b));
    await run(endpointsController);
    assert.deepEqual(told(), ['IPv4 10.244.1.2 10.244.2.2', 'IPv6 fd00::2']);
    const both = objects.view.get('Service', 'default', 'web')!;
    const { spec } = within('IPv4');
    await write({ type: 'update', kind: 'Service', object: { ...both, spec } });
    await run(endpointsController);
    assert.deepEqual(told(), ['IPv4 10.244.1.2 10.244.2.2']);
  });

  it('do not mirror Endpoints that a controller manages, or that opt out', async () => {
    await write({ type: 'create', kind: 'Service', object: testService('web') });
    await run(endpointsController);
    await run(coreEndpointsController);
    assert.equal(await run(mirroringController), 0);
  });
});

describe('the range of Services', () => {
  it('is there, named as in every cluster, and comes back', async () => {
    const store = createMemoryStore();
    const { view, write } = createObjects(store);
    const run = async (): Promise<number> => {
      const moment = { nowMs: 0, random: createSeededRandom(1) };
      const { writes } = serviceRangeController(store.view).reconcile(view, 'kubernetes', moment);
      assert.ok((await write(writes)).ok);
      return writes.length;
    };
    const range = () => view.get('ServiceCIDR', '', 'kubernetes');
    await run();
    assert.deepEqual(range()?.spec?.cidrs, ['10.96.0.0/12']);
    assert.equal(range()?.status?.conditions?.[0]?.status, 'True');
    assert.equal(await run(), 0);
    await write([{ type: 'delete', kind: 'ServiceCIDR', object: range()! }]);
    await run();
    assert.ok(range());
  });
});
