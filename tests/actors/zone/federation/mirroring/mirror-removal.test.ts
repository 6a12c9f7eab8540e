// Which mirrors a zone deletes when a namespace is no longer spread to it.

import { deepEqual } from 'node:assert/strict';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import {
  formatOrigin,
  originKey,
} from '../../../../../actors/objects/federation/mirror-origins.ts';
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
