// Which series files are deleted, and when a day is downsampled: decided by the time that files cover, whatever clocks
// say.

import assert from 'node:assert/strict';
import {
  filesToDelete,
  filesToDownsample,
  nameOfFile,
  oldestFiles,
  readFileName,
} from '../../../../../actors/node/metrics/store/retention.ts';
import type { FileKind, SeriesFile } from '../../../../../actors/node/metrics/store/retention.ts';

const HOUR_MS = 3_600_000;

const file = (number: number, hours = 2, kind: FileKind = 'series'): SeriesFile => {
  const fromMs = number * 2 * HOUR_MS;
  const named = { number, kind, fromMs, untilMs: fromMs + hours * HOUR_MS };
  return { ...named, name: nameOfFile(named), bytes: 10 };
};
const files = (count: number): readonly SeriesFile[] =>
  Array.from({ length: count }, (_, number) => file(number));
const numbers = (some: readonly SeriesFile[]): readonly number[] => some.map((one) => one.number);

describe('files of series', () => {
  it('encode their metadata in their names', () => {
    const { bytes: _, ...named } = file(7);
    assert.deepEqual(readFileName(named.name), named);
    assert.equal(readFileName('journal-00000007'), undefined);
  });

  it('are deleted when newer ones cover fifteen days', () => {
    const gone = filesToDelete(files(200), Infinity);
    // 180 cover fifteen days, and the next one is still needed for their first moment.
    assert.deepEqual(
      numbers(gone).toSorted((a, b) => a - b),
      [...files(19).keys()],
    );
  });

  it('stay where a clock was a hundred years ahead for a moment', () => {
    const jumped = { ...file(9), untilMs: 4e12 };
    assert.deepEqual(filesToDelete([...files(9), jumped, file(10)], Infinity), []);
  });

  it('are deleted oldest first when the budget is used up, and downsampled files last', () => {
    const outline = file(3, 24, 'outline');
    assert.deepEqual(numbers(filesToDelete([...files(8), outline], 50)), [3, 2, 1, 0]);
    assert.deepEqual(numbers(oldestFiles(files(8), 25)), [0, 1, 2]);
  });

  it('have at least half of the budget, however many downsampled files there are', () => {
    const outlines = Array.from({ length: 10 }, (_, number) => file(number, 24, 'outline'));
    const gone = filesToDelete([...outlines, file(10), file(11)], 50);
    assert.deepEqual(numbers(gone), [7, 6, 5, 4, 3, 2, 1, 0]);
    assert.ok(gone.every(({ kind }) => kind === 'outline'));
  });

  it('are downsampled once there are enough for a day', () => {
    assert.deepEqual(filesToDownsample(files(11), Infinity), []);
    assert.deepEqual(numbers(filesToDownsample(files(13), Infinity)), [...files(12).keys()]);
    assert.deepEqual(numbers(filesToDownsample(files(4), 45)), [0, 1, 2, 3], 'before they go');
    const outlined = [...files(26), file(23, 24, 'outline')];
    assert.deepEqual(filesToDownsample(outlined, 300), [], 'older ones go first');
    const next = filesToDownsample([...files(26), file(11, 24, 'outline')], Infinity);
    assert.deepEqual(
      numbers(next),
      Array.from({ length: 12 }, (_, at) => at + 12),
    );
  });
});
