// Custom kinds as clients see them, from the CustomResourceDefinition to the last object.

import assert from 'node:assert/strict';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { definitionOf, GEESE, openVersion } from '../kinds/custom/sample-definitions.ts';
import { as, createFixture, settle, type Fixture } from './api-fixture.ts';

const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const FLOCK = '/apis/birds.example.com/v1/namespaces/default/geese';

const goose = (name: string, more: JsonObject = {}): JsonObject => ({
  apiVersion: 'birds.example.com/v1',
  kind: 'Goose',
  metadata: { name },
  spec: { wings: 2, song: '' },
  ...more,
});

const at = (value: unknown, ...path: readonly (string | number)[]): unknown =>
  path.reduce<unknown>((inner, key) => (inner as JsonObject | undefined)?.[key], value);

const conditionsOf = (definition: unknown): Record<string, string> =>
  Object.fromEntries(
    (at(definition, 'status', 'conditions') as { type: string; status: string }[]).map((one) => [
      one.type,
      one.status,
    ]),
  );

/** Of a zone whose peers know definitions. */
async function openFixture(): Promise<Fixture> {
  const fixture = await createFixture();
  return fixture;
}

describe('a custom kind', () => {
  let fixture: Fixture;
  beforeEach(async () => (fixture = await openFixture()));

  it('is served as soon as its definition is created, and found by its names', async () => {
    const { json } = fixture;
    const defined = await json('POST', DEFINITIONS, GEESE);
    assert.deepEqual(conditionsOf(defined), { NamesAccepted: 'True', Established: 'True' });
    assert.deepEqual(at(defined, 'status', 'storedVersions'), ['v1']);
    const listed = await json('GET', '/apis/birds.example.com/v1');
    assert.equal(at(listed, 'resources', 0, 'name'), 'geese');
    assert.deepEqual(at(listed, 'resources', 0, 'shortNames'), ['gs']);
    assert.equal(at(listed, 'resources', 1, 'name'), 'geese/status');
    // The hash of `/v1/Pod` in every Kubernetes.
    const core = (await json('GET', '/api/v1'))['resources'] as JsonObject[];
    const pods = core.find(({ name }) => name === 'pods');
    assert.equal(pods?.['storageVersionHash'], 'xPOwRZ+Yhw8=');
    const groups = (await json('GET', '/apis'))['groups'] as { name: string }[];
    assert.equal(groups.at(-1)!.name, 'birds.example.com');
  });

  it('gets a warning if its definition is too large for client-side `kubectl apply`', async () => {
    const copy = { 'kubectl.kubernetes.io/last-applied-configuration': 'x'.repeat(300_000) };
    const metadata = { ...GEESE.metadata, annotations: copy };
    const refused = await fixture.ask('POST', DEFINITIONS, { ...GEESE, metadata });
    assert.equal(refused.status, 422);
    assert.match(String(refused.headers['warning']), /kubectl apply --server-side/);
  });

  it('has objects like any other', async () => {
    const { json, watch } = fixture;
    await json('POST', DEFINITIONS, GEESE);
    const watching = await watch(`${FLOCK}?watch=1`);
    const made = await json('POST', FLOCK, goose('martin'));
    assert.deepEqual(at(made, 'spec'), { wings: 2, song: '' });
    assert.equal(at(made, 'metadata', 'generation'), 1);
    const patched = await json(
      'PATCH',
      `${FLOCK}/martin`,
      { spec: { wings: 1 } },
      {
        'content-type': 'application/merge-patch+json',
      },
    );
    assert.equal(at(patched, 'metadata', 'generation'), 2);
    const told = await json(
      'PATCH',
      `${FLOCK}/martin/status`,
      { status: { flies: false } },
      {
        'content-type': 'application/merge-patch+json',
      },
    );
    assert.deepEqual(at(told, 'status'), { flies: false });
    assert.equal(at(told, 'metadata', 'generation'), 2);
    const all = await json('GET', '/apis/birds.example.com/v1/geese');
    assert.equal(all['kind'], 'GooseList');
    assert.equal(at(all, 'items', 0, 'metadata', 'name'), 'martin');
    await json('DELETE', `${FLOCK}/martin`);
    await settle();
    const types = watching.events.map(({ type }) => type);
    assert.deepEqual(types, ['ADDED', 'MODIFIED', 'MODIFIED', 'DELETED']);
    watching.stop();
  });

  it('takes no strategic patch, and says which patches it takes', async () => {
    const { json } = fixture;
    await json('POST', DEFINITIONS, GEESE);
    await json('POST', FLOCK, goose('martin'));
    const refused = await json(
      'PATCH',
      `${FLOCK}/martin`,
      {},
      {
        'content-type': 'application/strategic-merge-patch+json',
      },
    );
    assert.equal(refused['code'], 415);
    assert.match(refused['message'] as string, /json-patch\+json, application\/merge-patch\+json/);
  });

  it('is served in each of its versions, and stored in one', async () => {
    const { json, store } = fixture;
    const names = GEESE.spec.names;
    const versions = [openVersion('v1', { storage: false }), openVersion('v2')];
    await json('POST', DEFINITIONS, definitionOf('birds.example.com', names, versions));
    await json('POST', FLOCK, goose('martin'));
    const stored = store.view.get('/registry/birds.example.com/geese/default/martin')!.value;
    assert.equal(at(JSON.parse(stored), 'apiVersion'), 'birds.example.com/v2');
    for (const version of ['v1', 'v2']) {
      const place = FLOCK.replace('/v1/', `/${version}/`);
      assert.equal(
        at(await json('GET', `${place}/martin`), 'apiVersion'),
        `birds.example.com/${version}`,
      );
      const list = await json('GET', place);
      assert.equal(at(list, 'items', 0, 'apiVersion'), `birds.example.com/${version}`);
    }
    const group = await json('GET', '/apis/birds.example.com');
    assert.equal(at(group, 'preferredVersion', 'version'), 'v2');
  });

  it('shares no name with another of its group', async () => {
    const { json } = fixture;
    await json('POST', DEFINITIONS, GEESE);
    const names = { plural: 'grouse', kind: 'Grouse', shortNames: ['gs'] };
    const second = await json('POST', DEFINITIONS, definitionOf('birds.example.com', names));
    assert.deepEqual(conditionsOf(second), { NamesAccepted: 'False', Established: 'False' });
    assert.match(JSON.stringify(at(second, 'status')), /\\"gs\\" is already in use/);
    assert.equal((await json('GET', FLOCK.replace('geese', 'grouse')))['code'], 404);
    const elsewhere = await json('POST', DEFINITIONS, definitionOf('fish.example.com', names));
    assert.deepEqual(conditionsOf(elsewhere), { NamesAccepted: 'True', Established: 'True' });
  });

  it('is updated and deleted together with many others', async () => {
    const { json } = fixture;
    const names = Array.from({ length: 12 }, (_, index) => `bird${index}`);
    const patch = (name: string, path: string, value: unknown): Promise<JsonObject> =>
      json('PATCH', `${DEFINITIONS}/${name}s.birds.example.com`, [{ op: 'add', path, value }], {
        'content-type': 'application/json-patch+json',
      });
    const all = names.map((name) =>
      definitionOf('birds.example.com', { plural: `${name}s`, kind: name }),
    );
    await Promise.all(all.map((one) => json('POST', DEFINITIONS, one)));
    const labelled = await Promise.all(
      names.map((name) => patch(name, '/metadata/labels', { of: 'birds' })),
    );
    assert.deepEqual(
      labelled.map((one) => at(one, 'metadata', 'labels', 'of')),
      names.map(() => 'birds'),
    );
    // A status condition from another writer is no reason to keep a definition.
    await patch(`${names[0]}`, '/status/conditions', [{ message: 'mine' }]);
    const gone = await json('DELETE', `${DEFINITIONS}?labelSelector=of=birds`);
    const marked = (gone['items'] as JsonObject[]).filter(
      (one) => at(one, 'metadata', 'deletionTimestamp') !== undefined,
    );
    assert.equal(marked.length, names.length);
  });

  it('is told apart from built-in kinds of the same name', async () => {
    const { json } = fixture;
    const names = { plural: 'services', kind: 'Service' };
    await json('POST', DEFINITIONS, definitionOf('serving.example.com', names));
    const place = '/apis/serving.example.com/v1/namespaces/default/services';
    const made = await json('POST', place, {
      apiVersion: 'serving.example.com/v1',
      kind: 'Service',
      metadata: { name: 'web' },
    });
    assert.equal(made['spec'], undefined);
    assert.deepEqual((await json('GET', '/api/v1/services'))['items'], []);
  });

  it('is subject to roles', async () => {
    const { json, gateway, ask } = fixture;
    await json('POST', DEFINITIONS, GEESE);
    const refused = await json('GET', FLOCK, undefined, as('bob'));
    assert.equal(refused['code'], 403);
    await ask('POST', '/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles', {
      metadata: { name: 'keeper' },
      rules: [
        { apiGroups: ['birds.example.com'], resources: ['geese'], verbs: ['create', 'list'] },
      ],
    });
    await ask('POST', '/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings', {
      metadata: { name: 'keeper' },
      roleRef: { kind: 'Role', name: 'keeper' },
      subjects: [{ kind: 'User', name: 'bob' }],
    });
    assert.equal((await json('POST', FLOCK, goose('martin'), as('bob')))['kind'], 'Goose');
    assert.equal((await json('DELETE', `${FLOCK}/martin`, undefined, as('bob')))['code'], 403);
    assert.ok(gateway);
  });

  it('counts in quotas', async () => {
    const { json } = fixture;
    await json('POST', DEFINITIONS, GEESE);
    await json('POST', '/api/v1/namespaces/default/resourcequotas', {
      metadata: { name: 'pond' },
      spec: { hard: { 'count/geese.birds.example.com': '1' } },
    });
    assert.equal((await json('POST', FLOCK, goose('martin')))['kind'], 'Goose');
    const refused = await json('POST', FLOCK, goose('akka'));
    assert.equal(refused['code'], 403);
    assert.match(refused['message'] as string, /exceeded quota: pond/);
  });
});
