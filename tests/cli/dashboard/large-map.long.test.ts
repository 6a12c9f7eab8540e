// The cluster map of 40 and of 500 machines in a real browser.

import { deepEqual } from 'node:assert/strict';
import type { Browser } from 'playwright-core';
import { ADMIN_TOKEN } from '../../actors/api/api-fixture.ts';
import { assertLooksRight, openPage, pollNow, signIn, startBrowser } from './browser.ts';
import { startShownCluster, type ShownCluster } from './shown-cluster.ts';

const NAMES = Array.from({ length: 500 }, (_, at) => `peer-${at + 1}`);

describe('the map of a large cluster', function () {
  let browser: Browser;
  let cluster: ShownCluster;

  before(async function () {
    browser = await startBrowser(this);
    cluster = await startShownCluster();
  });
  after(async () => {
    await browser?.close();
    await cluster?.close();
  });

  it('draws 40 machines with dots, and 500 as cells that lead to their pages', async () => {
    const nodes = NAMES.slice(0, 40);
    for (const name of nodes) await cluster.addNode(name);
    await cluster.addDeployment({ name: 'worker', replicas: 160, nodes });
    const conditions = [{ type: 'Ready', status: 'Unknown' }];
    await cluster.patch('/api/v1/nodes/peer-3/status', { status: { conditions } });
    const { page, troubles } = await openPage(browser, cluster.nowMs);
    await signIn(page, cluster.server, ADMIN_TOKEN, '#/map');
    await page.getByText('39 of 40').waitFor();
    await page.getByRole('img', { name: '0 of 4 pods ready' }).waitFor();
    await assertLooksRight(page, 'map-40');

    for (const name of NAMES.slice(40)) await cluster.addNode(name);
    await pollNow(page);
    await page.getByText('59.88/h').waitFor();
    await assertLooksRight(page, 'map-500');
    await page.getByRole('link', { name: /^peer-3, unavailable, voter/ }).click();
    await page.getByRole('heading', { level: 1, name: 'peer-3' }).waitFor();
    deepEqual(troubles, []);
  });
});
