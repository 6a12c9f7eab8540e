// Which administrators the RoleBinding of a spread namespace gets.

import assert from 'node:assert/strict';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import { bindZones } from '../../../../../actors/zone/federation/mirroring/zone-administrators.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';
import { testCharter } from '../../../objects/stored-values.ts';
import { viewOf } from '../../../objects/view-of.ts';

const group = (zone: string): string => `zone:${zone}:system:masters`;

/** The subjects that zone `a` writes; undefined if it writes nothing. */
function bound(
  subjects: readonly string[] | undefined,
  boundZones?: string,
  shop: object = { home: 'a' },
): readonly string[] | undefined {
  const store = createMemoryStore();
  const charter = testCharter({
    zones: { a: {}, b: {}, c: {}, referee: { isWitness: true } },
    namespaces: { shop },
  });
  store.apply({
    compare: [],
    success: [
      { type: 'put', key: charterKey, value: JSON.stringify(charter) },
      { type: 'put', key: ownZoneKey, value: 'a' },
    ],
  });
  const annotations = boundZones === undefined ? {} : { 'skein.dev/bound-zones': boundZones };
  const object = {
    metadata: { namespace: 'shop', name: 'zone-administrators', annotations },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'admin' },
    subjects: (subjects ?? []).map((zone) => ({ kind: 'Group', name: group(zone) })),
  };
  const view = viewOf(subjects === undefined ? [] : [{ kind: 'RoleBinding', object }]);
  const [write] = bindZones(view, store.view, 'shop').writes;
  if (write?.type !== 'update') return undefined;
  return (write.object as Stored<'RoleBinding'>).subjects?.map(({ name }) => name);
}

describe('the administrators of a spread namespace', () => {
  it('include those of a zone that is federated later, but not of a witness', () => {
    assert.deepEqual(bound(['a', 'b'], 'a,b'), ['a', 'b', 'c'].map(group));
    assert.deepEqual(bound([], ''), ['a', 'b', 'c'].map(group));
  });

  it('include the zone that release 0.2.0 left out', () => {
    assert.deepEqual(bound(['b', 'c']), ['b', 'c', 'a'].map(group));
  });

  it('exclude zones that do not have the namespace', () => {
    assert.equal(bound(['a', 'b'], 'a,b', { home: 'a', zones: ['a', 'b'] }), undefined);
  });

  it('stay removed when somebody has removed a subject or the RoleBinding', () => {
    assert.equal(bound(['a'], 'a,b,c'), undefined);
    assert.equal(bound(undefined), undefined);
  });

  it('are written only by the home zone', () => {
    assert.equal(bound(['a'], 'a', { home: 'b' }), undefined);
  });
});
