// A zone is lost between the two steps of a change of voters: the new voters finish it, and fail over.

import assert from 'node:assert/strict';
import { holdsHome } from '../../../../../actors/objects/federation/home-zone.ts';
import { ok } from '../../../../../runtime/index.ts';
import { createJoinedZones, type ZonesInTime } from './zones-in-time.ts';

describe('an interrupted change of voting zones', () => {
  let zones: ZonesInTime;
  let names: readonly string[];

  /** Paris is the home of the namespace shop, and office has mirrored it. */
  const federate = async (...others: readonly string[]): Promise<void> => {
    names = ['paris', ...others];
    zones = await createJoinedZones(1, names);
    const namespaces = { shop: { home: 'paris', term: 0 } };
    const { desk } = zones.of('paris');
    assert.ok((await zones.settled(desk.change((now) => ok({ ...now, namespaces })))).ok);
    zones.follow('office', 'paris', 'shop', 7);
  };
  const untilJoint = (votersBefore: readonly string[]): Promise<void> =>
    zones.until(
      'all zones know the old and the new voters',
      () =>
        names.every(
          (name) => String(zones.of(name).charter()?.votersBefore) === String(votersBefore),
        ),
      120_000,
    );
  const isolate = (zone: string): void => {
    for (const other of names) if (other !== zone) zones.ties.cut(zone, other);
  };
  const right = (zone: string) => holdsHome(zones.of(zone).zone.memory.view, 'shop');
  const untilFailedOver = async (): Promise<void> => {
    await zones.until('office is the home', () => right('office') === 'surely', 90_000);
    assert.equal(right('paris'), 'alone');
  };

  it('is finished without the zone that was the only voter', async () => {
    await federate('office', 'rome');
    await untilJoint(['paris']);
    isolate('paris');
    await untilFailedOver();
  });

  it('is finished when a lost voter is being replaced and a second one fails', async () => {
    await federate('office', 'rome', 'oslo');
    await untilJoint(['paris']);
    await zones.until('three vote', () => zones.of('rome').charter()?.votersBefore === undefined);
    assert.deepEqual(zones.of('rome').charter()?.voters, ['paris', 'office', 'rome']);
    isolate('rome');
    names = ['paris', 'office', 'oslo'];
    const { desk } = zones.of('paris');
    assert.ok((await zones.settled(desk.change((now) => ok({ ...now, voters: names })))).ok);
    await untilJoint(['paris', 'office', 'rome']);
    isolate('paris');
    await untilFailedOver();
  });

  it('is not finished by a minority of the new voters', async () => {
    await federate('office', 'rome');
    await untilJoint(['paris']);
    const before = zones.of('office').charter();
    names.forEach(isolate);
    for (const name of names) {
      const changed = await zones.settled(zones.of(name).desk.change(ok));
      assert.equal(!changed.ok && changed.error.code, 'unavailable');
      assert.deepEqual(zones.of(name).charter(), before);
    }
  });
});
