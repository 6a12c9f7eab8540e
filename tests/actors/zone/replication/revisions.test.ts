// How the ReplicaSets of a Deployment are numbered.

import assert from 'node:assert/strict';
import {
  currentAnnotations,
  REVISION,
} from '../../../../actors/zone/replication/deployment/revisions.ts';
import { testDeployment } from './cluster.ts';
import { asStored } from '../../../stored-objects.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';

const numbered = (revision: string): Stored<'ReplicaSet'> =>
  asStored({ metadata: { annotations: { [REVISION]: revision } } });

describe('the revision of a ReplicaSet', () => {
  const next = (others: readonly string[], mine?: string): string | undefined =>
    currentAnnotations(
      testDeployment('web', 1),
      mine === undefined ? undefined : numbered(mine),
      others.map(numbered),
    )[REVISION];

  it('is one above all others, with every digit that they have', () => {
    assert.equal(next(['1', '3', '2']), '4');
    assert.equal(next(['3546343826724305832']), '3546343826724305833');
    assert.equal(next(['x', '']), '1');
  });

  it('does not change once it is the highest', () => {
    assert.equal(next(['3546343826724305832'], '3546343826724305833'), '3546343826724305833');
  });
});
