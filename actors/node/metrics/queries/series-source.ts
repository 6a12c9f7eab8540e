// Fans a metrics query out to all peers, and serves their queries to this peer.

import type { Duplex } from 'node:stream';
import { openMessageStream } from '../../../../mesh/index.ts';
import type { Member, Mesh } from '../../../../mesh/index.ts';
import { asSkeinError, SkeinError } from '../../../../runtime/index.ts';
import type { Clock } from '../../../../runtime/index.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { labelsKey } from '../../../promql/labels.ts';
import { SERIES_LIMIT, VALUES_LIMIT } from '../../../promql/leaf.ts';
import type { LeafSeries, LeafSource } from '../../../promql/leaf.ts';
import { labelBytes, READ_WORK_LIMIT, textBytes } from '../../../promql/query-budget.ts';
import type { QueryBudget } from '../../../promql/query-budget.ts';
import { createQueryPool } from '../../../promql/query-pool.ts';
import { OverloadError, QueryError } from '../../../promql/query-error.ts';
import { tooManySeries, tooManyValues } from './local-results.ts';
import type { LocalQueryEngine } from './local-results.ts';
import { receivedSeries, seriesResponse, seriesHeader } from './query-messages.ts';
import type { SeriesResponse, SeriesQuery } from './query-messages.ts';
import { responsesTo, serve } from './series-server.ts';

const PROTOCOL = '/skein/series/1';
const QUERY_TIMEOUT_MS = 10_000;
/** How many peers are asked at once; in a large cluster most links must first be opened. */
const CONCURRENT_PEERS_LIMIT = 64;
/** How many peers are asked at once for all their series, which stay in memory until they are passed on. */
const WHOLE_LIMIT = 4;

export interface SeriesSourceDependencies {
  /** The name of this peer's node. */
  readonly node: string;
  readonly view: Pick<ObjectView, 'list'>;
  readonly mesh: Pick<Mesh, 'memberNamed' | 'openStream' | 'handleStream' | 'setFacts'>;
  readonly clock: Clock;
  /** Undefined if this peer stores no series. */
  readonly answers: LocalQueryEngine | undefined;
}

export interface SeriesSource extends LeafSource {
  readonly close: () => void;
}

/** An estimate of the memory for a message. */
function bytesOf(answer: SeriesResponse): number {
  const sum = <T>(all: readonly T[], size: (one: T) => number): number =>
    all.reduce((total, one) => total + size(one), 0);
  if ('labels' in answer) return sum(answer.labels, labelBytes);
  if ('metrics' in answer)
    return sum(answer.metrics, ({ name, help, unit }) => labelBytes([name, help, unit]));
  if ('series' in answer) {
    // The values are copied once.
    return sum(
      answer.series,
      ({ labels, values, times }) =>
        labelBytes(labels) + 2 * (values.length + (times?.length ?? 0)),
    );
  }
  return 'lines' in answer ? textBytes(answer.lines) : 0;
}

/** Takes one message from a peer. Returns it without what other peers have already sent. */
type Receive = (answer: SeriesResponse) => SeriesResponse;

/** Enforces the budget as messages arrive: many peers together could send more than this one has memory for. */
function createReceiver(budget: QueryBudget): Receive {
  const seen = new Set<string>();
  const isNew = (key: string): boolean => seen.size < seen.add(key).size;
  let [series, values] = [0, 0];
  return (message) => {
    let answer = message;
    if ('labels' in answer) {
      answer = { labels: answer.labels.filter((labels) => isNew(labelsKey(labels))) };
      series += answer.labels.length;
    } else if ('metrics' in answer) {
      answer = { metrics: answer.metrics.filter(({ name }) => isNew(name)) };
    } else if ('series' in answer) {
      series += answer.series.length;
      for (const one of answer.series) values += one.values.length / 8;
    }
    if (series > SERIES_LIMIT) throw tooManySeries();
    if (values > VALUES_LIMIT) throw tooManyValues();
    budget.hold(bytesOf(answer));
    return answer;
  };
}

/** Why a peer cannot be asked. */
function troubleWith(member: Member | undefined): string | undefined {
  if (member === undefined) return 'it is not a member';
  if (member.status === 'dead' || member.status === 'left') return `it is ${member.status}`;
  // Peers of the first release crash on a stream of an unknown protocol.
  return member.facts.keepsSeries === true ? undefined : 'it stores no metrics';
}

export function createSeriesSource(parts: SeriesSourceDependencies): SeriesSource {
  const { node, view, mesh, clock, answers } = parts;
  const openBudget = createQueryPool(clock);
  const stop =
    answers === undefined
      ? () => undefined
      : mesh.handleStream(PROTOCOL, (_from, header, stream) => {
          const budget = openBudget(READ_WORK_LIMIT, seriesHeader.safeParse(header).data?.user);
          serve(answers, stream, budget)
            .catch(() => stream.destroy())
            .finally(() => budget.close());
        });
  if (answers !== undefined) mesh.setFacts({ keepsSeries: true });

  const askOther = async (
    asked: string,
    question: SeriesQuery,
    user: string | undefined,
    receive: Receive,
  ): Promise<SeriesResponse[]> => {
    const member = mesh.memberNamed(asked);
    const why = troubleWith(member);
    if (why !== undefined) throw new SkeinError('unavailable', why);
    let stream: Duplex | undefined;
    let isLate = false;
    const late = (): SkeinError =>
      new SkeinError('timeout', `no answer within ${QUERY_TIMEOUT_MS / 1_000} s`);
    const timer = clock.setTimer(QUERY_TIMEOUT_MS, () => {
      isLate = true;
      stream?.destroy(late());
    });
    try {
      const opened = await mesh.openStream(
        member!.peer,
        PROTOCOL,
        user === undefined ? {} : { user },
      );
      if (!opened.ok) throw opened.error;
      stream = opened.value;
      if (isLate) throw late();
      const talk = openMessageStream(stream);
      await talk.say(question);
      talk.end();
      const heard: SeriesResponse[] = [];
      for await (const answer of talk.hear(seriesResponse)) {
        if ('refused' in answer) {
          throw new (answer.isOverload === true ? OverloadError : QueryError)(answer.refused);
        }
        if ('end' in answer) return heard;
        heard.push(receive(answer));
      }
      throw new SkeinError('unavailable', 'its response was cut off');
    } catch (error) {
      throw isLate ? late() : error;
    } finally {
      timer.cancel();
      stream?.destroy();
    }
  };

  const askHere = async (
    known: LocalQueryEngine,
    question: SeriesQuery,
    user: string | undefined,
    receive: Receive,
  ): Promise<SeriesResponse[]> => {
    const said: SeriesResponse[] = [];
    const budget = openBudget(READ_WORK_LIMIT, user);
    try {
      for await (const answer of responsesTo(known, question, budget)) said.push(receive(answer));
      return said;
    } finally {
      budget.close();
    }
  };

  const allNodes = (): readonly string[] => {
    const nodes = view.list('Node').map(({ metadata }) => metadata?.name ?? '');
    return answers === undefined || nodes.includes(node) ? nodes : [...nodes, node];
  };

  /** The results of the peers that answer. Stops at the first `QueryError`. */
  const askAll = async (
    question: SeriesQuery,
    user: string | undefined,
    budget: QueryBudget,
    nodes = allNodes(),
  ) => {
    const said: SeriesResponse[] = [];
    const missing: string[] = [];
    const asked = nodes.values();
    const receive = createReceiver(budget);
    budget.onClose(() => (said.length = 0));
    const askInTurn = async (): Promise<void> => {
      for (const one of asked) {
        // After a refusal, no further peer is asked.
        budget.charge(0);
        try {
          const heard = await (one === node && answers !== undefined
            ? askHere(answers, question, user, receive)
            : askOther(one, question, user, receive));
          said.push(...heard);
        } catch (error) {
          if (error instanceof QueryError) throw error;
          missing.push(`${one} did not answer: ${asSkeinError(error).message}`);
        }
      }
    };
    await Promise.all(Array.from({ length: CONCURRENT_PEERS_LIMIT }, askInTurn));
    budget.charge(0);
    return { said, missing: missing.sort() };
  };

  /** The caller accounts for the messages from here on. */
  const collect = async (question: SeriesQuery, user: string | undefined) => {
    const budget = openBudget(READ_WORK_LIMIT, user);
    try {
      const { said, missing } = await askAll(question, user, budget);
      return { said: [...said], missing };
    } finally {
      budget.close();
    }
  };

  return {
    openBudget,
    answer: async (asked, user) => {
      if (asked.length === 0) return { series: [], missing: [] };
      const questions = asked.map(({ leaf, steps }) => ({
        leaf: { ...leaf, matchers: [...leaf.matchers], numbers: [...leaf.numbers] },
        steps,
      }));
      const { said, missing } = await collect({ type: 'answer', questions }, user);
      const series = questions.map((): LeafSeries[] => []);
      for (const answer of said) {
        if (!('series' in answer)) continue;
        series[answer.question]?.push(...answer.series.map(receivedSeries));
      }
      return { series, missing };
    },
    find: async (selectors, fromMs, untilMs, only, user) => {
      const wanted = selectors.map((matchers) => [...matchers]);
      const times = { fromMs, untilMs, ...(only !== undefined && { only }) };
      const { said, missing } = await collect({ type: 'find', selectors: wanted, ...times }, user);
      return {
        series: said.flatMap((answer) => ('labels' in answer ? answer.labels : [])),
        missing,
      };
    },
    describe: async (selectors, user) => {
      const wanted = selectors.map((matchers) => [...matchers]);
      const { said, missing } = await collect({ type: 'describe', selectors: wanted }, user);
      return {
        metrics: said.flatMap((answer) => ('metrics' in answer ? answer.metrics : [])),
        missing,
      };
    },
    newest: async function* (selectors, user) {
      const question: SeriesQuery = {
        type: 'newest',
        selectors: selectors.map((matchers) => [...matchers]),
      };
      const nodes = allNodes();
      for (let first = 0; first < nodes.length; first += WHOLE_LIMIT) {
        const budget = openBudget(READ_WORK_LIMIT, user);
        try {
          const some = nodes.slice(first, first + WHOLE_LIMIT);
          const { said, missing } = await askAll(question, user, budget, some);
          for (const sentence of missing) yield `# ${sentence.replaceAll('\n', ' ')}\n`;
          for (const answer of said) if ('lines' in answer) yield answer.lines;
          // If the pool closed the budget while a slow client was reading, lines are missing.
          budget.charge(0);
        } finally {
          budget.close();
        }
      }
    },
    close: stop,
  };
}
