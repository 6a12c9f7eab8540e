// The limits on PromQL queries and log searches, on a peer with a heap of 256 MB. Those that need pods are in
// metrics-limits.long.test.ts.

import assert from 'node:assert/strict';
import { useQueryPeer, type Reply } from './query-peer.ts';

interface Limit {
  readonly name: string;
  readonly send: (size: number) => Promise<Reply>;
  /** A usual size, one just below the limit, and one just above it. */
  readonly sizes: readonly [usual: number, below: number, above: number];
  readonly refusal: RegExp;
  readonly status?: number;
}

const times = (count: number, text: string): string[] => Array<string>(count).fill(text);
const patternOf = (size: number): string => 'a{100}'.repeat(size / 100) + '.'.repeat(size % 100);

describe('limits on queries, with a heap of 256 MB', () => {
  const { get, post } = useQueryPeer();
  const instant = (query: string): Promise<Reply> => post('query', { query });
  const range = (query: string, steps: number, step = 1): Promise<Reply> =>
    post('query_range', { query, start: '0', end: `${(steps - 1) * step}`, step: `${step}` });
  const search = (name: string, text: string): Promise<Reply> =>
    get(`/apis/skein.dev/v1/logs?${name}=${encodeURIComponent(text)}`);

  /** One series whose label `a` has this length. */
  const labelled = (length: number): string => {
    const seed = `label_replace(vector(1), "a", "${'x'.repeat(length / 64)}", "", "")`;
    const rest = `label_replace(${seed}, "b", "${'x'.repeat(length % 64)}", "", "")`;
    return `label_join(${rest}, "a", "", ${times(64, '"a"').join()}, "b")`;
  };
  /** Over 1,000 steps, each operand takes 8 MiB while the others are evaluated. */
  const operands = (count: number): string =>
    `count(${times(count, 'count_values("v", vector(time()))').join(' and (')}${')'.repeat(count)}`;

  const limits: readonly Limit[] = [
    {
      name: 'the length of a query',
      send: (size) => instant('up'.padEnd(size)),
      sizes: [300, 20_000, 20_001],
      refusal: /characters, the limit is 20000/,
    },
    {
      name: 'nesting',
      send: (size) => instant(`${'abs('.repeat(size)}up${')'.repeat(size)}`),
      sizes: [10, 500, 501],
      refusal: /more than 500 operators/,
    },
    {
      name: 'labels in a list',
      send: (size) => instant(`sum by (${times(size, 'a').join()}) (up)`),
      sizes: [4, 100, 101],
      refusal: /labels in one list, the limit is 100/,
    },
    {
      name: 'matchers',
      send: (size) => instant(`up{${times(size, 'a!="b"').join()}}`),
      sizes: [4, 100, 101],
      refusal: /matchers in one selector, the limit is 100/,
    },
    {
      name: 'arguments',
      send: (size) => instant(`sort_by_label(up, ${times(size - 1, '"a"').join()})`),
      sizes: [4, 100, 101],
      refusal: /arguments, the limit is 100/,
    },
    {
      name: 'steps',
      send: (size) => range('vector(1)', size),
      sizes: [500, 11_000, 11_001],
      refusal: /steps are too many, the limit is 11000/,
    },
    {
      name: 'regular expressions',
      send: (size) => instant(`up{a=~"${patternOf(size)}"}`),
      sizes: [30, 5_000, 5_001],
      refusal: /limit is 5000 instructions/,
    },
    {
      name: 'one match',
      send: (size) =>
        instant(`label_replace(${labelled(size)}, "c", "", "a", "${patternOf(100)}")`),
      sizes: [60, 30_000, 30_001],
      refusal: /limit is 3000000 characters times instructions/,
    },
    {
      name: 'a built label',
      send: (size) => instant(labelled(size)),
      sizes: [100, 65_536, 65_537],
      refusal: /limit is 65536 characters/,
    },
    {
      name: 'memory',
      send: (size) => range(operands(size), 1_000),
      sizes: [1, 15, 16],
      refusal: /limit is 128 MiB/,
    },
    {
      name: 'work',
      send: (size) => range(`count_over_time(vector(1)[${size}s:1s])`, 11_000, 0.001),
      sizes: [60, 9_000, 9_200],
      refusal: /limit is 100000000 steps/,
    },
    {
      name: 'match[]',
      send: (size) =>
        post(
          'series',
          times(size, 'up').map((one): [string, string] => ['match[]', one]),
        ),
      sizes: [5, 500, 501],
      refusal: /limit is 500 selectors/,
    },
    {
      name: 'a form',
      send: (size) => post('query', { query: '1', x: 'x'.repeat(size - 'query=1&x='.length) }),
      sizes: [500, 262_144, 262_145],
      refusal: /limit is 256 KiB/,
      status: 413,
    },
    {
      name: 'texts of a log search',
      send: (size) => search('contains', 'x'.repeat(size)),
      sizes: [20, 4_096, 4_097],
      refusal: /exceed 4096 characters/,
    },
    {
      name: 'regular expressions of a log search',
      send: (size) => search('regexp', patternOf(size)),
      sizes: [30, 5_000, 5_001],
      refusal: /limit is 5000 instructions/,
    },
  ];
  for (const { name, send: sendSize, sizes, refusal, status = 400 } of limits) {
    it(`accepts ${name} up to the limit, and names the limit above it`, async () => {
      const [usual, below, above] = sizes;
      for (const size of [10 * usual, below]) {
        const reply = await sendSize(size);
        assert.equal(reply.status, 200, `${size}: ${reply.body.slice(0, 300)}`);
      }
      const reply = await sendSize(above);
      assert.match(reply.body.slice(0, 2_000), refusal);
      assert.equal(reply.status, status);
    });
  }

  it('refuses some of many large queries at once, and goes on serving', async () => {
    const replies = await Promise.all(times(12, operands(8)).map((query) => range(query, 1_000)));
    assert.deepEqual(new Set(replies.map(({ status }) => status)), new Set([200, 429]));
    assert.match(replies.find(({ status }) => status === 429)!.body, /limit of 160 MiB/);
    assert.equal((await range(operands(15), 1_000)).status, 200);
  });
});
