// One table says all about a kind, and its entries are whole.

import assert from 'node:assert/strict';
import { apiVersionOf, kindDefinition, kindNames } from '../../../actors/kinds/kind-table.ts';
import { builtInKinds } from '../../../actors/kinds/served-kinds.ts';
import { schemaDefinitions, schemaFields } from '../../../actors/kinds/schema/schema.ts';

const SCALARS = [
  'string',
  'bytes',
  'int32',
  'int64',
  'float',
  'boolean',
  'time',
  'microtime',
  'quantity',
  'int-or-string',
  'any',
  'schema-or-boolean',
];

describe('the kind table', () => {
  for (const kind of kindNames) {
    it(`finds ${kind} by its resource`, () => {
      const { names, schema, columns } = kindDefinition(kind);
      assert.equal(names.kind, kind);
      const at = builtInKinds.at(names.group, names.version, names.plural);
      assert.equal(at?.names.kind, kind);
      assert.equal(at.form, undefined);
      assert.ok(schemaFields(schema)?.has('metadata'));
      assert.ok(columns.some(({ name }) => name === 'Name'));
    });
  }

  it('knows a kind by plural and group, and not under another group', () => {
    assert.equal(builtInKinds.at('extensions', 'v1beta1', 'deployments'), undefined);
    assert.equal(builtInKinds.ofReference('apps/v1beta2', 'Deployment'), 'Deployment');
    assert.equal(builtInKinds.ofReference('events.k8s.io/v1', 'Event'), 'Event');
    assert.equal(builtInKinds.ofReference('v1', 'Pod'), 'Pod');
    assert.equal(builtInKinds.ofReference('serving.knative.dev/v1', 'Service'), undefined);
  });

  it('serves no two kinds at one path, and every form with its own schema', () => {
    const places = builtInKinds.all.map(({ names }) => `${apiVersionOf(names)}/${names.plural}`);
    assert.equal(new Set(places).size, places.length);
    for (const { form, schema, stored } of builtInKinds.all) {
      if (form === undefined) continue;
      assert.ok(schemaFields(schema as string)?.has('metadata'));
      assert.notEqual(schema, stored.schema);
    }
    assert.equal(builtInKinds.at('events.k8s.io', 'v1', 'events')?.names.kind, 'Event');
  });

  it('round-trips each field through every other form', () => {
    for (const { form, schema, stored } of builtInKinds.all) {
      if (form === undefined) continue;
      const fields = [...schemaFields(stored.schema as string)!.keys()];
      const object = Object.fromEntries(fields.map((field) => [field, { was: field }]));
      const shown = form.fromStored(object);
      assert.deepEqual(
        Object.keys(shown).toSorted(),
        [...schemaFields(schema as string)!.keys()].toSorted(),
      );
      assert.deepEqual(form.toStored(shown), object);
    }
  });

  it('stores no two kinds under one plural', () => {
    const plurals = kindNames.map((kind) => kindDefinition(kind).names.plural);
    assert.equal(new Set(plurals).size, plurals.length);
  });
});

describe('the derived schema', () => {
  it('is closed: every type is a scalar or a definition of its own', () => {
    for (const definition of schemaDefinitions()) {
      for (const [name, { type }] of schemaFields(definition)!) {
        assert.ok(
          SCALARS.includes(type) || schemaFields(type) !== undefined,
          `${definition}.${name}: ${type}`,
        );
      }
    }
  });

  it('knows how lists merge', () => {
    const containers = schemaFields('core.v1.PodSpec')!.get('containers');
    assert.deepEqual(containers, {
      type: 'core.v1.Container',
      shape: 'list',
      omitsZero: false,
      required: true,
      listType: 'map',
      listKeys: ['name'],
      patchStrategies: ['merge'],
      mergeKey: 'name',
      atomic: false,
    });
    assert.deepEqual(schemaFields('core.v1.Container')!.get('ports')?.listKeys, [
      'containerPort',
      'protocol',
    ]);
    assert.deepEqual(schemaFields('apps.v1.DeploymentSpec')!.get('strategy')?.patchStrategies, [
      'retainKeys',
    ]);
    assert.equal(schemaFields('core.v1.ServiceSpec')!.get('selector')?.atomic, true);
  });

  it('has no fields for scalars and names of properties of all objects', () => {
    assert.equal(schemaFields('string'), undefined);
    assert.equal(schemaFields('constructor'), undefined);
  });
});
