// The application page on real containers in two zones: HAProxy's request metrics, who may read them, pod traffic, and
// a terminal in a pod of the other zone. The page of the machine that runs its pods.

import assert from 'node:assert/strict';
import type { Browser } from 'playwright-core';
import { tryShell } from '../acceptance/shell.ts';
import { assertLooksRight, openPage, signIn, startBrowser } from '../cli/dashboard/browser.ts';
import { machinesOrSkip, startMachines, type Machine } from '../containerd/machine.ts';
import { createRelay, type Relay } from '../containerd/relay.ts';
import { missingPackages } from '../debian-packages.ts';
import { skipBecause } from '../skip-because.ts';
import { eventually } from '../until.ts';
import { createSmallZone, insist, type SmallZone } from './small-zone.ts';

const ZONES = ['paris', 'london'];

const manifest = (host: string, image: string, replicas: number): string => `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  rules:
    - host: ${host}
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: ${replicas}
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{ name: web, image: ${image}, resources: { limits: { memory: 32Mi } } }]
`;

interface Vector {
  readonly data: {
    readonly result: readonly {
      readonly metric: Readonly<Record<string, string>>;
      readonly value: readonly [number, string];
    }[];
  };
}

describe('the application page of a spread namespace', function () {
  let machines: readonly Machine[] = [];
  let zones: SmallZone;
  let relay: Relay;
  let browser: Browser;
  /** Of a ServiceAccount that may edit the namespace `shop`, and nothing else. */
  let token: string;

  const skein = async (line: string, input?: string): Promise<string> =>
    (await insist(() => zones.skein('paris', line.split(' '), input))).out.trim();
  const get = async (zone: string, host: string, path = '/'): Promise<string> => {
    const { inside, address } = machines[ZONES.indexOf(zone)]!;
    const curl = `curl -s -m 2 -o /dev/null -w '%{http_code}' -H 'Host: ${host}' http://${address}${path}`;
    return (await tryShell(curl, { inside })).output.trim();
  };

  before(async function () {
    await machinesOrSkip(this);
    skipBecause(
      this,
      'haproxy',
      missingPackages([{ name: 'haproxy', holds: '/usr/sbin/haproxy' }]),
    );
    browser = await startBrowser(this);
    machines = await startMachines(2);
    relay = createRelay(machines[0]!);
    zones = createSmallZone(async (name) => {
      const { inside, socket, address } = machines[ZONES.indexOf(name)]!;
      const reach = async (api: string) =>
        `https://${await relay.to(address, Number(new URL(api).port))}`;
      return { inside, words: ['--driver=cri', `--cri-socket=${socket}`], reach };
    });
    await zones.start('paris', ['--zone=paris']);
    await zones.start('london', [], await skein('token create --new-zone london'));
    await skein('spread shop');
    await skein('create namespace bank');
    const image = machines[0]!.image('web:1');
    await skein('apply -n shop -f -', manifest('shop.test', image, 2));
    await skein('apply -n bank -f -', manifest('bank.test', image, 1));
    await skein('create serviceaccount anna -n shop');
    await skein('create rolebinding anna -n shop --clusterrole edit --serviceaccount shop:anna');
    // Other zones know the account by a name with its zone.
    const remote = 'zone:paris:system:serviceaccount:shop:anna';
    await skein(`create rolebinding anna-of-paris -n shop --clusterrole edit --user ${remote}`);
    token = await skein('create token anna -n shop');
    for (const [zone, host] of [
      ['paris', 'shop.test'],
      ['london', 'shop.test'],
      ['paris', 'bank.test'],
    ]) {
      await eventually(
        () => get(zone!, host!),
        (status) => status === '200',
      );
    }
  });
  after(async () => {
    await browser?.close();
    try {
      await zones?.end();
    } finally {
      await relay?.close();
      await Promise.all(machines.map(({ close }) => close()));
    }
  });

  it("gives a namespace's user its requests and traffic from both zones, and no others", async () => {
    const { page } = await openPage(browser, undefined);
    const asUser = async (query: string): Promise<string> => {
      const response = await page.request.get(`${zones.apiOf('paris')}/prometheus/api/v1/query`, {
        params: { query },
        headers: { authorization: `Bearer ${token}`, 'skein-zones': 'spread' },
      });
      const { data } = (await response.json()) as Vector;
      const rows = data.result.map(
        ({ metric, value }) => `${metric['zone']}/${metric['namespace']}=${value[1]}`,
      );
      return rows.sort().join(' ');
    };
    for (const zone of ['paris', 'london', 'london']) {
      assert.equal(await get(zone, 'shop.test', '/missing'), '404');
    }
    assert.equal(await get('paris', 'bank.test', '/missing'), '404');
    const missing = 'skein_ingress_requests_total{code="4xx"}';
    await eventually(
      () => skein(`query ${missing}>0`),
      (table) => table.includes('bank'),
    );
    await eventually(
      () => asUser(missing),
      (rows) => rows === 'london/shop=2 paris/shop=1',
    );
    await eventually(
      () => asUser('count by (zone, namespace) (container_network_transmit_bytes_total > 0)'),
      (rows) => rows === 'london/shop=1 paris/shop=1',
    );
    await page.context().close();
  });

  it("draws every chart, opens a shell in the other zone's pod, and saves an edit", async () => {
    const { page, troubles } = await openPage(browser, undefined);
    await signIn(page, zones.apiOf('paris'), token, '#/workloads/shop/Deployment/web?range=15m');
    await page.getByRole('link', { name: 'http://shop.test' }).waitFor();
    await eventually(
      async () => (await get('london', 'shop.test'), page.locator('figure canvas').count()),
      (charts) => charts === 6,
    );
    await assertLooksRight(page, 'real-overview');

    const remote = page.getByRole('listitem').filter({ hasText: 'in zone london' });
    const pod = (await remote.getByRole('link').first().textContent())!;
    await page.getByRole('link', { name: 'Terminal' }).click();
    await page.getByRole('combobox', { name: 'Pod' }).selectOption(pod);
    await page.getByText(`skein exec -it ${pod}`).waitFor();
    await page.getByRole('button', { name: 'Connect' }).click();
    await page.locator('.xterm-rows').getByText('#').waitFor();
    await page.keyboard.type('echo "$TERM in $(hostname)"\n');
    await page.locator('.xterm-rows').getByText(`xterm-256color in ${pod}`).waitFor();
    await assertLooksRight(page, 'real-terminal');

    await page.getByRole('link', { name: 'YAML' }).click();
    await page.getByRole('button', { name: 'Edit' }).click();
    await page.getByRole('textbox', { name: 'Edit YAML' }).getByText('replicas: 2').click();
    await page.keyboard.press('End');
    await page.keyboard.press('Backspace');
    await page.keyboard.type('3');
    await page.getByRole('button', { name: 'Review changes' }).click();
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText('Saved.').waitFor();
    assert.equal(await skein('get deploy/web -n shop -o jsonpath={.spec.replicas}'), '3');
    assert.deepEqual(troubles, []);
  });

  it("draws a machine's charts, and shows what each of its pods uses", async () => {
    await skein('create serviceaccount operator');
    await skein(
      'create clusterrolebinding operator --clusterrole cluster-admin --serviceaccount default:operator',
    );
    const { page, troubles } = await openPage(browser, undefined);
    await signIn(page, zones.apiOf('paris'), await skein('create token operator'), '#/machines');
    await page.getByRole('link', { name: 'paris', exact: true }).first().click();
    const legends = {
      CPU: /used [\d.]+ %.*by pods [\d.]+ %/,
      Memory: /used [\d.]+ [MG]iB.*by pods [\d.]+ [KM]iB.*installed [\d.]+ GiB/,
      Network: /sent [\d.]+ \w+\/s.*received [\d.]+ \w+\/s/,
    };
    for (const [name, legend] of Object.entries(legends)) {
      const chart = page.getByRole('figure', { name });
      await eventually(
        () => chart.textContent(),
        (text) => legend.test(text ?? ''),
      );
      await chart.locator('canvas').waitFor();
    }
    const pod = page.getByRole('region', { name: 'Pods' }).getByRole('row', { name: /bank/ });
    await eventually(
      () => pod.textContent(),
      (text) => /CPU.*[KM]iB/.test(text ?? ''),
    );
    await assertLooksRight(page, 'real-machine');
    assert.deepEqual(troubles, []);
  });
});
