// What a peer answers from its own samples.

import assert from 'node:assert/strict';
import { labelValue } from '../../../actors/promql/labels.ts';
import {
  LOOKBACK_MS,
  NO_VALUE,
  type Leaf,
  type LeafFunction,
  type LeafSeries,
  type Steps,
} from '../../../actors/promql/leaf.ts';
import { MemorySource, series } from './memory-source.ts';

const leaf = (apply: LeafFunction, rangeMs: number, ...numbers: number[]): Leaf => ({
  matchers: [{ label: '__name__', operator: '=', value: 'served' }],
  apply,
  rangeMs,
  numbers,
});

const everyMinute = (minutes: number): Steps => ({
  startMs: 0,
  endMs: minutes * 60_000,
  stepMs: 60_000,
});

const at = (seconds: number): Steps => ({
  startMs: seconds * 1000,
  endMs: seconds * 1000,
  stepMs: 0,
});

async function answered(
  source: MemorySource,
  asked: Leaf,
  steps: Steps,
): Promise<readonly LeafSeries[]> {
  return (await source.answer([{ leaf: asked, steps }])).series[0]!;
}

describe('the result of a leaf', () => {
  const counter = series(
    { __name__: 'served', pod: 'web-0' },
    [0, 30, 60, 90, 120, 150, 180].map((second) => [second, second < 100 ? second : second - 100]),
  );

  it('is the newest value of each step, until it is too old', async () => {
    const source = new MemorySource([series({ __name__: 'served' }, [[60, 7]])]);
    const [found] = await answered(source, leaf('newest', LOOKBACK_MS), everyMinute(7));
    assert.deepEqual([...found!.values], [NO_VALUE, 7, 7, 7, 7, 7, NO_VALUE, NO_VALUE]);
  });

  it('ends at a staleness marker, which range functions skip', async () => {
    const source = new MemorySource([
      series({ __name__: 'served' }, [
        [0, 3],
        [60, 5],
        [120, NO_VALUE],
      ]),
    ]);
    const [newest] = await answered(source, leaf('newest', LOOKBACK_MS), everyMinute(3));
    assert.deepEqual([...newest!.values], [3, 5, NO_VALUE, NO_VALUE]);
    const [last] = await answered(source, leaf('last_over_time', 600_000), everyMinute(3));
    assert.deepEqual([...last!.values], [3, 5, 5, 5]);
  });

  it('keeps counting across a counter reset', async () => {
    const [found] = await answered(new MemorySource([counter]), leaf('rate', 180_000), at(180));
    // From 30 to 90, then a reset and up to 80: 140 in the 150 seconds between the samples, extrapolated to the whole
    // range.
    assert.ok(Math.abs(found!.values[0]! - 140 / 150) < 1e-9, String(found!.values[0]));
  });

  it('distinguishes NaN, which programs export, from a missing value', async () => {
    const source = new MemorySource([series({ __name__: 'served' }, [[0, NaN]])]);
    const [found] = await answered(source, leaf('newest', LOOKBACK_MS), everyMinute(6));
    assert.ok(Number.isNaN(found!.values[0]!));
    assert.equal(found!.values[6], NO_VALUE);
  });

  it('returns raw samples when the caller needs them', async () => {
    const [found] = await answered(new MemorySource([counter]), leaf('samples', 60_000), at(90));
    assert.deepEqual(
      [[...found!.times!], [...found!.values]],
      [
        [60_000, 90_000],
        [60, 90],
      ],
    );
    assert.equal(labelValue(found!.labels, 'pod'), 'web-0');
  });

  it('omits series without a value at any step', async () => {
    assert.deepEqual(
      await answered(new MemorySource([counter]), leaf('rate', 60_000), at(900)),
      [],
    );
  });
});
