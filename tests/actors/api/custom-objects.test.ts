// Custom resources through the API.

import assert from 'node:assert/strict';
import type { WrittenSchema } from '../../../actors/kinds/custom/structural-schema.ts';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import {
  createDefiningFixture,
  definition,
  DEFINITIONS,
  PARTIES,
  version,
} from './definition-fixture.ts';

const spec: WrittenSchema = {
  type: 'object',
  properties: {
    guests: { type: 'integer', default: 2, maximum: 9 },
    drinks: { type: 'array', items: { type: 'string' } },
  },
};

const party = (name: string, given: JsonObject): JsonObject => ({
  apiVersion: 'example.com/v1',
  kind: 'Party',
  metadata: { name },
  spec: given,
});

describe('an object of a custom kind', () => {
  it('gets its defaults, and is refused with the words of Kubernetes', async () => {
    const { json } = await createDefiningFixture(definition(version(spec)));
    const made = await json('POST', PARTIES, party('small', { drinks: [] }));
    assert.deepEqual(made['spec'], { drinks: [], guests: 2 });
    const refused = await json('POST', PARTIES, party('large', { guests: 10 }));
    assert.equal(
      refused['message'],
      'Party.example.com "large" is invalid: spec.guests: Invalid value: 10: spec.guests in body should be less than or equal to 9',
    );
    const strict = await json('POST', `${PARTIES}?fieldValidation=Strict`, party('odd', { a: 1 }));
    assert.match(String(strict['message']), /strict decoding error: unknown field "spec\.a"$/);
  });

  it('changes when a list becomes empty, or goes, and not when it stays the same', async () => {
    const { json } = await createDefiningFixture(definition(version(spec)));
    const type = { 'content-type': 'application/merge-patch+json' };
    await json('POST', PARTIES, party('small', {}));
    for (const [drinks, expected] of [
      [[], { guests: 2, drinks: [] }],
      [null, { guests: 2 }],
    ] as const) {
      await json('PATCH', `${PARTIES}/small`, { spec: { drinks } }, type);
      assert.deepEqual((await json('GET', `${PARTIES}/small`))['spec'], expected);
    }
    const now = await json('GET', `${PARTIES}/small`);
    assert.equal((now['metadata'] as JsonObject)['generation'], 3);
    const same = await json('PUT', `${PARTIES}/small`, now);
    assert.deepEqual(same['metadata'], now['metadata']);
    const patched = await json('PATCH', `${PARTIES}/small`, { spec: { guests: 2 } }, type);
    assert.deepEqual(patched['metadata'], now['metadata']);
  });

  it('is shown according to the current definition', async () => {
    const { json } = await createDefiningFixture(definition(version(spec)));
    await json('POST', PARTIES, party('old', { drinks: ['tea'] }));
    const newer = { type: 'object', properties: { music: { type: 'string', default: 'loud' } } };
    const path = `${DEFINITIONS}/parties.example.com`;
    const type = { 'content-type': 'application/merge-patch+json' };
    const { spec: next } = definition(version(newer));
    await json('PATCH', path, { spec: next }, type);
    const shown = await json('GET', `${PARTIES}/old`);
    assert.deepEqual(shown['spec'], { music: 'loud' });
  });

  it('is read and written in each version by the schema of that version', async () => {
    const older = version(
      { type: 'object', properties: { people: { type: 'integer' } } },
      { name: 'v1beta1', storage: false },
    );
    const { json } = await createDefiningFixture(definition(version(spec), older));
    const path = PARTIES.replace('v1/', 'v1beta1/');
    const body = { ...party('old', { people: 3 }), apiVersion: 'example.com/v1beta1' };
    const made = await json('POST', `${path}?fieldValidation=Strict`, body);
    assert.equal(made['apiVersion'], 'example.com/v1beta1');
    assert.deepEqual((await json('GET', `${PARTIES}/old`))['spec'], { guests: 2 });
  });

  it('is shown in columns, selected by fields, scaled, and reported as deprecated', async () => {
    const parts = {
      deprecated: true,
      additionalPrinterColumns: [
        { name: 'Guests', type: 'integer', jsonPath: '.spec.guests' },
        { name: 'First', type: 'string', jsonPath: '.spec.drinks[0]', priority: 1 },
        { name: 'Since', type: 'date', jsonPath: '.metadata.creationTimestamp' },
      ],
      selectableFields: [{ jsonPath: '.spec.guests' }],
      subresources: {
        status: {},
        scale: { specReplicasPath: '.spec.guests', statusReplicasPath: '.status.came' },
      },
    };
    const { json, ask } = await createDefiningFixture(definition(version(spec, parts)));
    const answer = await ask('POST', PARTIES, party('small', {}));
    const deprecated = '299 - "example.com/v1 Party is deprecated"';
    assert.deepEqual(answer.headers?.['warning'], [deprecated]);
    await json('POST', PARTIES, party('large', { guests: 5, drinks: ['tea'] }));
    const rows = async (query: string): Promise<unknown> => {
      const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io';
      const table = await json('GET', `${PARTIES}${query}`, undefined, { accept });
      return (table['rows'] as { readonly cells: unknown }[]).map(({ cells }) => cells);
    };
    const [large, small] = [
      ['large', 5, 'tea', '0s'],
      ['small', 2, null, '0s'],
    ];
    assert.deepEqual(await rows(''), [large, small]);
    assert.deepEqual(await rows('?fieldSelector=spec.guests=2'), [small]);
    const scale = await json('GET', `${PARTIES}/small/scale`);
    assert.deepEqual([scale['spec'], scale['status']], [{ replicas: 2 }, { replicas: 0 }]);
    await json('PUT', `${PARTIES}/small/scale`, { ...scale, spec: { replicas: 7 } });
    assert.deepEqual((await json('GET', `${PARTIES}/small`))['spec'], { guests: 7 });
  });

  it('obeys the rules of its definition, which compare with what was before', async () => {
    const ruled: WrittenSchema = {
      ...spec,
      'x-kubernetes-validations': [
        { rule: 'self.guests >= oldSelf.guests', message: 'nobody may be sent away' },
        {
          rule: '!has(self.drinks) || self.drinks.size() >= self.guests',
          messageExpression: 'self.drinks[0] + " is not enough"',
          fieldPath: '.drinks',
          reason: 'FieldValueForbidden',
        },
      ],
    };
    const limited = { type: 'array', maxItems: 9, items: { type: 'string', maxLength: 9 } };
    const properties = { ...spec.properties, drinks: limited };
    const { json } = await createDefiningFixture(definition(version({ ...ruled, properties })));
    const thirsty = await json('POST', PARTIES, party('dry', { guests: 3, drinks: ['tea'] }));
    assert.match(String(thirsty['message']), /: spec\.drinks: Forbidden: tea is not enough$/);
    await json('POST', PARTIES, party('small', { guests: 4 }));
    const type = { 'content-type': 'application/merge-patch+json' };
    const fewer = await json('PATCH', `${PARTIES}/small`, { spec: { guests: 1 } }, type);
    assert.match(String(fewer['message']), /: spec: Invalid value: nobody may be sent away$/);
  });

  it('is applied by several, each with the fields, keys and items of its own', async () => {
    const dish = {
      type: 'object',
      properties: { name: { type: 'string' }, hot: { type: 'boolean' } },
    };
    const kept: WrittenSchema = {
      type: 'object',
      properties: {
        dishes: {
          type: 'array',
          items: { ...dish, required: ['name'] },
          'x-kubernetes-list-type': 'map',
          'x-kubernetes-list-map-keys': ['name'],
        },
        notes: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
      },
    };
    const { json } = await createDefiningFixture(definition(version(kept)));
    const type = { 'content-type': 'application/apply-patch+yaml' };
    const apply = (manager: string, given: JsonObject): Promise<JsonObject> =>
      json('PATCH', `${PARTIES}/big?fieldManager=${manager}`, party('big', given), type);
    await apply('ann', { dishes: [{ name: 'soup', hot: true }], notes: { a: { b: 1 } } });
    const both = await apply('bob', { dishes: [{ name: 'cake' }], notes: { a: { c: 2 } } });
    assert.deepEqual(both['spec'], {
      dishes: [{ name: 'soup', hot: true }, { name: 'cake' }],
      notes: { a: { b: 1, c: 2 } },
    });
    const refused = await apply('bob', { dishes: [{ name: 'soup', hot: false }] });
    assert.match(
      String(refused['message']),
      /conflict with "ann": \.spec\.dishes\[name="soup"\]\.hot/,
    );
    const less = await apply('ann', { dishes: [{ name: 'soup', hot: true }] });
    assert.deepEqual((less['spec'] as JsonObject)['notes'], { a: { c: 2 } });
    const unknown = await apply('ann', { music: 'loud' });
    assert.match(String(unknown['message']), /\.spec\.music: field not declared in schema/);
  });

  it('keeps the owners of its fields, whichever version is written', async () => {
    const open: WrittenSchema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
    const older = version(open, { name: 'v1beta1', storage: false });
    const { json } = await createDefiningFixture(definition(version(open), older));
    const write = (at: string, type: string, spec: JsonObject): Promise<JsonObject> =>
      json(
        'PATCH',
        `${PARTIES.replace('/v1/', `/${at}/`)}/big?fieldManager=ann`,
        { ...party('big', spec), apiVersion: `example.com/${at}` },
        { 'content-type': `application/${type}` },
      );
    const apply = 'apply-patch+yaml';
    await write('v1beta1', apply, { guests: 1, music: 'loud' });
    const changed = await write('v1', 'merge-patch+json', { place: 'here' });
    const entries = (changed['metadata'] as JsonObject)['managedFields'] as JsonObject[];
    assert.deepEqual(
      entries.map(({ operation, apiVersion }) => `${String(operation)} ${String(apiVersion)}`),
      ['Apply example.com/v1beta1', 'Update example.com/v1'],
    );
    const less = await write('v1', apply, { guests: 2 });
    assert.deepEqual(less['spec'], { guests: 2, place: 'here' });
  });

  it('evaluates a transition rule without an old value, if the rule has optionalOldSelf', async () => {
    const ruled: WrittenSchema = {
      ...spec,
      'x-kubernetes-validations': [
        {
          rule: 'oldSelf.hasValue() || self.guests < 5',
          optionalOldSelf: true,
          message: 'start small',
        },
        { rule: 'self.guests != 7' },
      ],
    };
    const fixture = await createDefiningFixture(definition(version(spec)));
    const { json } = fixture;
    await json('POST', PARTIES, party('odd', { guests: 7 }));
    const type = { 'content-type': 'application/merge-patch+json' };
    const { spec: next } = definition(version(ruled));
    await json('PATCH', `${DEFINITIONS}/parties.example.com`, { spec: next }, type);
    const large = await json('POST', PARTIES, party('large', { guests: 6 }));
    assert.match(String(large['message']), /: spec: Invalid value: start small$/);
    const labels = { metadata: { labels: { a: 'b' } } };
    assert.equal((await json('PATCH', `${PARTIES}/odd`, labels, type))['kind'], 'Party');
    const more = await json('PATCH', `${PARTIES}/odd`, { spec: { drinks: ['tea'] } }, type);
    assert.match(String(more['message']), /: spec: Invalid value: failed rule: self\.guests != 7$/);
  });

  it('has formats that are checked, or said to be unknown', async () => {
    const { ask } = await createDefiningFixture();
    const odd = { type: 'object', properties: { when: { type: 'string', format: 'soon' } } };
    const answer = await ask('POST', DEFINITIONS, definition(version(odd)));
    assert.deepEqual(answer.headers?.['warning'], ['299 - "unrecognized format \\"soon\\""']);
  });
});
