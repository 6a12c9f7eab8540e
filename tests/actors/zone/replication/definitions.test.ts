// Definitions that are deleted, and names that become free.

import assert from 'node:assert/strict';
import { CLEANUP_FINALIZER } from '../../../../actors/kinds/apiextensions/custom-resource-definition.ts';
import {
  isEstablished,
  withAcceptedNames,
} from '../../../../actors/kinds/custom/accepted-names.ts';
import type { KubernetesObject, ObjectTypes } from '../../../../actors/kinds/kinds.ts';
import { definitionOf, GEESE } from '../../kinds/custom/sample-definitions.ts';
import { createCluster, type Cluster } from './cluster.ts';

const KIND = 'CustomResourceDefinition';
const GOOSE = 'geese.birds.example.com';
const ENDING = '2026-01-01T00:00:00Z';

type Definition = ObjectTypes[typeof KIND];

/** As the API writes it. */
const named = (definition: Definition, all: readonly Definition[] = []): Definition => ({
  ...withAcceptedNames(definition, all, ENDING),
  metadata: {
    ...definition.metadata,
    uid: `uid-${definition.metadata?.name}`,
    finalizers: [CLEANUP_FINALIZER],
  },
});

const end = (cluster: Cluster) =>
  cluster.change(KIND, GOOSE, (definition) => ({
    ...definition,
    metadata: { ...definition.metadata, deletionTimestamp: ENDING },
  }));

const goose = (name: string, finalizers: string[] = []): KubernetesObject => ({
  apiVersion: 'birds.example.com/v1',
  kind: 'Goose',
  metadata: { name, namespace: 'default', uid: `goose-${name}`, finalizers },
});

describe('a definition that is deleted', () => {
  it('is removed after its objects, and reports which of them wait for which finalizers', async () => {
    const cluster = await createCluster(1, ['one']);
    const { view } = cluster.eye().objects;
    await cluster.create(KIND, named(GEESE));
    await cluster.create(GOOSE, goose('free'));
    await cluster.create(GOOSE, goose('kept', ['example.com/ring']));
    await end(cluster);
    const messageOf = (): string =>
      JSON.stringify(view.get(KIND, '', GOOSE)?.status?.conditions ?? []);
    await cluster.until('told', () =>
      messageOf().includes('default/kept waits for example.com/ring'),
    );
    assert.deepEqual(
      view.list(GOOSE).map(({ metadata }) => metadata?.name),
      ['kept'],
    );
    await cluster.change(GOOSE, 'kept', (object) => ({
      ...object,
      metadata: { ...object.metadata, finalizers: [] },
    }));
    await cluster.until('gone', () => view.get(KIND, '', GOOSE) === undefined);
    assert.deepEqual(view.list(GOOSE), []);
  });

  it('leaves its names to another that waited for them', async () => {
    const cluster = await createCluster(2, ['one']);
    const { view } = cluster.eye().objects;
    const other = definitionOf('birds.example.com', { plural: 'ganders', kind: 'Goose' });
    const first = named(GEESE);
    await cluster.create(KIND, first);
    await cluster.create(KIND, named(other, [first]));
    const waiting = (): Definition | undefined => view.get(KIND, '', 'ganders.birds.example.com');
    assert.equal(isEstablished(waiting()!), false);
    await end(cluster);
    await cluster.until('established', () => isEstablished(waiting()!));
    assert.equal(
      view.kinds().ofReference('birds.example.com/v1', 'Goose'),
      'ganders.birds.example.com',
    );
  });
});

describe('an object of a custom kind', () => {
  it('is deleted with its namespace, and its dependents with it', async () => {
    const cluster = await createCluster(3, ['one']);
    const { view } = cluster.eye().objects;
    await cluster.create(KIND, named(GEESE));
    await cluster.create(GOOSE, goose('martin'));
    await cluster.create(GOOSE, goose('akka'));
    const owner = { apiVersion: 'birds.example.com/v1', kind: 'Goose', name: 'martin' };
    const ownerReferences = [{ ...owner, uid: 'goose-martin' }];
    await cluster.create('ConfigMap', {
      metadata: { name: 'nest', namespace: 'default', uid: 'nest', ownerReferences },
    });
    await cluster.change(GOOSE, 'martin', (object) => ({
      ...object,
      metadata: { ...object.metadata, deletionTimestamp: ENDING },
    }));
    await cluster.until('the nest goes', () => view.list('ConfigMap').length === 0);
    const isMissing = view.get('Namespace', '', 'default') === undefined;
    if (isMissing)
      await cluster.create('Namespace', { metadata: { name: 'default', uid: 'default' } });
    await cluster.change('Namespace', 'default', (namespace) => ({
      ...namespace,
      metadata: { ...namespace.metadata, deletionTimestamp: ENDING },
    }));
    await cluster.until('all go', () => view.list(GOOSE).length === 0);
  });
});
