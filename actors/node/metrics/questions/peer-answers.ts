// What this peer answers about its own series.

import type { Clock } from '../../../../runtime/index.ts';
import { foldInto } from '../../../series/groups.ts';
import { LOOKBACK_MS, SERIES_LIMIT, stepCount, VALUES_LIMIT } from '../../../series/leaf.ts';
import type { LeafQuestion, LeafSeries, MetricDescription } from '../../../series/leaf.ts';
import { chosenLabels, labelsKey, labelValue, METRIC_NAME } from '../../../series/labels.ts';
import type { Labels } from '../../../series/labels.ts';
import type { Matcher } from '../../../series/matchers.ts';
import { QuestionError } from '../../../series/question-error.ts';
import type { Descriptions } from '../descriptions.ts';
import type { SeriesStore } from '../store/series-store.ts';
import { answerInTurns } from './answer-in-turns.ts';
import { newestLines } from './newest-lines.ts';
import { findSeries, storedSeries } from './stored-series.ts';

/** How many values are worked out for one leaf, where they are not sent: a few seconds of work. */
const FOLDED_LIMIT = 30_000_000;

export interface PeerAnswers {
  /** A few series at a time. Throws a `QuestionError` if there are too many. */
  readonly answer: (question: LeafQuestion) => AsyncGenerator<readonly LeafSeries[]>;
  readonly find: (
    selectors: readonly (readonly Matcher[])[],
    fromMs: number,
    untilMs: number,
    only?: string,
  ) => Promise<readonly Labels[]>;
  readonly describe: (
    selectors: readonly (readonly Matcher[])[],
  ) => Promise<readonly MetricDescription[]>;
  readonly newest: (selectors: readonly (readonly Matcher[])[]) => AsyncGenerator<string>;
}

export interface AnswerParts {
  readonly store: () => Promise<Pick<SeriesStore, 'newest' | 'parts'>>;
  readonly description: Descriptions['of'];
  readonly clock: Clock;
}

export const tooManySeries = (): QuestionError =>
  new QuestionError(
    `more than ${SERIES_LIMIT} series answer this: name more labels, such as a namespace`,
  );

export const tooManyValues = (limit = VALUES_LIMIT): QuestionError =>
  new QuestionError(
    `more than ${limit} values answer this: ask for a shorter time, longer steps or fewer series`,
  );

function requireRoom(series: number, values: number): void {
  if (series > SERIES_LIMIT) throw tooManySeries();
  if (values > VALUES_LIMIT) throw tooManyValues();
}

/** What `only` of `LeafSource.find` leaves. */
function wantedOf(labels: Labels, only: string | undefined): Labels {
  if (only === undefined) return labels;
  if (only === '') return labels.map((text, at) => (at % 2 === 0 ? text : ''));
  return chosenLabels(labels, (name) => name === only);
}

export function createPeerAnswers({ store, description, clock }: AnswerParts): PeerAnswers {
  const parts = async () => (await store()).parts();
  const find: PeerAnswers['find'] = async (selectors, fromMs, untilMs, only) => {
    const known = new Map<string, Labels>();
    for (const matchers of selectors) {
      for (const { labels } of await findSeries(
        await parts(),
        { matchers, fromMs, untilMs },
        clock,
      )) {
        const wanted = wantedOf(labels, only);
        known.set(labelsKey(wanted), wanted);
      }
      if (known.size > SERIES_LIMIT) throw tooManySeries();
    }
    return [...known.values()];
  };
  return {
    find,
    describe: async (selectors) => {
      const untilMs = clock.wallMs();
      const known = new Map<string, MetricDescription>();
      for (const matchers of selectors) {
        const wanted = { matchers, fromMs: untilMs - LOOKBACK_MS, untilMs };
        for (const { labels, pieces } of await findSeries(await parts(), wanted, clock)) {
          const found = description(labelValue(labels, METRIC_NAME), pieces.at(-1)!.series.table);
          if (found !== undefined) known.set(found.name, found);
        }
      }
      return [...known.values()];
    },
    newest: async function* (selectors) {
      yield* newestLines((await store()).newest(), selectors, clock);
    },
    answer: async function* ({ leaf, steps }) {
      const found = await findSeries(
        await parts(),
        {
          matchers: leaf.matchers,
          fromMs: steps.startMs - Math.max(leaf.rangeMs, LOOKBACK_MS),
          untilMs: steps.endMs,
          apply: leaf.apply,
        },
        clock,
      );
      const { fold, apply } = leaf;
      const count = apply === 'samples' ? 0 : stepCount(steps);
      if (fold === undefined) requireRoom(found.length, found.length * count);
      else if (found.length * count > FOLDED_LIMIT) throw tooManyValues(FOLDED_LIMIT);
      const groups = new Map<string, LeafSeries>();
      for await (const stored of storedSeries(found, count, clock)) {
        const series = await answerInTurns(leaf, steps, stored, clock);
        if (fold === undefined) yield series;
        else foldInto(groups, fold, series);
        requireRoom(groups.size, groups.size * count);
      }
      if (groups.size > 0) yield [...groups.values()];
    },
  };
}
