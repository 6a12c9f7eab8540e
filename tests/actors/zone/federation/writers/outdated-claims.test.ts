// Which claim the former primary zone b deletes after zone c has taken its volume over, and has deleted it.

import { equal } from 'node:assert/strict';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import { outdatedClaimOf } from '../../../../../actors/zone/federation/writers/outdated-claims.ts';
import { testCharter } from '../../../objects/stored-values.ts';
import { recordsOf, viewOf } from '../../../objects/view-of.ts';

const NAME = { namespace: 'shop', name: 'data-db-0' };

function isDeleted(endedIn: string | undefined, isOfStatefulSet: boolean): boolean {
  const endedVolumes = endedIn === undefined ? [] : [{ id: 'v', zone: endedIn }];
  const charter = testCharter({
    zones: { b: {}, c: {} },
    namespaces: { shop: { home: 'c', term: 1, endedVolumes } },
  });
  const records = recordsOf({ [ownZoneKey]: 'b', [charterKey]: charter });
  const metadata = {
    ...NAME,
    ...(!isOfStatefulSet && { managedFields: [{ fieldsV1: { 'f:spec': {} } }] }),
  };
  const view = viewOf([
    { kind: 'PersistentVolumeClaim', object: { metadata, spec: { volumeName: 'v' } } },
  ]);
  const volume = {
    metadata: { name: 'v' },
    spec: { claimRef: NAME },
  } as Stored<'PersistentVolume'>;
  return outdatedClaimOf(view, records, volume) !== undefined;
}

describe('the claim of a volume in a former primary zone', () => {
  it("is deleted if it is a StatefulSet's, and another zone has deleted the volume", () => {
    equal(isDeleted('c', true), true);
  });

  it('stays while no other zone has deleted the volume', () => {
    equal(isDeleted(undefined, true), false);
    equal(isDeleted('b', true), false);
  });

  it('stays if the zones share it, because only its deletion record may remove it', () => {
    equal(isDeleted('c', false), false);
  });
});
