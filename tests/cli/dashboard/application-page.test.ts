// The application page and the YAML editor in a real browser, under the Content Security Policy.

import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { join } from 'node:path';
import type { Browser, Locator, Page } from 'playwright-core';
import { createClient } from '../../../cli/client/client.ts';
import { startLocalServer } from '../../../cli/dashboard/local-server.ts';
import { readKubeconfig } from '../../../cli/client/kubeconfig/kubeconfig.ts';
import { ADMIN_TOKEN } from '../../actors/api/api-fixture.ts';
import { eventually } from '../../until.ts';
import { assertLooksRight, openPage, signIn, startBrowser, type OpenedPage } from './browser.ts';
import { MARKUP, startShownApplication, WEB, type ShownApplication } from './shown-application.ts';

const APPLICATION = '#/workloads/shop/Deployment/web';
const SETTINGS = '/api/v1/namespaces/shop/configmaps/settings';
const DESKTOP = { width: 1280, height: 900 } as const;

describe('the application page', function () {
  let browser: Browser;
  let cluster: ShownApplication;
  let opened: OpenedPage;
  let page: Page;

  before(async function () {
    browser = await startBrowser(this);
    cluster = await startShownApplication();
  });
  beforeEach(async () => {
    opened = await openPage(browser, cluster.nowMs, { viewport: DESKTOP });
    ({ page } = opened);
  });
  afterEach(async () => {
    await page.context().close();
    deepEqual(opened.troubles, []);
  });
  after(async () => {
    await browser?.close();
    await cluster?.close();
  });

  const open = (place: string): Promise<void> => signIn(page, cluster.server, ADMIN_TOKEN, place);
  const button = (name: string): Locator => page.getByRole('button', { name, exact: true });
  const tab = (name: string): Locator =>
    page.getByRole('navigation', { name: 'web' }).getByRole('link', { name });
  const editor = (): Locator => page.getByRole('textbox', { name: 'Edit YAML' });
  const replaceLine = async (old: string, next: string): Promise<void> => {
    await editor().locator('.cm-line', { hasText: old }).click();
    await page.keyboard.press('End');
    await page.keyboard.press('Shift+Home');
    await page.keyboard.type(next);
  };
  const settings = async (): Promise<unknown> =>
    (await cluster.fixture.json('GET', SETTINGS))['data'];

  it('shows the URL, requests, errors, latency, CPU and memory of this workload only', async () => {
    await open(APPLICATION);
    const url = page.getByRole('link', { name: 'https://shop.example.org' });
    equal(await url.getAttribute('href'), 'https://shop.example.org');
    const figures = {
      Requests: '50/s',
      Errors: '5xx 1 %4xx 3 %',
      Latency: 'p95 100 msmedian 25 ms',
      'CPU per pod': 'highest 200 mCPUaverage 150 mCPUrequest 100 mCPU',
      'Memory per pod': 'highest 160 MiBaverage 120 MiBrequest 128 MiBlimit 256 MiB',
      Network: 'sent 300 KiB/sreceived 60 KiB/s',
    };
    for (const [name, text] of Object.entries(figures)) {
      const chart = page.getByRole('figure', { name });
      await chart.locator('canvas').waitFor();
      const shown = await chart.textContent();
      ok(shown?.includes(text), `${name}: ${shown}`);
    }
    await page.getByText('Pulled web:1.4').waitFor();
    await assertLooksRight(page, 'application-overview');

    const asked = page.waitForResponse(/query_range.*step=180/);
    await page.getByRole('link', { name: '6h' }).click();
    equal((await asked).status(), 200);
    await page.getByRole('figure', { name: 'Requests' }).getByRole('img').hover();
    await page.getByRole('figure', { name: 'Requests' }).locator('time').waitFor();
  });

  it('shows logs and configuration as text, and never reads a Secret', async () => {
    const paths: string[] = [];
    page.on('request', (request) => paths.push(request.url()));
    await open(APPLICATION);
    await page.getByRole('link', { name: 'Log of web-6c9f7d5b84-1x7k' }).click();
    await page.getByRole('log').getByText('at peer-2').waitFor();
    await page.getByRole('combobox', { name: 'Pod' }).selectOption({ index: 0 });
    await page.getByRole('log').getByText(`at peer-1\nGET /?q=${MARKUP}`).waitFor();
    await assertLooksRight(page, 'application-logs');
    await tab('Configuration').click();
    for (const text of [MARKUP, 'Secret db', 'ConfigMap settings', '1.5 GiB of 10 GiB used']) {
      await page.getByText(text).waitFor();
    }
    await assertLooksRight(page, 'application-configuration');
    deepEqual(
      paths.filter((path) => path.includes('secrets') || !path.startsWith(cluster.server)),
      [],
    );
  });

  it('runs a shell that gets every key and the size of the window', async () => {
    await open(`${APPLICATION}?tab=terminal`);
    await button('Connect').waitFor();
    equal(cluster.shells.length, 0, 'a link starts no shell');
    await button('Connect').click();
    const colour = `getComputedStyle(document.querySelector('.xterm-rows span')).color`;
    await page.locator('.xterm-rows').getByText(MARKUP).waitFor();
    equal(await page.evaluate(colour), 'rgb(255, 160, 0)');
    await page.keyboard.press('Escape');
    await page.keyboard.type('y2? ü\n');
    await page.getByText('y2? ü').waitFor();
    await assertLooksRight(page, 'application-terminal');
    const { options, sizes, input } = cluster.shells[0]!;
    deepEqual([options.container, options.tty, input], ['main', true, '\u001By2? ü\r']);
    await eventually(
      async () => sizes.map(([columns]) => columns),
      (widths) => widths.some((width) => width < 50) && widths.some((width) => width > 100),
    );
    await page.keyboard.type('exit\n');
    await page.getByText('The shell has exited.').waitFor();

    await button('Connect').click();
    await page.locator('.xterm-rows').getByText(MARKUP).waitFor();
    await eventually(
      async () => cluster.shells.length,
      (count) => count === 2,
    );
    await tab('Logs').click();
    await eventually(async () => cluster.shells[1]!.isKilled, Boolean);
  });

  it('has the terminal and the editor through `skein dashboard` too', async () => {
    const { peers } = readKubeconfig(join(cluster.directory, 'kubeconfig'));
    const client = createClient({ peers, mayMoveOn: false, note: () => undefined });
    const server = await startLocalServer(client, 0);
    try {
      await page.goto(server.link());
      await page.getByRole('heading', { level: 1 }).waitFor();
      const home = `${new URL(server.link()).origin}/ui/`;
      await page.goto(`${home}${APPLICATION}?tab=terminal`);
      await button('Connect').click();
      await page.locator('.xterm-rows').getByText(MARKUP).waitFor();
      await page.keyboard.type('exit\n');
      await page.getByText('The shell has exited.').waitFor();
      await page.getByRole('combobox', { name: 'Pod' }).selectOption({ index: 1 });
      await page.getByText('skein exec -it web-6c9f7d5b84-1x7k').waitFor();
      await button('Connect').click();
      await page.getByText('sh: executable file not found').waitFor();

      await page.goto(`${home}#/object${SETTINGS}?edit`);
      await replaceLine('CURRENCY', 'CURRENCY: "NO"');
      await button('Review changes').click();
      await button('Save').click();
      await page.getByText('Saved.').waitFor();
      deepEqual(await settings(), { CURRENCY: 'NO' });
    } finally {
      await page.goto('about:blank');
      await server.close();
      client.close();
    }
  });

  it('shows the errors of a dry run and a diff, and saves only then', async () => {
    const replicas = async (): Promise<unknown> =>
      ((await cluster.fixture.json('GET', WEB))['spec'] as { readonly replicas: number }).replicas;
    await open(`#/object${WEB}`);
    await page.locator('.yaml-key', { hasText: 'apiVersion' }).first().waitFor();
    await assertLooksRight(page, 'application-yaml');
    await button('Edit').click();
    const errors = [
      ['replicas: -1', /spec\.replicas/],
      ['replicas: 2: 3', /line \d+/],
      ['replicass: 3', /unknown field "spec.replicass"/],
    ] as const;
    for (const [line, error] of errors) {
      await replaceLine('replicas', line);
      await button('Review changes').click();
      await page.getByRole('alert').getByText(error).waitFor();
    }
    await assertLooksRight(page, 'application-edit');
    await replaceLine('replicas', 'replicas: 3');
    await button('Review changes').click();
    await button('Save').dispatchEvent('click', { detail: 2 });
    match((await page.locator('.cm-deletedChunk').textContent())!, /replicas: 2/);
    await assertLooksRight(page, 'application-diff');
    equal(await replicas(), 2);
    await cluster.patch(`${WEB}/status`, { status: { availableReplicas: 1 } });
    await button('Save').click();
    await page.getByText('Saved.').waitFor();
    equal(await replicas(), 3);
  });

  it("loses no edit to another user's change, or to a visit of another page", async () => {
    await cluster.patch(SETTINGS, { data: { CURRENCY: 'EUR', REGION: 'north', TAX: 'low' } });
    await open(`#/object${SETTINGS}?edit`);
    await replaceLine('CURRENCY', 'CURRENCY: USD');
    await page.goto(`${cluster.server}/ui/${APPLICATION}`);
    await tab('Overview').waitFor();
    await page.goBack();
    await button('Review changes').click();
    await button('Save').waitFor();
    await cluster.patch(SETTINGS, { data: { CURRENCY: 'GBP', TAX: 'high' } });
    await button('Save').click();
    await page.getByRole('alert').getByText('Both versions are shown').waitFor();
    await assertLooksRight(page, 'application-conflict');
    await button('Review changes').click();
    await page.getByRole('alert').getByText('has a conflict marker').waitFor();
    for (const line of ['<<<<<<<', '=======', 'GBP', '>>>>>>>']) {
      await editor().locator('.cm-line', { hasText: line }).click();
      await page.keyboard.press('Control+Shift+K');
    }
    await button('Review changes').click();
    await button('Save').click();
    await page.getByText('Saved.').waitFor();
    deepEqual(await settings(), { CURRENCY: 'USD', REGION: 'north', TAX: 'high' });
  });

  it('rolls back to any revision', async () => {
    await open(`${APPLICATION}?tab=revisions`);
    await page.getByText('main.env.LOG_LEVEL info → debug').waitFor();
    await button('Roll back to revision 1').waitFor();
    await assertLooksRight(page, 'application-revisions');
    await button('Roll back to revision 1').click();
    await button('Now').click();
    await page.getByText('web is rolling back to revision 1.').waitFor();
    match(JSON.stringify((await cluster.fixture.json('GET', WEB))['spec']), /"web:1\.2"/);
  });

  it('offers a viewer no terminal, rollback or editor', async () => {
    await signIn(page, cluster.server, 'bob', `${APPLICATION}?tab=terminal`);
    await page.getByRole('heading', { name: 'Addresses' }).waitFor();
    equal(await tab('Terminal').count(), 0);
    const reviewed = page.waitForResponse(/selfsubjectaccessreviews/);
    await tab('Revisions').click();
    await reviewed;
    await page.getByRole('heading', { name: 'Revision 1' }).waitFor();
    equal(await page.getByRole('button', { name: /Roll back/ }).count(), 0);
    await page.goto(`${cluster.server}/ui/#/object${WEB}?edit`);
    await page.getByText('You may not change this object.').waitFor();
    await page.getByRole('textbox', { name: 'YAML', exact: true }).waitFor();
    equal(await page.getByRole('button', { name: /Edit|Review/ }).count(), 0);
  });
});
