// Fans a metrics query out to all peers, and serves their queries to this peer.

import type { Duplex } from 'node:stream';
import { openMessageStream, type Member, type Mesh } from '../../../../mesh/index.ts';
import { asSkeinError, SkeinError, type Clock } from '../../../../runtime/index.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { labelsKey } from '../../../promql/labels.ts';
import { SERIES_LIMIT, VALUES_LIMIT } from '../../../promql/leaf.ts';
import type { LeafSeries, LeafSource } from '../../../promql/leaf.ts';
import { labelBytes, READ_WORK_LIMIT, textBytes } from '../../../promql/query-budget.ts';
import type { QueryBudget } from '../../../promql/query-budget.ts';
import { createQueryPool } from '../../../promql/query-pool.ts';
import { OverloadError, QueryError } from '../../../promql/query-error.ts';
import { tooManySeries, tooManyValues, type LocalQueryEngine } from './local-results.ts';
import { receivedSeries, seriesResponse, seriesHeader } from '../../../promql/query-messages.ts';
import type { SeriesResponse, SeriesQuery } from '../../../promql/query-messages.ts';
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
  readonly engine: LocalQueryEngine | undefined;
}

export interface SeriesSource extends LeafSource {
  readonly close: () => void;
}

/** An estimate of the memory for a message. */
function bytesOf(response: SeriesResponse): number {
  const sum = <T>(all: readonly T[], size: (one: T) => number): number =>
    all.reduce((total, one) => total + size(one), 0);
  if ('labels' in response) return sum(response.labels, labelBytes);
  if ('metrics' in response)
    return sum(response.metrics, ({ name, help, unit }) => labelBytes([name, help, unit]));
  if ('series' in response) {
    // The values are copied once.
    return sum(
      response.series,
      ({ labels, values, times }) =>
        labelBytes(labels) + 2 * (values.length + (times?.length ?? 0)),
    );
  }
  return 'lines' in response ? textBytes(response.lines) : 0;
}

/** Receives one message from a peer, and returns it without the entries that other peers have already sent. */
type Receive = (response: SeriesResponse) => SeriesResponse;

/** Enforces the budget as messages arrive: many peers together could send more than this one has memory for. */
function createReceiver(budget: QueryBudget): Receive {
  const seen = new Set<string>();
  const isNew = (key: string): boolean => seen.size < seen.add(key).size;
  let series = 0;
  let values = 0;
  return (message) => {
    let response = message;
    if ('labels' in response) {
      response = { labels: response.labels.filter((labels) => isNew(labelsKey(labels))) };
      series += response.labels.length;
    } else if ('metrics' in response) {
      response = { metrics: response.metrics.filter(({ name }) => isNew(name)) };
    } else if ('series' in response) {
      series += response.series.length;
      for (const one of response.series) values += one.values.length / 8;
    }
    if (series > SERIES_LIMIT) throw tooManySeries();
    if (values > VALUES_LIMIT) throw tooManyValues();
    budget.hold(bytesOf(response));
    return response;
  };
}

/** Why a peer cannot be asked. */
function problemWith(member: Member | undefined): string | undefined {
  if (member === undefined) return 'it is not a member';
  if (member.status === 'dead' || member.status === 'left') return `it is ${member.status}`;
  return member.facts.keepsSeries === true ? undefined : 'it stores no metrics';
}

export function createSeriesSource(deps: SeriesSourceDependencies): SeriesSource {
  const { node, view, mesh, clock, engine } = deps;
  const openBudget = createQueryPool(clock);
  const stop =
    engine === undefined
      ? () => undefined
      : mesh.handleStream(PROTOCOL, (_from, header, stream) => {
          const budget = openBudget(READ_WORK_LIMIT, seriesHeader.safeParse(header).data?.user);
          serve(engine, stream, budget)
            .catch(() => stream.destroy())
            .finally(() => budget.close());
        });
  if (engine !== undefined) mesh.setFacts({ keepsSeries: true });

  const askOther = async (
    asked: string,
    query: SeriesQuery,
    user: string | undefined,
    receive: Receive,
  ): Promise<SeriesResponse[]> => {
    const member = mesh.memberNamed(asked);
    const why = problemWith(member);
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
      const connection = openMessageStream(stream);
      await connection.send(query);
      connection.end();
      const received: SeriesResponse[] = [];
      for await (const response of connection.receive(seriesResponse)) {
        if ('refused' in response) {
          throw new (response.isOverload === true ? OverloadError : QueryError)(response.refused);
        }
        if ('end' in response) return received;
        received.push(receive(response));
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
    query: SeriesQuery,
    user: string | undefined,
    receive: Receive,
  ): Promise<SeriesResponse[]> => {
    const responses: SeriesResponse[] = [];
    const budget = openBudget(READ_WORK_LIMIT, user);
    try {
      for await (const response of responsesTo(known, query, budget))
        responses.push(receive(response));
      return responses;
    } finally {
      budget.close();
    }
  };

  const allNodes = (): readonly string[] => {
    const nodes = view.list('Node').map(({ metadata }) => metadata.name);
    return engine === undefined || nodes.includes(node) ? nodes : [...nodes, node];
  };

  /** The results of the peers that answer. Stops at the first `QueryError`. */
  const askAll = async (
    query: SeriesQuery,
    user: string | undefined,
    budget: QueryBudget,
    nodes = allNodes(),
  ) => {
    const responses: SeriesResponse[] = [];
    const missing: string[] = [];
    const asked = nodes.values();
    const receive = createReceiver(budget);
    budget.onClose(() => (responses.length = 0));
    const askInTurn = async (): Promise<void> => {
      for (const one of asked) {
        // After a refusal, no further peer is asked.
        budget.charge(0);
        try {
          const received = await (one === node && engine !== undefined
            ? askHere(engine, query, user, receive)
            : askOther(one, query, user, receive));
          responses.push(...received);
        } catch (error) {
          if (error instanceof QueryError) throw error;
          missing.push(`${one} did not answer: ${asSkeinError(error).message}`);
        }
      }
    };
    await Promise.all(Array.from({ length: CONCURRENT_PEERS_LIMIT }, askInTurn));
    budget.charge(0);
    return { said: responses, missing: missing.sort() };
  };

  /** The caller accounts for the messages from here on. */
  const collect = async (query: SeriesQuery, user: string | undefined) => {
    const budget = openBudget(READ_WORK_LIMIT, user);
    try {
      const { said: responses, missing } = await askAll(query, user, budget);
      return { said: [...responses], missing };
    } finally {
      budget.close();
    }
  };

  return {
    openBudget,
    answer: async (asked, user) => {
      if (asked.length === 0) return { series: [], missing: [] };
      const queries = asked.map(({ leaf, steps }) => ({
        leaf: { ...leaf, matchers: [...leaf.matchers], numbers: [...leaf.numbers] },
        steps,
      }));
      const { said: responses, missing } = await collect(
        { type: 'answer', questions: queries },
        user,
      );
      const series = queries.map((): LeafSeries[] => []);
      for (const response of responses) {
        if (!('series' in response)) continue;
        series[response.question]?.push(...response.series.map(receivedSeries));
      }
      return { series, missing };
    },
    find: async (selectors, fromMs, untilMs, only, user) => {
      const wanted = selectors.map((matchers) => [...matchers]);
      const times = { fromMs, untilMs, ...(only !== undefined && { only }) };
      const { said: responses, missing } = await collect(
        { type: 'find', selectors: wanted, ...times },
        user,
      );
      return {
        series: responses.flatMap((response) => ('labels' in response ? response.labels : [])),
        missing,
      };
    },
    describe: async (selectors, user) => {
      const wanted = selectors.map((matchers) => [...matchers]);
      const { said: responses, missing } = await collect(
        { type: 'describe', selectors: wanted },
        user,
      );
      return {
        metrics: responses.flatMap((response) => ('metrics' in response ? response.metrics : [])),
        missing,
      };
    },
    newest: async function* (selectors, user) {
      const query: SeriesQuery = {
        type: 'newest',
        selectors: selectors.map((matchers) => [...matchers]),
      };
      const nodes = allNodes();
      for (let first = 0; first < nodes.length; first += WHOLE_LIMIT) {
        const budget = openBudget(READ_WORK_LIMIT, user);
        try {
          const some = nodes.slice(first, first + WHOLE_LIMIT);
          const { said: responses, missing } = await askAll(query, user, budget, some);
          for (const sentence of missing) yield `# ${sentence.replaceAll('\n', ' ')}\n`;
          for (const response of responses) if ('lines' in response) yield response.lines;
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
