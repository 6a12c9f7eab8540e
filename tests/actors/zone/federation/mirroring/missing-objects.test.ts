// What a zone does with a mirrored claim that its home zone lacks, and which deletions the home zone records.

import { deepEqual } from 'node:assert/strict';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import { recordDeletions } from '../../../../../actors/objects/federation/deletion-records.ts';
import {
  formatOrigin,
  originKey,
} from '../../../../../actors/objects/federation/mirror-origins.ts';
import { deletionOf } from '../../../../../actors/objects/finalizers.ts';
import { geoVolume } from '../../../../../actors/objects/storage/geo-volumes.ts';
import type { Behalf } from '../../../../../actors/objects/store/write-origin.ts';
import { planMissing } from '../../../../../actors/zone/federation/mirroring/missing-objects.ts';
import type { StoreView } from '../../../../../consensus/index.ts';
import { workload } from '../../../../simulation/zones/shop.ts';
import type { TestObject } from '../../../../stored-objects.ts';
import { testCharter } from '../../../objects/stored-values.ts';
import { recordsOf, viewOf } from '../../../objects/view-of.ts';

const AT = '/registry/persistentvolumeclaims/shop/data';
const listed = { id: 'v', storage: '1Gi', className: '', accessModes: [], reclaimPolicy: 'Delete' };
const metadata = {
  namespace: 'shop',
  name: 'data',
  uid: 'first',
  managedFields: [{ fieldsV1: { 'f:spec': {} } }],
};
const CLAIM = {
  kind: 'PersistentVolumeClaim',
  object: { metadata, spec: { volumeName: 'v' } },
} as const satisfies TestObject;
const VOLUME: TestObject = {
  kind: 'PersistentVolume',
  object: geoVolume({ ...listed, node: 'one', claimRef: metadata }),
};
const DEPLOYMENT: TestObject = {
  kind: 'Deployment',
  object: { ...workload('db', 'data'), metadata: { namespace: 'shop', name: 'db' } },
};

interface Situation {
  /** The uids that the home zone has recorded as deleted. */
  readonly deleted: readonly string[];
  readonly self?: string;
  /** Null once the charter has dropped the claim. */
  readonly primary?: string | null;
  /** The zone from which the mirror came. */
  readonly origin?: string;
  readonly objects?: readonly TestObject[];
  readonly hasMissedEnd?: boolean;
}

/** The home zone is a. */
function recordsIn({ self = 'b', primary = 'b', origin = 'a' }: Partial<Situation>): StoreView {
  const writers =
    primary === null ? undefined : { zone: primary, claims: { data: listed }, statefulSets: [] };
  return recordsOf({
    [ownZoneKey]: self,
    [charterKey]: testCharter({
      zones: { a: {}, b: {}, c: {} },
      namespaces: { shop: { home: 'a', term: 1, ...(writers && { writers }) } },
    }),
    [originKey(AT)]: formatOrigin({ revision: 1, home: origin }),
  });
}

function outcomeOf(situation: Situation): string {
  const { objects = [VOLUME, DEPLOYMENT], deleted: uids } = situation;
  const deleted = new Map<string, readonly string[]>(uids.length === 0 ? [] : [[AT, uids]]);
  const facts = {
    view: viewOf([CLAIM, ...objects]),
    records: recordsIn(situation),
    home: 'a',
    deleted,
    hasMissedEnd: situation.hasMissedEnd ?? false,
  };
  const { removals, restored, held } = planMissing(facts, [AT]);
  return [
    ...removals.flatMap(({ cause }) => cause ?? []),
    ...restored.map(() => 'restored'),
    ...held.map(() => 'held'),
  ].join();
}

describe('a claim that the home zone lacks', () => {
  it('is removed if the deletion of this very claim is recorded', () => {
    deepEqual(outcomeOf({ deleted: ['first'] }), 'deleted');
    deepEqual(outcomeOf({ deleted: ['other'], objects: [VOLUME] }), 'held');
  });

  it('is removed if its spread has ended meanwhile, unless it has data here', () => {
    deepEqual(outcomeOf({ deleted: [], hasMissedEnd: true, objects: [] }), 'not-spread');
    deepEqual(outcomeOf({ deleted: [], hasMissedEnd: true, objects: [VOLUME] }), 'held');
  });

  it('is created there again if that zone never had it', () => {
    deepEqual(outcomeOf({ deleted: [], origin: 'c', objects: [] }), 'restored');
    deepEqual(outcomeOf({ deleted: ['other'], origin: 'c', objects: [] }), 'held');
  });

  it('is created there again by the primary zone if a workload mounts it, and otherwise kept', () => {
    deepEqual(outcomeOf({ deleted: [] }), 'restored');
    deepEqual(outcomeOf({ deleted: [], objects: [VOLUME] }), 'held');
    deepEqual(outcomeOf({ deleted: [], primary: 'c' }), 'held');
  });

  it('is never created again without its volume', () => {
    deepEqual(outcomeOf({ deleted: [], origin: 'c', primary: null }), 'held');
  });
});

describe('the deletion of a claim', () => {
  const isRecorded = (behalf: Behalf, self = 'a'): boolean => {
    const writes = [deletionOf(CLAIM.kind, CLAIM.object, 0)];
    return recordDeletions(viewOf([CLAIM]), recordsIn({ self }), writes, behalf).length > 0;
  };
  const duty = (name: string): Behalf => ({ type: 'duty', duty: name });

  it('is recorded in the home zone if a user or a garbage collector deletes it, and by no other duty', () => {
    const user = { type: 'user' } as Behalf;
    deepEqual(
      [user, duty('namespace-collector'), duty('persistent-volume')].map((one) => isRecorded(one)),
      [true, true, false],
    );
    deepEqual(isRecorded(user, 'b'), false);
  });
});
