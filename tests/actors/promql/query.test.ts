// PromQL queries as users write them.

import assert from 'node:assert/strict';
import { labelsText } from '../../../actors/promql/labels.ts';
import { NO_VALUE, type LeafQuery, type StoredSeries } from '../../../actors/promql/leaf.ts';
import { numberText } from '../../../actors/promql/numbers.ts';
import { QueryBudget } from '../../../actors/promql/query-budget.ts';
import { evaluateQuery, type QueryResult } from '../../../actors/promql/query.ts';
import { MemorySource, series } from './memory-source.ts';

/** Ten minutes of a counter, one sample each half minute. */
const counter = (labels: Readonly<Record<string, string>>, perSecond: number): StoredSeries =>
  series(
    labels,
    Array.from({ length: 21 }, (_, index) => [index * 30, index * 30 * perSecond] as const),
  );

const web = { __name__: 'requests_total', namespace: 'shop', pod: 'web-0' };
const stored = [
  counter({ ...web, code: '200' }, 8),
  counter({ ...web, code: '500' }, 2),
  counter({ ...web, pod: 'web-1', code: '200' }, 4),
  counter({ ...web, namespace: 'bank', pod: 'safe-0', code: '200' }, 1),
  series({ __name__: 'pod_info', namespace: 'shop', pod: 'web-0', node: 'n1' }, [[600, 1]]),
  series({ __name__: 'pod_info', namespace: 'shop', pod: 'web-1', node: 'n2' }, [[600, 1]]),
  ...[
    ['0.1', 50],
    ['0.5', 90],
    ['+Inf', 100],
  ].map(([le, count]) =>
    series({ __name__: 'seconds_bucket', le: String(le) }, [[600, Number(count)]]),
  ),
];

const at = { startMs: 600_000, endMs: 600_000, stepMs: 0 };

const ask = (text: string, more = {}, source = new MemorySource(stored)): Promise<QueryResult> =>
  evaluateQuery(source, { text, steps: at, ...more });

async function said(text: string, more = {}): Promise<readonly string[]> {
  const { value } = await ask(text, more);
  if (value.type === 'scalar') return [numberText(value.values[0]!)];
  assert.equal(value.type, 'vector');
  return value.rows.map(
    ({ labels, values }) => `${labelsText(labels)} ${numberText(Number(values[0]!.toFixed(6)))}`,
  );
}

describe('a PromQL query', () => {
  it('sums up rates by label', async () => {
    assert.deepEqual(await said('sum by (namespace) (rate(requests_total[5m]))'), [
      '{namespace="bank"} 1',
      '{namespace="shop"} 14',
    ]);
  });

  it('finds the share of errors, where one side lacks series of the other', async () => {
    const share =
      'sum by (pod) (rate(requests_total{code="500"}[5m])) / sum by (pod) (rate(requests_total[5m]))';
    assert.deepEqual(await said(share), ['{pod="web-0"} 0.2']);
  });

  it('takes labels from the one side of a many-to-one match', async () => {
    const joined =
      'rate(requests_total{code="200"}[5m]) * on (namespace, pod) group_left (node) pod_info';
    assert.deepEqual(await said(`sum by (node) (${joined})`), ['{node="n1"} 8', '{node="n2"} 4']);
  });

  it('sorts the largest first', async () => {
    assert.deepEqual(await said('topk(2, rate(requests_total[5m]))'), [
      '{code="200", namespace="shop", pod="web-0"} 8',
      '{code="200", namespace="shop", pod="web-1"} 4',
    ]);
  });

  it('knows quantiles of classic histograms', async () => {
    assert.deepEqual(await said('histogram_quantile(0.7, seconds_bucket)'), ['{} 0.3']);
  });

  it('binds operators as mathematics does', async () => {
    assert.deepEqual(await said('-2 ^ 2 + 3 * 4 % 5'), ['-2']);
    assert.deepEqual(await said('2 ^ 3 ^ 2'), ['512']);
  });

  it('evaluates subqueries, and at other times', async () => {
    assert.deepEqual(await said('max_over_time(sum(rate(requests_total[1m]))[5m:1m])'), ['{} 15']);
    assert.deepEqual(await said('sum(requests_total offset 5m)'), ['{} 4500']);
    assert.deepEqual(await said('sum(requests_total @ 60)'), ['{} 900']);
  });

  it("calculates durations, from the query's step if necessary", async () => {
    const steps = { startMs: 300_000, endMs: 600_000, stepMs: 60_000 };
    const { value } = await ask('count_over_time(pod_info[2 * step() + 1m])', { steps });
    assert.equal(value.type, 'vector');
    assert.equal(value.rows.length, 2);
    assert.deepEqual(await said('sum(requests_total offset (10m - 5 * 60))'), ['{} 4500']);
  });

  it('draws a graph with a hole where there was nothing', async () => {
    const source = new MemorySource([
      series({ __name__: 'up' }, [
        [0, 1],
        [60, NO_VALUE],
        [180, 1],
      ]),
    ]);
    const steps = { startMs: 0, endMs: 180_000, stepMs: 60_000 };
    const { value } = await ask('up', { steps }, source);
    assert.equal(value.type, 'vector');
    assert.deepEqual([...value.rows[0]!.values], [1, NO_VALUE, NO_VALUE, 1]);
  });

  it('queries peers once for the same leaf, and never for what the user may not read', async () => {
    const asked: LeafQuery[] = [];
    const source = new MemorySource(stored);
    const readable = [[{ label: 'namespace', operator: '=~', value: 'shop' }]] as const;
    const spying = {
      answer: (questions: readonly LeafQuery[]) => {
        asked.push(...questions);
        return source.answer(questions);
      },
    };
    const text = 'count(requests_total) + count(requests_total)';
    const { value } = await evaluateQuery(spying, { text, steps: at, readable });
    assert.equal(value.type, 'vector');
    assert.equal(value.rows[0]!.values[0], 6);
    assert.equal(asked.length, 1);
  });

  it('joins what two peers know of one series', async () => {
    const [first, second] = [
      series({ __name__: 'up' }, [[60, 1]]),
      series({ __name__: 'up' }, [[600, 2]]),
    ];
    const { value } = await ask('up[10m]', {}, new MemorySource([first, second]));
    assert.equal(value.type, 'range');
    assert.deepEqual([...value.rows[0]!.samples.values], [1, 2]);
  });

  const refused: Readonly<Record<string, RegExp>> = {
    '': /^1:1: the query is empty/,
    'sum(up': /^1:7: expected "," or "\)" after an argument, found the end/,
    'rate(up)': /^1:6: rate takes a range vector here.*add a range, such as \[5m\]/,
    'up{job=web}': /^1:8: the value of "job" must be in quotes/,
    'up{job=~"("}': /^1:4: the pattern "\("/,
    '{job=~".*"}': /^1:1: this selects all series/,
    'rates(up[5m])': /^1:1: there is no function rates. Did you mean rate\?/,
    'histogram_count(up)':
      /no function histogram_count: .* use the series whose name ends in _count/,
    'up[5m] offset': /expected a duration such as 5m/,
    'up +\n  %': /^2:3: expected a metric/,
    'requests_total * on (pod) pod_info': /both match by on\(pod\): add labels/,
    'max_over_time(up[1y:1s])': /steps are too many/,
    [`${'('.repeat(600)}up${')'.repeat(600)}`]: /more than 500 operators/,
  };
  for (const [text, problem] of Object.entries(refused)) {
    it(`refuses ${text.slice(0, 40) || 'nothing'}, and says where and why`, async () => {
      await assert.rejects(ask(text), { name: 'QuestionError', message: problem });
    });
  }

  it('yields to other work however much each step reads', async () => {
    const steps = { startMs: 5_000_000, endMs: 10_000_000, stepMs: 1_000 };
    const restsOf = async (text: string): Promise<number> => {
      let rests = 0;
      const budget = new QueryBudget({ rest: () => void rests++ });
      const { value } = await ask(text, { steps, budget });
      assert.ok(value.type === 'vector' && value.rows[0]!.values.length === 5_001);
      return rests;
    };
    assert.ok((await restsOf('max_over_time(vector(time())[5000s:1s])')) > 50);
    assert.ok((await restsOf(`${'-'.repeat(400)}vector(time())`)) > 50);
  });

  it('makes no series of each value of a busy metric', async () => {
    const steps = { startMs: 0, endMs: 5_000_000, stepMs: 1_000 };
    await assert.rejects(
      ask('count_values("at", vector(time()))', { steps }),
      /count_values finds more than 600 values/,
    );
  });

  it('warns of what may be a mistake', async () => {
    const { infos } = await ask(
      'rate(pod_info[5m])',
      {},
      new MemorySource([counter({ __name__: 'pod_info' }, 1)]),
    );
    assert.match(infos[0]!, /^1:6: pod_info might not be a counter/);
    const { warnings } = await ask('histogram_quantile(95, seconds_bucket)');
    assert.match(warnings[0]!, /^1:20: a quantile must be between 0 and 1, got 95/);
  });
});
