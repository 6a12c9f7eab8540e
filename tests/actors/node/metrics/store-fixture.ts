// A store of series on a simulated disk, and what targets say to it.

import assert from 'node:assert/strict';
import { createLocalQueryEngine } from '../../../../actors/node/metrics/queries/local-results.ts';
import { readExported } from '../../../../actors/node/metrics/scrape/scrape-text.ts';
import { openTable } from '../../../../actors/node/metrics/store/series-head.ts';
import { openSeriesStore } from '../../../../actors/node/metrics/store/series-store.ts';
import type { SeriesStore } from '../../../../actors/node/metrics/store/series-store.ts';
import { labelValue } from '../../../../actors/promql/labels.ts';
import type { LeafFunction } from '../../../../actors/promql/leaf.ts';
import { createSimulatedDisk } from '../../../simulation/simulated-disk.ts';
import { createVirtualTime, seededRandom } from '../../../consensus/log/virtual-time.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';

export const PERIOD_MS = 30_000;

export interface Told {
  readonly key?: string;
  readonly isOwn?: boolean;
  readonly text: string;
}

export function withoutPauses<T>(slices: Generator<void, T>): T {
  for (;;) {
    const next = slices.next();
    if (next.done === true) return next.value;
  }
}

export function createStoreFixture(seed = 1) {
  const time = createVirtualTime();
  const { clock } = time;
  const disk = createSimulatedDisk({ clock, random: seededRandom(seed) });
  const log = createRingLogger(clock, 100);
  const run = async <T>(promise: Promise<T>): Promise<T> => {
    const result = await time.run(promise);
    assert.notEqual(result, 'over');
    return result as T;
  };
  const open = (budgetBytes = Infinity, pause = () => Promise.resolve()): Promise<SeriesStore> =>
    run(openSeriesStore({ disk: disk.boot(), directory: '/metrics', budgetBytes, log, pause }));

  /** One turn in which these targets say this. */
  const add = (store: SeriesStore, atMs: number, ...targets: readonly Told[]): Promise<number> => {
    const head = store.head();
    const readings = targets.map(({ key = 'web', isOwn = false, text }) => {
      const table = openTable(head, key, ['pod', key], isOwn);
      const read = withoutPauses(
        readExported(text, table, (series) => head.texts[series]!, Infinity),
      );
      if (!read.ok) throw read.error;
      return read.value;
    });
    return store.add(atMs, readings);
  };

  const ask = async (
    store: SeriesStore,
    name: string,
    [fromMs, untilMs]: readonly [number, number],
    apply: LeafFunction = 'samples',
  ): Promise<ReadonlyMap<string, readonly (readonly [number, number])[]>> => {
    const answers = createLocalQueryEngine({
      store: async () => store,
      description: () => undefined,
      clock,
    });
    const leaf = {
      matchers: [{ label: '__name__', operator: '=', value: name }],
      apply,
      rangeMs: apply === 'newest' ? 300_000 : untilMs - fromMs,
      numbers: [],
    } as const;
    const steps = { startMs: untilMs, endMs: untilMs, stepMs: 0 };
    const found = new Map<string, readonly (readonly [number, number])[]>();
    const hear = async (): Promise<void> => {
      for await (const series of answers.answer({ leaf, steps })) {
        for (const { labels, values, times } of series) {
          const samples = Array.from(
            values,
            (value, at) => [times?.[at] ?? untilMs, value] as const,
          );
          found.set(labelValue(labels, 'pod'), samples);
        }
      }
    };
    await run(hear());
    return found;
  };
  return { disk, log, run, open, add, ask, clock };
}
