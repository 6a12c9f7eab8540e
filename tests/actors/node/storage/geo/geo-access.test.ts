// When a node creates the writable tree of a geo-replicated volume without a snapshot.

import { deepEqual } from 'node:assert/strict';
import { promote } from '../../../../../actors/node/storage/geo/geo-access.ts';
import type { SnapshotStore } from '../../../../../actors/objects/storage/snapshot-store.ts';
import {
  EMPTY_ACCEPTED,
  NO_SNAPSHOT,
} from '../../../../../actors/objects/federation/primary-record.ts';
import { snapshotName } from '../../../../../actors/objects/storage/geo-protocol.ts';
import { ok } from '../../../../../runtime/index.ts';

async function isCreatedEmpty(snapshot: string): Promise<boolean> {
  let isCreated = false;
  const volumes = {
    inspect: () => Promise.resolve(ok({ terms: [], snapshots: [] })),
    createLive: () => Promise.resolve(ok(void (isCreated = true))),
  } as unknown as SnapshotStore;
  await promote(volumes, 'v', { term: 1, snapshot, isLossless: false });
  return isCreated;
}

describe('a promoted volume without a snapshot on its node', () => {
  it('starts empty only if a person has accepted that', async () => {
    const promotions = [NO_SNAPSHOT, snapshotName(0, 5), EMPTY_ACCEPTED];
    deepEqual(await Promise.all(promotions.map(isCreatedEmpty)), [false, false, true]);
  });
});
