// When a machine is under pressure, for how long it reports that, and which images are removed first.

import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { HeldImage } from '../../../../../actors/objects/images/image-store.ts';
import {
  excessBytes,
  imagesToRemove,
  recordImages,
} from '../../../../../actors/node/containers/pressure/image-collection.ts';
import type { Readings } from '../../../../../actors/node/containers/pressure/signals.ts';
import {
  assess,
  DEFAULT_THRESHOLDS,
  NO_PRESSURE,
  type Threshold,
} from '../../../../../actors/node/containers/pressure/thresholds.ts';

const MINUTE_MS = 60_000;
const memory = (available: number): Readings =>
  new Map([['memory.available', { available, capacity: 1_000 }]]);

describe('thresholds', () => {
  const hard: Threshold = { signal: 'memory.available', amount: 100, graceMs: 0, reclaim: 50 };

  it('that are crossed stay so until the minimum reclaim is free', () => {
    let state = NO_PRESSURE;
    const at = (available: number): number => {
      const { memory: next, shortages } = assess([hard], state, memory(available), 0);
      state = next;
      return shortages.length;
    };
    assert.deepEqual([100, 99, 120, 149, 150, 120].map(at), [0, 1, 1, 1, 0, 0]);
  });

  it('end on a disk that is smaller than the usual minimum reclaim', () => {
    const disk = (availableMib: number): Readings =>
      new Map([
        ['nodefs.available', { available: availableMib * 2 ** 20, capacity: 400 * 2 ** 20 }],
      ]);
    const full = assess(DEFAULT_THRESHOLDS, NO_PRESSURE, disk(0), 0);
    assert.equal(full.shortages.length, 1);
    assert.deepEqual(assess(DEFAULT_THRESHOLDS, full.memory, disk(200), 0).shortages, []);
  });

  it('with a grace period set the condition at once, and evict only when it is over', () => {
    const soft: Threshold = { signal: 'memory.available', share: 0.3, graceMs: 90_000 };
    const first = assess([soft], NO_PRESSURE, memory(299), 0);
    assert.deepEqual([[...first.pressures], first.shortages.length], [['MemoryPressure'], 0]);
    const later = assess([soft], first.memory, memory(299), 89_999);
    assert.equal(later.shortages.length, 0);
    assert.equal(assess([soft], later.memory, memory(299), 90_000).shortages.length, 1);
    const calmed = assess([soft], later.memory, memory(301), 89_999);
    assert.equal(assess([soft], calmed.memory, memory(299), 95_000).shortages.length, 0);
  });

  it('keep the condition for five minutes, so that it does not flap', () => {
    const short = assess([hard], NO_PRESSURE, memory(10), 0);
    const soon = assess([hard], short.memory, memory(900), 5 * MINUTE_MS - 1);
    assert.deepEqual([...soon.pressures], ['MemoryPressure']);
    assert.equal(assess([hard], soon.memory, memory(900), 5 * MINUTE_MS).pressures.size, 0);
  });

  it('put memory first, and do not call the last tenth of a large disk a shortage', () => {
    const gib = 1024 ** 3;
    const readings = (diskGib: number): Readings =>
      new Map([
        ['nodefs.available', { available: diskGib * gib, capacity: 1_000 * gib }],
        ['memory.available', { available: 0, capacity: 8 * gib }],
      ]);
    const signals = (diskGib: number): readonly string[] =>
      assess(DEFAULT_THRESHOLDS, NO_PRESSURE, readings(diskGib), 0).shortages.map(
        ({ threshold }) => threshold.signal,
      );
    assert.deepEqual(signals(20), ['memory.available']);
    assert.deepEqual(signals(1), ['memory.available', 'nodefs.available']);
  });
});

describe('unused images', () => {
  const image = (id: string, sizeBytes: number, isPinned = false): HeldImage => ({
    id,
    tags: [],
    digests: [],
    sizeBytes,
    isPinned,
  });
  const images = [
    image('old', 10),
    image('older', 10),
    image('needed', 10),
    image('pause', 10, true),
  ];

  it('are removed least recently used first, until enough is free; new, needed and pinned ones stay', () => {
    const first = recordImages(new Map(), images, new Set(['old', 'older', 'needed']), 0);
    const second = recordImages(first, images, new Set(['old', 'needed']), MINUTE_MS);
    const all = [...images, image('young', 10)];
    const needed = new Set(['needed']);
    const records = recordImages(second, all, needed, 3 * MINUTE_MS);
    const removed = (bytes: number): readonly string[] =>
      imagesToRemove(all, records, needed, bytes, 3 * MINUTE_MS).map(({ id }) => id);
    assert.deepEqual(removed(0), []);
    assert.deepEqual(removed(5), ['older']);
    assert.deepEqual(removed(Infinity), ['older', 'old']);
  });

  it('are removed from 85 % disk usage, down to 80 %', () => {
    assert.equal(excessBytes({ available: 160, capacity: 1_000 }), 0);
    assert.equal(excessBytes({ available: 150, capacity: 1_000 }), 50);
  });
});
