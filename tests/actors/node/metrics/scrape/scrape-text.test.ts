// What pods export is read in all its forms, and quickly again when only the numbers have changed.

import assert from 'node:assert/strict';
import {
  readDescriptions,
  readExported,
} from '../../../../../actors/node/metrics/scrape/scrape-text.ts';
import {
  appendRow,
  createSeriesHead,
  layOut,
  openTable,
} from '../../../../../actors/node/metrics/store/series-head.ts';
import { NO_VALUE } from '../../../../../actors/promql/leaf.ts';
import { withoutPauses } from '../store-fixture.ts';

function target(limit = 100, isOwn = false) {
  const head = createSeriesHead();
  const table = openTable(head, 'web', [], isOwn);
  return (text: string): Record<string, number> | string => {
    const read = withoutPauses(readExported(text, table, (series) => head.texts[series]!, limit));
    if (!read.ok) return read.error.message;
    const { row } = layOut(head, [read.value], 1_000);
    appendRow(head, head.times.length, row);
    const said = head.texts.map((series, at): [string, number] => [series, row[at]!]);
    return Object.fromEntries(said.filter(([, value]) => value !== NO_VALUE));
  };
}

describe('what a pod exports', () => {
  it('is parsed with timestamps, exemplars, odd whitespace and all kinds of numbers', () => {
    const read = target();
    const text = [
      '# HELP sent Messages.',
      '# TYPE sent counter',
      'sent{to="a} b"} 1.5e3 1767225600000',
      'sent {to="b"}\t+Inf',
      ' big{le="1"} 7 # {trace="x"} 0.5 1767225600',
      'none NaN\r',
      '',
      'small -0.25',
      '# EOF',
    ].join('\n');
    assert.deepEqual(read(text), {
      'sent{to="a} b"}': 1_500,
      'sent {to="b"}': Infinity,
      'big{le="1"}': 7,
      none: NaN,
      small: -0.25,
    });
  });

  it('may come in another order, with fewer or more series', () => {
    const read = target();
    assert.deepEqual(read('a 1\nb 2\nc 3\nab 4'), { a: 1, b: 2, c: 3, ab: 4 });
    assert.deepEqual(read('c 5\na 6\nd 7\nab 8\n'), { c: 5, a: 6, d: 7, ab: 8 });
    assert.deepEqual(read('a 1\nb 2\nc 3\nab 4\nd 5'), { a: 1, b: 2, c: 3, ab: 4, d: 5 });
  });

  it('is refused as a whole where a line is wrong, and the line is named', () => {
    const read = target(3);
    const refuses = (text: string, why: RegExp): void => {
      const said = read(text);
      assert.ok(typeof said === 'string');
      assert.match(said, why);
    };
    refuses('a 1\n<html>\n', /line 2 .*"<html>"/);
    refuses('a 1\nb{x} 2', /line 2 .*labels are malformed/);
    refuses('a one', /line 1 .*no value/);
    refuses('a 1\nb 2\nc 3\nd 4', /more than 3 samples/);
  });

  it('may have overlong series text in the peer’s own metrics, which drops only that series', () => {
    const image = (length: number): string => `image{name="${'x'.repeat(length)}"} 1`;
    assert.match(JSON.stringify(target()(`a 1\n${image(20_000)}\nb 2`)), /line 2 .*too long/);
    const read = target(100, true);
    assert.deepEqual(read(`a 1\n${image(20_000)}\nb 2`), { a: 1, b: 2 });
    assert.deepEqual(read(`a 3\n${image(20_000)}\nb 4`), { a: 3, b: 4 });
  });

  it('describes its metrics', () => {
    const text =
      '# HELP sent Messages that left.\n# TYPE sent counter\n# UNIT size bytes\nsent 1\n';
    assert.deepEqual(readDescriptions(text), [
      { name: 'sent', type: 'counter', help: 'Messages that left.', unit: '' },
      { name: 'size', type: 'unknown', help: '', unit: 'bytes' },
    ]);
  });
});
