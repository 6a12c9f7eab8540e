// What targets write is read as Prometheus reads it, and cannot take our labels.

import assert from 'node:assert/strict';
import {
  labelsOfSeries,
  metricNameOf,
  readSeriesText,
} from '../../../../../actors/node/metrics/store/series-text.ts';

describe('the text of a series', () => {
  it('has a name and labels, in every way of writing them', () => {
    for (const [text, pairs] of [
      ['up', []],
      ['up {}', []],
      ['up{a="b"}', [['a', 'b']]],
      [
        'up{ a = "}", c="d,e=\\"f\\"" , }',
        [
          ['a', '}'],
          ['c', 'd,e="f"'],
        ],
      ],
      [
        'up{a="x\\\\y\\nz","b c"="d"}',
        [
          ['a', 'x\\y\nz'],
          ['b c', 'd'],
        ],
      ],
    ] as const) {
      assert.deepEqual(readSeriesText(text), [['__name__', 'up'], ...pairs], text);
      assert.equal(metricNameOf(text), 'up');
    }
    assert.deepEqual(readSeriesText('{"a.b", c="d"}'), [
      ['__name__', 'a.b'],
      ['c', 'd'],
    ]);
    assert.equal(metricNameOf('{"a.b", c="d"}'), 'a.b');
  });

  it('is refused where it is malformed', () => {
    for (const text of [
      '',
      '{}',
      '{a="b"}',
      'up{',
      'up{a}',
      'up{a=b}',
      'up{a="b"',
      '7up',
      'up"x"',
      // Read in more than one way, it would take minutes.
      `up{a${' '.repeat(300_000)}b}`,
    ]) {
      assert.equal(readSeriesText(text), undefined, text);
    }
  });

  it('cannot override target labels: such labels are kept as exported labels', () => {
    const ours = ['namespace', 'shop', 'pod', 'web-0'];
    const text = 'up{namespace="bank",exported_namespace="x",node="n",job="j"}';
    assert.deepEqual(labelsOfSeries(text, ours, false), [
      '__name__',
      'up',
      'exported_exported_namespace',
      'x',
      'exported_namespace',
      'bank',
      'exported_node',
      'n',
      'job',
      'j',
      ...ours,
    ]);
    assert.deepEqual(labelsOfSeries('up{pod="own"}', ours, true), [
      '__name__',
      'up',
      'namespace',
      'shop',
      'pod',
      'own',
    ]);
  });
});
