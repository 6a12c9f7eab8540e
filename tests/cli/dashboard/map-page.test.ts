// The cluster map in a real browser: one and three machines, and pods that move when a machine fails.

import { deepEqual, equal } from 'node:assert/strict';
import type { Browser, Page } from 'playwright-core';
import { ADMIN_TOKEN } from '../../actors/api/api-fixture.ts';
import { assertLooksRight, openPage, signIn, startBrowser } from './browser.ts';
import type { ShownCluster } from './shown-cluster.ts';
import { crashingPod, readyPod, startShownCluster, waitingPod } from './shown-cluster.ts';

const PODS = '/api/v1/namespaces/shop/pods';

/** Counts the animations that the page starts on pods. */
const COUNT_FLIGHTS = `
  const animate = HTMLElement.prototype.animate;
  window.flights = 0;
  Element.prototype.animate = function (...given) {
    if (this.dataset.pod !== undefined) window.flights++;
    return animate.apply(this, given);
  };
`;

describe('the cluster map in a browser', function () {
  let browser: Browser;
  let cluster: ShownCluster;

  const open = async (reducedMotion: 'reduce' | 'no-preference' = 'no-preference') => {
    const opened = await openPage(browser, cluster.nowMs, { reducedMotion });
    await opened.page.addInitScript(COUNT_FLIGHTS);
    await signIn(opened.page, cluster.server, ADMIN_TOKEN, '#/map');
    await opened.page.getByRole('heading', { level: 1, name: 'Cluster office' }).waitFor();
    return opened;
  };
  const total = (page: Page, name: string, value: string): Promise<void> =>
    page.locator('.totals > div', { hasText: `${name}${value}` }).waitFor();

  before(async function () {
    browser = await startBrowser(this);
    cluster = await startShownCluster();
  });
  after(async () => {
    await browser?.close();
    await cluster?.close();
  });

  it('shows a single machine as the leader of a quorum of one', async () => {
    await cluster.addNode('peer-1');
    await cluster.addDeployment({ name: 'db', namespace: 'shop', replicas: 1 });
    const { page } = await open();
    await page.getByText('Quorum: 1 of 1 voter, none may fail').waitFor();
    await page.getByText('leader', { exact: true }).waitFor();
    await assertLooksRight(page, 'map-1');
    await page.context().close();
  });

  it('flies the pods of a failed machine to their new places, and only draws the arcs with reduced motion', async () => {
    for (const name of ['peer-2', 'peer-3']) await cluster.addNode(name);
    await cluster.addDeployment({ name: 'web', namespace: 'shop', replicas: 6 });
    const crashing = () => crashingPod(cluster.ago(0), cluster.ago(0), '');
    await cluster.addDeployment({ name: 'mail', replicas: 1, ready: 0, pod: crashing });
    await cluster.addDeployment({
      name: 'report',
      replicas: 1,
      ready: 0,
      nodes: [''],
      pod: () => waitingPod(''),
    });
    const [{ page, troubles }, calm] = [await open(), await open('reduce')];
    await total(page, 'Price', '0.36/h');
    await total(calm.page, 'Pods ready', '7 of 9');
    await page.getByText('1 pod waits for a machine').waitFor();

    const conditions = [{ type: 'Ready', status: 'Unknown' }];
    await cluster.patch('/api/v1/nodes/peer-3/status', { status: { conditions } });
    const { metadata } = await cluster.fixture.json('GET', `${PODS}/web-6c9f7d5b84-0x7k`);
    const { labels, ownerReferences } = metadata as Record<string, unknown>;
    for (const nodeName of ['peer-1', 'peer-2']) {
      const spec = { nodeName, containers: [{ name: 'main', image: 'web' }] };
      const pod = { metadata: { name: `web-${nodeName}`, labels, ownerReferences }, spec };
      await cluster.put(PODS, pod, readyPod(cluster.ago(0)));
    }
    for (const [one, flights] of [
      [page, 2],
      [calm.page, 0],
    ] as const) {
      await one.getByText('web: 2 pods moved from peer-3 to peer-1 and peer-2').waitFor();
      equal(await one.locator('.flights path[d^="M"]').count(), 2);
      equal(await one.evaluate('window.flights'), flights);
    }
    await calm.page.context().close();
    await page.getByText('Quorum: 2 of 3 voters, none may fail').waitFor();
    equal(await page.getByRole('link', { name: 'web, lost' }).count(), 2);
    await assertLooksRight(page, 'map-3');
    await page.getByRole('button', { name: 'web 6' }).click();
    equal(await page.locator('.map-pod.dimmed').count(), 3);
    deepEqual(troubles, []);
    await page.context().close();
  });
});
