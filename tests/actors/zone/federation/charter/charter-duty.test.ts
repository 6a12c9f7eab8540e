// What zones do automatically: assign votes, detect a lost zone, and take over its namespaces as their home zone.

import assert from 'node:assert/strict';
import { charterKey, type Charter } from '../../../../../actors/objects/federation/charter.ts';
import { holdsHome } from '../../../../../actors/objects/federation/home-zone.ts';
import { syncedNamespacesRecords } from '../../../../../actors/objects/federation/mirror-cursors.ts';
import { voteOf } from '../../../../../actors/zone/federation/charter/vote.ts';
import { ok } from '../../../../../runtime/index.ts';
import { createTiedTrio, type ZonesInTime } from './zones-in-time.ts';

const NAMES = ['paris', 'office', 'rome'];

describe('the charter duty', () => {
  let zones: ZonesInTime;
  const change = async (at: string, next: (charter: Charter) => Charter) => {
    const changed = await zones.settled(zones.of(at).desk.change((charter) => ok(next(charter))));
    assert.ok(changed.ok, changed.ok ? '' : changed.error.message);
    return changed.value;
  };
  const right = (zone: string) => holdsHome(zones.of(zone).zone.memory.view, 'shop');
  beforeEach(async () => {
    zones = await createTiedTrio(1);
    await change('paris', (now) => ({ ...now, namespaces: { shop: { home: 'paris', term: 0 } } }));
  });

  it('moves the namespaces of a lost home zone to the zone that has mirrored them furthest', async () => {
    zones.follow('office', 'paris', 'shop', 7);
    zones.follow('rome', 'paris', 'shop', 9);
    await zones.until('paris is confirmed', () => right('paris') === 'surely');
    zones.ties.cut('paris', 'office');
    zones.ties.cut('paris', 'rome');
    await zones.until('paris goes on alone', () => right('paris') === 'alone', 40_000);
    assert.equal(right('rome'), 'no');
    await zones.until('rome is the home', () => right('rome') === 'surely', 90_000);
    assert.equal(right('office'), 'no');
    zones.ties.heal('paris', 'office');
    await zones.until('paris has heard of it', () => right('paris') === 'no', 20_000);
  });

  it('moves the namespaces of an evacuated home zone to other zones', async () => {
    zones.follow('office', 'paris', 'shop', 7);
    await change('rome', ({ zones: all, ...now }) => ({
      ...now,
      zones: { ...all, paris: { ...all['paris']!, isDrained: true } },
    }));
    await zones.until('office is the home', () => right('office') === 'surely', 60_000);
    assert.equal(right('paris'), 'no');
  });

  it('keeps a namespace in its evacuated home zone if the successor rejects the last writes', async () => {
    zones.follow('office', 'paris', 'shop', 7);
    await change('rome', ({ zones: all, ...now }) => ({
      ...now,
      zones: { ...all, paris: { ...all['paris']!, isDrained: true } },
    }));
    await zones.until('paris stops its writes', () => right('paris') === 'no', 60_000);
    const outOfSync = syncedNamespacesRecords.at('paris').put({ shop: [0, 1] });
    zones.of('office').zone.memory.apply({ compare: [], success: [outOfSync] });
    await zones.until('paris accepts writes again', () => right('paris') !== 'no', 2_000);
    await zones.run(60_000);
    assert.equal(right('office'), 'no');
    zones.follow('office', 'paris', 'shop', 9);
    await zones.until('office is the home', () => right('office') === 'surely', 90_000);
  });

  it('gives up a vote that may have been lost, and gets a new one', async () => {
    const { memory } = zones.of('rome').zone;
    const logOf = () => voteOf(memory.view)?.log;
    const before = logOf();
    // As after `skein recover`, which may go on from an older copy.
    const epoch = { type: 'put', key: '/skein/zone/epoch', value: String(2 ** 33 + 7) } as const;
    memory.apply({ compare: [], success: [epoch] });
    const voters = () => zones.of('paris').charter()?.voters ?? [];
    await zones.until('rome does not vote', () => !voters().includes('rome'), 60_000);
    await zones.until('rome votes again', () => voters().includes('rome'), 120_000);
    assert.notEqual(logOf(), before);
  });

  it('writes nothing while nothing changes', async () => {
    await zones.run(60_000);
    const before = NAMES.map((name) => zones.of(name).zone.memory.view.revision());
    await zones.run(600_000);
    const after = NAMES.map((name) => zones.of(name).zone.memory.view.revision());
    assert.deepEqual(after, before);
    const texts = NAMES.map((name) => zones.of(name).zone.memory.view.get(charterKey)?.value);
    assert.equal(new Set(texts).size, 1, 'all zones have the same text');
  });
});
