// The Logs page in a real browser: a query in the URL, its lines, and lines that arrive later.

import { deepEqual, equal, ok } from 'node:assert/strict';
import type { Browser } from 'playwright-core';
import type { LogLine } from '../../../cli/dashboard/log-search.ts';
import { ADMIN_TOKEN } from '../../actors/api/api-fixture.ts';
import {
  assertAccessible,
  assertFits,
  openPage,
  PHONE,
  signIn,
  startBrowser,
  assertLooksRight,
} from './browser.ts';
import { startShownCluster, type ShownCluster } from './shown-cluster.ts';
import { readFile } from 'node:fs/promises';

describe('the page Logs', function () {
  let browser: Browser;
  let cluster: ShownCluster;

  const line = (secondsAgo: number, text: string, gone = false): LogLine => ({
    time: cluster.ago(secondsAgo * 1_000),
    text,
    gone,
    namespace: 'shop',
    pod: gone ? 'web-old' : 'web-new',
    container: 'main',
    node: 'peer-1',
  });

  before(async function () {
    browser = await startBrowser(this);
    cluster = await startShownCluster();
    cluster.told.lines = [
      line(50, 'timeout after 2 s', true),
      line(40, 'all is well'),
      line(30, 'timeout <b>again</b>'),
    ];
    cluster.told.end = { end: true, silent: [{ node: 'peer-9', why: 'it is dead' }] };
  });
  after(async () => {
    await browser?.close();
    await cluster?.close();
  });

  it('shows the results of the query in the URL, marks deleted pods, and streams new lines', async () => {
    const { page } = await openPage(browser, cluster.nowMs, { viewport: PHONE });
    await signIn(page, cluster.server, ADMIN_TOKEN, '#/logs');
    await page.getByText('3 lines').waitFor();
    await page.getByRole('searchbox', { name: 'Search all logs' }).fill('timeout');
    await page.getByText('2 lines').waitFor();
    equal(new URL(page.url()).hash, '#/logs?find=timeout&since=1h');
    await page.getByText('peer-9 did not respond: it is dead.').waitFor();
    deepEqual(await page.locator('.log .text').allTextContents(), [
      'timeout after 2 s',
      'timeout <b>again</b>',
    ]);
    equal(await page.locator('.log li:has-text("gone")').count(), 1);
    await assertAccessible(page);
    await assertFits(page);
    cluster.told.lines = [...cluster.told.lines, line(1, 'timeout once more')];
    await page.getByText('timeout once more').waitFor();
    await page.context().close();
  });

  it('has the end of many lines in the window, above the buttons of a phone', async () => {
    cluster.told.lines = Array.from({ length: 99 }, (_, at) => line(100 - at, `line ${at}`));
    const { page } = await openPage(browser, cluster.nowMs, { viewport: PHONE });
    await signIn(page, cluster.server, ADMIN_TOKEN, '#/logs');
    await page.getByText('99 lines').waitFor();
    const lines = (await page.locator('.log').boundingBox())!;
    const buttons = (await page.getByRole('navigation').boundingBox())!;
    ok(lines.y + lines.height <= buttons.y, JSON.stringify({ lines, buttons }));
    await page.context().close();
  });

  it('marks errors and failed requests, also in its histogram, and downloads the lines', async () => {
    const failure = 'GET /checkout 504 after 60.0 s: no response in time from pod web-new';
    cluster.told.lines = [
      ...Array.from({ length: 80 }, (_, at) => line(400 - 3 * at - (at % 7), `GET / 200 ${at} ms`)),
      line(120, 'ERROR the pool is empty'),
      { ...line(100, failure), pod: 'web', isRequest: true },
      line(80, 'GET / 200 4 ms'),
    ];
    const { page } = await openPage(browser, cluster.nowMs);
    await signIn(page, cluster.server, ADMIN_TOKEN, '#/logs');
    await page.getByRole('img', { name: /^The lines from .* with 2 errors$/ }).waitFor();
    deepEqual(await page.locator('.log .error .text').allTextContents(), [
      'ERROR the pool is empty',
      failure,
    ]);
    await assertLooksRight(page, 'logs');
    const download = page.waitForEvent('download');
    await page.getByRole('button', { name: 'Download' }).click();
    const saved = (await readFile(await (await download).path(), 'utf8')).trimEnd().split('\n');
    deepEqual(
      [saved.length, saved.at(-2)?.replace(/^\S+ /, '')],
      [83, `shop/web proxy ${failure}`],
    );
    await page.context().close();
  });
});
