// The page Now in a real browser: by a token at a peer, and by `skein dashboard`.

import { deepEqual, equal, ok } from 'node:assert/strict';
import type { Browser, Page } from 'playwright-core';
import { runAs } from '../api-server.ts';
import { ADMIN_TOKEN } from '../../actors/api/api-fixture.ts';
import { assertAccessible, assertFits, openPage, PHONE, signIn, startBrowser } from './browser.ts';
import type { ShownCluster } from './shown-cluster.ts';
import { crashingPod, MINUTE_MS, startShownCluster, waitingPod } from './shown-cluster.ts';

const HOSTILE = '<img src=x onerror=alert(1)>\u001B[31m\u202Ered';
/** The lists that the page watches. */
const LISTS = /\/v1\/(pods|nodes|events|deployments|statefulsets|daemonsets|jobs)\b/;
const WEB = '/apis/apps/v1/namespaces/shop/deployments/web';

/** Waits until the page says this as its verdict. */
const verdict = (page: Page, sentence: string): Promise<void> =>
  page.getByRole('heading', { level: 1, name: sentence, exact: true }).waitFor();

describe('the page Now', function () {
  let browser: Browser;
  let cluster: ShownCluster;

  before(async function () {
    browser = await startBrowser(this);
    cluster = await startShownCluster();
    for (const name of ['peer-1', 'peer-2', 'peer-3']) await cluster.addNode(name);
    await cluster.addDeployment({ name: 'web', namespace: 'shop', replicas: 2 });
    await cluster.addDeployment({ name: 'cart', namespace: 'shop', replicas: 1 });
  });
  after(async () => {
    await browser?.close();
    await cluster?.close();
  });

  it('shows the summary to a user with a token, updates live, and links to the YAML', async () => {
    const { page, troubles } = await openPage(browser, cluster.nowMs);
    await signIn(page, cluster.server, ADMIN_TOKEN);
    await verdict(page, 'All 3 machines and 2 workloads are healthy.');
    await assertAccessible(page);

    await cluster.addDeployment({
      name: 'mail',
      replicas: 1,
      ready: 0,
      pod: () => crashingPod(cluster.ago(9 * MINUTE_MS), cluster.ago(MINUTE_MS), HOSTILE),
    });
    await verdict(page, 'mail does not run.');
    // Program output is rendered as text, whatever it contains.
    await page.getByText('<img src=x onerror=alert(1)>').first().waitFor();
    equal(await page.locator('img').count(), 0);
    await assertAccessible(page);

    await page.getByRole('link', { name: 'mail does not run' }).click();
    await page.getByRole('link', { name: 'YAML' }).click();
    await page.getByText('kind: Deployment').waitFor();
    await assertAccessible(page);
    await cluster.removeDeployment('default', 'mail', 1);
    await page.getByRole('link', { name: 'Now' }).click();
    await verdict(page, 'All 3 machines and 2 workloads are healthy.');
    deepEqual(troubles, []);
    await page.context().close();
  });

  it('fits a phone in dark mode, and works by keyboard alone', async () => {
    const options = { viewport: PHONE, colorScheme: 'dark', reducedMotion: 'reduce' } as const;
    const { page } = await openPage(browser, cluster.nowMs, options);
    await page.goto(`${cluster.server}/ui/`);
    await page.getByRole('textbox', { name: 'Token' }).focus();
    await page.keyboard.type('wrong');
    await page.keyboard.press('Enter');
    await page.getByRole('alert').waitFor();
    await assertAccessible(page);
    await page.getByRole('textbox', { name: 'Token' }).fill('');
    await page.keyboard.type(ADMIN_TOKEN);
    await page.keyboard.press('Enter');
    await verdict(page, 'All 3 machines and 2 workloads are healthy.');
    const remedy = 'it asks for 12Gi, and 3Gi is free';
    cluster.told.explanation = { summary: 'It waits.', nodes: [{ node: 'peer-1', remedy }] };
    const pod = () => waitingPod('0/3 nodes are available: 3 Insufficient memory.');
    await cluster.addDeployment({ name: 'report', replicas: 1, ready: 0, nodes: [''], pod });
    await verdict(page, 'report does not run.');
    await page.getByText(remedy).waitFor();
    await assertFits(page);
    await assertAccessible(page);
    await cluster.removeDeployment('default', 'report', 1);
    await page.context().close();
  });

  it('opens from the link of skein dashboard, removes the nonce from the URL, and updates live', async () => {
    const { page, troubles } = await openPage(browser, cluster.nowMs);
    const ended = new AbortController();
    const environment = { SKEIN_KUBECONFIG: `${cluster.directory}/kubeconfig` };
    let running: Promise<unknown> = Promise.resolve();
    const link = await new Promise<string>((onOut) => {
      const person = { environment, onOut, interrupted: ended.signal };
      running = runAs(person, ['dashboard', '--no-browser']);
    });
    await page.goto(link.trim());
    await verdict(page, 'All 3 machines and 2 workloads are healthy.');
    equal(new URL(page.url()).hash, '#/');
    await cluster.patch(`${WEB}/status`, { status: { readyReplicas: 1 } });
    await verdict(page, 'No problems; web is rolling out.');
    await cluster.patch(`${WEB}/status`, { status: { readyReplicas: 2 } });
    await verdict(page, 'All 3 machines and 2 workloads are healthy.');
    deepEqual(troubles, []);
    ended.abort();
    await running;
    await page.context().close();
  });

  it('shows no summary for a cluster that does not respond, or that the user may not see', async () => {
    const { page } = await openPage(browser, cluster.nowMs);
    await page.route(LISTS, (route) => route.abort());
    await signIn(page, cluster.server, ADMIN_TOKEN);
    await page.getByText('No peer responds.').waitFor();
    await verdict(page, 'Loading…');
    await page.unroute(LISTS);
    await verdict(page, 'All 3 machines and 2 workloads are healthy.');

    await page.route(LISTS, (route) => route.fulfill({ status: 403, json: { message: 'no' } }));
    await page.reload();
    await verdict(page, 'You may not list workloads: ask for a role, such as view.');
    await page.context().close();
  });

  it('shows and explains the first of many findings, and all of them on request', async () => {
    const pod = () => waitingPod('no machine has room');
    for (let at = 0; at < 21; at++) {
      const name = `late-${String(at).padStart(2, '0')}`;
      await cluster.addDeployment({ name, replicas: 1, ready: 0, nodes: [''], pod });
    }
    const { page } = await openPage(browser, cluster.nowMs);
    let explained = 0;
    page.on('request', (request) => {
      if (request.url().includes('/explanations/')) explained++;
    });
    await signIn(page, cluster.server, ADMIN_TOKEN);
    await page.getByRole('button', { name: 'Show all 21' }).click();
    await page.getByRole('link', { name: 'late-20 does not run' }).waitFor();
    ok(explained <= 20, `${explained} pods were explained`);
    await page.context().close();
  });
});
