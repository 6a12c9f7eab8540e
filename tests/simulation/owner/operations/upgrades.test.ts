// `skein upgrade` in zones of earlier format levels, through the real commands in virtual time.

import assert from 'node:assert/strict';
import { inNameOf } from '../../../../actors/objects/store/object-store.ts';
import { migrationMarker } from '../../../../actors/objects/upgrade/migration.ts';
import { MIGRATIONS } from '../../../../actors/resources/upgrade/migrations.ts';
import { levelKey } from '../../../../consensus/index.ts';
import { unwrap } from '../../../../runtime/index.ts';
import { runOnSite, type Site } from './site.ts';

const peersOf = ({ world }: Site) => world.machines[0]!.cluster.up().map(({ life }) => life.peer);

/** Makes the store that of a zone whose peers were upgraded, and whose upgrade is not finished. */
async function lowerLevel(site: Site, level: number): Promise<void> {
  const { store } = peersOf(site).find((peer) => peer.store.status().role === 'leader')!;
  const success = [
    { type: 'put', key: levelKey, value: String(level) },
    { type: 'delete', key: migrationMarker.key },
  ] as const;
  unwrap(await store.transact({ compare: [], success }, inNameOf({ type: 'leader' })));
  await site.world.sleep(2);
}

describe('an upgrade', () => {
  it('is refused below level 5, and lists its migrations until a finish has waited for them', () =>
    runOnSite({ aws: 3 }, async (site) => {
      const { skein, skeinFails, database } = site;
      await skein('deploy');
      await lowerLevel(site, 4);
      const refusal = await skeinFails('upgrade apply');
      assert.match(refusal, /at format level 4[^]*release 0\.5\.0[^]*Nothing was changed/);
      assert.doesNotMatch(refusal, /Uploading/);

      await lowerLevel(site, 5);
      const listed = await skein('upgrade');
      for (const { description } of MIGRATIONS) assert.ok(listed.includes(description), listed);
      assert.match(await skein('upgrade finish'), /at format level 6/);
      assert.match(await skein('upgrade -o json'), /"migrations": \[\]/);
      assert.match(await skein('upgrade finish'), /at format level 6/);
      await database.expectWriting();
    }));
});
