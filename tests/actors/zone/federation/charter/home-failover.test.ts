// Which zone becomes the home zone of a namespace when its home zone is lost, drained or removed.

import { deepEqual } from 'node:assert/strict';
import type { SpreadNamespace } from '../../../../../actors/objects/federation/charter.ts';
import {
  moveHomesFrom,
  withoutZone,
  type LeavingHomes,
} from '../../../../../actors/zone/federation/charter/home-failover.ts';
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

describe('the next home zone of a namespace that was spread in term 5, and is in term 7', () => {
  function homeAfter(leaving: LeavingHomes, mirrorTerm: number | undefined): string | undefined {
    const shop = { home: 'a', term: 7, since: 5 };
    const charter = testCharter({ voters: ['a'], zones: { a: {}, b: {} }, namespaces: { shop } });
    const terms = mirrorTerm === undefined ? undefined : { shop: mirrorTerm };
    const followed = new Map([
      ['b', { a: { epoch: 1, revision: 1, namespaces: ['shop'], terms } }],
    ]);
    return moveHomesFrom(leaving, charter, { followed })['shop']?.home;
  }
  const homesAfter = (leaving: LeavingHomes): readonly (string | undefined)[] =>
    [7, 5, 0, 4, undefined].map((term) => homeAfter(leaving, term));

  it('is in sync if the home zone is drained, or is of a release that does not tell', () => {
    deepEqual(homesAfter({ lost: new Set(), drained: 'a' }), ['b', 'a', 'a', 'a', 'b']);
  });

  it('may be behind if the home zone is lost, but has no mirror from an earlier spread', () => {
    deepEqual(homesAfter({ lost: new Set(['a']) }), ['b', 'b', 'b', 'a', 'b']);
  });
});
