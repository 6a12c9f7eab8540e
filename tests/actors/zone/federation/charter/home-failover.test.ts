// Which zone becomes the home zone of a namespace when its home zone is removed.

import { deepEqual } from 'node:assert/strict';
import type { SpreadNamespace } from '../../../../../actors/objects/federation/charter.ts';
import { withoutZone } from '../../../../../actors/zone/federation/charter/home-failover.ts';
import { testCharter } from '../../../objects/stored-values.ts';

/** No other zone has a complete mirror. */
function afterRemoval(shop: SpreadNamespace): SpreadNamespace | undefined {
  const charter = testCharter({ voters: ['a'], zones: { a: {}, b: {} }, namespaces: { shop } });
  return withoutZone(charter, 'a', { followed: new Map([['b', {}]]) }).namespaces['shop'];
}

describe('a namespace whose home zone is removed without a successor', () => {
  it('is no longer spread', () => {
    deepEqual(afterRemoval({ home: 'a', term: 1 }), undefined);
  });

  it('goes to a zone that has its replicated data, with the primary record', () => {
    const writers = { zone: 'a', standby: 'b', claims: {}, statefulSets: [] };
    deepEqual(afterRemoval({ home: 'a', term: 1, writers }), { home: 'b', term: 1, writers });
  });
});
