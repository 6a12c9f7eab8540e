// The dashboard of a real federation, through `skein dashboard`: a remedy, the loss of a zone, a drain and the lists.
// With SKEIN_REGENERATE=1, this test takes the pictures of the README and the guide.

import { deepEqual, equal } from 'node:assert/strict';
import type { Browser, Locator, Page } from 'playwright-core';
import { HANG_MS } from '../../timeouts.ts';
import { runAs } from '../api-server.ts';
import { assertLooksRight, openPage, startBrowser, type OpenedPage } from './browser.ts';
import { REPLICAS, startRealFederation, type RealFederation } from './real-federation.ts';

const PODS = Object.values(REPLICAS).reduce((sum, count) => sum + count, 0);

/** Saves the page down to the end of `last`. */
async function takePicture(page: Page, name: string, last: Locator): Promise<void> {
  if (process.env['SKEIN_REGENERATE'] !== '1') return;
  const { y, height } = (await last.boundingBox())!;
  const clip = { x: 0, y: 0, width: page.viewportSize()!.width, height: y + height + 12 };
  await page.screenshot({ path: `docs/guides/${name}.png`, fullPage: true, clip });
}

describe('the dashboard of a real federation', function () {
  this.timeout(5 * HANG_MS);
  const ended = new AbortController();
  let browser: Browser;
  let federation: RealFederation;
  let opened: OpenedPage;
  let page: Page;
  let serving: Promise<unknown> | undefined;

  const go = (name: string): Promise<void> =>
    page.getByRole('navigation').getByRole('link', { name }).click();
  const press = (name: string): Promise<void> =>
    page.getByRole('button', { name, exact: true }).last().click();
  const total = (name: string, value: string): Promise<void> =>
    page.locator('.totals > div', { hasText: `${name}${value}` }).waitFor();

  before(async function () {
    browser = await startBrowser(this);
    federation = await startRealFederation();
    const link = await new Promise<string>((onOut) => {
      const environment = { SKEIN_KUBECONFIG: federation.kubeconfig };
      serving = runAs({ environment, onOut, interrupted: ended.signal }, [
        'dashboard',
        '--no-browser',
      ]);
    });
    opened = await openPage(browser, undefined);
    page = opened.page;
    await page.goto(link.trim());
  });
  afterEach(() => deepEqual(opened.troubles, []));
  after(async () => {
    await browser?.close();
    ended.abort();
    await serving;
    await federation?.end();
  });

  it('shows the machines, leaders, prices and pods of all zones', async () => {
    await go('Map');
    await total('Machines up', '9 of 9');
    await total('Pods ready', `${PODS} of ${PODS}`);
    await total('Price', '1.02/h');
    await page.getByText('Quorum: 3 of 3 voters, 1 may fail').nth(2).waitFor();
    await page.getByText('Disk', { exact: true }).nth(8).waitFor();
    equal(await page.getByText('leader', { exact: true }).count(), 3);
    await assertLooksRight(page, 'real-map');
  });

  it('shows the cause of a failed rollout, and repairs it with a button', async () => {
    const command = ['sh', '-c', 'echo "FATAL: cannot connect to db:5433"; exit 1'];
    const spec = { template: { spec: { containers: [{ name: 'mail', command }] } } };
    await federation.skein('create deployment mail --image mail -- sleep 3600');
    await federation.skein('rollout status deployment/mail');
    await federation.skein(
      `patch deployment mail -p ${JSON.stringify({ spec }).replaceAll(' ', '\\u0020')}`,
    );
    await go('Now');
    await page.locator('.evidence', { hasText: 'FATAL' }).waitFor();
    const card = page.locator('.finding', { hasText: 'FATAL' });
    const undo = card.getByRole('button', { name: /^Roll back/ });
    await undo.waitFor();
    await assertLooksRight(page, 'real-now');
    await takePicture(page, 'dashboard', card);
    await undo.click();
    await card.waitFor({ state: 'detached' });
    await federation.skein('delete deployment mail');
    await go('Map');
    await total('Machines up', '9 of 9');
    await total('Pods ready', `${PODS} of ${PODS}`);
  });

  it('shows the pods of a lost zone moving to the others', async () => {
    federation.kill('office');
    await total('Zones up', '2 of 3');
    await page.getByText(/^web: 3 pods moved from zone office/).waitFor();
    await total('Pods ready', `${PODS} of ${PODS}`);
    equal(await page.locator('.flights path[d^="M"]').count(), PODS / 3);
    await assertLooksRight(page, 'real-map-failover');
    await takePicture(page, 'dashboard-map', page.locator('.map'));
  });

  it('drains a machine', async () => {
    await go('Machines');
    await page.getByRole('link', { name: 'aws-3', exact: true }).click();
    await press('Drain…');
    await press('Drain');
    await page.getByText(/^aws-3 is drained: ([1-9]) of \1 pods? evicted/).waitFor();
    await assertLooksRight(page, 'real-drain');
    await press('Uncordon');
    await page.getByRole('button', { name: 'Cordon', exact: true }).waitFor();
  });

  it("counts a Service's endpoints, runs a CronJob, and creates and ends a silence", async () => {
    await federation.skein('expose deployment web -n shop --port 80');
    await federation.skein('create cronjob report --image report --schedule @yearly -- true');
    await go('Services');
    await page.getByRole('row', { name: /^web shop .* 9 of 9 ready/ }).waitFor();
    await assertLooksRight(page, 'real-services');
    await go('Jobs');
    await press('Run now');
    await page.getByRole('row', { name: /^report-manual-.* done 1 of 1/ }).waitFor();
    await go('Alerts');
    await press('New silence…');
    await page.getByLabel('Reason').fill('maintenance');
    await press('Silence');
    await page.getByRole('row', { name: /^All rules maintenance/ }).waitFor();
    await press('End silence');
    await page.getByRole('dialog').getByRole('button', { name: 'End silence' }).click();
    await page.getByText('Nothing is silenced.').waitFor();
  });
});
