// One round of scraping: each target returns its series or is down, and exceeding a limit produces a finding.

import assert from 'node:assert/strict';
import { createCollector } from '../../../../actors/node/metrics/collector.ts';
import type { ScrapeTarget } from '../../../../actors/node/metrics/scrape/scrape-target.ts';
import { failed, ok, SkeinError, wait } from '../../../../runtime/index.ts';
import type { Clock, Result } from '../../../../runtime/index.ts';
import { createStoreFixture, PERIOD_MS } from './store-fixture.ts';

/** `bank.db` is the pod `db` of the namespace `bank`. The default namespace is `shop`. */
const namespaceOf = (name: string): string => (name.includes('.') ? name.split('.')[0]! : 'shop');

const exported = (count: number, metric = 'sent'): Result<string> =>
  ok(Array.from({ length: count }, (_, at) => `${metric}{n="${at}"} 1`).join('\n'));

const target = (name: string): ScrapeTarget => ({
  key: name,
  name: `${namespaceOf(name)}/${name}:80`,
  labels: ['namespace', namespaceOf(name), 'pod', name],
  address: { host: name, port: 80, path: '/metrics', isTls: false },
});

async function world(
  answers: Readonly<Record<string, (clock: Clock) => Result<string> | Promise<Result<string>>>>,
  targets = async (): Promise<readonly ScrapeTarget[]> => Object.keys(answers).map(target),
) {
  const { open, ask, run, clock } = createStoreFixture();
  const store = await open();
  let nowMs = 0;
  const collector = createCollector({
    store: async () => store,
    readOwn: async () => [
      { key: 'own', labels: ['pod', 'own'], text: '# TYPE load gauge\nload 1\n' },
    ],
    targets: async () => ({ targets: await targets(), problems: [] }),
    scrape: async ({ host }) => answers[host]!(clock),
    clock: { ...clock, wallMs: () => nowMs },
  });
  return {
    collector,
    turn: async (): Promise<void> => {
      nowMs += PERIOD_MS;
      await run(collector.collect(new AbortController().signal));
    },
    newest: async (name: string) => {
      const found = await ask(store, name, [0, nowMs], 'newest');
      return Object.fromEntries([...found].map(([pod, [sample]]) => [pod, sample![1]]));
    },
  };
}

describe('a scrape cycle', () => {
  it('stores the metrics of this peer and its pods, and which targets are down', async () => {
    let isUp = true;
    const refused = failed(new SkeinError('unavailable', 'connection refused'));
    const { collector, turn, newest } = await world({
      web: () => ok('sent 7\nup 17\n'),
      db: () => (isUp ? ok('sent 8') : refused),
    });
    await turn();
    assert.deepEqual(await newest('sent'), { web: 7, db: 8 });
    assert.deepEqual(await newest('up'), { web: 1, db: 1 });
    assert.deepEqual(await newest('load'), { own: 1 });
    isUp = false;
    await turn();
    assert.deepEqual(await newest('sent'), { web: 7 });
    assert.deepEqual(await newest('up'), { web: 1, db: 0 });
    assert.deepEqual(collector.problems(), [], 'it may only be starting');
    await turn();
    assert.deepEqual(collector.problems(), ['failed to scrape pod shop/db:80: connection refused']);
    isUp = true;
    await turn();
    assert.deepEqual(collector.problems(), []);
    assert.deepEqual(await newest('sent'), { web: 7, db: 8 });
  });

  it('stores the metrics of the machine while its pods are unknown', async () => {
    const { turn, newest } = await world({}, async () => {
      throw new SkeinError('unavailable', 'the engine is down');
    });
    await assert.rejects(turn(), /the engine is down/);
    assert.deepEqual(await newest('load'), { own: 1 });
  });

  it('uses the new labels of a pod', async () => {
    let pod = 'web';
    const { turn, newest } = await world({ web: () => ok('sent 7') }, async () => [
      { ...target('web'), labels: ['namespace', 'shop', 'pod', pod] },
    ]);
    await turn();
    pod = 'renamed';
    await turn();
    assert.deepEqual(await newest('sent'), { renamed: 7 });
  });

  it('refuses a target with too many samples at once, and says so', async () => {
    const text = (count: number): string =>
      Array.from({ length: count }, (_, at) => `sent{n="${at}"} 1`).join('\n');
    const { collector, turn, newest } = await world({
      web: () => ok(text(10_001)),
      db: () => ok(text(10_000)),
    });
    await turn();
    assert.deepEqual(await newest('up'), { web: 0, db: 1 });
    assert.match(
      collector.problems().join(),
      /^failed to scrape pod shop\/web:80: .*more than 10002? samples/,
    );
  });

  it('gives a namespace its share of a full peer, and names who uses the series', async () => {
    const answers: Record<string, () => Result<string>> = {};
    for (let pod = 0; pod < 6; pod++) answers[`big.p${pod}`] = () => exported(9_000);
    const { collector, turn, newest } = await world(answers);
    await turn();
    answers['small'] = () => exported(1, 'orders');
    await turn();
    assert.deepEqual(await newest('orders'), { small: 1 });
    assert.equal(Object.keys(await newest('up')).length, 7);
    assert.deepEqual(collector.problems(), [
      'pods use 50000 of 50000 series, most in the namespaces big (49997), shop (3)',
      'namespace big has used its share of the 50000 series, counting those that ended recently: 4015 series are dropped',
    ]);
  });

  it('scrapes other namespaces while the targets of one are slow, and records `up` for all', async () => {
    const slow = async (clock: Clock): Promise<Result<string>> => {
      await wait(clock, 9_000);
      return ok('slow 1');
    };
    const quick = async (clock: Clock): Promise<Result<string>> => {
      await wait(clock, 10);
      return ok('quick 1');
    };
    const { turn, newest, collector } = await world(
      Object.fromEntries([
        ...Array.from({ length: 40 }, (_, at) => [`slow.p${at}`, slow] as const),
        ...Array.from({ length: 40 }, (_, at) => [`p${at}`, quick] as const),
      ]),
    );
    await turn();
    assert.equal(Object.keys(await newest('quick')).length, 40);
    assert.equal(Object.keys(await newest('up')).length, 80);
    await turn();
    assert.match(collector.problems()[0]!, /^failed to scrape pod slow\/.* used up the 15 s/);
  });

  it('reports every namespace, in sentences that a machine survey accepts', async () => {
    const broken = (): Result<string> => ok('\u0001'.repeat(100));
    const names = [...Array.from({ length: 30 }, (_, at) => `noisy.p${at}`), 'web'];
    const { turn, collector } = await world(Object.fromEntries(names.map((one) => [one, broken])));
    await turn();
    const sentences = collector.problems();
    assert.equal(sentences.length, 16);
    assert.ok(sentences.every(({ length }) => length <= 512));
    assert.ok(sentences.some((one) => one.startsWith('failed to scrape pod shop/web')));
  });
});
