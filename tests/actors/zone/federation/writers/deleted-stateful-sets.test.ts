// The primary zone b takes a deleted StatefulSet off its record, while the home zone c may create another of that name.

import { deepEqual } from 'node:assert/strict';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import {
  formatOrigin,
  originKey,
  runsElsewhere,
} from '../../../../../actors/objects/federation/mirror-origins.ts';
import { replicationReport } from '../../../../../actors/objects/federation/writer-status.ts';
import { desiredPrimary } from '../../../../../actors/zone/federation/writers/primary-plan.ts';
import { zoneReportOf } from '../../../../../actors/zone/federation/writers/zone-report.ts';
import { testCharter } from '../../../objects/stored-values.ts';
import { recordsOf, viewOf } from '../../../objects/view-of.ts';

const KEY = { kind: 'StatefulSet', namespace: 'shop', name: 'db' } as const;
const files = { id: 'v', storage: '1Gi', className: '', accessModes: [], reclaimPolicy: 'Delete' };

interface Situation {
  readonly exists: boolean;
  readonly isReported: boolean;
  readonly isListed?: boolean;
  readonly home?: string;
}

function decisionsIn({ exists, isReported, isListed = true, home = 'c' }: Situation) {
  const writers = { zone: 'b', claims: { files }, statefulSets: isListed ? ['db'] : [] };
  const charter = testCharter({
    zones: { b: {}, c: {} },
    namespaces: { shop: { home, term: 1, writers } },
  });
  const origin = formatOrigin({ revision: 1, home });
  const records = recordsOf({
    [ownZoneKey]: 'b',
    [charterKey]: charter,
    ...(exists && home !== 'b' && { [originKey('/registry/statefulsets/shop/db')]: origin }),
    ...(isReported && { [replicationReport.key('b', 'shop')]: { deletedStatefulSets: ['db'] } }),
  });
  const object = { metadata: { namespace: 'shop', name: 'db' }, spec: { template: {} } };
  const view = viewOf(exists ? [{ kind: 'StatefulSet', object }] : []);
  const facts = { view, records, namespace: 'shop', volumes: new Map() };
  const tryPlacement = (): never => {
    throw new Error('a primary zone places no standby');
  };
  const report = zoneReportOf({ ...facts, tryPlacement, reachable: [], overdue: [] }, new Set());
  const next = desiredPrimary({ ...facts, zones: [], monotonicMs: 0, isMoveStuck: false }, charter);
  return {
    reported: report?.deletedStatefulSets ?? [],
    listed: next?.statefulSets,
    runsHere: exists && !runsElsewhere(records, KEY),
  };
}

describe('a deleted StatefulSet in its primary zone', () => {
  it('is reported first, and leaves the record only then', () => {
    deepEqual(decisionsIn({ exists: false, isReported: false }), {
      reported: ['db'],
      listed: ['db'],
      runsHere: false,
    });
    deepEqual(decisionsIn({ exists: false, isReported: true }).listed, []);
  });

  it('has a successor that runs here if it came before the report', () => {
    deepEqual(decisionsIn({ exists: true, isReported: false }), {
      reported: [],
      listed: ['db'],
      runsHere: true,
    });
  });

  it('has a successor that is left to the home zone if it came after the report', () => {
    deepEqual(decisionsIn({ exists: true, isReported: true }), {
      reported: ['db'],
      listed: [],
      runsHere: false,
    });
    deepEqual(decisionsIn({ exists: true, isReported: true, home: 'b' }).runsHere, true);
  });

  it('leaves the report once the record lacks it', () => {
    deepEqual(decisionsIn({ exists: true, isReported: true, isListed: false }).reported, []);
  });
});
