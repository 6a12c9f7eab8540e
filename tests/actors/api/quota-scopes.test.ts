// Quotas by scope, for devices, and for objects that grow.

import assert from 'node:assert/strict';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { createFixture, pod, type Fixture } from './api-fixture.ts';

const CORE = '/api/v1/namespaces/default';
const DEVICE_CLAIMS = '/apis/resource.k8s.io/v1/namespaces/default/resourceclaims';
const MERGE = { 'content-type': 'application/merge-patch+json' };

describe('a quota', () => {
  let fixture: Fixture;
  beforeEach(async () => {
    fixture = await createFixture();
  });
  const limit = async (spec: JsonObject): Promise<void> => {
    const body = { metadata: { name: 'q' }, spec };
    assert.equal((await fixture.ask('POST', `${CORE}/resourcequotas`, body)).status, 201);
  };
  const create = async (path: string, name: string, spec: unknown): Promise<number> =>
    (await fixture.ask('POST', path, { metadata: { name }, spec })).status;

  it('limits the pods whose affinity reaches into other namespaces', async () => {
    await limit({ hard: { pods: '0' }, scopes: ['CrossNamespacePodAffinity'] });
    const withTerm = (name: string, term: JsonObject): Promise<number> => {
      const preferred = [{ weight: 1, podAffinityTerm: { topologyKey: 'zone', ...term } }];
      const podAntiAffinity = { preferredDuringSchedulingIgnoredDuringExecution: preferred };
      const spec = { ...(pod(name)['spec'] as JsonObject), affinity: { podAntiAffinity } };
      return create(`${CORE}/pods`, name, spec);
    };
    assert.equal(await withTerm('own', {}), 201);
    assert.equal(await withTerm('named', { namespaces: ['other'] }), 403);
    assert.equal(await withTerm('all', { namespaceSelector: {} }), 403);
  });

  it('limits the claims of a VolumeAttributesClass', async () => {
    const scope = { scopeName: 'VolumeAttributesClass', operator: 'In', values: ['gold'] };
    const scopeSelector = { matchExpressions: [scope] };
    await limit({ hard: { persistentvolumeclaims: '1' }, scopeSelector });
    const statuses = [];
    for (const [i, volumeAttributesClassName] of ['gold', 'silver', undefined, 'gold'].entries()) {
      const resources = { requests: { storage: '1Gi' } };
      const spec = { accessModes: ['ReadWriteOnce'], resources, volumeAttributesClassName };
      statuses.push(await create(`${CORE}/persistentvolumeclaims`, `c${i}`, spec));
    }
    assert.deepEqual(statuses, [201, 201, 201, 403]);
  });

  it('limits the devices of a class, and counts the largest alternative', async () => {
    await limit({ hard: { 'gpu.deviceclass.resource.k8s.io/devices': '5' } });
    const gpus = (count: number): JsonObject => ({ deviceClassName: 'gpu', count });
    const claim = (name: string, request: JsonObject): Promise<number> =>
      create(DEVICE_CLAIMS, name, { devices: { requests: [{ name: 'r', ...request }] } });
    const firstAvailable = [3, 2].map((count) => ({ name: `n${count}`, ...gpus(count) }));
    assert.equal(await claim('either', { firstAvailable }), 201);
    assert.equal(await claim('three', { exactly: gpus(3) }), 403);
    assert.equal(await claim('two', { exactly: gpus(2) }), 201);
    assert.equal(await claim('other', { exactly: { deviceClassName: 'fpga' } }), 201);
  });

  it('refuses an update that needs more than is left, and no other', async () => {
    await limit({ hard: { 'services.nodeports': '0' } });
    await create(`${CORE}/services`, 'web', { ports: [{ port: 80 }] });
    const patch = async (body: JsonObject): Promise<number> =>
      (await fixture.ask('PATCH', `${CORE}/services/web`, body, MERGE)).status;
    assert.equal(await patch({ spec: { type: 'NodePort' } }), 403);
    assert.equal(await patch({ metadata: { labels: { app: 'web' } } }), 200);
  });
});
