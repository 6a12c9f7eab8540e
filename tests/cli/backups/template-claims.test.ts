// Which claims a restore creates from the templates of a StatefulSet.

import { deepEqual } from 'node:assert/strict';
import type { ApiObject } from '../../../cli/client/watch.ts';
import { withTemplateClaims } from '../../../cli/backups/template-claims.ts';

const SET: ApiObject = {
  kind: 'StatefulSet',
  metadata: { namespace: 'shop', name: 'db' },
  spec: { replicas: 1, selector: {}, volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
};

describe("a backup with the data of a StatefulSet's claims", () => {
  const files = ['shop.data-db-0', 'shop.data-db-1', 'shop.data-db-two-0', 'other.data-db-0'];
  const restored = (objects: readonly ApiObject[], named?: readonly string[]) =>
    withTemplateClaims(files, objects, named).map(({ metadata }) => metadata?.name);

  it('gets the claims that it lacks, before the StatefulSet', () => {
    const claim = { kind: 'PersistentVolumeClaim', metadata: { name: 'data-db-0' } };
    deepEqual(restored([SET]), ['data-db-0', 'db']);
    deepEqual(restored([claim, SET]), ['data-db-0', 'db']);
  });

  it('gets a claim beyond the replicas only by its name', () => {
    deepEqual(restored([SET], ['data-db-1']), ['data-db-0', 'data-db-1', 'db']);
  });
});
