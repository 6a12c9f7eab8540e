// Applications in a real browser: the first page, an application's page, and changes without YAML.

import { deepEqual, equal, match } from 'node:assert/strict';
import type { Deployment } from 'kubernetes-types/apps/v1.d.ts';
import type { Browser, Page } from 'playwright-core';
import { ADMIN_TOKEN } from '../../actors/api/api-fixture.ts';
import { assertAccessible, assertLooksRight, openPage, signIn, startBrowser } from './browser.ts';
import { addApplications, failingTraffic } from './shown-applications.ts';
import { startShownCluster, type ShownCluster } from './shown-cluster.ts';

const WEB = '/apis/apps/v1/namespaces/shop/deployments/web';

describe('the pages of applications', function () {
  let browser: Browser;
  let cluster: ShownCluster;
  let page: Page;

  const web = async () => ((await cluster.fixture.json('GET', WEB)) as Deployment).spec!.template;
  const open = (place: string): Promise<unknown> => page.goto(`${cluster.server}/ui/#/${place}`);
  const press = (name: string): Promise<void> =>
    page.getByRole('button', { name, exact: true }).click();
  const save = async (): Promise<void> => {
    await press('Save');
    await page.getByRole('dialog').waitFor({ state: 'hidden' });
  };

  before(async function () {
    browser = await startBrowser(this);
    cluster = await startShownCluster({}, failingTraffic());
    await addApplications(cluster);
    ({ page } = await openPage(browser, cluster.nowMs));
    await signIn(page, cluster.server, ADMIN_TOKEN);
  });
  after(async () => {
    await browser?.close();
    await cluster?.close();
  });

  it('list each with its health, URLs, traffic and last change, in the order that the user chooses', async () => {
    const table = page.getByRole('region', { name: 'Applications' });
    const shop = table.getByRole('row', { name: /^shop/ });
    await shop.getByText('100 % errors').waitFor();
    await shop.getByRole('link', { name: 'https://shop.example.org', exact: true }).waitFor();
    await shop.getByText('anna changed web').waitFor();
    match(await shop.innerText(), /fails every request/);
    await page.getByText('was changed by anna: main.image web:1.3 → web:1.4').waitFor();
    const names = (): Promise<string[]> => table.locator('tbody th a').allInnerTexts();
    deepEqual(await names(), ['shop', 'blog']);
    await assertLooksRight(page, 'applications');
    await table.getByRole('button', { name: 'Name' }).click();
    deepEqual(await names(), ['blog', 'shop']);
  });

  it('show the services, volumes, logs and history of one application', async () => {
    await open('apps/shop');
    await page.getByRole('row', { name: /^web failing/ }).waitFor();
    await page.getByRole('figure', { name: 'Errors' }).getByText('100 %').first().waitFor();
    await assertLooksRight(page, 'application');
    await open('apps/shop?tab=volumes');
    await page.getByRole('row', { name: /^orders.*2 replicas/ }).waitFor();
    const search = page.waitForRequest(/\/logs\?/);
    await open('apps/shop?tab=logs');
    equal(new URL((await search).url()).searchParams.get('namespace'), 'shop');
    await open('apps/shop?tab=history');
    await page
      .getByRole('listitem')
      .filter({ hasText: /anna changed Deployment web.*web:1.3 → web:1.4/ })
      .waitFor();
    await open('apps/shpo');
    await page.getByRole('heading', { name: 'There is no application shpo' }).waitFor();
  });

  it('change an image, a variable and a secret without YAML', async () => {
    const env = [
      { name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } },
    ];
    await cluster.patch(WEB, {
      spec: { template: { spec: { containers: [{ name: 'main', image: 'web:1.4', env }] } } },
    });
    await open('apps/shop?tab=configuration');
    await press('Change image of web');
    await page.getByLabel('Image', { exact: true }).fill(' web:2 ');
    await save();

    await press('Change Secret db');
    await page.getByLabel('New value').fill('nëw\n');
    equal(await page.getByText('old-password').count(), 0);
    await assertAccessible(page);
    await save();
    const secret = await cluster.fixture.json('GET', '/api/v1/namespaces/shop/secrets/db');
    deepEqual(secret['data'], { password: Buffer.from('nëw').toString('base64') });
    match(Object.keys((await web()).metadata!.annotations!).join(), /restartedAt/);

    await open('workloads/shop/Deployment/web?tab=configuration');
    await press('Add a variable to main');
    await page.getByLabel('Name', { exact: true }).fill('A=B');
    await press('Save');
    await page.getByRole('alert').getByText('A=B').waitFor();
    await page.getByLabel('Name', { exact: true }).fill('LEVEL');
    await page.getByLabel('Value').fill('debug');
    await save();
    const [container] = (await web()).spec!.containers;
    equal(container!.image, 'web:2');
    deepEqual(
      container!.env!.toSorted((a, b) => a.name.localeCompare(b.name)),
      [{ name: 'LEVEL', value: 'debug' }, ...env],
    );

    await press('Change LEVEL');
    await page.getByLabel('Remove LEVEL').check();
    await save();
    deepEqual((await web()).spec!.containers[0]!.env, env);
  });

  it('are in the navigation, mark changes in their charts, and show what differs from before', async () => {
    const observations = [
      '32 s before, anna changed web: main.image web:1.3 → web:1.4',
      'New in the log of web: "<b>Killed</b>" (176 times)',
    ];
    cluster.told.findings = cluster.told.findings.map((one) => ({
      ...one,
      status: { ...one.status, observations },
    }));
    await page.getByRole('navigation').getByRole('link', { name: 'Applications' }).click();
    await page.getByRole('columnheader', { name: 'Latency' }).waitFor();
    await page.getByRole('link', { name: 'shop', exact: true }).click();
    await page.getByText(observations[1]!).waitFor();
    await page.getByText('1 change in this period').click();
    await page.getByText('anna changed Deployment web: main.image web:1.3 → web:1.4').waitFor();
    await assertLooksRight(page, 'application-changes');
  });

  it('show the variables of a Compose service, and change one in a new Secret, which an undo leaves', async () => {
    const [path, secrets] = [
      '/apis/apps/v1/namespaces/blog/deployments/web',
      '/api/v1/namespaces/blog/secrets',
    ];
    const first = 'web-env-0123456789';
    await cluster.put(secrets, {
      metadata: { name: first },
      stringData: { GREETING: 'hällo', PORT: '80' },
    });
    await cluster.patch(path, {
      metadata: { labels: { 'skein.dev/compose-service': 'web' } },
      spec: {
        template: {
          spec: {
            containers: [
              { name: 'main', image: 'web:1', envFrom: [{ secretRef: { name: first } }] },
            ],
          },
        },
      },
    });
    await open('apps/blog?tab=configuration');
    await page.getByRole('link', { name: '2 variables' }).click();
    await page.getByText('GREETING', { exact: true }).waitFor();
    equal(await page.getByText('hällo').count(), 0);
    await press('Show values');
    await page.getByText('hällo').waitFor();
    await assertLooksRight(page, 'compose-variables');
    await press('Change GREETING');
    await page.getByLabel('Value').fill('good day');
    await save();
    await page.getByText('good day').waitFor();
    const { spec } = (await cluster.fixture.json('GET', path)) as Deployment;
    const [source, ...more] = spec!.template.spec!.containers[0]!.envFrom!;
    const dataOf = async (name: string): Promise<unknown> =>
      (await cluster.fixture.json('GET', `${secrets}/${name}`))['data'];
    deepEqual(
      [more, await dataOf(source!.secretRef!.name!)],
      [[], { GREETING: btoa('good day'), PORT: btoa('80') }],
    );
    deepEqual(await dataOf(first), {
      GREETING: Buffer.from('hällo').toString('base64'),
      PORT: btoa('80'),
    });
  });

  it('ask before they delete', async () => {
    await open('workloads/blog/Deployment/web');
    await press('Delete');
    await page.getByRole('heading', { name: 'Delete web in blog?' }).waitFor();
    await press('Delete web');
    await press('Now');
    await page.getByText('web is deleted.').waitFor();
  });
});
