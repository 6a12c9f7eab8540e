// `skein deploy` rolls back a release that visitors find worse and keeps the others, and its old pods finish uploads.

import assert from 'node:assert/strict';
import { prepareLaptop, runOnLaptop, writeOnLaptop } from './compose-site.ts';
import { hostOf, projectFiles } from './planned-work/order-app.ts';
import { startOrders, type OrderClient } from './planned-work/order-client.ts';
import { useSite } from './site-fixture.ts';
import { addressOf } from './site.ts';
import type { CommandResult } from './shell.ts';

const CURL = `curl -sSk --connect-to ::${addressOf(0)}: https://${hostOf('site')}`;
const STOP_FIRST = { update_config: { order: 'stop-first' } };

describe('the releases of a Compose service', function () {
  const site = useSite(this, ['m1', 'm2']);
  let client: OrderClient | undefined;
  let version = 0;
  afterEach(async () => {
    await client?.stop();
    client = undefined;
  });

  async function deploy(environment: object = {}, keys: object = {}): Promise<CommandResult> {
    writeOnLaptop(
      site(),
      projectFiles('site', { environment: { ...environment, VERSION: ++version }, ...keys }),
    );
    const startMs = Date.now();
    const result = await site().onLaptop('cd site; skein deploy');
    const lines = result.output.split('\n').filter((line) => /checked|failed|waited/.test(line));
    process.stdout.write(`        ${Date.now() - startMs} ms: ${lines.join(' | ')}\n`);
    return result;
  }
  const runningVersion = async (): Promise<number> =>
    Number(
      await runOnLaptop(site(), 'cd site; skein compose exec -T web printenv VERSION 2>/dev/null'),
    );
  async function assertKept({ code, output }: CommandResult, wording: RegExp): Promise<void> {
    assert.equal(code, 0, output);
    assert.match(output, wording);
    assert.equal(await runningVersion(), version);
  }
  async function assertRolledBack(
    deployment: () => Promise<CommandResult>,
    wording: RegExp,
  ): Promise<void> {
    const before = await runningVersion();
    const pods = 'skein get pods -n site -l app=web -o name';
    const [old] = (await runOnLaptop(site(), pods)).split('\n').slice(-2);
    const { code, output } = await deployment();
    assert.equal(code, 1, output);
    assert.match(output, wording);
    assert.match(output, /Rolled back to the previous version: web/);
    assert.equal(await runningVersion(), before);
    assert.ok((await runOnLaptop(site(), pods)).includes(old!), `${old} was removed`);
  }
  const withVisitors = async (): Promise<void> => {
    client = await startOrders(site(), hostOf('site'));
  };

  before(async () => {
    const install = 'tar -xzf skein-*.tar.gz --strip-components=1; ./skein install';
    const [, joining] = /^ +\.\/skein install (.+)$/m.exec(
      await site().machine('m1').run(install),
    )!;
    await site().machine('m2').run(`${install} ${joining}`);
    await prepareLaptop(site());
    const [link] = /^https:\S+$/m.exec(
      await site().machine('m1').run('skein user invite dev --role admin'),
    )!;
    await runOnLaptop(site(), `skein login '${link}'`);
    assert.equal((await deploy()).code, 0);
  });

  for (const share of [1, 0.2]) {
    it(`go back if they fail ${share * 100} % of the requests`, async () => {
      await withVisitors();
      await assertRolledBack(
        () => deploy({ FAILING: share }),
        /web failed: the new version failed \d+ of \d+/,
      );
    });
  }

  it('go back if they fail the test requests of an idle site', () =>
    assertRolledBack(
      () => deploy({ FAILING: 1 }),
      /failed (\d+) of \1 test requests, and the old one 0/,
    ));

  it('stay if they fail no request, and none fails meanwhile', async () => {
    await withVisitors();
    await assertKept(
      await deploy(),
      /^checked web: the new version failed 0 of \d+ visitors' requests/m,
    );
    assert.deepEqual(
      (await client!.take()).filter(({ status }) => status !== 200),
      [],
    );
  });

  it('stay if the site is idle', async () =>
    assertKept(await deploy(), /^checked web: the new version failed 0 of \d+ test requests/m));

  it('stay with `failure_action: continue`, and a fix stays although it is no better', async () => {
    await withVisitors();
    const anyway = { deploy: { update_config: { failure_action: 'continue' } } };
    await assertKept(
      await deploy({ FAILING: 1 }, anyway),
      /stays because of `failure_action: continue`/,
    );
    await assertKept(await deploy({ FAILING: 1 }), /^checked web/m);
    await assertKept(await deploy(), /^checked web: the new version failed 0 of/m);
  });

  it('go back if they exit after 10 s, with `monitor`', async () => {
    const monitored = { deploy: { update_config: { monitor: '15s' } } };
    await assertRolledBack(
      () => deploy({ EXIT_SECONDS: 10 }, monitored),
      /exited after \d+ s \(update_config.monitor\)/,
    );
  });

  it('wait beside the old one with `failure_action: pause`, until a rollback', async () => {
    const before = version - 1;
    const { code, output } = await deploy(
      { FAILING: 1 },
      { deploy: { update_config: { failure_action: 'pause' } } },
    );
    assert.deepEqual([code, /Nothing was rolled back/.test(output)], [1, true], output);
    assert.match(await runOnLaptop(site(), 'skein get deployment web -n site'), / 2\/1 /);
    await runOnLaptop(site(), 'cd site; skein compose rollback');
    assert.equal(await runningVersion(), before);
  });

  it('are checked by the next deployment if the first was interrupted', async () => {
    const before = await runningVersion();
    writeOnLaptop(
      site(),
      projectFiles('site', { environment: { FAILING: 1, START_SECONDS: 3, VERSION: ++version } }),
    );
    const isApplied = 'skein get deployment web -n site -o yaml | grep -q "^  minReadySeconds: 6"';
    const { output: first } = await site().onLaptop(
      `cd site; set -m; skein deploy & until ${isApplied}; do sleep 0.1; done; kill -INT $!; wait`,
    );
    assert.match(first, /Interrupted/);
    await runOnLaptop(site(), 'skein rollout status deployment/web -n site');
    await withVisitors();
    const { code, output } = await site().onLaptop('cd site; skein deploy');
    assert.equal(code, 1, output);
    assert.match(output, /web failed: the new version failed .*skein compose rollback/);
    await runOnLaptop(site(), 'cd site; skein compose rollback');
    assert.equal(await runningVersion(), before);
  });

  for (const [order, keys] of [
    ['start-first', {}],
    ['stop-first', { deploy: STOP_FIRST }],
  ] as const) {
    it(`let an upload of 25 s finish when they are ${order}`, async () => {
      const patient = { ...keys, stop_grace_period: '60s' };
      assert.equal((await deploy({}, patient)).code, 0);
      await withVisitors();
      await runOnLaptop(site(), 'head -c 2500000 /dev/zero > upload');
      const upload = site().onLaptop(`${CURL}/upload --limit-rate 100k --data-binary @upload`);
      await assertKept(await deploy({}, patient), /checked web/);
      assert.deepEqual(await upload, { code: 0, output: '2500000' });
      assert.deepEqual(
        (await client!.take()).filter(({ status }) => status !== 200),
        [],
      );
    });
  }

  it('give visitors a page if they start more slowly than requests may wait', async () => {
    await withVisitors();
    const { code, output } = await deploy(
      { START_SECONDS: 8 },
      { deploy: STOP_FIRST, 'x-skein': { hold: '3s' } },
    );
    assert.equal(code, 0, output);
    assert.match(output, /waited up to 3.0 s, and \d+ failed\. .*x-skein.hold/);
    const failed = (await client!.take()).filter(({ status }) => status !== 200);
    const reported = Number(/and (\d+) failed/.exec(output)![1]);
    assert.ok(Math.abs(reported - failed.length) <= 2, `${reported} of ${failed.length}`);
    assert.deepEqual(
      new Set(failed.map(({ status, text }) => `${status} ${text}`)),
      new Set(['503 The site is temporarily unavailable. Try again in a moment.\n']),
    );
  });
});
