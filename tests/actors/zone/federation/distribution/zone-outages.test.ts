// What the doctor says about zones that refuse this zone's links, have diverged, or keep objects in doubt.

import { doesNotMatch, match } from 'node:assert/strict';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import { federationFindings } from '../../../../../actors/resources/federation/federation-findings.ts';
import { conflictKey } from '../../../../../actors/zone/federation/mirroring/mirror-conflict.ts';
import type { ZoneObservation } from '../../../../../mesh/index.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';
import { testCharter } from '../../../objects/stored-values.ts';

async function said(
  members: readonly string[],
  zones: readonly Partial<ZoneObservation>[],
  records: Readonly<Record<string, object>> = {},
): Promise<string> {
  const store = createMemoryStore();
  const charter = testCharter({
    zones: Object.fromEntries(members.map((name) => [name, {}])),
    namespaces: { shop: { home: 'aws', term: 1 } },
  });
  await store.transact({
    compare: [],
    success: [
      { type: 'put', key: charterKey, value: JSON.stringify(charter) },
      { type: 'put', key: ownZoneKey, value: 'office' },
      ...Object.entries(records).map(
        ([key, value]) => ({ type: 'put', key, value: JSON.stringify(value) }) as const,
      ),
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

describe('a zone that was recovered without this one', () => {
  const { version } = testCharter({ zones: {}, namespaces: {} });
  const saidAfter = (after: number): Promise<string> => {
    const sizes = { alivePeers: 1, peers: 1, freeCpuMillis: 0, addresses: [] };
    const recoveries = [{ zone: 'aws', after, atMs: 0 }];
    const report = {
      zone: 'aws',
      charter: after + 1,
      recoveries,
      level: 5,
      hasQuorum: true,
      ...sizes,
    };
    return said(['aws', 'office'], [{ name: 'aws', isReachable: true, report }]);
  };

  it("has diverged only if it lacks a version of this zone's charter", async () => {
    match(await saidAfter(version - 1), /this zone and aws have diverged.*skein zones join/);
    doesNotMatch(await saidAfter(version), /diverged/);
  });
});

describe('a zone that keeps an object which the home zone lacks', () => {
  it('is a fault, with the command that deletes the object', async () => {
    const lacking = { names: ['PersistentVolumeClaim data'], count: 1 };
    const findings = await said(['aws', 'office'], [], {
      [conflictKey('office', 'shop')]: { lacking },
    });
    match(findings, /office still has PersistentVolumeClaim data.*skein zones accept shop/);
  });
});
