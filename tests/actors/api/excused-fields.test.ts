// What an administrator may write although rules refuse it, and what nobody may.

import assert from 'node:assert/strict';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { as, createFixture, pod, type Fixture } from './api-fixture.ts';

const PODS = '/api/v1/namespaces/default/pods';
const POLICY = 'spec.containers[0].restartPolicy';

const old = (more: JsonObject = {}): JsonObject =>
  pod('old', {
    spec: { containers: [{ name: 'main', image: 'none', restartPolicy: 'never', ...more }] },
  });
const excusing = (...fields: string[]): string =>
  new URLSearchParams(fields.map((field): [string, string] => ['excusedField', field])).toString();

describe('fields that are excused', () => {
  let fixture: Fixture;
  beforeEach(async () => {
    fixture = await createFixture({ roles: true });
  });
  const create = (body: JsonObject, query: string, headers?: Record<string, string>) =>
    fixture.json('POST', `${PODS}?${query}`, body, headers);

  it('are stored as they are, but only if all that are wrong are named', async () => {
    assert.equal((await create(old(), ''))['code'], 422);
    const twice = old({ imagePullPolicy: 'Often' });
    assert.equal((await create(twice, excusing(POLICY)))['code'], 422);
    const both = excusing(POLICY, 'spec.containers[0].imagePullPolicy');
    assert.match(JSON.stringify((await create(twice, both))['spec']), /"restartPolicy":"never"/);
  });

  it('include neither metadata nor immutable fields', async () => {
    assert.equal((await create(pod('No/Name'), excusing('metadata.name')))['code'], 422);
    await create(old(), excusing(POLICY));
    const changed = old({ workingDir: '/other' });
    const answer = await fixture.json('PUT', `${PODS}/old?${excusing(POLICY, 'spec')}`, changed);
    assert.match(answer['message'] as string, /pod updates may not change fields/);
  });

  it('are refused to others, whatever they may create', async () => {
    await fixture.json('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
      metadata: { name: 'bob' },
      roleRef: {
        apiGroup: 'rbac.authorization.k8s.io',
        kind: 'ClusterRole',
        name: 'cluster-admin',
      },
      subjects: [{ kind: 'User', name: 'bob' }],
    });
    const answer = await create(old(), excusing(POLICY), as('bob'));
    assert.equal(answer['code'], 403);
    assert.match(answer['message'] as string, /only an administrator .*restartPolicy/);
  });
});
