// Zone b has become the primary zone while zone c may be creating a claim's first volume. It must not create a second.

import { deepEqual } from 'node:assert/strict';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import {
  formatOrigin,
  originKey,
} from '../../../../../actors/objects/federation/mirror-origins.ts';
import { reportsPrefix } from '../../../../../actors/objects/federation/volume-reports.ts';
import { distributionKey } from '../../../../../actors/objects/federation/zone-records.ts';
import { GEO_PROVISIONER } from '../../../../../actors/objects/storage/geo-volumes.ts';
import { pinOf } from '../../../../../actors/zone/federation/distribution/pinning.ts';
import { desiredPrimary } from '../../../../../actors/zone/federation/writers/primary-plan.ts';
import type { TestObject } from '../../../../stored-objects.ts';
import { testCharter } from '../../../objects/stored-values.ts';
import { recordsOf, viewOf } from '../../../objects/view-of.ts';

const CREATED = '2026-01-01T00:00:00Z';
const files = { id: 'v', storage: '1Gi', className: '', accessModes: [], reclaimPolicy: 'Delete' };
const charterWith = (home: string) =>
  testCharter({
    zones: { a: {}, b: {}, c: {} },
    namespaces: {
      shop: { home, term: 1, writers: { zone: 'b', claims: { files }, statefulSets: [] } },
    },
  });

const GEO_CLASS = {
  kind: 'StorageClass',
  object: { metadata: { name: 'geo' }, provisioner: GEO_PROVISIONER },
} as TestObject;
const claimSpec = { storageClassName: 'geo' };
const metadata = { namespace: 'shop', name: 'db', creationTimestamp: CREATED };

/** What zone c has reported about the claim, and whether the primary zone may then take the workload. */
const CASES: readonly (readonly [report: object | undefined, isTaken: boolean])[] = [
  [undefined, false],
  [{ hasVolume: true }, false],
  [{ hasVolume: false, knownVolume: '' }, false],
  [{ hasVolume: false, knownVolume: 'of-an-earlier-record' }, false],
  [{ hasVolume: false, knownVolume: files.id }, true],
  // From release 0.4.0.
  [{ hasVolume: false }, true],
];

const reportOf = (claim: string, report: object | undefined): object =>
  report ? { [reportsPrefix('c', 'shop') + claim]: { created: CREATED, ...report } } : {};

describe('a new primary zone', () => {
  it('takes a StatefulSet once its zone knows the primary record, and has no volume for it', () => {
    const spec = {
      template: {},
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec }],
    };
    const view = viewOf([GEO_CLASS, { kind: 'StatefulSet', object: { metadata, spec } }]);
    const charter = charterWith('c');
    for (const [report, isTaken] of CASES) {
      const records = recordsOf({
        [ownZoneKey]: 'b',
        [charterKey]: charter,
        [originKey('/registry/statefulsets/shop/db')]: formatOrigin({ revision: 1, home: 'c' }),
        ...reportOf('data-db-0', report),
      });
      const facts = {
        view,
        records,
        namespace: 'shop',
        zones: [],
        monotonicMs: 0,
        isMoveStuck: false,
      };
      deepEqual(
        [report, desiredPrimary(facts, charter)?.statefulSets],
        [report, isTaken ? ['db'] : []],
      );
    }
  });

  it('gets a Deployment that was pinned to another zone on the same condition', () => {
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'db' } }];
    const view = viewOf([
      GEO_CLASS,
      { kind: 'PersistentVolumeClaim', object: { metadata, spec: claimSpec } },
      { kind: 'Deployment', object: { metadata, spec: { template: { spec: { volumes } } } } },
    ] as TestObject[]);
    const distribution = { generation: 1, standIns: {}, copies: { c: 1 }, claims: { db: CREATED } };
    for (const [report, isTaken] of CASES) {
      const records = recordsOf({
        [ownZoneKey]: 'a',
        [charterKey]: charterWith('a'),
        [distributionKey({ resource: 'deployments', namespace: 'shop', name: 'db' })]: distribution,
        ...reportOf('db', report),
      });
      const pin = pinOf(view, records, view.get('Deployment', 'shop', 'db')!);
      deepEqual([report, pin?.zones], [report, [isTaken ? 'b' : 'c']]);
    }
  });
});
