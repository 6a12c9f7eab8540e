// The workload pages in a real browser: keyboard navigation, changes with an undo period, and permissions.

import { deepEqual, equal } from 'node:assert/strict';
import { Readable } from 'node:stream';
import type { Browser } from 'playwright-core';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { ok } from '../../../runtime/index.ts';
import { ADMIN_TOKEN } from '../../actors/api/api-fixture.ts';
import { assertAccessible, assertFits, openPage, PHONE, signIn, startBrowser } from './browser.ts';
import { MemorySource, series } from '../../actors/promql/memory-source.ts';
import { startShownCluster, type ShownCluster } from './shown-cluster.ts';

const CART = '/apis/apps/v1/namespaces/shop/deployments/cart';
const RBAC = '/apis/rbac.authorization.k8s.io/v1';

/**
 * Makes one-second timers wait forever, so that a slow machine does not apply a change that the test is about to undo.
 */
const HOLD_SECONDS = `
  const begin = window.setTimeout;
  window.setTimeout = (work, ms, ...rest) => (ms === 1000 ? 0 : begin(work, ms, ...rest));
`;

describe('the pages of workloads', function () {
  let browser: Browser;
  let cluster: ShownCluster;

  const cart = async (): Promise<JsonObject> => {
    const { spec } = await cluster.fixture.json('GET', CART);
    return spec as JsonObject;
  };

  /** As the controller does after a change: it keeps the version before, and gives the present one this number. */
  const roll = async (number: number, imageBefore: string): Promise<void> => {
    const { metadata, spec } = await cluster.fixture.json('GET', CART);
    const { uid, generation } = metadata as { readonly uid: string; readonly generation: number };
    const { selector } = spec as JsonObject;
    const revision = (of: number) => ({ 'deployment.kubernetes.io/revision': String(of) });
    const owner = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      name: 'cart',
      uid,
      controller: true,
    };
    const template = {
      metadata: { labels: { app: 'cart' } },
      spec: { containers: [{ name: 'main', image: imageBefore }] },
    };
    await cluster.put('/apis/apps/v1/namespaces/shop/replicasets', {
      metadata: {
        name: `cart-${number - 1}`,
        annotations: revision(number - 1),
        ownerReferences: [owner],
      },
      spec: { replicas: 0, selector, template },
    });
    await cluster.patch(CART, { metadata: { annotations: revision(number) } });
    await cluster.patch(`${CART}/status`, { status: { observedGeneration: generation } });
  };

  before(async function () {
    browser = await startBrowser(this);
    const logs = async () => ok(Readable.from(['ready to serve\n', '\u001B[31mred\u001B[0m\n']));
    // A quarter of a processor and 170 MB for each pod of `web`, every 30 seconds.
    const [untilS] = [Date.parse('2026-11-22T12:00:00Z') / 1_000];
    const rows = Array.from({ length: 240 }, (_, row) => untilS - 7_200 + row * 30);
    const used = [0, 1].flatMap((index) => {
      const labels = { namespace: 'shop', pod: `web-6c9f7d5b84-${index}x7k` };
      const named = (name: string) => ({ __name__: name, ...labels });
      return [
        series(
          named('container_cpu_usage_seconds_total'),
          rows.map((atS, row) => [atS, row * 7.5]),
        ),
        series(
          named('container_memory_working_set_bytes'),
          rows.map((atS) => [atS, 170e6]),
        ),
      ];
    });
    cluster = await startShownCluster({ logs }, new MemorySource(used));
    await cluster.addNode('peer-1');
    await cluster.addDeployment({ name: 'web', namespace: 'shop', replicas: 2 });
    await cluster.addDeployment({ name: 'cart', namespace: 'shop', replicas: 1 });
    await roll(2, 'cart:1.3');
  });
  after(async () => {
    await browser?.close();
    await cluster?.close();
  });

  it('show what each workload used in the last hour', async () => {
    const { page } = await openPage(browser, cluster.nowMs);
    await signIn(page, cluster.server, ADMIN_TOKEN, '#/workloads');
    const row = page.getByRole('row', { name: /^web/ });
    await row.getByText('500 mCPU').waitFor();
    await row.getByText('324 MiB').waitFor();
    await row.getByRole('img', { name: 'Memory in the last hour' }).waitFor();
    await assertAccessible(page);
    await assertFits(page);
    await page.close();
  });

  it('are navigable by keyboard, and apply an action unless it is cancelled', async () => {
    const { page } = await openPage(browser, cluster.nowMs, { viewport: PHONE });
    await signIn(page, cluster.server, ADMIN_TOKEN, '#/workloads');
    await page.getByText('2 workloads').waitFor();
    await assertAccessible(page);
    await assertFits(page);
    await page.keyboard.press('/');
    await page.keyboard.type('cart');
    await page.getByText('1 of 2 workloads').waitFor();
    await page.keyboard.press('ArrowDown');
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { level: 1, name: 'cart' }).waitFor();
    await page
      .getByRole('navigation', { name: 'cart' })
      .getByRole('link', { name: 'Logs' })
      .click();
    await page.getByText('ready to serve\nred').waitFor();

    const scale = async (): Promise<void> => {
      await page.getByRole('spinbutton', { name: 'Pods' }).fill('4');
      await page.getByRole('button', { name: 'Scale', exact: true }).click();
      await page.getByText('skein scale deploy/cart -n shop --replicas 4').waitFor();
    };
    await page.evaluate(HOLD_SECONDS);
    await scale();
    await assertAccessible(page);
    await assertFits(page);
    await page.getByRole('button', { name: 'Cancel' }).click();
    equal((await cart())['replicas'], 1);
    await scale();
    await page.getByRole('button', { name: 'Now' }).click();
    await page.getByText('cart is scaled to 4.').waitFor();
    equal((await cart())['replicas'], 4);

    // Somebody else changes it while the page is open: that is the last change now.
    const containers = [{ name: 'main', image: 'cart:1.5' }];
    await cluster.patch(CART, { spec: { template: { spec: { containers } } } });
    await page.getByText('cart:1.5').waitFor();
    await roll(3, 'cart:1.4');
    await page.getByRole('button', { name: 'Undo last change' }).click();
    await page.getByRole('button', { name: 'Now' }).click();
    await page.getByText('cart is rolling back to revision 2.').waitFor();
    const { template } = (await cart()) as { readonly template: JsonObject };
    const now = template['spec'] as { readonly containers: readonly JsonObject[] };
    deepEqual(
      now.containers.map(({ image }) => image),
      ['cart:1.4'],
    );
    await page.context().close();
  });

  it('run every action that is started, and a double-clicked one once', async () => {
    const { page } = await openPage(browser, cluster.nowMs);
    const changes: string[] = [];
    page.on('request', (request) => {
      if (request.method() === 'PATCH') changes.push(new URL(request.url()).pathname);
    });
    await signIn(page, cluster.server, ADMIN_TOKEN, '#/workloads/shop/Deployment/cart');
    await page.getByRole('button', { name: 'Restart' }).dblclick();
    const scale = async (pods: string): Promise<void> => {
      await page.getByRole('spinbutton', { name: 'Pods' }).fill(pods);
      await page.getByRole('button', { name: 'Scale', exact: true }).click();
    };
    await scale('5');
    await page.goto(`${cluster.server}/ui/#/workloads/shop/Deployment/web`);
    await page.getByRole('heading', { level: 1, name: 'web' }).waitFor();
    await scale('3');
    await page.getByText('web is scaled to 3.').waitFor();
    equal((await cart())['replicas'], 5);
    deepEqual(changes, [CART, `${CART}/scale`, `${CART.replace('cart', 'web')}/scale`]);
    await page.context().close();
  });

  it('offer nothing that the person may not do', async () => {
    const rules = [
      { apiGroups: ['*'], resources: ['*'], verbs: ['get', 'list', 'watch'] },
      { apiGroups: ['authorization.k8s.io'], resources: ['*'], verbs: ['create'] },
      { apiGroups: ['authentication.k8s.io'], resources: ['*'], verbs: ['create'] },
    ];
    await cluster.put(`${RBAC}/clusterroles`, { metadata: { name: 'looker' }, rules });
    await cluster.put(`${RBAC}/clusterrolebindings`, {
      metadata: { name: 'looker' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'looker' },
      subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: 'bob' }],
    });
    const { page } = await openPage(browser, cluster.nowMs);
    // One review for each of the three rights on the Deployment.
    let reviews = 3;
    const reviewed = new Promise<void>((resolve) => {
      page.on('response', (answer) => {
        if (answer.request().postData()?.includes('"deployments"') && --reviews === 0) resolve();
      });
    });
    await signIn(page, cluster.server, 'bob', '#/workloads/shop/Deployment/web');
    await page.getByRole('heading', { level: 1, name: 'web' }).waitFor();
    await reviewed;
    await assertAccessible(page);
    equal(await page.getByRole('group', { name: 'Actions' }).count(), 0);
    await page.context().close();
  });
});
