// When a primary zone sends the volumes back.

import { deepEqual } from 'node:assert/strict';
import {
  charterKey,
  ownZoneKey,
  type Takeover,
} from '../../../../../actors/objects/federation/charter.ts';
import { desiredPrimary } from '../../../../../actors/zone/federation/writers/primary-plan.ts';
import type { ZoneObservation } from '../../../../../mesh/index.ts';
import { testCharter } from '../../../objects/stored-values.ts';
import { recordsOf, viewOf } from '../../../objects/view-of.ts';

const data = { id: 'v', storage: '1Gi', className: '', accessModes: [], reclaimPolicy: 'Delete' };

/** Where zone b sends the volumes that it got from zone a. */
function targetAfter(change: Partial<Takeover>, isStranded: boolean): string | undefined {
  const takeover: Takeover = { version: 1, from: 'a', type: 'move', fencedMs: 0, ...change };
  const writers = { zone: 'b', standby: 'a', claims: { data }, statefulSets: [], takeover };
  const charter = testCharter({
    zones: { a: {}, b: {} },
    namespaces: { shop: { home: 'a', term: 1, writers } },
  });
  const facts = {
    view: viewOf([]),
    records: recordsOf({ [ownZoneKey]: 'b', [charterKey]: charter }),
    namespace: 'shop',
    zones: [{ name: 'a', isReachable: true, report: { level: 4 } } as ZoneObservation],
    monotonicMs: 0,
    isMoveStuck: false,
    isStranded,
  };
  return desiredPrimary(facts, charter)?.move?.to;
}

describe('geo-replicated volumes in a new primary zone', () => {
  it('go back only if no pod has started there', () => {
    deepEqual([targetAfter({}, true), targetAfter({}, false)], ['a', undefined]);
  });

  it('stay after a failover, and after they have gone back once', () => {
    deepEqual(
      [targetAfter({ type: 'automatic' }, true), targetAfter({ isReturn: true }, true)],
      [undefined, undefined],
    );
  });
});
