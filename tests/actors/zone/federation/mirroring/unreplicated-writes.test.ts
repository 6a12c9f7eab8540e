// The last writes of a lost home zone are kept when it returns, and shown to users.

import { deepEqual, equal } from 'node:assert/strict';
import type { ConfigMap } from 'kubernetes-types/core/v1.d.ts';
import { parseStoreKey } from '../../../../../actors/objects/store/object-keys.ts';
import {
  expiredUnreplicatedWrites,
  storedUnreplicatedWrites,
} from '../../../../../actors/zone/federation/mirroring/unreplicated-writes.ts';
import { createTiedClusters } from './federated-clusters.ts';

const text = (value: string): object => ({ data: { value } });
const valueOf = (object: unknown): string | undefined =>
  (object as ConfigMap | undefined)?.data?.['value'];
const DAY_MS = 86_400_000;

describe('unreplicated writes of a lost home zone', () => {
  it("are retained for a week, and the new home zone's state wins", async () => {
    const zones = await createTiedClusters(3, ['paris', 'office']);
    const [paris, office] = [zones.at('paris'), zones.at('office')];
    await paris.create('Namespace', 'shop');
    for (const name of ['changed', 'deleted', 'lost', 'quiet']) {
      await paris.create('ConfigMap', name, text('old'));
    }
    zones.share({ home: 'paris' });
    await zones.until('office has all', () => office.get('ConfigMap', 'quiet') !== undefined);

    zones.ties.cut('paris', 'office');
    await paris.change('ConfigMap', 'changed', text('late'));
    await paris.remove('ConfigMap', 'deleted');
    // Nobody deleted this one, so it is no write.
    paris.lose('ConfigMap', 'lost');
    await paris.create('ConfigMap', 'made', text('late'));
    // Says nothing new.
    await paris.change('ConfigMap', 'quiet', text('old'));
    zones.share({ home: 'office' });
    await zones.run(2_000);
    zones.ties.heal('paris', 'office');
    await zones.until('paris follows', () => valueOf(paris.get('ConfigMap', 'changed')) === 'old');

    // The open replays make paris ask for another list, at which office's deletion must not count as its own.
    await office.remove('ConfigMap', 'quiet');
    await zones.run(20_000);

    equal(valueOf(paris.get('ConfigMap', 'lost')), 'old');
    const { view } = paris.zone.memory;
    const found = storedUnreplicatedWrites(view).map(([at, { home, before, after }]) => [
      parseStoreKey(at)?.name,
      home,
      valueOf(before),
      valueOf(after),
    ]);
    deepEqual(found, [
      ['changed', 'office', 'old', 'late'],
      ['deleted', 'office', 'old', undefined],
      ['made', 'office', undefined, 'late'],
    ]);
    const [[, { foundAtMs }]] = storedUnreplicatedWrites(view) as [
      ReturnType<typeof storedUnreplicatedWrites>[number],
    ];
    equal(expiredUnreplicatedWrites(view, foundAtMs + 6 * DAY_MS).length, 0);
    equal(expiredUnreplicatedWrites(view, foundAtMs + 8 * DAY_MS).length, 3);
  });
});
