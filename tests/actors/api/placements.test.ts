// A Placement is an object like any other, beside Skein's own resources in the same group.

import assert from 'node:assert/strict';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { as, createFixture } from './api-fixture.ts';

const PATH = '/apis/skein.dev/v1/namespaces/default/placements';
const placement = {
  apiVersion: 'skein.dev/v1',
  kind: 'Placement',
  metadata: { name: 'placement' },
};
const asTable = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' };

describe('a Placement', () => {
  it('is made with defaults, watched, shown, changed and deleted', async () => {
    const { json, ask, watch } = await createFixture();
    const watching = await watch(`${PATH}?watch=true`);
    const made = await json('POST', PATH, placement);
    assert.equal((made['spec'] as JsonObject)['atLeast'], 2);
    const table = await json('GET', PATH, undefined, asTable);
    assert.equal((table['rows'] as { cells: unknown[] }[])[0]?.cells[1], 'all');
    const type = { 'content-type': 'application/merge-patch+json' };
    const patched = await json('PATCH', `${PATH}/placement`, { spec: { zones: ['a'] } }, type);
    assert.equal((patched['metadata'] as JsonObject)['generation'], 2);
    assert.equal((await ask('DELETE', `${PATH}/placement`)).status, 200);
    assert.deepEqual(
      watching.events.map((event) => event.type),
      ['ADDED', 'MODIFIED', 'DELETED'],
    );
    watching.stop();
  });

  it('is explained by OpenAPI, with its fields and the options of writes', async () => {
    const { ask } = await createFixture();
    const answer = await ask('GET', '/openapi/v3/apis/skein.dev/v1');
    assert.ok(answer.type === 'bytes');
    const document = JSON.parse(Buffer.from(answer.bytes).toString()) as {
      components: { schemas: Record<string, { properties: JsonObject }> };
      paths: Record<string, { post: { parameters: { name: string }[] } }>;
    };
    const { properties } = document.components.schemas['dev.skein.v1.PlacementSpec']!;
    assert.deepEqual(properties['zones'], {
      type: 'array',
      items: { type: 'string' },
      'x-kubernetes-list-type': 'atomic',
    });
    const { post } = document.paths['/apis/skein.dev/v1/namespaces/{namespace}/placements']!;
    assert.ok(post.parameters.some(({ name }) => name === 'fieldValidation'));
  });

  it('is refused in a namespace of the system', async () => {
    const { json } = await createFixture();
    await json('POST', '/api/v1/namespaces', { metadata: { name: 'kube-system' } });
    const refused = await json('POST', PATH.replace('default', 'kube-system'), placement);
    assert.match(String(refused['message']), /kube-system is local to each zone/);
  });

  it('is written by administrators of the namespace, not by all who may edit it', async () => {
    const { json } = await createFixture({ roles: true });
    const bind = (user: string, name: string): Promise<JsonObject> =>
      json('POST', '/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings', {
        metadata: { name },
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name },
        subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: user }],
      });
    await bind('bob', 'edit');
    await bind('carol', 'admin');
    assert.equal((await json('POST', PATH, placement, as('bob')))['code'], 403);
    assert.equal((await json('POST', PATH, placement, as('carol')))['kind'], 'Placement');
    assert.equal((await json('GET', PATH, undefined, as('bob')))['kind'], 'PlacementList');
  });
});
