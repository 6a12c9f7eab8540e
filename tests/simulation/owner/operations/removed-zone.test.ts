// What the commands say when a zone is given up, and in that zone if it returns.

import assert from 'node:assert/strict';
import { runOnSite } from './site.ts';

const FAILOVER_TIMEOUT_SECONDS = 120;
const DIAGNOSIS_SECONDS = 90;

describe('a zone that is given up', () => {
  it('takes the last writes before a failover with it, and on its return blames no setting of the fenced database', () =>
    runOnSite({ aws: 1, office: 1, paris: 1 }, async (site) => {
      const { skein, skeinFails, world, machines, database } = site;
      await skein('deploy');
      await skein('protect shop --survive zone');
      await database.expectWriting();
      const primary = site.member(database.machine());
      machines.cutPower(primary);
      assert.ok(await database.writesWithin(FAILOVER_TIMEOUT_SECONDS));
      const lost = await skeinFails('zones lost aws', { zone: 'office' });
      assert.match(lost, /Their last writes before that exist only there/);
      assert.doesNotMatch(lost, /No claim/);
      await skein('zones lost aws --yes', { zone: 'office' });

      machines.boot(primary);
      await world.sleep(DIAGNOSIS_SECONDS);
      const diagnosis = await skeinFails('doctor');
      assert.match(diagnosis, /db cannot start .* skein move shop$/m);
      assert.doesNotMatch(diagnosis, /skein edit/);
    }));

  it('says that it was removed, and advises giving up no other zone', () =>
    runOnSite({ aws: 1, office: 1, paris: 1 }, async ({ skein, skeinFails, world }) => {
      await skein('deploy');
      await skein('protect shop --survive zone');
      await skein('evacuate aws');
      await world.sleep(DIAGNOSIS_SECONDS);
      await skein('zones remove aws', { zone: 'office' });
      await world.sleep(DIAGNOSIS_SECONDS);
      const diagnosis = await skeinFails('doctor');
      assert.match(diagnosis, /was removed from the federation/);
      assert.doesNotMatch(diagnosis, /zones lost/);
      assert.match(await skeinFails('compose ps'), /aws was removed from the federation/);
    }));
});
