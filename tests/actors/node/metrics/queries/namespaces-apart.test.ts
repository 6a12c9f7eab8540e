// Namespace isolation from scrape to query: each namespace sees its own series, and a new namespace starts empty.

import assert from 'node:assert/strict';
import { createCollector } from '../../../../../actors/node/metrics/collector.ts';
import { createLocalQueryEngine } from '../../../../../actors/node/metrics/queries/local-results.ts';
import { scrapeTargets } from '../../../../../actors/node/metrics/scrape/scrape-targets.ts';
import { createOwnExports } from '../../../../../actors/node/metrics/telemetry/exporters/own-exports.ts';
import type { OwnExportsDependencies } from '../../../../../actors/node/metrics/telemetry/exporters/own-exports.ts';
import type { ObjectView } from '../../../../../actors/objects/objects.ts';
import { labelsText, NAMESPACE_UID } from '../../../../../actors/promql/labels.ts';
import { NO_VALUE } from '../../../../../actors/promql/leaf.ts';
import type { Matcher } from '../../../../../actors/promql/matchers.ts';
import { ok } from '../../../../../runtime/index.ts';
import { createStoreFixture, PERIOD_MS } from '../store-fixture.ts';

const is = (label: string, value: string): Matcher => ({ label, operator: '=', value });
const named = (name: string): Matcher => is('__name__', name);
const within = (uid: string): Matcher => is(NAMESPACE_UID, uid);

async function all<T>(parts: AsyncIterable<T>): Promise<readonly T[]> {
  const gathered: T[] = [];
  for await (const part of parts) gathered.push(part);
  return gathered;
}

/** One pod in each namespace, which exports that text. */
async function world(namespaces: Record<string, { uid: string; text: string }>) {
  const { open, run, clock: virtual } = createStoreFixture();
  const store = await open();
  const time = { nowMs: 0 };
  const clock = { ...virtual, wallMs: () => time.nowMs };
  const view = {
    kinds: () => ({ stored: () => undefined }),
    get: (kind: string, _: string, name: string) =>
      kind === 'Namespace' ? { metadata: { uid: namespaces[name]?.uid } } : undefined,
    podsOnNode: () =>
      Object.keys(namespaces).map((namespace) => ({
        metadata: {
          name: 'web',
          namespace,
          uid: namespace,
          annotations: { 'prometheus.io/scrape': 'true', 'prometheus.io/port': '80' },
        },
        spec: { containers: [{ name: 'main' }] },
      })),
  } as unknown as ObjectView;
  const measuring = {
    readMachine: async () => ({}),
    readContainers: async () => [],
    measureMachine: async () => [],
    measureClaims: async () => [],
    claimsInUse: () => [],
    exportsZoneSeries: () => false,
    printPeer: () => '',
    reportUsage: () => undefined,
  } as unknown as OwnExportsDependencies;
  const start = () => {
    const { collect, description } = createCollector({
      store: async () => store,
      readOwn: createOwnExports({ ...measuring, node: 'one', view, clock }),
      targets: async () =>
        scrapeTargets('one', view, (address) => ({ address, portFor: () => 80 })),
      scrape: async ({ host }) => ok(namespaces[host]!.text),
      clock,
    });
    return {
      ...createLocalQueryEngine({ store: async () => store, description, clock }),
      turn: (afterMs = PERIOD_MS) => {
        time.nowMs += afterMs;
        return run(collect(new AbortController().signal));
      },
    };
  };
  return { start, run, time };
}

describe('the series of a namespace', () => {
  it('do not belong to a later namespace with its name, whatever a pod exports', async () => {
    const shop = { uid: 'old', text: `sent 1\nforged{${NAMESPACE_UID}="new"} 1` };
    const { start, run } = await world({ shop });
    const { turn, answer, find } = start();
    await turn();
    Object.assign(shop, { uid: 'new', text: 'sent 2' });
    await turn();
    const steps = { startMs: PERIOD_MS, endMs: 2 * PERIOD_MS, stepMs: PERIOD_MS };
    const values = async (...matchers: Matcher[]) => {
      const leaf = { matchers, apply: 'newest', rangeMs: 300_000, numbers: [] } as const;
      return (await run(all(answer({ leaf, steps })))).flat().map((one) => [...one.values]);
    };
    assert.deepEqual(await values(named('sent'), within('new')), [[NO_VALUE, 2]]);
    assert.deepEqual(await values(named('kube_pod_info'), within('new')), [[NO_VALUE, 1]]);
    assert.deepEqual(await values(named('forged'), within('new')), []);
    assert.deepEqual(await values(named('sent')), [[1, 2]], 'who may read all sees one series');
    assert.deepEqual((await run(find([[named('sent')]], 0, Infinity))).map(labelsText), [
      'sent{container="main", instance="shop:80", job="main", namespace="shop", node="one", pod="web"}',
    ]);
  });

  it('have their own HELP and TYPE metadata, also after a restart of the peer', async () => {
    const { start, run } = await world({
      shop: { uid: 'a', text: '# HELP sent Parcels.\nsent 1\n# HELP kube_pod_info Forged.' },
      bank: { uid: 'b', text: '# HELP sent Bribes.\nsent 1' },
    });
    for (const { turn, describe } of [start(), start()]) {
      await turn();
      const help = async (...matchers: Matcher[]) =>
        (await run(describe([matchers]))).map((one) => one.help).join();
      assert.equal(await help(named('sent'), within('a')), 'Parcels.');
      assert.equal(await help(named('sent'), within('b')), 'Bribes.');
      assert.match(await help(named('kube_pod_info')), /^Information about the pod/);
    }
  });
});

describe('all series of a peer', () => {
  it('are described and exported to another Prometheus, although no query may touch so many', async () => {
    const lines = Array.from({ length: 6_000 }, (_, at) => `sent{n="${at}"} ${at}`);
    const text = `# TYPE sent counter\n${lines.join('\n')}`;
    const { start, run } = await world({ shop: { uid: 'a', text }, bank: { uid: 'b', text } });
    const { turn, describe, newest } = start();
    await turn();
    assert.equal((await run(describe([[named('sent')]])))[0]?.type, 'counter');
    const given = (await run(all(newest([[named('sent')], [is('n', '7')]])))).join('');
    assert.equal(given.split('\n').length - 1, 12_000);
  });

  it('have newest values until they end or grow old, also when their rows have just gone into a file', async () => {
    const shop = { uid: 'a', text: 'sent 1\nlost 1' };
    const { start, run, time } = await world({ shop });
    const { turn, newest } = start();
    const given = async () => (await run(all(newest([[named('sent')], [named('lost')]])))).join('');
    await turn();
    shop.text = 'sent 2';
    await turn(3 * 3_600_000);
    const labels = 'container="main",instance="shop:80",job="main",namespace="shop",node="one"';
    assert.equal(await given(), `sent{${labels},pod="web"} 2 ${time.nowMs}\n`);
    time.nowMs += 300_000;
    assert.equal(await given(), '');
  });
});
