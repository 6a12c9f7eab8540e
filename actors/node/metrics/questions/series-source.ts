// Asks all peers about their series, and answers those who ask this one.

import type { Duplex } from 'node:stream';
import { talkOver } from '../../../../mesh/index.ts';
import type { Member, Mesh } from '../../../../mesh/index.ts';
import { asSkeinError, SkeinError } from '../../../../runtime/index.ts';
import type { Clock } from '../../../../runtime/index.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { labelsKey } from '../../../series/labels.ts';
import type { Labels } from '../../../series/labels.ts';
import { SERIES_LIMIT, VALUES_LIMIT } from '../../../series/leaf.ts';
import type { LeafSeries, LeafSource, MetricDescription } from '../../../series/leaf.ts';
import { QuestionError } from '../../../series/question-error.ts';
import { tooManySeries, tooManyValues } from './peer-answers.ts';
import type { PeerAnswers } from './peer-answers.ts';
import { receivedSeries, sentSeries, seriesAnswer, seriesQuestion } from './question-messages.ts';
import type { SeriesAnswer, SeriesQuestion } from './question-messages.ts';

const PROTOCOL = '/skein/series/1';
const ANSWER_LIMIT_MS = 10_000;
/** How many peers are asked at once; in a large cluster most links must first be opened. */
const ASKED_LIMIT = 64;
/** How many are asked at once for all that they have, which is in memory until it is handed on. */
const WHOLE_LIMIT = 4;
/** About how long a message is. */
const MESSAGE_BYTES = 256 * 1024;
/** A guess at what a series needs beside its values. */
const LABELS_BYTES = 256;

export interface SeriesSourceParts {
  /** The name of this peer's node. */
  readonly node: string;
  readonly view: Pick<ObjectView, 'list'>;
  readonly mesh: Pick<Mesh, 'memberNamed' | 'openStream' | 'handleStream' | 'setFacts'>;
  readonly clock: Clock;
  /** Undefined where no series are kept. */
  readonly answers: PeerAnswers | undefined;
}

export interface SeriesSource extends LeafSource {
  readonly close: () => void;
}

/** A message has a limit, and series of many steps reach it soon. */
function* inMessages<T>(all: readonly T[], bytesOf: (one: T) => number): Generator<T[]> {
  let [part, bytes]: [T[], number] = [[], 0];
  for (const one of all) {
    part.push(one);
    bytes += bytesOf(one);
    if (bytes < MESSAGE_BYTES) continue;
    yield part;
    [part, bytes] = [[], 0];
  }
  if (part.length > 0) yield part;
}

/**
 * Refuses what is too much as soon as it is heard: many peers together could say more than this one has memory for.
 */
function createCount(): (answer: SeriesAnswer) => void {
  const found = new Set<string>();
  let [series, values] = [0, 0];
  return (answer) => {
    if ('labels' in answer) for (const labels of answer.labels) found.add(labelsKey(labels));
    if ('series' in answer) {
      series += answer.series.length;
      for (const one of answer.series) values += one.values.length / 8;
    }
    if (series > SERIES_LIMIT || found.size > SERIES_LIMIT) throw tooManySeries();
    if (values > VALUES_LIMIT) throw tooManyValues();
  };
}

/** What a peer says to a question, part by part. */
async function* answersTo(
  answers: PeerAnswers,
  question: SeriesQuestion,
): AsyncGenerator<SeriesAnswer> {
  switch (question.type) {
    case 'answer':
      for (const [at, one] of question.questions.entries()) {
        for await (const series of answers.answer(one)) {
          for (const some of inMessages(
            series,
            ({ values }) => LABELS_BYTES + 16 * values.length,
          )) {
            yield { question: at, series: some.map(sentSeries) };
          }
        }
      }
      return;
    case 'find':
      for (const some of inMessages(
        await answers.find(question.selectors, question.fromMs, question.untilMs, question.only),
        (labels) => labels.join().length,
      )) {
        yield { labels: some.map((labels) => [...labels]) };
      }
      return;
    case 'describe':
      for (const some of inMessages(
        await answers.describe(question.selectors),
        ({ help }) => LABELS_BYTES + help.length,
      )) {
        yield { metrics: some };
      }
      return;
    case 'newest':
      for await (const lines of answers.newest(question.selectors)) yield { lines };
  }
}

async function serve(answers: PeerAnswers, stream: Duplex): Promise<void> {
  const talk = talkOver(stream);
  try {
    for await (const question of talk.hear(seriesQuestion)) {
      for await (const answer of answersTo(answers, question)) await talk.say(answer);
      break;
    }
    await talk.say({ end: true } satisfies SeriesAnswer);
  } catch (error) {
    if (!(error instanceof QuestionError)) throw error;
    await talk.say({ refused: error.message } satisfies SeriesAnswer);
  }
  talk.end();
}

/** Why a peer cannot be asked. */
function troubleWith(member: Member | undefined): string | undefined {
  if (member === undefined) return 'it is not a member';
  if (member.status === 'dead' || member.status === 'left') return `it is ${member.status}`;
  // Peers of the first release end when they get a stream that they do not know.
  return member.facts.keepsSeries === true ? undefined : 'it keeps no metrics';
}

export function createSeriesSource(parts: SeriesSourceParts): SeriesSource {
  const { node, view, mesh, clock, answers } = parts;
  const stop =
    answers === undefined
      ? () => undefined
      : mesh.handleStream(PROTOCOL, (_from, _header, stream) => {
          serve(answers, stream).catch(() => stream.destroy());
        });
  if (answers !== undefined) mesh.setFacts({ keepsSeries: true });

  const askOther = async (
    asked: string,
    question: SeriesQuestion,
    count: (answer: SeriesAnswer) => void,
  ): Promise<SeriesAnswer[]> => {
    const member = mesh.memberNamed(asked);
    const why = troubleWith(member);
    if (why !== undefined) throw new SkeinError('unavailable', why);
    let stream: Duplex | undefined;
    let isLate = false;
    const late = (): SkeinError =>
      new SkeinError('timeout', `no answer within ${ANSWER_LIMIT_MS / 1_000} s`);
    const timer = clock.setTimer(ANSWER_LIMIT_MS, () => {
      isLate = true;
      stream?.destroy(late());
    });
    try {
      const opened = await mesh.openStream(member!.peer, PROTOCOL, {});
      if (!opened.ok) throw opened.error;
      stream = opened.value;
      if (isLate) throw late();
      const talk = talkOver(stream);
      await talk.say(question);
      talk.end();
      const heard: SeriesAnswer[] = [];
      for await (const answer of talk.hear(seriesAnswer)) {
        if ('refused' in answer) throw new QuestionError(answer.refused);
        if ('end' in answer) return heard;
        count(answer);
        heard.push(answer);
      }
      throw new SkeinError('unavailable', 'its answer broke off');
    } catch (error) {
      throw isLate ? late() : error;
    } finally {
      timer.cancel();
      stream?.destroy();
    }
  };

  const askHere = async (
    known: PeerAnswers,
    question: SeriesQuestion,
    count: (answer: SeriesAnswer) => void,
  ): Promise<SeriesAnswer[]> => {
    const said: SeriesAnswer[] = [];
    for await (const answer of answersTo(known, question)) {
      count(answer);
      said.push(answer);
    }
    return said;
  };

  const allNodes = (): readonly string[] => {
    const nodes = view.list('Node').map(({ metadata }) => metadata?.name ?? '');
    return answers === undefined || nodes.includes(node) ? nodes : [...nodes, node];
  };

  /** What those of them say that answer. Stops with the first `QuestionError`. */
  const askAll = async (question: SeriesQuestion, nodes = allNodes()) => {
    const said: SeriesAnswer[] = [];
    const missing: string[] = [];
    const asked = nodes.values();
    const count = createCount();
    const askInTurn = async (): Promise<void> => {
      for (const one of asked) {
        try {
          const heard =
            one === node && answers !== undefined
              ? askHere(answers, question, count)
              : askOther(one, question, count);
          said.push(...(await heard));
        } catch (error) {
          if (error instanceof QuestionError) throw error;
          missing.push(`${one} did not answer: ${asSkeinError(error).message}`);
        }
      }
    };
    await Promise.all(Array.from({ length: ASKED_LIMIT }, askInTurn));
    return { said, missing: missing.sort() };
  };

  return {
    answer: async (questions) => {
      if (questions.length === 0) return { series: [], missing: [] };
      const { said, missing } = await askAll({
        type: 'answer',
        questions: questions.map(({ leaf, steps }) => ({
          leaf: { ...leaf, matchers: [...leaf.matchers], numbers: [...leaf.numbers] },
          steps,
        })),
      });
      const series = questions.map((): LeafSeries[] => []);
      for (const answer of said) {
        if (!('series' in answer)) continue;
        series[answer.question]?.push(...answer.series.map(receivedSeries));
      }
      return { series, missing };
    },
    find: async (selectors, fromMs, untilMs, only) => {
      const wanted = selectors.map((matchers) => [...matchers]);
      const times = { fromMs, untilMs, ...(only !== undefined && { only }) };
      const { said, missing } = await askAll({ type: 'find', selectors: wanted, ...times });
      const known = new Map<string, Labels>();
      for (const answer of said) {
        if (!('labels' in answer)) continue;
        for (const labels of answer.labels) known.set(labelsKey(labels), labels);
      }
      return { series: [...known.values()], missing };
    },
    describe: async (selectors) => {
      const wanted = selectors.map((matchers) => [...matchers]);
      const { said, missing } = await askAll({ type: 'describe', selectors: wanted });
      const known = new Map<string, MetricDescription>();
      for (const answer of said) {
        if (!('metrics' in answer)) continue;
        for (const metric of answer.metrics) known.set(metric.name, metric);
      }
      return { metrics: [...known.values()], missing };
    },
    newest: async function* (selectors) {
      const wanted = selectors.map((matchers) => [...matchers]);
      const nodes = allNodes();
      for (let first = 0; first < nodes.length; first += WHOLE_LIMIT) {
        const some = nodes.slice(first, first + WHOLE_LIMIT);
        const { said, missing } = await askAll({ type: 'newest', selectors: wanted }, some);
        for (const sentence of missing) yield `# ${sentence.replaceAll('\n', ' ')}\n`;
        for (const answer of said) if ('lines' in answer) yield answer.lines;
      }
    },
    close: stop,
  };
}
