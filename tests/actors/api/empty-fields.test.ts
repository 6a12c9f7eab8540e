// Templates leave fields empty. As in Kubernetes, null and Go's zero value mean that a field is absent, in every kind.

import assert from 'node:assert/strict';
import { bodyOf } from '../../../actors/api/request/api-request.ts';
import { schemaFields, type SchemaField } from '../../../actors/kinds/schema/schema.ts';
import { apiVersionOf } from '../../../actors/kinds/kind-table.ts';
import { isCustom } from '../../../actors/kinds/kinds.ts';
import { isObject } from '../../../runtime/index.ts';
import { createFixture } from './api-fixture.ts';
import { collectionPath, goodObject } from './good-objects.ts';

const ZEROS: Readonly<Record<string, unknown>> = { string: '', boolean: false, int32: 0, int64: 0 };

const FILLERS: Readonly<Record<string, (field: SchemaField) => unknown>> = {
  null: () => null,
  'the zero value': ({ shape, omitsZero, type }) =>
    shape === 'one' ? (omitsZero ? ZEROS[type] : undefined) : shape === 'list' ? [] : {},
};

/** The value with each missing field filled, at every depth. */
function filled(definition: string, value: unknown, fill: (typeof FILLERS)[string]): unknown {
  const fields = schemaFields(definition);
  if (Array.isArray(value)) return value.map((item) => filled(definition, item, fill));
  if (fields === undefined || !isObject(value)) return value;
  const entries = [...fields].map(([name, field]) => {
    const given = value[name];
    // Kubernetes refuses these two when they are empty, too.
    if (name === 'managedFields' || name === 'overhead') return [name, null];
    if (given === undefined) return [name, fill(field)];
    return [name, field.shape === 'map' ? given : filled(field.type, given, fill)];
  });
  return Object.fromEntries(entries);
}

describe('an object of any kind', () => {
  for (const [what, fill] of Object.entries(FILLERS)) {
    it(`is created and applied with ${what} in every optional field`, async () => {
      const refusals: string[] = [];
      const { ask, options } = await createFixture();
      for (const { id, names, schema } of options.objects.view.kinds().all) {
        if (isCustom(id) || typeof schema !== 'string') continue;
        const good = goodObject(names);
        const path = collectionPath(names, 'default');
        const one = `${path}/${(good['metadata'] as { name: string }).name}`;
        const body = filled(
          schema,
          { ...good, apiVersion: apiVersionOf(names), kind: names.kind },
          fill,
        );
        const apply = { 'content-type': 'application/apply-patch+yaml' };
        const query = '?fieldManager=test&fieldValidation=Strict';
        for (const response of [
          await ask('POST', `${path}${query}&dryRun=All`, body),
          await ask('PATCH', `${one}${query}`, body, apply),
        ]) {
          if (response.status >= 300) refusals.push(JSON.stringify(bodyOf(response)).slice(0, 400));
        }
        await ask('DELETE', one);
      }
      assert.deepEqual(refusals, []);
    });
  }

  it('may name a namespace although it is cluster-scoped, also in later writes', async () => {
    const { ask, json } = await createFixture();
    const path = '/apis/rbac.authorization.k8s.io/v1/clusterroles/reader';
    const metadata = { name: 'reader', namespace: 'default' };
    const body = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata };
    const statuses: number[] = [];
    for (const type of ['apply-patch+yaml', 'apply-patch+yaml', 'merge-patch+json']) {
      const headers = { 'content-type': `application/${type}` };
      statuses.push((await ask('PATCH', `${path}?fieldManager=test`, body, headers)).status);
    }
    statuses.push((await ask('PUT', path, body)).status);
    assert.deepEqual(statuses, [201, 200, 200, 200]);
    assert.ok(!('namespace' in ((await json('GET', path))['metadata'] as object)));
  });
});
