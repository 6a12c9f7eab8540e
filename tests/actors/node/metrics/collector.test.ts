// A turn of collecting: each target tells its series or is down, and what is too much is a finding.

import assert from 'node:assert/strict';
import { createCollector } from '../../../../actors/node/metrics/collector.ts';
import type { ScrapeTarget } from '../../../../actors/node/metrics/scrape/scrape-target.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { Result } from '../../../../runtime/index.ts';
import { createStoreFixture, PERIOD_MS } from './store-fixture.ts';

const target = (name: string): ScrapeTarget => ({
  key: name,
  name: `shop/${name}:80`,
  labels: ['namespace', 'shop', 'pod', name],
  address: { host: name, port: 80, path: '/metrics', isTls: false },
});

async function world(
  answers: Readonly<Record<string, () => Result<string>>>,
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
    targets,
    scrape: async ({ host }) => answers[host]!(),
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

describe('a turn of collecting', () => {
  it('keeps what this peer and its pods say, and who is down', async () => {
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
    assert.deepEqual(collector.troubles(), [], 'it may only be starting');
    await turn();
    assert.deepEqual(collector.troubles(), ['pod shop/db:80 gives no metrics: connection refused']);
    isUp = true;
    await turn();
    assert.deepEqual(collector.troubles(), []);
    assert.deepEqual(await newest('sent'), { web: 7, db: 8 });
  });

  it('keeps what the machine does while nobody knows its pods', async () => {
    const { turn, newest } = await world({}, async () => {
      throw new SkeinError('unavailable', 'the engine is down');
    });
    await assert.rejects(turn(), /the engine is down/);
    assert.deepEqual(await newest('load'), { own: 1 });
  });

  it('knows a pod by its new labels', async () => {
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
    assert.match(collector.troubles().join(), /^pod shop\/web:80 .*more than 10002? samples/);
  });

  it('keeps 50,000 series, and says how many there was no room for', async () => {
    const pods = Array.from({ length: 6 }, (_, pod) => {
      const lines = Array.from({ length: 9_000 }, (_, at) => `sent{n="${at}"} ${pod}`);
      return [`pod-${pod}`, () => ok(lines.join('\n'))] as const;
    });
    const { collector, turn } = await world(Object.fromEntries(pods));
    await turn();
    assert.match(collector.troubles().join(), /too many series: 4013 new ones are not kept/);
  });
});
