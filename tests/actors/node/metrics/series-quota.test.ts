// The series of a peer are divided between namespaces by max-min fairness.

import assert from 'node:assert/strict';
import { createDescriptions } from '../../../../actors/node/metrics/descriptions.ts';
import { readExported } from '../../../../actors/node/metrics/scrape/scrape-text.ts';
import { createSeriesQuota } from '../../../../actors/node/metrics/series-quota.ts';
import {
  appendRow,
  createSeriesHead,
  layOut,
  openTable,
  successorOf,
} from '../../../../actors/node/metrics/store/series-head.ts';
import { labelsOfSeries } from '../../../../actors/node/metrics/store/series-text.ts';
import { NAMESPACE_UID } from '../../../../actors/promql/labels.ts';
import { NO_VALUE } from '../../../../actors/promql/leaf.ts';
import { withoutPauses } from './store-fixture.ts';

const LIMIT = 1_000;

/** `count` series including `up`. Another `tag` makes them other series. */
const exported = (count: number, tag = ''): string =>
  [...Array.from({ length: count - 1 }, (_, at) => `sent{n="${tag}${at}"} 1`), 'up 1'].join('\n');

function world() {
  let head = createSeriesHead();
  /** Keys are `namespace` or `namespace/pod`. Returns how many series each has recorded. */
  const scrape = (texts: Readonly<Record<string, string>>): Record<string, number> => {
    const quota = createSeriesQuota(head, LIMIT);
    const tables = Object.entries(texts).map(([key, text]) => {
      const table = openTable(head, key, ['namespace', key.split('/')[0]!], false);
      const read = withoutPauses(readExported(text, table, (one) => head.texts[one]!, Infinity));
      assert.ok(read.ok);
      quota.offer(read.value);
      return table;
    });
    const { readings, isCrowded } = quota.allot();
    const { row } = layOut(head, readings, 0);
    appendRow(head, head.times.length, row);
    if (isCrowded) head = successorOf(head);
    return Object.fromEntries(
      tables.map(({ key, series }) => [key, series.filter((one) => row[one] !== NO_VALUE).length]),
    );
  };
  return { scrape, stored: () => head.texts.length };
}

describe('the quota of series', () => {
  it('lends idle capacity, and takes it back in the same interval', () => {
    const { scrape } = world();
    const [big, small] = [exported(2_000), exported(100)];
    assert.deepEqual(scrape({ a: big }), { a: 1_000 });
    assert.deepEqual(scrape({ a: big, b: small }), { a: 900, b: 100 });
    assert.deepEqual(scrape({ a: big, b: small, c: big }), { a: 450, b: 100, c: 450 });
    assert.deepEqual(scrape({ c: big, b: small, a: big }), { a: 450, b: 100, c: 450 });
  });

  it('keeps `up` for a new pod of a full namespace', () => {
    const { scrape } = world();
    scrape({ 'a/old': exported(2_000) });
    assert.deepEqual(scrape({ 'a/new': exported(9), 'a/old': exported(2_000) }), {
      'a/new': 1,
      'a/old': 999,
    });
  });

  it('counts long series as several', () => {
    const { a } = world().scrape({ a: exported(200, 'x'.repeat(5_108)) });
    assert.equal(a, 100);
  });

  it('stays bounded under churn, which costs a steady namespace nothing', () => {
    const { scrape, stored } = world();
    for (let turn = 0; turn < 60; turn++) {
      const churning = { churn: exported(300, `${turn}-`), [`job${turn}`]: exported(300) };
      assert.equal(scrape({ steady: exported(300), ...churning })['steady'], 300);
      assert.ok(stored() <= 1.5 * LIMIT, `${stored()} series`);
    }
  });
});

describe('the metadata and labels of targets', () => {
  it('is described within a share of the memory for each namespace', () => {
    const descriptions = createDescriptions();
    const names = Array.from({ length: 3_000 }, (_, at) => `m${at}`);
    const text = names.map((name) => `# HELP ${name} ${'x'.repeat(900)}`).join('\n');
    const tables = Array.from({ length: 16 }, (_, at) =>
      openTable(createSeriesHead(), `t${at}`, [NAMESPACE_UID, `${at}`], false),
    );
    for (const table of tables) descriptions.learn(table, text, true);
    const kept = tables.map((table) => names.filter((name) => descriptions.of(name, table)).length);
    assert.deepEqual(new Set(kept), new Set([522]));
  });

  it('has a repeated label once', () => {
    const text = `sent{${'pod="a",'.repeat(2_000)}pod="b"}`;
    assert.deepEqual(labelsOfSeries(text, [], false), ['__name__', 'sent', 'exported_pod', 'b']);
  });
});
