// Which mirrors a zone deletes when a namespace is no longer spread to it.

import { deepEqual } from 'node:assert/strict';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import {
  formatOrigin,
  originKey,
} from '../../../../../actors/objects/federation/mirror-origins.ts';
import { storeKey } from '../../../../../actors/objects/store/object-keys.ts';
import { planRemoval } from '../../../../../actors/zone/federation/mirroring/mirror-removal.ts';
import { testCharter } from '../../../objects/stored-values.ts';
import { recordsOf, viewOf } from '../../../objects/view-of.ts';

const KEYS = ['/registry/namespaces/shop', '/registry/persistentvolumeclaims/shop/data'];

function deleted(volumeName: string): readonly string[] {
  const claim = { metadata: { namespace: 'shop', name: 'data' }, spec: { volumeName } };
  const view = viewOf([
    { kind: 'Namespace', object: { metadata: { name: 'shop' } } },
    { kind: 'PersistentVolumeClaim', object: claim },
  ]);
  const records = recordsOf({
    [ownZoneKey]: 'b',
    [charterKey]: testCharter({ zones: { a: {}, b: {} }, namespaces: {} }),
    ...Object.fromEntries(
      KEYS.map((key) => [originKey(key), formatOrigin({ revision: 1, home: 'a' })]),
    ),
  });
  return planRemoval(view, records).ending;
}

describe('a zone that a namespace has left', () => {
  it('keeps a claim that has a volume there, and the namespace with it', () => {
    deepEqual(deleted(''), KEYS);
    deepEqual(deleted('volume'), []);
  });
});

describe('a zone that a namespace has left, and whose own objects had become mirrors', () => {
  it('keeps them, apart from those that make up the spread', () => {
    const objects = [
      ['ConfigMap', 'settings'],
      ['Placement', 'placement'],
      ['RoleBinding', 'zone-administrators'],
    ] as const;
    const keys = objects.map(([kind, name]) => storeKey({ kind, namespace: 'shop', name }));
    const view = viewOf(
      objects.map(([kind, name]) => ({ kind, object: { metadata: { namespace: 'shop', name } } })),
    );
    const origin = formatOrigin({ revision: 1, home: 'a', uid: 'theirs' });
    const records = recordsOf({
      [ownZoneKey]: 'b',
      [charterKey]: testCharter({ zones: { a: {}, b: {} }, namespaces: {} }),
      ...Object.fromEntries(keys.map((key) => [originKey(key), origin])),
    });
    deepEqual(planRemoval(view, records).kept, keys.slice(0, 1));
  });
});
