// What happens to a claim when this zone drops the standby volume that the claim is bound to.

import { deepEqual } from 'node:assert/strict';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { charterKey, ownZoneKey } from '../../../../actors/objects/federation/charter.ts';
import { isKeptBy } from '../../../../actors/objects/storage/volume-claims.ts';
import { releaseStandby } from '../../../../actors/zone/storage/standby-release.ts';
import { testCharter } from '../../objects/stored-values.ts';
import { recordsOf } from '../../objects/view-of.ts';

type Claim = Stored<'PersistentVolumeClaim'>;
type Volume = Stored<'PersistentVolume'>;

const name = { namespace: 'shop', name: 'data', uid: 'first' };
const volume = {
  metadata: { name: 'v', deletionTimestamp: '2027-01-01T00:00:00Z' },
  spec: { claimRef: name },
} as Volume;
const records = recordsOf({
  [ownZoneKey]: 'a',
  [charterKey]: testCharter({
    zones: { a: {}, b: {} },
    namespaces: { shop: { home: 'a', term: 1 } },
  }),
});

function release(managedFields: object[]): ReturnType<typeof releaseStandby> {
  const annotations = { 'volume.kubernetes.io/selected-node': 'one', note: 'mine' };
  const claim = {
    metadata: { ...name, annotations, managedFields },
    spec: { volumeName: 'v' },
    status: { phase: 'Bound' },
  } as Claim;
  return releaseStandby(records, claim, volume, 0);
}

describe('a claim whose standby volume is dropped', () => {
  it('stays, without a volume, if all zones share it', () => {
    const writes = release([{ fieldsV1: { 'f:spec': {} } }]);
    deepEqual(
      writes.map(({ type }) => type),
      ['update', 'update'],
    );
    const [claim, freed] = writes.map(({ object }) => object) as [Claim, Volume];
    deepEqual(
      [claim.metadata.annotations, claim.spec, claim.status],
      [{ note: 'mine' }, {}, { phase: 'Pending' }],
    );
    deepEqual(isKeptBy(freed, claim), false);
  });

  it('goes if a StatefulSet has created it in this zone', () => {
    deepEqual(
      release([]).map(({ type, kind }) => [type, kind]),
      [['delete', 'PersistentVolumeClaim']],
    );
  });
});
