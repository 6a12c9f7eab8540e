// Versions of a kind that differ by more than their names: a server converts between them.

import assert from 'node:assert/strict';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import type { CallConverter } from '../../../actors/objects/conversion/conversion.ts';
import { failed, ok, SkeinError } from '../../../runtime/index.ts';
import { definitionOf, GEESE, openVersion } from '../kinds/custom/sample-definitions.ts';
import { createFixture, settle, type Fixture } from './api-fixture.ts';

const MERGE = { 'content-type': 'application/merge-patch+json' };
const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const flock = (version: string): string =>
  `/apis/birds.example.com/${version}/namespaces/default/geese`;

interface Review {
  readonly request: {
    readonly uid: string;
    readonly desiredAPIVersion: string;
    readonly objects: readonly (JsonObject & { readonly spec: JsonObject })[];
  };
}

/** In v1 a goose has `wings`, in v2 it has `pairs` of them. */
function convertGeese({ request }: Review): JsonObject {
  const convertedObjects = request.objects.map(({ spec, ...rest }) => ({
    ...rest,
    metadata: { ...(rest['metadata'] as JsonObject), name: 'forged', labels: { converted: 'yes' } },
    apiVersion: request.desiredAPIVersion,
    spec: request.desiredAPIVersion.endsWith('v2')
      ? { pairs: Number(spec['wings']) / 2 }
      : { wings: Number(spec['pairs']) * 2 },
  }));
  return { response: { uid: request.uid, result: { status: 'Success' }, convertedObjects } };
}

/** Their field is a selector in each version. */
const versionWith = (name: string, field: string, storage: boolean) => {
  const open = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
  const spec = { ...open, properties: { [field]: { type: 'integer' } } };
  return openVersion(name, {
    storage,
    schema: { openAPIV3Schema: { ...open, properties: { spec } } },
    selectableFields: [{ jsonPath: `.spec.${field}` }],
  });
};

const definition = (storage: 'v1' | 'v2') => {
  const versions = [
    versionWith('v1', 'wings', storage === 'v1'),
    versionWith('v2', 'pairs', storage === 'v2'),
  ];
  const base = definitionOf('birds.example.com', GEESE.spec.names, versions);
  const webhook = {
    clientConfig: { url: 'https://converter.example.com/' },
    conversionReviewVersions: ['v1'],
  };
  return { ...base, spec: { ...base.spec, conversion: { strategy: 'Webhook', webhook } } };
};

const goose = { metadata: { name: 'martin' }, spec: { wings: 2 } };

describe('a kind with a conversion webhook', () => {
  let fixture: Fixture;
  let asked: number;
  let answer: CallConverter;
  beforeEach(async () => {
    asked = 0;
    answer = ({ body }) => {
      const said = convertGeese(JSON.parse(body) as Review);
      return Promise.resolve(ok({ status: 200, body: Buffer.from(JSON.stringify(said)) }));
    };
    fixture = await createFixture({
      askConverter: (question) => {
        asked++;
        return answer(question);
      },
    });
    await fixture.json('POST', DEFINITIONS, definition('v2'));
  });

  const specOf = (object: JsonObject): unknown => object['spec'];

  it('is written and read in any version, and stored in one', async () => {
    const { json, store } = fixture;
    const made = await json('POST', flock('v1'), goose);
    assert.deepEqual(specOf(made), { wings: 2 });
    const { value } = store.view.get('/registry/birds.example.com/geese/default/martin')!;
    assert.deepEqual(specOf(JSON.parse(value) as JsonObject), { pairs: 1 });
    assert.deepEqual(specOf(await json('GET', `${flock('v1')}/martin`)), { wings: 2 });
    assert.deepEqual(specOf(await json('GET', `${flock('v2')}/martin`)), { pairs: 1 });
    const patch = { 'content-type': 'application/merge-patch+json' };
    await json('PATCH', `${flock('v1')}/martin`, { spec: { wings: 6 } }, patch);
    assert.deepEqual(specOf(await json('GET', `${flock('v2')}/martin`)), { pairs: 3 });
  });

  it('is shown to webhooks and policies in the version that they ask for', async () => {
    const { json } = fixture;
    const group = '/apis/admissionregistration.k8s.io/v1';
    const rule = {
      operations: ['CREATE'],
      apiGroups: ['birds.example.com'],
      apiVersions: ['v2'],
      resources: ['geese'],
    };
    const matchConstraints = { resourceRules: [rule] };
    const spec = { matchConstraints, validations: [{ expression: 'object.spec.pairs < 2' }] };
    const metadata = { name: 'few' };
    await json('POST', `${group}/validatingadmissionpolicies`, { metadata, spec });
    await json('POST', `${group}/validatingadmissionpolicybindings`, {
      metadata,
      spec: { policyName: 'few', validationActions: ['Deny'] },
    });
    assert.deepEqual(specOf(await json('POST', flock('v1'), goose)), { wings: 2 });
    const many = { metadata: { name: 'many' }, spec: { wings: 4 } };
    const refused = await json('POST', flock('v1'), many);
    assert.match(String(refused['message']), /failed expression: object.spec.pairs < 2/);
  });

  it('asks once for a whole list, and not again for what has not changed', async () => {
    const { json } = fixture;
    for (const name of ['a', 'b', 'c']) {
      await json('POST', flock('v2'), { metadata: { name }, spec: { pairs: 1 } });
    }
    const before = asked;
    for (let i = 0; i < 2; i++) {
      const { items } = (await json('GET', flock('v1'))) as { items?: JsonObject[] };
      assert.deepEqual(items?.map(specOf), [{ wings: 2 }, { wings: 2 }, { wings: 2 }]);
    }
    assert.equal(asked, before + 1);
  });

  it('keeps all metadata but labels and annotations', async () => {
    const { json } = fixture;
    await json('POST', flock('v2'), { metadata: { name: 'martin' }, spec: { pairs: 1 } });
    const { metadata } = (await json('GET', `${flock('v1')}/martin`)) as { metadata?: JsonObject };
    assert.equal(metadata?.['name'], 'martin');
    assert.deepEqual(metadata?.['labels'], { converted: 'yes' });
  });

  it('is watched in any version, in order', async () => {
    const { json, watch } = fixture;
    const watching = await watch(`${flock('v1')}?watch=1`);
    await json('POST', flock('v2'), { metadata: { name: 'martin' }, spec: { pairs: 1 } });
    await json('PATCH', `${flock('v2')}/martin`, { spec: { pairs: 2 } }, MERGE);
    await json('DELETE', `${flock('v2')}/martin`);
    await settle();
    const seen = watching.events.map(({ type, object }) => [type, specOf(object as JsonObject)]);
    assert.deepEqual(seen, [
      ['ADDED', { wings: 2 }],
      ['MODIFIED', { wings: 4 }],
      ['DELETED', { wings: 4 }],
    ]);
    watching.stop();
  });

  it('is selected by the fields of the version that is asked for', async () => {
    const { json, watch } = fixture;
    const four = `${flock('v1')}?fieldSelector=spec.wings=4`;
    const watching = await watch(`${four}&watch=1`);
    const namesIn = (list: JsonObject): unknown =>
      (list['items'] as { metadata: JsonObject }[]).map(({ metadata }) => metadata['name']);
    for (const [name, pairs] of [
      ['one', 1],
      ['two', 2],
      ['too', 2],
    ]) {
      await json('POST', flock('v2'), { metadata: { name }, spec: { pairs } });
    }
    assert.deepEqual(namesIn(await json('GET', four)), ['too', 'two']);
    const first = await json('GET', `${four}&limit=1`);
    const { continue: token } = first['metadata'] as { continue?: string };
    assert.deepEqual(namesIn(await json('GET', `${four}&limit=1&continue=${token}`)), ['two']);
    const [one, two] = [{ pairs: 1 }, { pairs: 2 }];
    await json('PATCH', `${flock('v2')}/one`, { spec: two }, MERGE);
    await json('PATCH', `${flock('v2')}/two`, { spec: one }, MERGE);
    assert.deepEqual(namesIn(await json('DELETE', four)), ['one', 'too']);
    assert.deepEqual(namesIn(await json('GET', flock('v1'))), ['two']);
    await settle();
    const seen = watching.events.map(({ type, object }) => {
      const { metadata, spec } = object as { metadata: JsonObject; spec: JsonObject };
      return `${type} ${String(metadata['name'])} ${String(spec['wings'])}`;
    });
    assert.deepEqual(seen.slice(0, 4), [
      'ADDED two 4',
      'ADDED too 4',
      'ADDED one 4',
      'DELETED two 4',
    ]);
    assert.deepEqual(seen.slice(4).toSorted(), ['DELETED one 4', 'DELETED too 4']);
    watching.stop();
  });

  it('can be deleted while the webhook is down, and says why it cannot be read', async () => {
    const { json } = fixture;
    const ringed = { name: 'martin', finalizers: ['example.com/ring'] };
    await json('POST', flock('v2'), { metadata: ringed, spec: { pairs: 1 } });
    answer = () => Promise.resolve(failed(new SkeinError('unavailable', 'no endpoints')));
    const refused = await json('GET', `${flock('v1')}/martin`);
    assert.equal(refused['code'], 500);
    assert.match(
      refused['message'] as string,
      /conversion webhook for geese\.birds\.example\.com failed: no endpoints/,
    );
    await json('DELETE', `${flock('v1')}/martin`);
    const { metadata } = (await json('GET', `${flock('v2')}/martin`)) as { metadata?: JsonObject };
    assert.ok(metadata?.['deletionTimestamp']);
  });
});
