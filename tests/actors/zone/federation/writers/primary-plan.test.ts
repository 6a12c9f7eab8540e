// When a primary zone sends the volumes back, and when it drops its record.

import { deepEqual } from 'node:assert/strict';
import {
  charterKey,
  ownZoneKey,
  type Takeover,
} from '../../../../../actors/objects/federation/charter.ts';
import { geoVolume, STANDBY_MARK } from '../../../../../actors/objects/storage/geo-volumes.ts';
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

describe('the primary record of a namespace that all other zones have left', () => {
  /** The volumes have just moved to the home zone. */
  function isKept(terms: readonly number[], annotations: object = {}): boolean {
    const promoted = { term: 1, snapshot: 's', isLossless: true };
    const writers = { zone: 'a', claims: { data: { ...data, promoted } }, statefulSets: [] };
    const charter = testCharter({
      zones: { a: {}, b: {} },
      namespaces: { shop: { home: 'a', term: 1, zones: ['a'], writers } },
    });
    const volume = geoVolume({
      ...data,
      node: 'one',
      claimRef: { namespace: 'shop', name: 'data' },
    });
    Object.assign(volume.metadata!.annotations!, annotations);
    const facts = {
      view: viewOf([{ kind: 'PersistentVolume', object: volume }]),
      records: recordsOf({ [ownZoneKey]: 'a', [charterKey]: charter }),
      namespace: 'shop',
      zones: [],
      monotonicMs: 0,
      isMoveStuck: false,
      volumes: new Map([['v', { id: 'v', terms }]]),
    };
    return desiredPrimary(facts, charter) !== undefined;
  }

  it('stays until each volume is writable without it', () => {
    deepEqual(
      [isKept([]), isKept([1], { [STANDBY_MARK]: 'true' }), isKept([1])],
      [true, true, false],
    );
  });
});
