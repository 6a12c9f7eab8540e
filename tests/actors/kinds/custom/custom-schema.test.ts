// The schema of a custom kind: pruning, defaulting and validation.

import assert from 'node:assert/strict';
import { compileSchema } from '../../../../actors/kinds/custom/custom-schema.ts';
import type { WrittenSchema } from '../../../../actors/kinds/custom/structural-schema.ts';
import type { KubernetesObject } from '../../../../actors/kinds/kinds.ts';
import { formatFieldError } from '../../../../actors/kinds/rules/field-errors.ts';

type Schemas = Readonly<Record<string, WrittenSchema>>;

const text: WrittenSchema = { type: 'string' };
const objectOf = (properties: Schemas, more: WrittenSchema = {}): WrittenSchema => ({
  type: 'object',
  properties,
  ...more,
});
const listOf = (items: WrittenSchema, more: WrittenSchema = {}): WrittenSchema => ({
  type: 'array',
  items,
  ...more,
});

const schemaOf = (spec: Schemas, more: WrittenSchema = {}) =>
  compileSchema({ schema: { openAPIV3Schema: objectOf({ spec: objectOf(spec, more) }) } });

/** What becomes of a spec: read, and completed. */
function specOf(spec: Schemas, given: object): unknown {
  const schema = schemaOf(spec);
  const { value } = schema.read({ spec: given });
  schema.setDefaults(value as KubernetesObject);
  return (value as { readonly spec: unknown }).spec;
}

const problemsOf = (schema: ReturnType<typeof schemaOf>, next: object, old?: object) =>
  schema
    .problems({ spec: next } as KubernetesObject, old && ({ spec: old } as KubernetesObject))
    .map(formatFieldError);

const problems = (spec: Schemas, given: object): readonly string[] =>
  problemsOf(schemaOf(spec), given);

describe('reading custom objects', () => {
  it('drops unknown fields and names them', () => {
    const schema = schemaOf({ known: text, list: listOf(objectOf({ a: text })) });
    const given = {
      metadata: { name: 'one', colour: 'red' },
      spec: { known: 'x', more: 1, list: [{ a: 'x', b: { c: 1 } }] },
      other: true,
    };
    const { value, unknownFields } = schema.read(given);
    assert.deepEqual(value, {
      metadata: { name: 'one' },
      spec: { known: 'x', list: [{ a: 'x' }] },
    });
    assert.deepEqual(unknownFields, ['metadata.colour', 'other', 'spec.list[0].b', 'spec.more']);
  });

  it('keeps what a schema wants to keep, but still prunes what it describes', () => {
    const free = { 'x-kubernetes-preserve-unknown-fields': true };
    const spec = { free: objectOf({ known: objectOf({ a: text }) }, free) };
    const given = { free: { any: { thing: null }, known: { a: 'x', b: 'y' } } };
    assert.deepEqual(specOf(spec, given), { free: { any: { thing: null }, known: { a: 'x' } } });
  });

  it('leaves zeros and empty values as they are written', () => {
    const spec = { n: { type: 'integer' }, s: text, l: listOf(text), o: objectOf({}) };
    const given = { n: 0, s: '', l: [], o: {} };
    assert.deepEqual(specOf(spec, given), given);
  });

  it('takes a null for a missing field, unless it is allowed', () => {
    const spec = {
      plain: text,
      filled: { ...text, default: 'x' },
      nullable: { ...text, nullable: true, default: 'x' },
    };
    const given = { plain: null, filled: null, nullable: null };
    assert.deepEqual(specOf(spec, given), { filled: 'x', nullable: null });
  });

  it('fills in defaults in lists and maps, and those of defaults', () => {
    const inner = objectOf({ size: { type: 'integer', default: 1 } });
    const spec = {
      list: listOf(inner),
      map: { type: 'object', additionalProperties: inner },
      made: { ...inner, default: {} },
    };
    assert.deepEqual(specOf(spec, { list: [{}, { size: 2 }], map: { a: {} } }), {
      list: [{ size: 1 }, { size: 2 }],
      map: { a: { size: 1 } },
      made: { size: 1 },
    });
  });

  it('reads the metadata of resources inside of others as everywhere', () => {
    const template = objectOf({}, { 'x-kubernetes-embedded-resource': true });
    const schema = schemaOf({ template });
    const metadata = { labels: { a: 'b' }, colour: 'red', annotations: { c: 1 } };
    const read = schema.read({ spec: { template: { kind: 'Pod', metadata } } });
    assert.deepEqual(read.unknownFields, ['spec.template.metadata.colour']);
    const [error] = read.malformed;
    assert.equal(error?.path, 'spec.template.metadata.annotations[c]');
    const missing = problemsOf(schema, { template: { kind: 'Pod' } });
    assert.deepEqual(missing, ['spec.template.apiVersion: Required value']);
  });
});

describe('validating custom objects', () => {
  it("uses Kubernetes' wording", () => {
    const spec = {
      size: { type: 'integer', minimum: 1 },
      name: { ...text, maxLength: 3, pattern: '^[a-z]+$' },
      mode: { ...text, enum: ['On', 'Off'] },
      port: { 'x-kubernetes-int-or-string': true },
      day: { ...text, format: 'date' },
      list: listOf(text, { maxItems: 1 }),
    };
    const cases: readonly (readonly [object, string])[] = [
      [
        { size: 'x' },
        'spec.size: Invalid value: "string": spec.size in body must be of type integer: "string"',
      ],
      [
        { size: 0 },
        'spec.size: Invalid value: 0: spec.size in body should be greater than or equal to 1',
      ],
      [{ name: 'abcd' }, 'spec.name: Too long: may not be more than 3 bytes'],
      [{ name: 'A' }, `spec.name: Invalid value: "A": spec.name in body should match '^[a-z]+$'`],
      [{ mode: 'on' }, 'spec.mode: Unsupported value: "on": supported values: "On", "Off"'],
      [
        { port: true },
        'spec.port: Invalid value: "boolean": spec.port in body must be of type integer,string: "boolean"',
      ],
      [
        { day: '2026-02-30' },
        'spec.day: Invalid value: "2026-02-30": spec.day in body must be of type date: "2026-02-30"',
      ],
      [{ list: ['a', 'b'] }, 'spec.list: Too many: 2: must have at most 1 item'],
    ];
    for (const [given, expected] of cases) assert.deepEqual(problems(spec, given), [expected]);
    assert.deepEqual(problems(spec, { name: '𝒳𝒴𝒵'.toLowerCase() }).length, 1);
    assert.deepEqual(problems(spec, { size: 1, name: 'abc', mode: 'On', port: 80 }), []);
  });

  it('reports the alternative that fits best', () => {
    const either = { oneOf: [{ required: ['a'] }, { required: ['b'] }] };
    const schema = schemaOf({ a: text, b: text }, either);
    assert.deepEqual(problemsOf(schema, { a: 'x' }), []);
    assert.deepEqual(problemsOf(schema, { a: 'x', b: 'y' }), [
      '<nil>: Invalid value: "": "spec" must validate one and only one schema (oneOf). Found 2 valid alternatives',
    ]);
    assert.deepEqual(problemsOf(schema, {}), [
      '<nil>: Invalid value: "": "spec" must validate one and only one schema (oneOf). Found none valid',
      'spec.a: Required value',
    ]);
  });

  it('refuses equal items and equal keys', () => {
    const item = objectOf({ name: text, port: { type: 'integer' } });
    const keyed = {
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['name', 'port'],
    };
    const spec = {
      set: listOf(text, { 'x-kubernetes-list-type': 'set' }),
      map: listOf(item, keyed),
    };
    const same = { port: 1, name: 'a' };
    const given = { set: ['a', 'b', 'a'], map: [{ name: 'a', port: 1 }, { name: 'a' }, same] };
    assert.deepEqual(problems(spec, given), [
      'spec.set[2]: Duplicate value: "a"',
      'spec.map[2]: Duplicate value: {"name":"a","port":1}',
    ]);
  });

  it('does not validate again what an update leaves unchanged', () => {
    const keyed = { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] };
    const item = objectOf({ name: text, size: { type: 'integer', maximum: 5 } });
    const schema = schemaOf({ list: listOf(item, keyed), other: text });
    const old = { list: [{ name: 'a', size: 9 }] };
    const moved = { list: [{ name: 'b' }, { name: 'a', size: 9 }], other: 'x' };
    assert.deepEqual(problemsOf(schema, moved, old), []);
    assert.equal(problemsOf(schema, { list: [{ name: 'a', size: 8 }] }, old).length, 1);
    assert.equal(problemsOf(schema, moved).length, 1);
  });

  it('compares with an old value of another type without failing', () => {
    const fixed = { ...text, 'x-kubernetes-validations': [{ rule: 'self == oldSelf' }] };
    const [problem] = problemsOf(schemaOf({ name: fixed }), { name: 'a' }, { name: ['a'] });
    assert.match(String(problem), /^spec\.name: .* evaluating rule: self == oldSelf$/);
  });
});
