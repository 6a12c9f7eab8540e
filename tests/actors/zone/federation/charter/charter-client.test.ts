// The charter of several zones: created by the first change, adopted by zones that join, and changeable from any zone.

import assert from 'node:assert/strict';
import { charterOf, ownZone } from '../../../../../actors/objects/federation/charter.ts';
import type { Charter } from '../../../../../actors/objects/federation/charter.ts';
import { ok, type Result } from '../../../../../runtime/index.ts';
import { createTiedDesks, entryOf, type TiedDesks } from './charter-clients.ts';

const joined =
  (zone: string) =>
  (charter: Charter): Result<Charter> =>
    ok({ ...charter, zones: { ...charter.zones, [zone]: entryOf(zone) } });

const shared =
  (namespace: string, home: string) =>
  (charter: Charter): Result<Charter> =>
    ok({ ...charter, namespaces: { ...charter.namespaces, [namespace]: { home, term: 1 } } });

const valueOf = <T>(result: Result<T>): T => {
  assert.ok(result.ok, result.ok ? '' : result.error.message);
  return result.value;
};

describe('the charter', () => {
  let zones: TiedDesks;
  const desk = (zone: string) => zones.desks.get(zone)!;
  const known = (zone: string) => charterOf(zones.stores.get(zone)!.view);

  beforeEach(async () => {
    zones = createTiedDesks(['paris', 'office']);
    const charter = valueOf(await desk('paris').change(joined('office')));
    valueOf(await desk('office').adopt(charter, 'office'));
  });

  it('is created by the first change, and adopted by a zone that joins', () => {
    assert.deepEqual(known('paris')?.voters, ['paris']);
    assert.deepEqual(Object.keys(known('paris')!.zones), ['paris', 'office']);
    assert.deepEqual(known('office'), known('paris'));
    assert.equal(ownZone(zones.stores.get('office')!.view), 'office');
  });

  it('is changed from every zone, one change after the other', async () => {
    const requests = ['a', 'b', 'c', 'd', 'e', 'f'].map((namespace, index) => {
      const home = index % 2 === 0 ? 'paris' : 'office';
      return desk(home).change(shared(namespace, home));
    });
    const versions = (await Promise.all(requests)).map((one) => valueOf(one).version);
    assert.deepEqual(
      versions.toSorted((one, other) => one - other),
      [3, 4, 5, 6, 7, 8],
    );
    assert.deepEqual(Object.keys(known('paris')!.namespaces).sort(), 'abcdef'.split(''));
    const { a, b } = known('paris')!.namespaces;
    assert.deepEqual([a?.home, b?.home], ['paris', 'office']);
    assert.ok(versions.includes(a!.term), 'the term of a home is the version that named it');
  });

  it('is not changed while the voting zones are unreachable, and says so', async () => {
    zones.ties.cut('paris', 'office');
    const refused = await desk('office').change(shared('shop', 'office'));
    assert.ok(!refused.ok);
    assert.equal(refused.error.code, 'unavailable');
    assert.match(refused.error.message, /paris/);
    assert.equal(valueOf(await desk('paris').change(shared('shop', 'paris'))).version, 3);
  });

  it('is not replaced in a zone that is federated with others', async () => {
    const { paris } = known('paris')!.zones;
    const strangers = { paris: paris!, rome: entryOf('rome') };
    const charter = { ...known('paris')!, version: 9, zones: strangers, voters: ['rome'] };
    const refused = await desk('paris').adopt({ ...charter, namespaces: {} }, 'paris');
    assert.ok(!refused.ok);
    assert.match(refused.error.message, /federated with office/);
  });

  it('refuses a change that exceeds its limits or is invalid, and names the cause', async () => {
    const many = (charter: Charter) =>
      ok({
        ...charter,
        zones: Object.fromEntries([...Array(17).keys()].map((n) => [`z${n}`, entryOf('z')])),
      });
    const wrong: readonly (readonly [(charter: Charter) => Result<Charter>, RegExp])[] = [
      [many, /zones: 17; .* 16/],
      [shared('kube-system', 'paris'), /kube-system is local to each zone/],
      [shared('shop', 'rome'), /rome, which would not be in the federation/],
      [(charter) => ok({ ...charter, voters: ['paris', 'office'] }), /1, 3 or 5 voting zones/],
    ];
    for (const [change, why] of wrong) {
      const refused = await desk('office').change(change);
      assert.ok(!refused.ok);
      assert.match(refused.error.message, why);
    }
    assert.equal(known('paris')?.version, 2);
  });
});
