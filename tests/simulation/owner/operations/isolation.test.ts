// Projects are isolated without being asked, and a zone that joins later gets no namespace.

import assert from 'node:assert/strict';
import { laptopOf } from './people.ts';
import { runOnSite, type Site } from './site.ts';

const SERVICE = { image: 'registry.test/db:1', restart: 'always', expose: [5432] };
const SHARED = { networks: { shared: { external: true } } };

function projectsOf({ skein, write }: Site) {
  return {
    define: (name: string, top: object = {}, keys: object = {}): string => {
      write(
        `${name}.yaml`,
        JSON.stringify({ name, services: { app: { ...SERVICE, ...keys } }, ...top }),
      );
      return `deploy -f ${name}.yaml`;
    },
    verdict: (from: string, to: string): Promise<string> =>
      skein(`why app -n ${to} --from ${from}/app`),
  };
}

describe('two projects', () => {
  it('cannot connect, until they have the lines that `why` names', () =>
    runOnSite({ aws: 1 }, async (site) => {
      const { define, verdict } = projectsOf(site);
      for (const name of ['shop', 'blog']) await site.skein(define(name));
      assert.match(
        await verdict('blog', 'shop'),
        /denied[^]*networks: \{ shared: \{ external: true/,
      );
      // Only the project that has a network can share it.
      await site.skein(
        define('blog', { networks: { default: { name: 'shop_default', external: true } } }),
      );
      await site.world.sleep(15);
      assert.match(await verdict('blog', 'shop'), /denied/);
      for (const name of ['shop', 'blog'])
        await site.skein(define(name, SHARED, { networks: ['default', 'shared'] }));
      await site.world.sleep(15);
      assert.match(await verdict('blog', 'shop'), /^Network policies let/);
    }));

  it('are isolated in both directions by an editor, without a warning', () =>
    runOnSite({ aws: 1 }, async (site) => {
      await site.skein('create namespace shop');
      const ci = laptopOf(site, 'user:ci', 'edit:shop');
      const { isDone, output } = await ci.run('aws', projectsOf(site).define('shop'));
      assert.ok(isDone && !output.includes('one-way-isolation'), output);
      assert.match(await site.skein('get networkpolicy app -o json'), /"Egress"/);
    }));

  it('must say so if one has run without isolation, and no rollback ends it', () =>
    runOnSite({ aws: 1 }, async (site) => {
      const { skein, skeinFails } = site;
      const { define, verdict } = projectsOf(site);
      const open = { 'x-skein': { isolate: false } };
      await skein(define('shop', open));
      assert.match(await skein(define('shop')), /app: networks/);
      await skein(define('blog', open));
      assert.match(
        await skeinFails(define('blog')),
        /also from the pod shop\/[^]*isolate: true[^]*isolate: false/,
      );
      assert.match(await skein('get networkpolicies -n blog'), /No resources/i);
      await skein(define('blog', { 'x-skein': { isolate: true } }, { environment: { A: 'b' } }));
      await skein(define('shop', open));
      await skein('compose rollback -f blog.yaml');
      await site.world.sleep(15);
      assert.match(await verdict('shop', 'blog'), /denied/);
    }));
});

describe('a spread without --over', () => {
  it('keeps an earlier --no-admins', () =>
    runOnSite({ aws: 1, paris: 1 }, async ({ skein }) => {
      await skein('spread shop --no-admins');
      await skein('spread shop --prefer even');
      assert.doesNotMatch(await skein('get rolebindings'), /zone-administrators/);
      await skein('spread shop --no-admins=false');
      assert.match(await skein('get rolebindings'), /zone-administrators/);
    }));

  it('names the zones that there are, and is refused while there is one', async () => {
    await runOnSite({ aws: 1 }, async ({ skeinFails }) => {
      assert.match(await skeinFails('spread shop'), /only one zone/);
    });
    await runOnSite({ aws: 1, paris: 1 }, async ({ skein }) => {
      const zones = (): Promise<string> =>
        skein('get placement placement -o jsonpath={.spec.zones}');
      await skein('spread shop');
      assert.match(await zones(), /^\["aws","paris"\]/);
      await skein('spread shop --over aws');
      await skein('spread shop');
      assert.match(await zones(), /^\["aws","paris"\]/);
    });
  });
});
