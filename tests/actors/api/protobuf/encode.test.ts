// What is encoded is read as the same object, for every kind that has a message.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { decodeProtobuf } from '../../../../actors/api/protobuf/decode.ts';
import { encodeObject } from '../../../../actors/api/protobuf/frames.ts';
import { messageFields, messageOfKind } from '../../../../actors/api/protobuf/messages.ts';
import { apiVersionOf } from '../../../../actors/kinds/kind-table.ts';
import { checkAgainstSchema } from '../../../../actors/kinds/schema/schema-validation.ts';
import { schemaFields } from '../../../../actors/kinds/schema/schema.ts';
import { builtInKinds } from '../../../../actors/kinds/served-kinds.ts';
import { definitionArbitrary } from '../schema-arbitraries.ts';

type JsonObject = Record<string, unknown>;

/** Whether JSON leaves out a zero here, also where an object needs more than that to be valid. */
const omitsZero = (definition: string, name: string): boolean =>
  [...(messageFields(definition)?.values() ?? [])].some(
    (field) => field.name === name && field.omitsZero,
  );

/** An empty list or map is the same as none in protobuf, an empty message is not. */
function withoutEmpty(definition: string, value: unknown): unknown {
  const fields = schemaFields(definition);
  if (fields === undefined || typeof value !== 'object' || value === null) return value;
  const kept: JsonObject = {};
  for (const [name, inner] of Object.entries(value)) {
    const { shape, type } = fields.get(name)!;
    // The schema knows no lists of texts within a map: only the server writes these.
    if (name === 'extra') continue;
    // Go leaves out an empty name, even where one is required.
    if (name === 'policyName' && inner === '') continue;
    if ((inner === '' || inner === 0 || inner === false) && omitsZero(definition, name)) continue;
    if (shape === 'one') {
      kept[name] = withoutEmpty(type, inner);
      continue;
    }
    const every = Object.entries(inner as object).map(([key, item]): [string, unknown] => [
      key,
      withoutEmpty(type, item),
    ]);
    if (every.length === 0) continue;
    kept[name] = shape === 'list' ? every.map(([, item]) => item) : Object.fromEntries(every);
  }
  return kept;
}

const there = (object: { apiVersion: string; kind: string }): JsonObject =>
  decodeProtobuf(encodeObject(object));

describe('an object in protobuf', () => {
  for (const { names, schema } of builtInKinds.all) {
    const type = { apiVersion: apiVersionOf(names), kind: names.kind };
    if (messageOfKind(type.apiVersion, type.kind) === undefined) continue;
    it(`is read as the same ${type.apiVersion} ${type.kind}`, async () => {
      await fc.assert(
        fc.property(definitionArbitrary(schema as string), (given) => {
          const { value, malformed, missing } = checkAgainstSchema(schema as string, given);
          fc.pre(malformed.length + missing.length === 0);
          // As JSON says it: it knows no negative zero.
          const stored = JSON.parse(JSON.stringify(value)) as unknown;
          const object = { ...(withoutEmpty(schema as string, stored) as JsonObject), ...type };
          assert.deepEqual(there(object), object);
        }),
        { numRuns: 60 },
      );
    });
  }

  it('keeps schemas that are true, one or several, and any JSON within them', () => {
    const openAPIV3Schema = {
      type: 'object',
      default: { a: [1, null, 'ü'] },
      enum: [1, 'a', false],
      maximum: 1.5,
      minimum: -0.25,
      minLength: 0,
      additionalProperties: true,
      additionalItems: false,
      items: { type: 'string' },
      properties: {
        a: {
          additionalProperties: { type: 'integer' },
          'x-kubernetes-preserve-unknown-fields': true,
        },
        b: { items: [{ type: 'string' }, { type: 'number' }] },
      },
      dependencies: { a: ['b', 'c'], b: { required: ['a'] } },
    };
    const definition = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      spec: { versions: [{ name: 'v1', schema: { openAPIV3Schema } }] },
    };
    assert.deepEqual(there(definition), definition);
  });

  it('grows beyond the initial buffer', () => {
    const data = Object.fromEntries(
      Array.from({ length: 500 }, (_, at) => [`key-${at}`, 'ä€😀'.repeat(at)]),
    );
    const map = { apiVersion: 'v1', kind: 'ConfigMap', data };
    assert.deepEqual(there(map), map);
  });

  it('has no form for kinds of other groups, whatever their names', () => {
    for (const apiVersion of [
      'batch.example.org/v1',
      'apps.k8s.io.example.org/v1',
      'skein.dev/v1',
    ]) {
      assert.equal(messageOfKind(apiVersion, 'Job'), undefined);
    }
  });
});
