// The pages of machines, Services, storage, Jobs and alerts in a real browser, and the links of notifications.

import { deepEqual, equal } from 'node:assert/strict';
import type { Browser, Locator, Page } from 'playwright-core';
import type { Alert } from '../../../cli/dashboard/alerts.ts';
import { ADMIN_TOKEN } from '../../actors/api/api-fixture.ts';
import { assertLooksRight, openPage, signIn, startBrowser, type OpenedPage } from './browser.ts';
import { finding, subject } from './served-findings.ts';
import { MINUTE_MS, readyPod, startShownCluster, type ShownCluster } from './shown-cluster.ts';
import { addShop, BATCH } from './shown-shop.ts';

const RBAC = 'rbac.authorization.k8s.io';
const PODS = '/api/v1/namespaces/shop/pods';
const BUDGET = '/apis/policy/v1/namespaces/shop/poddisruptionbudgets';

const row = (page: Page, name: RegExp): Locator => page.getByRole('row', { name });
const button = (within: Page | Locator, name: string): Locator =>
  within.getByRole('button', { name, exact: true });

describe('the pages of machines, Services, storage, Jobs and alerts', function () {
  let browser: Browser;
  let cluster: ShownCluster;
  let opened: OpenedPage;

  const open = async (place: string, token = ADMIN_TOKEN): Promise<Page> => {
    opened = await openPage(browser, cluster.nowMs);
    await signIn(opened.page, cluster.server, token, place);
    return opened.page;
  };
  const specOf = async (path: string): Promise<Record<string, unknown>> =>
    (await cluster.fixture.json('GET', path))['spec'] as Record<string, unknown>;

  before(async function () {
    browser = await startBrowser(this);
    cluster = await startShownCluster();
    await addShop(cluster);
    const cart = subject('Service', 'cart');
    const affects = [{ ...subject('Ingress', 'shop'), text: 'Ingress shop answers 503 at /cart' }];
    const remedies = [{ text: 'correct the selector', edit: cart }];
    cluster.told.findings = [
      finding(cart, 'The Service cart selects no pod', { affects, remedies }),
    ];
    const alert = (name: string, title: string, state: 'firing' | 'recovering'): Alert => ({
      metadata: { name, namespace: 'shop' },
      spec: {
        ...subject('Service', name),
        rule: 'service-down',
        severity: 'critical',
        title,
        why: 'No pod has the label app=cart.',
      },
      status: { state, since: cluster.ago(12 * MINUTE_MS), told: [{ receiver: 'ntfy', at: '' }] },
    });
    cluster.told.alerts = [
      alert('web', 'web had no endpoints', 'recovering'),
      alert('cart', 'cart has no endpoints', 'firing'),
    ];
  });
  afterEach(async () => {
    await opened.page.context().close();
    deepEqual(opened.troubles, []);
  });
  after(async () => {
    await browser?.close();
    await cluster?.close();
  });

  it('list URLs and ready endpoints, marked by the findings, and filter them', async () => {
    const page = await open('#/services');
    await row(page, /example.org web 2 of 3 ready/).waitFor();
    await row(page, /admin-ui does not exist/).waitFor();
    await row(page, /^cart shop Fault no endpoints/).waitFor();
    const link = page.getByRole('link', { name: 'https://shop.example.org/cart' });
    equal(await link.getAttribute('href'), 'https://shop.example.org/cart');
    await assertLooksRight(page, 'services');
    await page.getByRole('searchbox').fill('payroll');
    equal(await page.locator('tbody tr').count(), 1);
    await page.getByRole('searchbox').fill('nothing');
    await page.getByText('Nothing matches.').waitFor();
  });

  it('open the object of a notification with its findings, after signing in', async () => {
    const page = await open('#/about/Ingress/shop/shop');
    await page.getByRole('link', { name: 'The Service cart selects no pod' }).click();
    await page.getByRole('heading', { level: 1, name: 'cart' }).waitFor();
    await row(page, /example.org\/cart/).waitFor();
    await page.getByRole('link', { name: 'YAML' }).waitFor();
    equal(await row(page, /payroll|admin-ui/).count(), 0);
    await assertLooksRight(page, 'about');
    await page.goto(`${cluster.server}/ui/#/about/Secret/shop/missing`);
    await page.getByText('This Secret does not exist.').waitFor();
    await page.goto(`${cluster.server}/ui/#/about/Deployment/shop/web`);
    await page.getByRole('heading', { level: 1, name: 'web' }).waitFor();
  });

  it('list claims with their replication, volumes and classes', async () => {
    const page = await open('#/storage');
    await row(page, /^orders .*20 GiB mirrored 2 replicas, in sync on peer-1 ?, peer-3/).waitFor();
    await row(page, /^uploads .*Not replicated on peer-2/).waitFor();
    await row(page, /^pvc-orders/).waitFor();
    await row(page, /^single skein.dev\/local/).waitFor();
    await assertLooksRight(page, 'storage');
  });

  it('run a CronJob now, once for a double click, and suspend and resume it', async () => {
    const page = await open('#/jobs');
    await row(page, /^invoices-29971230 .*failed 0 of 1 .* 3m invoices/).waitFor();
    await button(page, 'Run now').dblclick();
    await row(page, /^invoices-manual-\w+ .* invoices$/).waitFor();
    await button(page, 'Suspend').click();
    await button(page, 'Resume').waitFor();
    equal((await specOf(`${BATCH}/cronjobs/invoices`))['suspend'], true);
    await assertLooksRight(page, 'jobs');
    await button(page, 'Resume').click();
    await button(page, 'Suspend').waitFor();
    equal(await row(page, /^invoices-manual-/).count(), 1);
  });

  it('list firing and recovering alerts, and create and end a silence', async () => {
    const page = await open('#/alerts');
    await row(page, /web had no endpoints.* recovering/).waitFor();
    await button(row(page, /cart has no endpoints.* firing/), 'Silence…').click();
    await page.getByLabel('Reason').fill('<b>migration</b>');
    await page.getByLabel('Duration').selectOption('1 day');
    await assertLooksRight(page, 'silence');
    await page.getByLabel('Labels').fill('a in (');
    await button(page, 'Silence').click();
    await page.getByText('Silence failed').waitFor();
    await page.getByLabel('Labels').fill('namespace=shop');
    await button(page, 'Silence').click();
    await row(
      page,
      /service-down about cart with namespace=shop <b>migration<\/b> admin/,
    ).waitFor();
    equal((cluster.told.silences[0]!['spec'] as { seconds: number }).seconds, 86_400);
    await assertLooksRight(page, 'alerts');
    await button(page, 'End silence').click();
    await button(page.getByRole('dialog'), 'End silence').click();
    await page.getByText('Nothing is silenced.').waitFor();
  });

  it('drain a machine as its disruption budget allows, and uncordon it', async () => {
    const spec = { nodeName: 'peer-2', containers: [{ name: 'main', image: 'debug' }] };
    await cluster.put(PODS, { metadata: { name: 'debug' }, spec }, readyPod(cluster.ago(0)));
    const counts = { observedGeneration: 1, expectedPods: 3, currentHealthy: 3, desiredHealthy: 3 };
    await cluster.put(
      BUDGET,
      {
        metadata: { name: 'web' },
        spec: { minAvailable: 3, selector: { matchLabels: { app: 'web' } } },
      },
      { ...counts, disruptionsAllowed: 0 },
    );
    const lost = {
      why: 'its data is only on peer-2',
      remedy: 'skein protect shop --survive machine',
    };
    cluster.told.forecast = {
      workloads: [{ kind: 'Deployment', namespace: 'shop', name: 'web', outcome: 'continues' }],
      claims: [{ namespace: 'shop', name: 'data-db-0', loses: 'all', ...lost }],
      keepsQuorum: true,
    };
    const page = await open('#/machines');
    await row(page, /^peer-1 .*ready leader 8 CPU, 16 GiB/).waitFor();
    await assertLooksRight(page, 'machines');
    await page.getByRole('link', { name: 'peer-2' }).click();
    await row(page, /Claim shop\/data-db-0 loses all its data.* skein protect shop/).waitFor();
    await button(page, 'Drain…').click();
    await page.getByText('debug has no controller').waitFor();
    await page.getByText('shop/uploads').waitFor();
    await assertLooksRight(page, 'drain-question');
    await button(page, 'Drain').click();
    await page.getByText(/blocked: .*disruption budget/).waitFor();
    equal((await specOf('/api/v1/nodes/peer-2'))['unschedulable'], true);
    await assertLooksRight(page, 'drain');
    await page.getByRole('link', { name: 'Machines' }).first().click();
    await page.getByText(/The drain of peer-2 started by admin/).waitFor();
    await page.getByRole('link', { name: 'peer-2' }).click();

    await cluster.fixture.json('DELETE', `${BUDGET}/web`);
    await row(page, /^web-.* terminating/).waitFor();
    // The machine confirms that the pod has stopped.
    await cluster.fixture.json('DELETE', `${PODS}/web-6c9f7d5b84-1x7k?gracePeriodSeconds=0`);
    await page.getByText('peer-2 is partly drained: 1 of 2 pods evicted').waitFor();
    await row(page, /^debug .* ready/).waitFor();
    await button(page, 'Uncordon').click();
    await button(page, 'Cordon').waitFor();
  });

  it('show a reader of one namespace no other namespace, no machine details and no controls', async () => {
    const user = { apiGroup: RBAC, kind: 'User', name: 'bob' };
    const grant = async (path: string, kind: string, rule: object): Promise<void> => {
      const metadata = { name: 'bob' };
      await cluster.put(`${path}/${kind.toLowerCase()}s`, { metadata, rules: [rule] });
      const roleRef = { apiGroup: RBAC, kind, name: 'bob' };
      await cluster.put(`${path}/${kind.toLowerCase()}bindings`, {
        metadata,
        roleRef,
        subjects: [user],
      });
    };
    const reviews = ['authorization.k8s.io', 'authentication.k8s.io'];
    await grant(`/apis/${RBAC}/v1`, 'ClusterRole', {
      apiGroups: reviews,
      resources: ['*'],
      verbs: ['create'],
    });
    await grant(`/apis/${RBAC}/v1/namespaces/default`, 'Role', {
      apiGroups: ['*'],
      resources: ['*'],
      verbs: ['get', 'list', 'watch'],
    });
    await cluster.addDeployment({ name: 'payroll', replicas: 1 });
    const cronJob = {
      metadata: { name: 'wages' },
      spec: await specOf(`${BATCH}/cronjobs/invoices`),
    };
    await cluster.put('/apis/batch/v1/namespaces/default/cronjobs', cronJob);
    const page = await open('', 'bob');
    for (const [place, text] of [
      ['map', 'peer-1'],
      ['services', 'payroll'],
      ['storage', 'There are no PersistentVolumeClaims.'],
      ['alerts', 'No alert is firing.'],
      ['machines', 'You may not list machines.'],
      ['about/Service/shop/cart', 'You may not read this Service.'],
      ['jobs', 'wages'],
    ] as const) {
      await page.goto(`${cluster.server}/ui/#/${place}`);
      await page.getByText(text, { exact: true }).first().waitFor();
      equal(
        await page.getByText(/invoices|orders|example.org|selects no pod|^web$/).count(),
        0,
        place,
      );
      equal(
        await page.getByRole('button', { name: /Run now|Suspend|ilence|Drain/ }).count(),
        0,
        place,
      );
    }
    equal(await page.getByRole('link', { name: 'Machines' }).count(), 0);
  });
});
