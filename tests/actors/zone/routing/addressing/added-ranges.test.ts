// A second range for Services, as people add it with kubectl: used at once, and gone with its last Service.

import assert from 'node:assert/strict';
import type { ServiceSpec } from 'kubernetes-types/core/v1.d.ts';
import {
  addedRanges,
  createServiceRanges,
} from '../../../../../actors/objects/routing/added-ranges.ts';
import { networkKey } from '../../../../../actors/objects/routing/zone-network.ts';
import {
  allocateAddresses,
  releaseAddresses,
} from '../../../../../actors/objects/routing/service-addresses.ts';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import { serviceRangeController } from '../../../../../actors/zone/routing/addressing/service-range-controller.ts';
import { createSeededRandom } from '../../../../../runtime/index.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';

function scene() {
  const store = createMemoryStore();
  const { view, write } = createObjects(store);
  const settings = { services: ['10.96.0.0/29'], pods: ['10.244.0.0/16'] };
  const put = (key: string, value: string): void =>
    void store.apply({ compare: [], success: [{ type: 'put', key, value }] });
  put(networkKey, JSON.stringify(settings));
  const run = async (name: string): Promise<void> => {
    const moment = { nowMs: 0, random: createSeededRandom(1) };
    const { writes, also } = serviceRangeController(store.view).reconcile(view, name, moment);
    const done = await write(writes, also);
    assert.ok(done.ok, JSON.stringify(done));
  };
  const add = async (name: string, ...cidrs: string[]): Promise<void> => {
    const object = { metadata: { name, uid: name }, spec: { cidrs } };
    assert.ok((await write([{ type: 'create', kind: 'ServiceCIDR', object }])).ok);
    await run(name);
  };
  const addMachine = async (name: string, address: string): Promise<void> => {
    const status = { addresses: [{ type: 'InternalIP', address }] };
    const object = { metadata: { name, uid: name }, status };
    assert.ok((await write([{ type: 'create', kind: 'Node', object }])).ok);
  };
  const end = async (name: string): Promise<void> => {
    const known = view.get('ServiceCIDR', '', name)!;
    const metadata = { ...known.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' };
    const object = { ...known, metadata };
    assert.ok((await write([{ type: 'update', kind: 'ServiceCIDR', object }])).ok);
    await run(name);
  };
  const context = (uid: string) => ({ view: store.view, isAlive: () => true, uid, seed: uid });
  /** The address of a new Service. */
  const give = (uid: string, asked?: string): ServiceSpec => {
    const given = { ports: [{ port: 80 }], ...(asked !== undefined && { clusterIP: asked }) };
    const { spec, allocation } = allocateAddresses(given, context(uid));
    store.apply({ compare: [...allocation.compare], success: [...allocation.success] });
    return spec;
  };
  const free = (uid: string, spec: ServiceSpec): void => {
    const { compare, success } = releaseAddresses(spec, undefined, context(uid));
    store.apply({ compare: [...compare], success: [...success] });
  };
  const told = (name: string): string => {
    const [ready] = view.get('ServiceCIDR', '', name)?.status?.conditions ?? [];
    return `${ready?.status} ${ready?.reason}`;
  };
  return { store, view, put, run, add, addMachine, end, give, free, told };
}

describe('a range of Services that is added', () => {
  it('is used when the first one is full, and asked for by address', async () => {
    const { store, add, give, told } = scene();
    for (const uid of ['a', 'b', 'c', 'd', 'e']) give(uid);
    assert.throws(() => give('f'), /no address of 10\.96\.0\.0\/29 is free/);
    const { has } = createServiceRanges(store.view);
    assert.ok(!has('10.112.0.7'));
    await add('more', '10.112.0.0/28');
    assert.equal(told('more'), 'True Served');
    assert.match(give('f').clusterIP!, /^10\.112\.0\./);
    assert.equal(give('g', '10.112.0.9').clusterIP, '10.112.0.9');
    assert.throws(() => give('h', '10.113.0.9'), /10\.96\.0\.0\/29, 10\.112\.0\.0\/28/);
    assert.ok(has('10.112.0.7'));
  });

  it('goes with the last Service that has an address there, and gives none meanwhile', async () => {
    const { store, view, run, add, end, give, free, told } = scene();
    await add('more', '10.112.0.0/28');
    const spec = give('a', '10.112.0.9');
    await end('more');
    assert.equal(told('more'), 'False Terminating');
    assert.throws(() => give('b', '10.112.0.10'), /not in the valid range/);
    free('a', spec);
    await run('more');
    assert.equal(view.get('ServiceCIDR', '', 'more'), undefined);
    assert.deepEqual(addedRanges(store.view), {});
  });

  it('may contain the first range, whose addresses then do not block its deletion', async () => {
    const { add, end, give, view } = scene();
    await add('wide', '10.96.0.0/24');
    give('a', '10.96.0.4');
    await end('wide');
    assert.equal(view.get('ServiceCIDR', '', 'wide'), undefined);
  });

  it('is refused where pods or machines are, and for a family that the cluster does not have', async () => {
    const { store, add, addMachine, told } = scene();
    await addMachine('one', '10.2.0.9');
    await add('lan', '10.2.0.0/16');
    assert.equal(told('lan'), 'False RangeNotUsable');
    await add('pods', '10.244.7.0/24');
    await add('six', 'fd00:96::/112');
    assert.deepEqual([told('pods'), told('six')], Array(2).fill('False RangeNotUsable'));
    assert.deepEqual(addedRanges(store.view), {});
  });
});
