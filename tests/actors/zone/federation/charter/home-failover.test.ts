// Which zone becomes the home zone of a namespace when its home zone is removed.

import { deepEqual } from 'node:assert/strict';
import type { SpreadNamespace } from '../../../../../actors/objects/federation/charter.ts';
import { withoutZone } from '../../../../../actors/zone/federation/charter/home-failover.ts';
import { testCharter } from '../../../objects/stored-values.ts';

/** The other zone is drained, and has a complete mirror of these namespaces. */
function afterRemoval(
  shop: SpreadNamespace,
  namespaces: readonly string[] = [],
): SpreadNamespace | undefined {
  const zones = { a: {}, b: { isDrained: true } } as const;
  const charter = testCharter({ voters: ['a'], zones, namespaces: { shop } });
  const followed = new Map([['b', { a: { epoch: 1, revision: 1, namespaces } }]]);
  return withoutZone(charter, 'a', { followed }).namespaces['shop'];
}

describe('a namespace whose home zone is removed without a successor', () => {
  it('is no longer spread', () => {
    deepEqual(afterRemoval({ home: 'a', term: 1 }), undefined);
  });

  it('goes to a drained zone that has a mirror', () => {
    deepEqual(afterRemoval({ home: 'a', term: 1 }, ['shop']), { home: 'b', term: 1 });
  });

  it('goes to a zone that has its replicated data, with the primary record', () => {
    const writers = { zone: 'a', standby: 'b', claims: {}, statefulSets: [] };
    deepEqual(afterRemoval({ home: 'a', term: 1, writers }), { home: 'b', term: 1, writers });
  });
});
