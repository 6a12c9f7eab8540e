// What the doctor says about zones that refuse this zone's links.

import { match } from 'node:assert/strict';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import { federationFindings } from '../../../../../actors/resources/federation/federation-findings.ts';
import type { ZoneObservation } from '../../../../../mesh/index.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';
import { testCharter } from '../../../objects/stored-values.ts';

async function said(
  members: readonly string[],
  zones: readonly Partial<ZoneObservation>[],
): Promise<string> {
  const store = createMemoryStore();
  const charter = testCharter({
    zones: Object.fromEntries(members.map((name) => [name, {}])),
    namespaces: {},
  });
  await store.transact({
    compare: [],
    success: [
      { type: 'put', key: charterKey, value: JSON.stringify(charter) },
      { type: 'put', key: ownZoneKey, value: 'office' },
    ],
  });
  const unreceived = {
    name: '',
    isReachable: false,
    sinceMs: 0,
    report: undefined,
    roundTripMs: undefined,
  };
  const observed = zones.map((zone) => ({ ...unreceived, ...zone }));
  return JSON.stringify(
    federationFindings(createObjects(store).view, store.view, observed, 20_000, 0),
  );
}

describe('a zone that other zones refuse', () => {
  const members = ['aws', 'office', 'paris'];
  const paris = { name: 'paris', isRefused: true } as const;

  it('is told that it was removed, and how to join again', async () => {
    match(
      await said(members, [{ name: 'aws' }, paris]),
      /was removed from the federation.*skein zones join/,
    );
    match(await said(['paris'], []), /was removed from the federation/);
  });

  it('suspects a reinstallation while a third zone accepts it', async () => {
    match(
      await said(members, [{ name: 'aws', isReachable: true }, paris]),
      /reinstalled, run `skein zones remove paris`/,
    );
  });
});
