// Expensive queries are refused by a named limit, and allowed ones pause often and cost linear work.

import assert from 'node:assert/strict';
import { numberOf } from '../../../actors/promql/numbers.ts';
import { MEMORY_LIMIT_BYTES, QueryBudget } from '../../../actors/promql/query-budget.ts';
import { evaluateQuery } from '../../../actors/promql/query.ts';
import { MemorySource, series } from './memory-source.ts';

const sourceOf = (count: number, more = (_at: number) => ({})): MemorySource =>
  new MemorySource(
    Array.from({ length: count }, (_, at) =>
      series({ __name__: 'x', n: String(at), le: String(at), ...more(at) }, [[0, at]]),
    ),
  );

/** Runs a query over so many steps, and reports its cost. */
async function run(text: string, source: MemorySource, count = 1) {
  let [lastRest, longestSlice, peakBytes] = [0, 0, 0];
  const endSlice = (): undefined => {
    longestSlice = Math.max(longestSlice, budget.work - lastRest);
    lastRest = budget.work;
  };
  const budget: QueryBudget = new QueryBudget({
    rest: endSlice,
    resized: () => void (peakBytes = Math.max(peakBytes, budget.heldBytes)),
  });
  const steps = { startMs: 0, endMs: count - 1, stepMs: count === 1 ? 0 : 1 };
  const answer = await evaluateQuery(source, { text, steps, budget });
  endSlice();
  return { ...answer, work: budget.work, longestSlice, peakBytes };
}

const nested = (depth: number, wrap: (inner: string) => string, inner: string): string =>
  depth === 0 ? inner : nested(depth - 1, wrap, wrap(inner));

describe('the budget of a query', () => {
  const seed = 'label_replace(x, "a", "0123456789", "", "")';
  const tenfoldJoin = (inner: string): string =>
    `label_join(${inner}, "a", ""${',"a"'.repeat(10)})`;
  const tenfoldReplace = (inner: string): string =>
    `label_replace(${inner}, "a", "${'$1'.repeat(10)}", "a", "(.*)")`;
  const refused: readonly (readonly [name: string, text: string, steps: number, limit: RegExp])[] =
    [
      [
        'nested label_join',
        nested(8, tenfoldJoin, seed.replace('x', 'vector(1)')),
        1,
        /label_join .* 65536/,
      ],
      [
        'nested label_replace',
        nested(8, tenfoldReplace, seed.replace('x', 'vector(1)')),
        1,
        /label_replace .* 65536/,
      ],
      ['long labels on many series', nested(3, tenfoldJoin, seed), 1, /128 MiB/],
      ['a fixed moment at many steps', 'x @ 0', 11_000, /128 MiB/],
      ['a subquery at many steps', 'max_over_time(x[1m:1m])', 11_000, /128 MiB/],
      ['operands that wait', nested(20, (inner) => `-x + (${inner})`, 'x'), 500, /128 MiB/],
      ['many quantiles', `histogram_quantiles(x, "q"${', 0.5'.repeat(11)})`, 1, /limit is 30000/],
      ['repetitions in a pattern', `x{n=~"${'a{1000}'.repeat(2_000)}"}`, 1, /5000 instructions/],
      ['many patterns', Array(11).fill('x{n=~"a{1000}"}').join('+'), 1, /5000 instructions/],
      [
        'a large pattern on a long label',
        `label_replace(${nested(3, tenfoldJoin, seed)}, "b", "", "a", ".*0.{900}")`.replace(
          '(x,',
          '(vector(1),',
        ),
        1,
        /3000000 characters times/,
      ],
      ['signs in a duration', `x[${'-'.repeat(19_000)}5m]`, 1, /more than 500 operators/],
    ];
  for (const [name, text, steps, limit] of refused) {
    it(`refuses ${name}, and names the limit`, async () => {
      await assert.rejects(run(text, sourceOf(3_000), steps), {
        name: 'QuestionError',
        message: limit,
      });
    });
  }

  for (const text of [
    'sum without (le) (-x)',
    'x * on (n) group_left (le) x',
    'x * on () group_left fill (1) vector(1)',
    'x unless x',
    'histogram_quantile(0.5, sum by (le) (x))',
    'topk(5, x)',
    'limit_ratio(0.5, x)',
    'scalar(x)',
    'timestamp(-x)',
    'max_over_time(x[10ms:1ms])',
    'label_replace(x, "m", "$1", "n", "(.*)")',
  ]) {
    it(`pauses often in ${text}, whose cost grows with the series`, async () => {
      const [small, large] = [
        await run(text, sourceOf(200), 50),
        await run(text, sourceOf(2_000), 50),
      ];
      assert.ok(large.work < 13 * small.work, `${small.work} and ${large.work} steps`);
      assert.ok(large.longestSlice < 50_000, `${large.longestSlice} steps without a pause`);
    });
  }

  it('is enough for a join of the largest selections', async () => {
    const labels = (at: number) =>
      Object.fromEntries(
        ['a', 'b', 'c', 'd', 'e', 'f', 'g'].map((name) => [name, `${at}`.padEnd(30, name)]),
      );
    const text = 'sum(100 * x * on (n) group_left (le) x)';
    const { peakBytes } = await run(text, sourceOf(5_000, labels), 300);
    assert.ok(peakBytes < MEMORY_LIMIT_BYTES * 0.75, `${peakBytes} bytes`);
  });

  it('matches a long list of literal values without counting it as a pattern', async () => {
    const values = Array.from({ length: 1_000 }, (_, at) => `10\\.0\\.0\\.${at}:80`).join('|');
    const source = sourceOf(3, (at) => ({ to: at === 0 ? '10x0x0x0:80' : `10.0.0.${at}:80` }));
    const { value } = await run(`x{to=~\`(${values})\`}`, source);
    assert.equal(value.type === 'vector' && value.rows.length, 2);
  });

  it('bounds warnings and error messages', async () => {
    const { warnings } = await run('quantile_over_time(2 + time(), x[1m])', sourceOf(1), 1_000);
    assert.equal(warnings.length, 20);
    const long = run(`${'f'.repeat(15_000)}(x)`, sourceOf(1));
    await assert.rejects(long, ({ message }: Error) => message.length <= 1_000);
  });

  it('reads a very long number that is none, which took quadratic time', () => {
    assert.equal(numberOf(`${'1'.repeat(3_000_000)}x`), NaN);
  });
});
