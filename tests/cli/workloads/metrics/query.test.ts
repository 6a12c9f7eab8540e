// What `skein query` shows.

import assert from 'node:assert/strict';
import { unitOfQuery } from '../../../../cli/workloads/metrics/query-unit.ts';
import { trendLine } from '../../../../cli/workloads/metrics/trend-line.ts';
import { MemorySource, series } from '../../../actors/promql/memory-source.ts';
import { startApiServer, type ApiServer } from '../../api-server.ts';

/** As the clock of the API's test has it. */
const NOW = Date.parse('2026-11-22T12:00:00Z') / 1_000;

describe('skein query', () => {
  let api: ApiServer;
  before(async () => {
    const busy = (pod: string, value: number) =>
      series({ __name__: 'busy', namespace: 'shop', pod }, [[NOW - 10, value]]);
    const used = series({ __name__: 'used_bytes' }, [[NOW - 10, 178_257_920]]);
    const source = new MemorySource(
      [busy('web-0', 1 / 3), busy('web-1', 2), used],
      [],
      ['p7 is away'],
    );
    api = await startApiServer({ series: source });
  });
  after(() => api.close());

  it('shows a row for each series, with the labels that tell them apart', async () => {
    const { code, out, err } = await api.skein(['query', 'busy']);
    assert.deepEqual([code, err], [0, 'p7 is away\n']);
    assert.equal(out, 'POD     VALUE\nweb-0   0.333333\nweb-1   2\n');
    const wide = await api.skein(['query', 'busy{pod="web-1"}', '-o', 'wide', '--no-headers']);
    assert.match(wide.out, /^busy +shop +web-1 +2\n$/);
  });

  it('shows bytes with a unit, and exactly in JSON', async () => {
    assert.equal((await api.skein(['query', 'sum(used_bytes)'])).out, 'VALUE\n170 MiB\n');
    assert.match((await api.skein(['query', 'used_bytes', '-o', 'json'])).out, /"178257920"/);
  });

  it('shows a number alone', async () => {
    assert.equal((await api.skein(['query', '6 * 7'])).out, '42\n');
  });

  it('shows the trend of a value', async () => {
    const { out } = await api.skein(['query', 'vector(time())', '--since', '1h']);
    assert.match(out, /^TREND +LEAST +MOST +LAST\n▁▁▁.+███ /);
  });

  it('reports errors in a query', async () => {
    const { code, err } = await api.skein(['query', 'sum(']);
    assert.equal(code, 1);
    assert.match(err, /1:5: expected a metric/);
    assert.equal((await api.skein(['query', 'up', 'down'])).code, 2);
    assert.equal((await api.skein(['query', 'up', '--since', 'noon'])).code, 2);
  });
});

describe('the unit of a query', () => {
  it('is known only if nothing in the query changes it', () => {
    const units = {
      'topk(5, sum by (pod) (a_bytes{path="/*}", x="y"} offset 1h))': 'bytes',
      'a_bytes - b_bytes > 1e9': 'bytes',
      'increase(a_bytes_total[1h])': 'bytes',
      'sum(rate(a_bytes_total[5m])) by (node)': 'bytes/s',
      'a_bytes / b_bytes': undefined,
      'rate(a_bytes_total[5m]) * 8': undefined,
      'rate(a_bytes_total[5m]) + b_bytes': undefined,
      'count(a_bytes)': undefined,
      'a_bytes > bool 1': undefined,
      a_bytes_count: undefined,
      'a_bytes or up': undefined,
      'a_bytes or {job="x"}': undefined,
    };
    for (const [text, unit] of Object.entries(units)) assert.equal(unitOfQuery(text), unit, text);
  });
});

describe('a trend', () => {
  it('is drawn between its minimum and maximum, with gaps', () => {
    assert.equal(trendLine([0, 7, undefined, 14, NaN]), '▁▅ █ ');
    assert.equal(trendLine([5, 5, 5]), '▁▁▁');
    assert.equal(trendLine([]), '');
  });
});
