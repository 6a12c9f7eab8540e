// A query reaches all peers that store series, and names those that did not answer.

import assert from 'node:assert/strict';
import type { Duplex } from 'node:stream';
import { PassThrough } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { createSeriesSource } from '../../../../../actors/node/metrics/queries/series-source.ts';
import type { SeriesSourceDependencies } from '../../../../../actors/node/metrics/queries/series-source.ts';
import type { LocalQueryEngine } from '../../../../../actors/node/metrics/queries/local-results.ts';
import type { LeafQuery } from '../../../../../actors/promql/leaf.ts';
import { QueryError } from '../../../../../actors/promql/query-error.ts';
import type { Member } from '../../../../../mesh/index.ts';
import { duplexOf, ok } from '../../../../../runtime/index.ts';
import { createOwnTime } from '../../../../own-time.ts';

const clock = createOwnTime();

type Handler = (from: string, header: unknown, stream: Duplex) => void;

const ends = (): readonly [Duplex, Duplex] => {
  const [to, from] = [new PassThrough(), new PassThrough()];
  return [duplexOf({ readable: from, writable: to }), duplexOf({ readable: to, writable: from })];
};

const question: LeafQuery = {
  leaf: {
    matchers: [{ label: '__name__', operator: '=', value: 'up' }],
    apply: 'newest',
    rangeMs: 300_000,
    numbers: [],
  },
  steps: { startMs: 0, endMs: 60_000, stepMs: 30_000 },
};

const saying = (node: string, count = 1): LocalQueryEngine => ({
  answer: async function* () {
    const series = Array.from({ length: count }, (_, at) => ({
      labels: ['__name__', 'up', 'n', String(at), 'node', node],
      values: Float64Array.of(1, NaN, 3),
    }));
    yield series;
  },
  find: async () => [
    ['node', node],
    ['job', 'same'],
  ],
  describe: async () => [{ name: 'up', type: 'gauge', help: node, unit: '' }],
  newest: async function* () {
    for (let at = 0; at < count; at += 1_000) yield `up{node="${node}"} 1\n`.repeat(1_000);
  },
});

/** Nodes whose peers are as these say. */
function zone(
  peers: Readonly<
    Record<string, { readonly answers?: LocalQueryEngine; readonly status?: string }>
  >,
) {
  const handlers = new Map<string, Handler>();
  const facts = new Map<string, object>();
  const view = { list: () => Object.keys(peers).map((name) => ({ metadata: { name } })) };
  const sources = Object.entries(peers).map(([node, { answers }]) => {
    const mesh = {
      memberNamed: (name: string) =>
        ({
          peer: name,
          status: peers[name]?.status ?? 'alive',
          facts: facts.get(name) ?? {},
        }) as Member,
      setFacts: (told: object) => void facts.set(node, told),
      handleStream: (_: string, handler: Handler) => {
        handlers.set(node, handler);
        return () => handlers.delete(node);
      },
      openStream: async (to: string) => {
        const [near, far] = ends();
        handlers.get(to)!(node, {}, far);
        return ok(near);
      },
    };
    const parts = { node, view, mesh, clock, engine: answers };
    return [node, createSeriesSource(parts as unknown as SeriesSourceDependencies)] as const;
  });
  return new Map(sources);
}

describe('a metrics query', () => {
  it('is answered by all peers that store series, and the others are named', async () => {
    const sources = zone({
      a: { answers: saying('a') },
      b: { answers: saying('b', 3_000) },
      old: {},
      gone: { answers: saying('gone'), status: 'dead' },
    });
    for (const asked of ['a', 'old']) {
      const { series, missing } = await sources.get(asked)!.answer([question, question]);
      assert.deepEqual(
        series.map(({ length }) => length),
        [3_001, 3_001],
      );
      assert.deepEqual([...series[0]![0]!.values], [1, NaN, 3]);
      assert.deepEqual(missing, [
        'gone did not answer: it is dead',
        'old did not answer: it stores no metrics',
      ]);
    }
    const { series: known } = await sources.get('a')!.find([[]], 0, 1);
    assert.deepEqual(known.map((labels) => labels.join()).toSorted(), [
      'job,same',
      'node,a',
      'node,b',
    ]);
    const { metrics } = await sources.get('a')!.describe([[]]);
    assert.deepEqual(
      metrics.map(({ name }) => name),
      ['up'],
    );
  });

  it('is refused if the result is too large, at whichever peer', async () => {
    const refusing: LocalQueryEngine = {
      ...saying('b'),
      answer: async function* () {
        yield [];
        throw new QueryError('too much of b');
      },
    };
    const answer = (answers: LocalQueryEngine) =>
      zone({ a: { answers: saying('a') }, b: { answers } })
        .get('a')!
        .answer([question]);
    await assert.rejects(answer(refusing), new QueryError('too much of b'));
    await assert.rejects(answer(saying('b', 10_000)), /more than 10000 series/);
  });

  it('is refused as soon as too much was received, and not only at the end', async () => {
    const talkative: LocalQueryEngine = {
      ...saying('b'),
      answer: async function* () {
        for (;;) {
          yield* saying('b', 3_000).answer(question);
          await setImmediate();
        }
      },
    };
    const sources = zone({ a: { answers: saying('a') }, b: { answers: talkative } });
    await assert.rejects(sources.get('a')!.answer([question]), /more than 10000 series/);
  });

  it('for the newest values has no limit, and says in a comment who is missing', async () => {
    const peers = ['a', 'b', 'c', 'd', 'e'].map(
      (node) => [node, { answers: saying(node, 20_000) }] as const,
    );
    const sources = zone({ ...Object.fromEntries(peers), gone: { status: 'dead' } });
    let text = '';
    for await (const lines of sources.get('a')!.newest([[]])) text += lines;
    const lines = text.trimEnd().split('\n');
    assert.equal(lines.filter((line) => line.startsWith('up{')).length, 100_000);
    assert.ok(lines.includes('# gone did not answer: it is dead'));
  });

  it('counts a peer as missing if its response breaks off', async () => {
    const breaking: LocalQueryEngine = {
      ...saying('b'),
      answer: async function* () {
        yield [];
        throw new Error('a file cannot be read');
      },
    };
    const sources = zone({ a: { answers: saying('a') }, b: { answers: breaking } });
    const { series, missing } = await sources.get('a')!.answer([question]);
    assert.equal(series[0]!.length, 1);
    assert.match(missing.join(), /^b did not answer: /);
  });
});
