// Validation of CustomResourceDefinitions, with Kubernetes' error messages.

import assert from 'node:assert/strict';
import type { CustomResourceDefinition } from 'kubernetes-types/apiextensions/v1.d.ts';
import { definitionErrors } from '../../../../actors/kinds/apiextensions/definition-validation.ts';
import type { WrittenSchema } from '../../../../actors/kinds/custom/structural-schema.ts';
import { formatFieldError } from '../../../../actors/kinds/rules/field-errors.ts';
import { definition, version, type VersionParts } from '../../api/definition-fixture.ts';

type Definition = CustomResourceDefinition;

const defined = (spec: WrittenSchema, parts?: VersionParts): Definition =>
  definition(version(spec, parts)) as unknown as Definition;

const problems = (next: Definition, old?: Definition): readonly string[] =>
  definitionErrors(next, old).map(formatFieldError);

const SPEC = 'spec.versions[0].schema.openAPIV3Schema.properties[spec]';
const text: WrittenSchema = { type: 'string' };

describe('a definition', () => {
  it('has a group with a domain, names that fit, and one stored version', () => {
    const made = defined({ type: 'object' });
    assert.deepEqual(problems(made), []);
    const { spec } = made;
    const wrong = {
      ...made,
      spec: {
        ...spec,
        group: 'example',
        scope: 'World',
        names: { ...spec.names, listKind: 'Party' },
        versions: spec.versions.map((one) => ({ ...one, storage: false })),
        preserveUnknownFields: true,
      },
    };
    assert.deepEqual(problems(wrong), [
      'metadata.name: Invalid value: "parties.example.com": must be spec.names.plural+"."+spec.group',
      'spec.group: Invalid value: "example": should be a domain with at least one dot',
      'spec.scope: Unsupported value: "World": supported values: "Cluster", "Namespaced"',
      'spec.names.listKind: Invalid value: "Party": kind and listKind may not be the same',
      'spec.versions: Invalid value: ["v1"]: must have exactly one version marked as storage version',
      'spec.preserveUnknownFields: Invalid value: true: cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead',
    ]);
  });

  it('has a structural schema with consistent keywords', () => {
    const cases: readonly (readonly [WrittenSchema, readonly string[]])[] = [
      [{}, [`${SPEC}.type: Required value: must not be empty for specified object fields`]],
      [{ type: 'array' }, [`${SPEC}.items: Required value: must be specified`]],
      [
        { type: 'object', anyOf: [{ properties: { a: text } }] },
        [`${SPEC}.anyOf[0].properties[a].type: Forbidden: must be empty to be structural`],
      ],
      [
        { type: 'object', properties: { a: text }, additionalProperties: text },
        [
          `${SPEC}.additionalProperties: Forbidden: additionalProperties and properties are mutual exclusive`,
        ],
      ],
      [
        {
          type: 'array',
          items: { type: 'object', properties: { a: text } },
          'x-kubernetes-list-type': 'map',
          'x-kubernetes-list-map-keys': ['a'],
        },
        [
          `${SPEC}.items.properties[a].default: Required value: this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property`,
        ],
      ],
    ];
    for (const [schema, expected] of cases) assert.deepEqual(problems(defined(schema)), expected);
    const intOrString = { anyOf: [{ type: 'integer' }, { type: 'string' }] };
    const free = { ...intOrString, 'x-kubernetes-int-or-string': true };
    assert.deepEqual(problems(defined(free)), []);
  });

  it('has defaults that its own schema accepts', () => {
    const size = { type: 'integer', maximum: 5 };
    const schema = { type: 'object', properties: { size }, default: { size: 9, colour: 'red' } };
    assert.deepEqual(problems(defined(schema)), [
      `${SPEC}.default: Invalid value: {"size":9,"colour":"red"}: must not have unknown fields`,
      `${SPEC}.default.size: Invalid value: 9: size in body should be less than or equal to 5`,
    ]);
  });

  it('has rules that compile and do not cost too much', () => {
    const rules = (...written: readonly string[]): WrittenSchema => ({
      type: 'object',
      properties: { names: { type: 'array', items: text } },
      'x-kubernetes-validations': written.map((rule) => ({ rule })),
    });
    const [unknown, ...others] = problems(defined(rules('self.name == "x"')));
    assert.match(String(unknown), /rule: Invalid value: .*compilation failed: .*undefined field/s);
    assert.deepEqual(others, []);
    const costly = 'self.names.all(a, self.names.all(b, a != b || a == b))';
    const [dear] = problems(defined(rules(costly)));
    assert.match(String(dear), /estimated rule cost exceeds budget by factor of more than 100x/);
    assert.match(String(dear), /without a limit: self\.names/);
    const bounded = rules(costly);
    const names = {
      ...bounded.properties!['names'],
      maxItems: 10,
      items: { ...text, maxLength: 9 },
    };
    assert.deepEqual(problems(defined({ ...bounded, properties: { names } })), []);
  });

  it('names at most eight fields to select by, and columns with a type', () => {
    const fields = 'abcdefghi'.split('');
    const schema = {
      type: 'object',
      properties: Object.fromEntries(fields.map((name) => [name, text])),
    };
    const made = defined(schema, {
      selectableFields: fields.map((name) => ({ jsonPath: `.spec.${name}` })),
      additionalPrinterColumns: [{ name: 'A', type: 'text', jsonPath: '.spec.a' }],
      subresources: { scale: { specReplicasPath: '.a', statusReplicasPath: '.status.a' } },
    });
    assert.deepEqual(problems(made), [
      'spec.versions[0].subresources.scale.specReplicasPath: Invalid value: ".a": should be a json path under .spec',
      'spec.versions[0].additionalPrinterColumns[0].type: Invalid value: "text": must be one of boolean,date,integer,number,string',
      'spec.versions[0].selectableFields: Too many: 9: must have at most 8 items',
    ]);
  });

  it('keeps its kind once it is served, and says who approved a kind of Kubernetes', () => {
    const old = defined({ type: 'object' });
    const conditions = [{ type: 'Established', status: 'True' }] as never;
    const status = { acceptedNames: old.spec.names, storedVersions: ['v0'], conditions };
    const next = {
      ...old,
      status,
      spec: { ...old.spec, names: { ...old.spec.names, kind: 'Feast' } },
    };
    const [stored, kind] = problems(next, { ...old, status });
    assert.match(String(stored), /^status\.storedVersions\[0\]: Invalid value: "v0": missing from/);
    assert.equal(kind, 'spec.names.kind: Invalid value: "Feast": field is immutable');
    const group = 'parties.k8s.io';
    const metadata = { name: `parties.${group}` };
    const protectedOne = { ...old, metadata, spec: { ...old.spec, group } };
    const [approval] = problems(protectedOne);
    assert.match(String(approval), /^metadata\.annotations\[api-approved\.kubernetes\.io\]: Requ/);
  });
});
