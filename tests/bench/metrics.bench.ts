// What storing metrics costs a peer: CPU time to parse a scrape, add it, write the journal and files and run queries,
// and memory.
//
//     npm run bench -- metrics [--series 10000] [--rows 240]

import { mkdtempSync, rmSync, readdirSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { createLocalQueryEngine } from '../../actors/node/metrics/queries/local-results.ts';
import { readExported } from '../../actors/node/metrics/scrape/scrape-text.ts';
import { openTable } from '../../actors/node/metrics/store/series-head.ts';
import { openSeriesStore, type SeriesStore } from '../../actors/node/metrics/store/series-store.ts';
import { nodeDisk } from '../../consensus/index.ts';
import { createSeededRandom, createSystemClock } from '../../runtime/index.ts';
import { withoutPauses } from '../actors/node/metrics/store-fixture.ts';
import { createRingLogger } from '../runtime/simulator/ring-logger.ts';

const START_MS = 1.8e12;
const PERIOD_MS = 30_000;

const { values: words } = parseArgs({
  options: {
    series: { type: 'string', default: '10000' },
    rows: { type: 'string', default: '240' },
  },
});
const [series, rows] = [Number(words.series), Number(words.rows)];
const { float, integer } = createSeededRandom(1);
const clock = createSystemClock();

const cpuMs = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
};
const heldMb = (): number => {
  globalThis.gc?.();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return (heapUsed + arrayBuffers) / 1e6;
};

/** Counters, gauges that seldom change, memory, seconds of CPU, and noise, by turns. */
const steps: readonly ((value: number) => number)[] = [
  (value) => value + integer(50),
  (value) => (float() < 0.05 ? integer(100) : value),
  (value) => value + (float() < 0.5 ? 0 : (integer(100) - 50) * 4_096),
  (value) => Math.round(value * 1_000 + integer(15_000)) / 1_000,
  () => float(),
];
const values = new Float64Array(series).fill(1e6);
function text(count: number): string {
  const lines: string[] = [];
  for (let at = 0; at < count; at++) {
    values[at] = steps[at % steps.length]!(values[at]!);
    const name = `app_metric_${Math.floor(at / 20)}`;
    lines.push(`${name}{method="GET",path="/api/v1/orders/${at % 20}",code="200"} ${values[at]}`);
  }
  return lines.join('\n');
}

/** Keeps so many series for so many rows in a directory of their own. */
async function keep(directory: string, count: number, until: number) {
  const log = createRingLogger(clock, 10);
  const store = await openSeriesStore({ disk: nodeDisk(), directory, budgetBytes: Infinity, log });
  let [readMs, addMs] = [0, 0];
  for (let row = 0; row < until; row++) {
    const said = text(count);
    const beganMs = cpuMs();
    const head = store.head();
    const table = openTable(head, 'app', ['namespace', 'shop', 'pod', 'web-0'], false);
    const read = withoutPauses(readExported(said, table, (one) => head.texts[one]!, Infinity));
    if (!read.ok) throw read.error;
    const doneMs = cpuMs();
    await store.add(START_MS + row * PERIOD_MS, [read.value]);
    readMs += doneMs - beganMs;
    addMs += cpuMs() - doneMs;
  }
  return { store, readMs: readMs / until, addMs: addMs / until };
}

/** A typical dashboard query: the rate of some series over two hours. */
async function ask(store: SeriesStore): Promise<number> {
  const answers = createLocalQueryEngine({
    store: async () => store,
    description: () => undefined,
    clock,
  });
  const endMs = START_MS + rows * PERIOD_MS;
  let answered = 0;
  for await (const some of answers.answer({
    leaf: {
      matchers: [{ label: 'path', operator: '=', value: '/api/v1/orders/0' }],
      apply: 'rate',
      rangeMs: 300_000,
      numbers: [],
    },
    steps: { startMs: endMs - 7_200_000, endMs, stepMs: 60_000 },
  })) {
    answered += some.length;
  }
  return answered;
}

const directory = mkdtempSync(join(tmpdir(), 'skein-metrics-'));
try {
  // So that compiled code does not count as memory of series.
  const { store: first } = await keep(join(directory, 'first'), 100, 50);
  await ask(first);
  await first.close();
  const beforeMb = heldMb();
  const kept = join(directory, 'kept');
  const { store, readMs, addMs } = await keep(kept, series, rows);
  const memoryMb = heldMb() - beforeMb;
  const askedMs = cpuMs();
  const answered = await ask(store);
  const questionMs = cpuMs() - askedMs;

  // A row two hours later seals the head.
  const sealingMs = cpuMs();
  await store.add(START_MS + 7_200_000 + rows * PERIOD_MS, []);
  const sealMs = cpuMs() - sealingMs;
  const bytes = readdirSync(kept)
    .filter((name) => name.endsWith('.series'))
    .reduce((sum, name) => sum + statSync(join(kept, name)).size, 0);
  await store.close();
  const round = (value: number): number => Math.round(value * 100) / 100;
  console.log(
    JSON.stringify({
      series,
      rows,
      readMsPerScrape: round(readMs),
      addMsPerScrape: round(addMs),
      memoryMb: round(memoryMb),
      bytesPerSample: round(bytes / series / rows),
      sealMs: round(sealMs),
      seriesAnswered: answered,
      questionMs: round(questionMs),
    }),
  );
} finally {
  rmSync(directory, { recursive: true });
}
