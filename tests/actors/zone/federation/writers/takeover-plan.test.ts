// When a standby takes over, what it reports as lost, and when a change of the charter voids the writers' confirmation.

import { deepEqual, equal } from 'node:assert/strict';
import type { Charter, PrimaryRecord } from '../../../../../actors/objects/federation/charter.ts';
import { UNKNOWN_SINCE_MS } from '../../../../../actors/objects/federation/writer-status.ts';
import {
  NO_SNAPSHOT,
  unreplicatedTerms,
  withPrimary,
} from '../../../../../actors/objects/federation/primary-record.ts';
import { snapshotName } from '../../../../../actors/objects/storage/geo-protocol.ts';
import type { VolumeStatus } from '../../../../../actors/objects/storage/geo-protocol.ts';
import { nextCharter } from '../../../../../actors/zone/federation/charter/next-charter.ts';
import { nextPrimary } from '../../../../../actors/zone/federation/writers/takeover-plan.ts';
import { ok, unwrap } from '../../../../../runtime/index.ts';

const claim = (id: string) => ({
  id,
  storage: '1Gi',
  className: '',
  accessModes: [],
  reclaimPolicy: 'Delete',
});
const primary: PrimaryRecord = {
  zone: 'a',
  standby: 'b',
  claims: { one: claim('one'), two: claim('two') },
  statefulSets: [],
  fence: { maxDataLossMs: 60_000, version: 5 },
};
const entry = { cluster: '', membershipKey: '', apiAuthority: '', addresses: [] };
const charter: Charter = {
  epoch: 1,
  version: 9,
  voters: ['a', 'b', 'c'],
  zones: { a: entry, b: entry, c: entry, d: entry },
  namespaces: { shop: { home: 'c', term: 1, writers: primary } },
};

const NOW_MS = 1_000_000;
const snapshot = snapshotName(0, 500_000);
const evidence = { freeAt: { b: 1, c: 1 }, fencedMs: NOW_MS };

const status = (id: string, ageMs: number, more: object = {}): VolumeStatus => ({
  id,
  terms: [],
  snapshot,
  silentMs: ageMs,
  synced: { snapshot, isDelta: true, isLeaseHeld: true, fence: 5, tookMs: 100, ageMs, ...more },
});

const next = (known: PrimaryRecord, ...statuses: readonly VolumeStatus[]): PrimaryRecord =>
  nextPrimary(
    charter,
    known,
    'b',
    {
      askedMs: NOW_MS,
      present: new Set(['one', 'two']),
      volumes: new Map(statuses.map((one) => [one.id, one])),
    },
    evidence,
  );

describe('a standby whose primary is fenced', () => {
  it('takes over, and reports the loss of its oldest volume', () => {
    const { zone, standby, takeover } = next(primary, status('one', 35_000), status('two', 60_000));
    deepEqual([zone, standby, takeover?.lostSinceMs], ['b', 'a', NOW_MS - 60_000]);
  });

  it('leaves the decision to a person if one volume is too old, unconfirmed, of unknown age or missing', () => {
    const unknown = { ...status('two', 35_000), synced: undefined };
    for (const other of [
      [status('two', 60_001)],
      [status('two', 35_000, { fence: 4 })],
      [unknown],
      [],
    ])
      equal(next(primary, status('one', 35_000), ...other), primary);
  });

  it('goes on without a claim only if that is new or a person decides, and if its node says that it has no snapshot', () => {
    const snapshotsAfter = (known: PrimaryRecord, ...more: readonly VolumeStatus[]) =>
      Object.values(next(known, status('one', 35_000), ...more).claims).map(
        ({ promoted }) => promoted?.snapshot,
      );
    const bare: VolumeStatus = { id: 'two', terms: [], silentMs: 35_000 };
    const added: PrimaryRecord = {
      ...primary,
      claims: { ...primary.claims, two: { ...claim('two'), isNew: true } },
    };
    const forced: PrimaryRecord = { ...primary, move: { to: 'b', stoppedAt: 8, isForced: true } };
    deepEqual(snapshotsAfter(added, bare), [snapshot, NO_SNAPSHOT]);
    deepEqual(snapshotsAfter(forced, bare), [snapshot, NO_SNAPSHOT]);
    deepEqual(snapshotsAfter(primary, bare), [undefined, undefined]);
    deepEqual(snapshotsAfter(added), [undefined, undefined]);
  });

  it('keeps as unreplicated only the volumes whose final snapshot is missing', () => {
    const forced: PrimaryRecord = { ...primary, move: { to: 'b', stoppedAt: 8, isForced: true } };
    const unknown = { ...status('two', 90_000), synced: undefined };
    const { claims, takeover } = next(forced, status('one', 100, { finalAt: 8 }), unknown);
    deepEqual([takeover?.type, takeover?.lostSinceMs], ['forced', UNKNOWN_SINCE_MS]);
    deepEqual(
      Object.values(claims).map((one) => unreplicatedTerms(one, [0, 1])),
      [[], [0]],
    );
  });

  it("takes no bound from the primary's clock after its own restart, which may be ahead", () => {
    const forced: PrimaryRecord = { ...primary, move: { to: 'b', stoppedAt: 8, isForced: true } };
    const ahead = snapshotName(0, NOW_MS + 3_600_000);
    const restarted = { ...status('two', 90_000), snapshot: ahead, synced: undefined };
    equal(next(forced, status('one', 35_000), restarted).takeover?.lostSinceMs, UNKNOWN_SINCE_MS);
  });

  it('does not take the final snapshot of a cancelled move for that of the current one', () => {
    const moving: PrimaryRecord = { ...primary, move: { to: 'b', stoppedAt: 8 } };
    equal(
      next(moving, status('one', 100, { finalAt: 8 }), status('two', 100, { finalAt: 6 })),
      moving,
    );
  });
});

describe("the version of a namespace's fence", () => {
  const versionAfter = (edited: Charter): number | undefined =>
    unwrap(nextCharter(charter, () => ok(edited))).charter.namespaces['shop']?.writers?.fence
      ?.version;

  it('changes with the voters and with the primary zone, and with nothing else', () => {
    equal(versionAfter(withPrimary(charter, 'shop', { ...primary, standby: 'c' })), 5);
    equal(versionAfter({ ...charter, voters: ['a', 'b', 'd'] }), 10);
    equal(versionAfter(withPrimary(charter, 'shop', { ...primary, zone: 'b' })), 10);
  });
});
