// `skein spread`, where another zone has its own namespace of that name.

import assert from 'node:assert/strict';
import { followSharingRemedies } from '../sharing.ts';
import { runOnSite } from './site.ts';

const SETTLE_SECONDS = 60;
const IN_PARIS = { zone: 'paris' };
const READ_PASSWORD = 'get secret db -n shop -o jsonpath={.data.password}';
const REFUSAL = /zone paris has its own namespace \w+, and takes no part in the spread from aws/;

describe('spreading a namespace that another zone has too', () => {
  it('fails before any change, and works after the remedy; the same for default', () =>
    runOnSite({ aws: 1, paris: 1 }, async ({ skein, skeinFails }) => {
      await skein('create namespace default');
      for (const namespace of ['shop', 'default']) {
        await skein(`create namespace ${namespace}`, IN_PARIS);
        const refusal = await skeinFails(`spread ${namespace} --adopt`);
        assert.match(refusal, REFUSAL);
        await skeinFails(`get placement placement -n ${namespace}`);
        if (namespace === 'shop') await skeinFails('get namespace shop');
        await followSharingRemedies(refusal, (zone, line) => skein(line, { zone }));
        assert.match(await skein(`spread ${namespace}`), /followed by paris/);
      }
    }));

  it('gives no access to a zone that was down meanwhile, and says so everywhere', () =>
    runOnSite({ aws: 1, office: 1, paris: 1 }, async (site) => {
      const { skein, skeinFails, world, machines, member } = site;
      await skein('create namespace shop', IN_PARIS);
      await skein('create secret generic db -n shop --from-literal password=of-paris', IN_PARIS);
      const password = await skein(READ_PASSWORD, IN_PARIS);
      machines.cutPower(member('paris-p01'));
      await world.sleep(SETTLE_SECONDS);
      await skein('spread shop --adopt');
      await skein('create secret generic db -n shop --from-literal password=of-aws');
      machines.boot(member('paris-p01'));
      await world.sleep(2 * SETTLE_SECONDS);

      assert.match(await skein('get rolebindings -n shop', IN_PARIS), /No resources/i);
      assert.match(await skein('get placement placement -n shop -o yaml'), /reason: Private/);
      assert.match(await skeinFails('doctor'), /paris has its own namespace shop/);
      assert.match(await skein('doctor', IN_PARIS), /paris has its own namespace shop/);
      assert.match(await skeinFails('spread shop', IN_PARIS), REFUSAL);
      assert.equal(await skein(READ_PASSWORD, IN_PARIS), password);

      await skein('delete namespace shop');
      await world.sleep(SETTLE_SECONDS);
      assert.equal(await skein(READ_PASSWORD, IN_PARIS), password);
      // The spread has ended without waiting for paris, so its name is free.
      assert.match(
        await skein('spread shop', IN_PARIS),
        /written in paris, followed by aws, office/,
      );
    }));
});
