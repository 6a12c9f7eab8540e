// Objects in an older version of their kind, which are written again in the present one.

import assert from 'node:assert/strict';
import { withAcceptedNames } from '../../../../actors/kinds/custom/accepted-names.ts';
import type { KubernetesObject, ObjectTypes } from '../../../../actors/kinds/kinds.ts';
import { isConditionTrue } from '../../../../actors/kinds/meta/conditions.ts';
import { createConversion } from '../../../../actors/objects/conversion/conversion.ts';
import { storageMigrationDuty } from '../../../../actors/zone/replication/definitions/storage-migration-actor.ts';
import { createSeededRandom, failed, SkeinError } from '../../../../runtime/index.ts';
import { definitionOf, GEESE, openVersion } from '../../kinds/custom/sample-definitions.ts';
import { createCluster } from './cluster.ts';

const KIND = 'CustomResourceDefinition';
const GOOSE = 'geese.birds.example.com';
const NOW = '2026-01-01T00:00:00Z';

const goose = (name: string, apiVersion: string): KubernetesObject => ({
  apiVersion,
  kind: 'Goose',
  metadata: { name, namespace: 'default', uid: `goose-${name}` },
});

const noServer = () => Promise.resolve(failed(new SkeinError('unavailable', 'none')));

describe('a migration of stored versions', () => {
  it('writes old objects again, and lets the definition forget their version', async () => {
    const convert = createConversion(noServer, createSeededRandom(1));
    const cluster = await createCluster(1, ['one'], {
      duties: ({ objects }) => [storageMigrationDuty(objects, convert)],
    });
    const { view } = cluster.eye().objects;
    const versions = [openVersion('v1', { storage: false }), openVersion('v2')];
    const definition: ObjectTypes[typeof KIND] = {
      ...withAcceptedNames(definitionOf('birds.example.com', GEESE.spec.names, versions), [], NOW),
      metadata: { name: GOOSE, uid: 'definition' },
    };
    const storedVersions = ['v1', 'v2'];
    await cluster.create(KIND, {
      ...definition,
      status: { ...definition.status!, storedVersions },
    });
    await cluster.create(GOOSE, goose('old', 'birds.example.com/v1'));
    await cluster.create(GOOSE, goose('new', 'birds.example.com/v2'));
    const kept = view.get(GOOSE, 'default', 'new')?.metadata?.resourceVersion;
    const resource = { group: 'birds.example.com', resource: 'geese' };
    await cluster.create('StorageVersionMigration', {
      metadata: { name: 'geese', uid: 'migration' },
      spec: { resource },
    });
    const statusOf = () => view.get('StorageVersionMigration', '', 'geese')?.status;
    await cluster.until('migrated', () => isConditionTrue(statusOf()?.conditions, 'Succeeded'));
    assert.deepEqual(
      view.list(GOOSE).map(({ apiVersion }) => apiVersion),
      ['birds.example.com/v2', 'birds.example.com/v2'],
    );
    assert.equal(view.get(GOOSE, 'default', 'new')?.metadata?.resourceVersion, kept);
    assert.deepEqual(view.get(KIND, '', GOOSE)?.status?.storedVersions, ['v2']);
  });
});
