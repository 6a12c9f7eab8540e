// Device objects can be written by authorised users once every peer of the zone knows their kinds.

import assert from 'node:assert/strict';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { createFixture, type Fixture } from './api-fixture.ts';

const GROUP = '/apis/resource.k8s.io/v1';
const CLAIMS = `${GROUP}/namespaces/default/resourceclaims`;

const claim = (exactly: object = {}): JsonObject => ({
  metadata: { name: 'gpu' },
  spec: { devices: { requests: [{ name: 'a', exactly: { deviceClassName: 'gpu', ...exactly } }] } },
});

describe('a claim on devices', () => {
  let fixture: Fixture;

  beforeEach(async () => {
    fixture = await createFixture();
  });

  it('is taken with its defaults, and its status by its own path', async () => {
    const made = await fixture.json('POST', CLAIMS, claim());
    const exactly = { deviceClassName: 'gpu', allocationMode: 'ExactCount', count: 1 };
    assert.deepEqual(made['spec'], { devices: { requests: [{ name: 'a', exactly }] } });
    const result = { request: 'a', driver: 'gpu.example.com', pool: 'n1', device: 'gpu-0' };
    const status = { allocation: { devices: { results: [result] } } };
    const put = await fixture.json('PUT', `${CLAIMS}/gpu/status`, { ...made, status });
    assert.deepEqual(put['status'], status);
    const other = { ...put, status: { allocation: { devices: {} } } };
    const refused = await fixture.json('PUT', `${CLAIMS}/gpu/status`, other);
    assert.match(String(refused['message']), /status\.allocation: .*field is immutable/);
  });

  it('gets admin access only where the namespace allows it', async () => {
    const refused = await fixture.json('POST', CLAIMS, claim({ adminAccess: true }));
    assert.deepEqual([refused['code'], refused['reason']], [403, 'Forbidden']);
    assert.match(String(refused['message']), /resource\.kubernetes\.io\/admin-access: true/);
    const labels = { 'resource.kubernetes.io/admin-access': 'true' };
    const headers = { 'content-type': 'application/merge-patch+json' };
    await fixture.json('PATCH', '/api/v1/namespaces/default', { metadata: { labels } }, headers);
    const made = await fixture.json('POST', CLAIMS, claim({ adminAccess: true }));
    assert.equal(made['kind'], 'ResourceClaim');
  });
});
