// Permanently lost zones: removed by the votes of the others, or declared lost by the last remaining zone.

import assert from 'node:assert/strict';
import type { Charter } from '../../../../../actors/objects/federation/charter.ts';
import { holdsHome } from '../../../../../actors/objects/federation/home-zone.ts';
import { ok, type Result } from '../../../../../runtime/index.ts';
import { entryOf } from './charter-clients.ts';
import { createTiedTrio, type ZonesInTime } from './zones-in-time.ts';

const shared =
  (namespace: string, home: string) =>
  (charter: Charter): Result<Charter> =>
    ok({ ...charter, namespaces: { ...charter.namespaces, [namespace]: { home, term: 1 } } });

describe('a permanently lost zone', () => {
  let zones: ZonesInTime;
  const desk = (zone: string) => zones.of(zone).desk;
  const right = (zone: string, namespace: string) =>
    holdsHome(zones.of(zone).zone.memory.view, namespace);
  const isolate = (zone: string, how: 'cut' | 'heal'): void => {
    for (const other of ['paris', 'office', 'rome'])
      if (other !== zone) zones.ties[how](zone, other);
  };
  const done = async <T>(work: Promise<Result<T>>): Promise<T> => {
    const outcome = await zones.settled(work);
    assert.ok(outcome.ok, outcome.ok ? '' : outcome.error.message);
    return outcome.value;
  };
  const refusal = async (work: Promise<Result<unknown>>): Promise<string> => {
    const outcome = await zones.settled(work);
    assert.ok(!outcome.ok);
    return outcome.error.message;
  };

  beforeEach(async () => {
    zones = await createTiedTrio(2);
    await done(desk('rome').change(shared('blog', 'rome')));
    zones.follow('office', 'rome', 'blog', 5);
  });

  it('is removed by the other zones, which take over its namespaces', async () => {
    assert.match(
      await refusal(desk('paris').remove('rome')),
      /rome is the home zone of these namespaces/,
    );
    isolate('rome', 'cut');
    await zones.until('office is the home', () => right('office', 'blog') === 'surely', 120_000);
    const charter = await done(desk('paris').remove('rome'));
    assert.deepEqual(Object.keys(charter.zones), ['paris', 'office']);
    assert.equal(charter.voters.length, 1);
    assert.match(await refusal(desk('paris').remove('rome')), /no zone is named "rome"/);
  });

  it("is declared lost by a survivor, and adopts the survivor's charter when it returns", async () => {
    assert.match(
      await refusal(desk('office').recover()),
      /a majority of voting zones is reachable/,
    );
    isolate('office', 'cut');
    zones.ties.cut('paris', 'rome');
    assert.match(await refusal(desk('office').change(shared('shop', 'office'))), /zones recover/);
    const charter = await done(desk('office').recover());
    assert.deepEqual([charter.epoch, charter.voters], [2, ['office']]);
    await zones.until('office is the home', () => right('office', 'blog') === 'surely', 120_000);
    isolate('office', 'heal');
    zones.ties.heal('paris', 'rome');
    await zones.until('rome has heard of it', () => right('rome', 'blog') === 'no', 60_000);
    await zones.until(
      'all three vote again',
      () => zones.of('paris').charter()?.voters.length === 3,
      120_000,
    );
  });

  it('may turn out to be alive: then both sides refuse each other until an operator joins them', async () => {
    isolate('office', 'cut');
    await done(desk('office').recover());
    await done(desk('paris').change(shared('shop', 'paris')));
    isolate('office', 'heal');
    await zones.run(60_000);
    assert.deepEqual(zones.of('office').charter()?.voters, ['office']);
    assert.equal(right('paris', 'shop'), 'surely');
    const joining = zones.of('paris').charter()!;
    assert.match(await refusal(desk('office').adopt(joining, 'office')), /zones remove office/);
    await done(desk('paris').remove('office'));
    const charter = await done(
      desk('paris').change((now) =>
        ok({ ...now, zones: { ...now.zones, office: entryOf('office') } }),
      ),
    );
    await done(desk('office').adopt(charter, 'office'));
    await zones.until('they are one again', () => right('office', 'shop') === 'no', 10_000);
    assert.deepEqual(zones.of('office').charter()?.recoveries, undefined);
  });

  it('can rejoin although it never learned that it was removed', async () => {
    isolate('office', 'cut');
    await zones.until('office is silent', () => right('paris', 'shop') !== undefined, 120_000);
    await done(desk('paris').remove('office'));
    isolate('office', 'heal');
    const charter = await done(
      desk('paris').change((now) =>
        ok({ ...now, zones: { ...now.zones, office: entryOf('office') } }),
      ),
    );
    await done(desk('office').adopt(charter, 'office'));
    assert.equal(zones.of('office').charter()?.version, charter.version);
  });
});
