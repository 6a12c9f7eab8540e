// Peers aggregate their own series: the result is the same, and may cover more series than could be sent.

import assert from 'node:assert/strict';
import { createLocalQueryEngine } from '../../../../../actors/node/metrics/queries/local-results.ts';
import type { LeafSeries, LeafSource } from '../../../../../actors/promql/leaf.ts';
import { evaluateQuery } from '../../../../../actors/promql/query.ts';
import { createStoreFixture, PERIOD_MS } from '../store-fixture.ts';

const ROWS = 4;

/** Two peers with so many series each, of which some begin late and some end early. */
async function zone(count: number) {
  const peers = await Promise.all(
    ['a', 'b'].map(async (key, peer) => {
      const { open, add, run, clock } = createStoreFixture();
      const store = await open();
      for (let row = 1; row <= ROWS; row++) {
        const lines = Array.from({ length: count }, (_, at) => {
          const value = at === 5 ? NaN : (at + peer) * row * 30;
          return at % 9 === row ? '' : `sent_total{n="${at}",odd="${at % 2}"} ${value}`;
        });
        await run(add(store, row * PERIOD_MS, { key, text: lines.join('\n') }));
      }
      const parts = { store: async () => store, description: () => undefined, clock };
      return { run, ...createLocalQueryEngine(parts) };
    }),
  );
  const answer: LeafSource['answer'] = async (questions) => {
    const series = questions.map((): LeafSeries[] => []);
    for (const peer of peers) {
      const hear = async (): Promise<void> => {
        for (const [at, question] of questions.entries()) {
          for await (const some of peer.answer(question)) series[at]!.push(...some);
        }
      };
      await peer.run(hear());
    }
    return { series, missing: [] };
  };
  const steps = { startMs: 0, endMs: ROWS * PERIOD_MS, stepMs: PERIOD_MS };
  return async (text: string) => (await evaluateQuery({ answer }, { text, steps })).value;
}

describe('what peers aggregate themselves', () => {
  it('equals what the queried peer would compute from all series', async () => {
    const ask = await zone(1_100);
    for (const by of ['sum', 'count', 'min', 'max']) {
      for (const outer of [by, `${by} by (odd)`, `${by} without (n, odd)`]) {
        for (const inner of ['sent_total', 'idelta(sent_total[2m])']) {
          const there = await ask(`${outer} (${inner})`);
          assert.ok(there.type === 'vector' && there.rows.length > 0);
          assert.deepEqual(there, await ask(`${outer} (${inner} * 1)`), `${outer} (${inner})`);
        }
      }
    }
  });

  it('may cover more series than a result can have', async () => {
    const ask = await zone(10_800);
    const counted = await ask('count(sent_total)');
    assert.equal(counted.type === 'vector' && counted.rows[0]!.values[ROWS], 2 * 9_600);
    await assert.rejects(ask('sent_total'), /more than 10000 series/);
    await assert.rejects(ask('count by (n) (sent_total)'), /more than 10000 series/);
  });
});
