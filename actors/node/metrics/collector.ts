// Runs one scrape cycle: collects this peer's own measurements, and scrapes the pods of this node.

import { createTurns, failed, SkeinError, wait } from '../../../runtime/index.ts';
import type { Clock, Result } from '../../../runtime/index.ts';
import { labelsKey, type Labels } from '../../promql/labels.ts';
import { createDescriptions, type Descriptions } from './descriptions.ts';
import { metricsFindings, type MetricsState } from './metrics-findings.ts';
import { scrapeOrder } from './scrape/scrape-order.ts';
import type { Scrape, ScrapePlan, ScrapeProblem, ScrapeTarget } from './scrape/scrape-target.ts';
import { readExported } from './scrape/scrape-text.ts';
import { createSeriesQuota, type SeriesQuota } from './series-quota.ts';
import { openTable, type Reading, type SeriesHead } from './store/series-head.ts';
import type { SeriesStore } from './store/series-store.ts';

/** What this peer measures, in Prometheus' text format. */
export interface OwnExport {
  readonly key: string;
  readonly labels: Labels;
  readonly text: string;
}

const SAMPLES_LIMIT = 10_000;
/** The samples that Skein adds to each target's own. */
const ADDED_SAMPLES = 2;
/** How many targets are scraped at once. */
const CONCURRENT_SCRAPES_LIMIT = 8;
/** No scrape starts after this time, so that a cycle ends before the next one. */
const CYCLE_TIMEOUT_MS = 15_000;
/** A failing target is reported at its second failure, since it may only be starting. */
const FAILED_LIMIT = 2;

export interface CollectorDependencies {
  readonly store: () => Promise<SeriesStore>;
  readonly readOwn: () => Promise<readonly OwnExport[]>;
  readonly targets: () => Promise<ScrapePlan>;
  readonly scrape: Scrape;
  readonly clock: Clock;
}

export interface Collector {
  readonly collect: (signal: AbortSignal) => Promise<void>;
  /** What is missing and why, as sentences; none when all is well. */
  readonly problems: () => readonly string[];
  readonly description: Descriptions['of'];
}

interface Failure extends ScrapeProblem {
  readonly times: number;
}

/** What all targets of one cycle share. */
interface ScrapeCycle extends Pick<CollectorDependencies, 'scrape' | 'clock'> {
  readonly head: SeriesHead;
  readonly quota: SeriesQuota;
  readonly descriptions: Descriptions;
  readonly signal: AbortSignal;
}

async function read(
  { head, clock }: ScrapeCycle,
  { key, labels, text }: OwnExport,
  isOwn: boolean,
): Promise<Result<Reading>> {
  // A pod may get another address or other labels.
  const table = openTable(head, `${key} ${labelsKey(labels)}`, labels, isOwn);
  const limit = isOwn ? Infinity : SAMPLES_LIMIT + ADDED_SAMPLES;
  const slices = readExported(text, table, (series) => head.texts[series]!, limit);
  let next = slices.next();
  for (; next.done !== true; next = slices.next()) await wait(clock, 0);
  return next.value;
}

function describe({ descriptions }: ScrapeCycle, { table, added }: Reading, text: string): void {
  descriptions.learn(table, text, added.length > 0);
}

/** Records the samples of a target, or `up` = 0 if the scrape fails. Resolves with the reason for a failure. */
async function record(
  turn: ScrapeCycle,
  target: ScrapeTarget,
  body: Result<Buffer | string>,
  tookMs: number,
): Promise<SkeinError | undefined> {
  const health = (up: 0 | 1): string => `\nup ${up}\nscrape_duration_seconds ${tookMs / 1_000}\n`;
  const text = body.ok ? body.value.toString() + health(1) : '';
  const exported = body.ok ? await read(turn, { ...target, text }, false) : body;
  if (exported.ok) describe(turn, exported.value, text);
  const reading = exported.ok ? exported : await read(turn, { ...target, text: health(0) }, false);
  if (reading.ok) turn.quota.offer(reading.value);
  return exported.ok ? undefined : exported.error;
}

/** Resolves with the targets that failed, by their keys. */
async function scrapeAll(
  turn: ScrapeCycle,
  targets: readonly ScrapeTarget[],
  before: ReadonlyMap<string, Failure>,
): Promise<ReadonlyMap<string, Failure>> {
  const { scrape, clock, signal } = turn;
  const failures = new Map<string, Failure>();
  // Targets that failed last time come last, so that they cannot starve the others.
  const order = scrapeOrder(
    targets.toSorted((a, b) => Number(before.has(a.key)) - Number(before.has(b.key))),
  );
  const untilMs = clock.monotonicMs() + CYCLE_TIMEOUT_MS;
  const why = `other targets used up the ${CYCLE_TIMEOUT_MS / 1_000} s in which scrapes may begin`;
  const skipped = failed(new SkeinError('unavailable', why));
  // Responses are parsed one at a time, so that only one body is on the heap.
  const inTurn = createTurns();
  const work = async (): Promise<void> => {
    for (const { target, namespace, done } of order) {
      const beganMs = clock.monotonicMs();
      const body = beganMs < untilMs ? await scrape(target.address, signal) : skipped;
      const tookMs = clock.monotonicMs() - beganMs;
      const error = await inTurn('parse', () => record(turn, target, body, tookMs));
      done(clock.monotonicMs() - beganMs);
      if (body === skipped) await wait(clock, 0);
      if (error === undefined) continue;
      const earlier = before.get(target.key);
      const times = error.code === 'unavailable' ? (earlier?.times ?? 0) + 1 : FAILED_LIMIT;
      const sentence = `failed to scrape pod ${target.name}: ${error.message}`;
      const isKnown = body === skipped && earlier !== undefined;
      failures.set(target.key, {
        namespace,
        times,
        sentence: isKnown ? earlier.sentence : sentence,
      });
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_SCRAPES_LIMIT }, work));
  return failures;
}

export function createCollector(deps: CollectorDependencies): Collector {
  const { readOwn, scrape, clock } = deps;
  const descriptions = createDescriptions();
  let failures: ReadonlyMap<string, Failure> = new Map();
  let state: Omit<MetricsState, 'diskProblem'> = { ownRefused: 0, usage: [], problems: [] };
  let store: SeriesStore | undefined;

  const collect: Collector['collect'] = async (signal) => {
    store = await deps.store();
    const head = store.head();
    const atMs = clock.wallMs();
    const turn = { head, quota: createSeriesQuota(head), descriptions, scrape, clock, signal };
    const own: Reading[] = [];
    for (const exported of await readOwn()) {
      const reading = await read(turn, exported, true);
      if (!reading.ok) throw reading.error;
      describe(turn, reading.value, exported.text);
      own.push(reading.value);
    }
    let unknown: unknown;
    const plan = await deps.targets().catch((error: unknown): ScrapePlan => {
      unknown = error;
      return { targets: [], problems: [] };
    });
    const found = await scrapeAll(turn, plan.targets, failures);
    if (signal.aborted) return;
    failures = found;
    descriptions.endTurn();
    const { readings, usage, isCrowded } = turn.quota.allot();
    if (readings.length > 0) await wait(clock, 0);
    const ownRefused = await store.add(atMs, [...own, ...readings], isCrowded);
    const lasting = [...failures.values()].filter(({ times }) => times >= FAILED_LIMIT);
    state = { ownRefused, usage, problems: [...plan.problems, ...lasting] };
    // Without the engine no pod can be scraped, but the machine's own metrics are still recorded.
    if (unknown !== undefined) throw unknown;
  };

  return {
    collect,
    problems: () => metricsFindings({ ...state, diskProblem: store?.problem() }),
    description: descriptions.of,
  };
}
