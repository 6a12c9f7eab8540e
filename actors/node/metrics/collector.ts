// One turn of collecting: what this peer measures itself, and what pods of this node export.

import type { Clock } from '../../../runtime/index.ts';
import { labelsKey } from '../../series/labels.ts';
import type { Labels } from '../../series/labels.ts';
import { createDescriptions } from './descriptions.ts';
import type { Descriptions } from './descriptions.ts';
import type { Scrape, ScrapeTarget } from './scrape/scrape-target.ts';
import { readExported } from './scrape/scrape-text.ts';
import { openTable } from './store/series-head.ts';
import type { Reading } from './store/series-head.ts';
import type { SeriesStore } from './store/series-store.ts';

/** What this peer measures, in Prometheus' text format. */
export interface OwnExport {
  readonly key: string;
  readonly labels: Labels;
  readonly text: string;
}

const SAMPLES_LIMIT = 10_000;
/** Those that we add to what a target says. */
const ADDED_SAMPLES = 2;
/** How many targets are asked at once. */
const ASKED_LIMIT = 8;
/** Nobody is asked after this time, so that a turn ends before the next one. */
const ASKING_LIMIT_MS = 15_000;
/** A target that does not answer is told the second time: it may only be starting. */
const FAILED_LIMIT = 2;
const TOLD_LIMIT = 16;

export interface CollectorParts {
  readonly store: () => Promise<SeriesStore>;
  readonly readOwn: () => Promise<readonly OwnExport[]>;
  readonly targets: () => Promise<readonly ScrapeTarget[]>;
  readonly scrape: Scrape;
  readonly clock: Clock;
}

export interface Collector {
  readonly collect: (signal: AbortSignal) => Promise<void>;
  /** What is missing and why, as sentences; none when all is well. */
  readonly troubles: () => readonly string[];
  readonly description: Descriptions['of'];
}

interface Failure {
  readonly sentence: string;
  readonly times: number;
}

export function createCollector(parts: CollectorParts): Collector {
  const { readOwn, scrape, clock } = parts;
  const descriptions = createDescriptions();
  let failures = new Map<string, Failure>();
  let refused = 0;
  let store: SeriesStore | undefined;

  const collect: Collector['collect'] = async (signal) => {
    store = await parts.store();
    const head = store.head();
    const atMs = clock.wallMs();
    const read = (key: string, labels: Labels, isOwn: boolean, text: string, limit: number) => {
      // A pod may get another address or other labels.
      const table = openTable(head, `${key} ${labelsKey(labels)}`, labels, isOwn);
      return readExported(text, table, (series) => head.texts[series]!, limit);
    };
    const readings: Reading[] = [];
    const keep = (reading: Reading, text: string): void => {
      readings.push(reading);
      descriptions.learn(reading.table, text, reading.added.length > 0);
    };
    for (const { key, labels, text } of await readOwn()) {
      const exported = read(key, labels, true, text, Infinity);
      if (!exported.ok) throw exported.error;
      keep(exported.value, text);
    }

    const failed = new Map<string, Failure>();
    const ask = async ({ key, name, labels, address }: ScrapeTarget): Promise<void> => {
      const beganMs = clock.monotonicMs();
      const answer = await scrape(address, signal);
      const seconds = (clock.monotonicMs() - beganMs) / 1_000;
      const told = (isUp: number): string => `\nup ${isUp}\nscrape_duration_seconds ${seconds}\n`;
      const limit = SAMPLES_LIMIT + ADDED_SAMPLES;
      const text = answer.ok ? answer.value + told(1) : '';
      const exported = answer.ok ? read(key, labels, false, text, limit) : answer;
      if (exported.ok) {
        keep(exported.value, text);
        return;
      }
      const { code, message } = exported.error;
      const times = code === 'unavailable' ? (failures.get(key)?.times ?? 0) + 1 : FAILED_LIMIT;
      failed.set(key, { sentence: `pod ${name} gives no metrics: ${message}`, times });
      const down = read(key, labels, false, told(0), limit);
      if (down.ok) readings.push(down.value);
    };
    let unknown: unknown;
    const wanted = await parts.targets().catch((error: unknown): readonly ScrapeTarget[] => {
      unknown = error;
      return [];
    });
    // Those that failed come last, so they cannot keep others from their turn.
    const targets = [...wanted]
      .sort((a, b) => Number(failures.has(a.key)) - Number(failures.has(b.key)))
      .values();
    const untilMs = clock.monotonicMs() + ASKING_LIMIT_MS;
    const askInTurn = async (): Promise<void> => {
      for (const target of targets) {
        const before = failures.get(target.key);
        if (clock.monotonicMs() < untilMs) await ask(target);
        else if (before !== undefined) failed.set(target.key, before);
      }
    };
    await Promise.all(Array.from({ length: ASKED_LIMIT }, askInTurn));
    if (signal.aborted) return;
    failures = failed;
    descriptions.endTurn();
    refused = await store.add(atMs, readings);
    // Without an engine no pod can be asked. What the machine does meanwhile is kept all the same.
    if (unknown !== undefined) throw unknown;
  };

  return {
    collect,
    troubles: () => {
      const disk = store?.trouble();
      return [
        ...(disk === undefined ? [] : [`metrics cannot be written to the disk: ${disk}`]),
        ...(refused === 0 ? [] : [`there are too many series: ${refused} new ones are not kept`]),
        ...[...failures.values()]
          .filter(({ times }) => times >= FAILED_LIMIT)
          .map(({ sentence }) => sentence),
      ].slice(0, TOLD_LIMIT);
    },
    description: descriptions.of,
  };
}
