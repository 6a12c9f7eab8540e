// `skein upgrade` in zones of earlier format levels, through the real commands in virtual time.

import assert from 'node:assert/strict';
import { MIGRATIONS } from '../../../../actors/resources/upgrade/migrations.ts';
import { lowerLevel } from './lower-level.ts';
import { runOnSite } from './site.ts';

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

  it('is refused while another zone is below level 5', () =>
    runOnSite({ aws: 1, home: 1 }, async (site) => {
      await lowerLevel(site, 4, 'home');
      const refusal = await site.skeinFails('upgrade apply');
      assert.match(refusal, /Zone home is at format level 4[^]*Nothing was changed/);
      assert.doesNotMatch(refusal, /Uploading/);
    }));
});
