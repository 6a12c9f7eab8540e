// The page Now in a real browser: by a token at a peer, and by `skein dashboard`.

import { deepEqual, equal } from 'node:assert/strict';
import type { Browser, Page } from 'playwright-core';
import { runAs } from '../api-server.ts';
import { ADMIN_TOKEN } from '../../actors/api/api-fixture.ts';
import {
  assertAccessible,
  assertFits,
  assertLooksRight,
  openPage,
  PHONE,
  pollNow,
  signIn,
  startBrowser,
} from './browser.ts';
import { crashFinding, finding, subject } from './served-findings.ts';
import { crashingPod, MINUTE_MS, startShownCluster, type ShownCluster } from './shown-cluster.ts';

const HOSTILE = '<img src=x onerror=alert(1)>\u001B[31m\u202Ered';
/** The lists that the page watches. */
const LISTS = /\/v1\/(pods|nodes|events|deployments|statefulsets|daemonsets|jobs)\b/;
const WEB = '/apis/apps/v1/namespaces/shop/deployments/web';
const CART = '/apis/apps/v1/namespaces/shop/deployments/cart';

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
  afterEach(() => {
    cluster.told.findings = [];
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
    const evidence = [{ label: HOSTILE, lines: [HOSTILE] }];
    const mail = subject('Deployment', 'mail', 'default');
    cluster.told.findings = [finding(mail, 'mail does not run', { evidence, cause: HOSTILE })];
    await pollNow(page);
    await verdict(page, 'mail does not run.');
    // Program output is rendered as text, whatever it contains.
    await page.getByText('<img src=x onerror=alert(1)>').first().waitFor();
    equal(await page.locator('img').count(), 0);
    await assertAccessible(page);

    await page.getByRole('link', { name: 'mail does not run' }).click();
    await page.getByRole('heading', { level: 3, name: 'mail does not run' }).waitFor();
    await page.getByRole('link', { name: 'YAML' }).click();
    await page.getByText('kind: Deployment').waitFor();
    await assertAccessible(page);
    await cluster.removeDeployment('default', 'mail', 1);
    cluster.told.findings = [];
    await pollNow(page);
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
    await assertFits(page);
    await page.getByRole('button', { name: 'More' }).press('Enter');
    await assertAccessible(page);
    await page.getByRole('link', { name: 'Storage' }).press('Enter');
    await verdict(page, 'Storage');
    equal(await page.getByRole('link', { name: 'Jobs' }).count(), 0);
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
    await verdict(page, 'No problems; web in shop is rolling out.');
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
    await page.getByText('This peer does not respond.').waitFor();
    await verdict(page, 'Loading…');
    await page.unroute(LISTS);
    await verdict(page, 'All 3 machines and 2 workloads are healthy.');

    await page.route(LISTS, (route) => route.fulfill({ status: 403, json: { message: 'no' } }));
    await page.reload();
    await verdict(page, 'You may not list workloads: ask for a role, such as view.');
    await page.context().close();
  });

  it('never says healthy while the findings are unknown', async () => {
    const { page } = await openPage(browser, cluster.nowMs);
    await signIn(page, cluster.server, ADMIN_TOKEN);
    for (const [status, why] of [
      [404, 'this peer runs a release without findings'],
      [403, 'you may not list findings'],
      [503, 'the peer does not respond with its findings'],
    ] as const) {
      await verdict(page, 'All 3 machines and 2 workloads are healthy.');
      await page.route(/findings\?/, (route) => route.fulfill({ status, json: {} }));
      await pollNow(page);
      await verdict(page, `Health is unknown: ${why}.`);
      equal(await page.locator('.mark.well').count(), 0);
      await page.unroute(/findings\?/);
      await pollNow(page);
    }
    await page.context().close();
  });

  it('applies a remedy with its button, and asks before a deletion', async () => {
    const pod = '/api/v1/namespaces/shop/pods/stuck';
    await cluster.put('/api/v1/namespaces/shop/pods', {
      metadata: { name: 'stuck' },
      spec: { containers: [{ name: 'main', image: 'stuck' }] },
    });
    const remedies = [
      { text: 'delete the pod', request: { label: 'Delete pod', method: 'DELETE', path: pod } },
      {
        text: 'call out',
        request: { label: 'Leave', method: 'POST', path: '//127.0.0.1:1/api/v1/x' },
      },
    ] as const;
    cluster.told.findings = [
      crashFinding(cluster.ago(9 * MINUTE_MS)),
      finding(subject('Pod', 'stuck'), 'stuck in shop is pending', {
        remedies,
        impact: 'degraded',
      }),
    ];
    const { page, troubles } = await openPage(browser, cluster.nowMs);
    await signIn(page, cluster.server, ADMIN_TOKEN);
    await page.getByRole('button', { name: 'Delete pod' }).waitFor();
    const edit = page.getByRole('link', { name: 'Edit cart' });
    equal(await edit.getAttribute('href'), `#/object${CART}?edit`);
    await assertLooksRight(page, 'now');
    equal(await page.getByRole('button', { name: 'Leave' }).count(), 0);

    const exists = async (): Promise<boolean> =>
      (await cluster.fixture.json('GET', pod))['code'] !== 404;
    await page.getByRole('button', { name: 'Delete pod' }).click();
    await page.getByRole('button', { name: 'Cancel' }).click();
    equal(await exists(), true);
    await page.getByRole('button', { name: 'Delete pod' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Delete pod' }).click();
    await page.getByText('Done').waitFor();
    equal(await exists(), false);
    await page.getByRole('button', { name: 'Delete pod' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Delete pod' }).click();
    await page.getByText('Delete pod failed: pods "stuck" not found').waitFor();

    const patched = page.waitForResponse((response) => response.request().method() === 'PATCH');
    await page.getByRole('button', { name: 'Roll back' }).click();
    await patched;
    const { spec } = await cluster.fixture.json('GET', CART);
    equal(JSON.stringify(spec).includes('"cart:1.3"'), true);
    deepEqual(troubles, []);
    await page.context().close();
  });

  it('shows the first of many findings, and all of them on request', async () => {
    cluster.told.findings = Array.from({ length: 21 }, (_, at) =>
      finding(subject('Deployment', `late-${at}`), `late-${at} does not run`),
    );
    const { page } = await openPage(browser, cluster.nowMs);
    await signIn(page, cluster.server, ADMIN_TOKEN);
    await verdict(page, 'late-0 does not run, and 20 more problems need attention.');
    equal(await page.getByRole('link', { name: 'late-20 does not run' }).count(), 0);
    await page.getByRole('button', { name: 'Show all 21' }).click();
    await page.getByRole('link', { name: 'late-20 does not run' }).waitFor();
    await page.context().close();
  });
});
