// `skein spread --adopt`, where two zones each run the project on a volume of their own.

import assert from 'node:assert/strict';
import { runOnSite } from './site.ts';

const ZONES = ['aws', 'office'];
const SETTLE_SECONDS = 60;
/** The site's check that the database runs only once does not know this mount path. */
const PROJECT = JSON.stringify({
  name: 'shop',
  services: { db: { image: 'registry.test/db:1', restart: 'always', volumes: ['data:/own'] } },
  volumes: { data: {} },
});

describe('adopting the objects of another zone', () => {
  it('fails until that zone has replaced them, and keeps the volumes of both zones', () =>
    runOnSite({ aws: 1, office: 1 }, async (site) => {
      const { skein, skeinFails, write, world, machines, member } = site;
      const boundVolumes = async (): Promise<string[]> => {
        const volumes: string[] = [];
        for (const zone of ZONES) {
          const listed = await skein('get pv', { zone });
          volumes.push(/^(pvc-\S+) .* Bound /m.exec(listed)?.[1] ?? assert.fail(listed));
        }
        return volumes;
      };
      write('compose.yaml', PROJECT);
      for (const zone of ZONES) await skein('deploy', { zone });
      const before = await boundVolumes();
      await skein('annotate namespace shop skein.dev/share-with=aws', { zone: 'office' });
      assert.match(await skeinFails('spread shop'), /office has its own .*--adopt/);

      machines.cutPower(member('office-p01'));
      assert.match(await skeinFails('spread shop --adopt'), /still has its own objects/);

      machines.boot(member('office-p01'));
      await world.sleep(SETTLE_SECONDS);
      const adopted = await skein('spread shop --adopt');
      assert.match(adopted, /followed by office/);
      assert.match(adopted, /data has separate volumes in aws, office: choose one/);
      await world.sleep(SETTLE_SECONDS);
      assert.deepEqual(await boundVolumes(), before);
    }));
});

describe('a change to a spread', () => {
  it('takes the namespace to no further zone', () =>
    runOnSite({ aws: 1, office: 1, home: 1 }, async ({ skein }) => {
      await skein('spread shop --over aws,office');
      for (const flags of ['--prefer even', '--adopt', '--jobs anywhere']) {
        await skein(`spread shop ${flags}`);
        const zones = await skein('get placement placement -n shop -o jsonpath={.spec.zones[*]}');
        assert.equal(zones.trim(), 'aws office', flags);
      }
    }));
});
