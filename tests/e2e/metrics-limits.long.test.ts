// The limits on scrapes, series and log lines, with real pods on a peer with a heap of 256 MB.

import assert from 'node:assert/strict';
import { PEER, useQueryPeer } from './query-peer.ts';
import { insist } from './small-zone.ts';
import { setTimeout as delay } from 'node:timers/promises';
import { eventually } from '../until.ts';

const MIB = 1024 * 1024;

interface Export {
  readonly series: number;
  /** Of each series, in characters. */
  readonly length?: number;
  /** Comments fill the body up to this size. */
  readonly bytes?: number;
  readonly isZipped?: boolean;
}

const EXPORTER = `
  const { metric, series, length = 0, bytes = 0, isZipped } = JSON.parse(process.argv[1]);
  const line = (_, at) => (metric + '{n="' + at + '",pad="').padEnd(length - 2, 'x') + '"} 1\\n';
  const text = Array.from({ length: series }, line).join('').padEnd(bytes, '# HELP a b\\n');
  const body = isZipped ? require('node:zlib').gzipSync(text) : text;
  require('node:http')
    .createServer((_, response) => response.writeHead(200, isZipped ? { 'content-encoding': 'gzip' } : {}).end(body))
    .listen(process.env.SKEIN_PORT_METRICS ?? 9090, process.env.SKEIN_POD_IP);`;

const pod = (
  namespace: string,
  name: string,
  words: readonly string[],
  annotations = {},
): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace, name, annotations },
  spec: {
    containers: [
      {
        name: 'main',
        image: 'none',
        command: [process.execPath, '-e', ...words],
        ports: [{ name: 'metrics', containerPort: 9090 }],
      },
    ],
  },
});

const exporter = (namespace: string, name: string, what: Export): object =>
  pod(namespace, name, [EXPORTER, JSON.stringify({ metric: namespace, ...what })], {
    'prometheus.io/scrape': 'true',
  });

describe('limits on metrics and logs, with a heap of 256 MB', () => {
  const { zone, get, post } = useQueryPeer();
  const apply = (...items: readonly object[]): Promise<unknown> =>
    insist(() =>
      zone.skein(
        PEER,
        ['apply', '-f', '-'],
        JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
      ),
    );
  const namespace = (name: string): object => ({
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name },
  });
  /** The values of a query, by the label `by`. */
  const values = async (query: string, by: string): Promise<Record<string, number>> => {
    const { status, body } = await post('query', { query });
    assert.equal(status, 200, body);
    const { data } = JSON.parse(body) as {
      data: { result: { metric: Record<string, string>; value: [number, string] }[] };
    };
    return Object.fromEntries(
      data.result.map(({ metric, value }) => [metric[by] ?? '', Number(value[1])]),
    );
  };
  /** Scrapes are 30 s apart, so this polls slowly. */
  const until = (query: string, by: string, expected: Record<string, number>): Promise<unknown> =>
    eventually<Record<string, number>>(
      () => delay(2_000).then(() => values(query, by)),
      (found) => Object.entries(expected).every(([key, value]) => found[key] === value),
    );
  const doctor = async (): Promise<string> =>
    (await zone.skein(PEER, ['doctor', '-o', 'json'])).out;

  it('scrapes targets up to the limits, and says why it refuses the others', async () => {
    const targets: Readonly<Record<string, readonly [Export, up: number]>> = {
      'samples-below': [{ series: 10_000, length: 600 }, 1],
      'samples-above': [{ series: 10_001 }, 0],
      'length-below': [{ series: 1, length: 16_384 }, 1],
      'length-above': [{ series: 1, length: 16_385 }, 0],
      'bytes-below': [{ series: 1, bytes: 10 * MIB }, 1],
      'bytes-above': [{ series: 1, bytes: 10 * MIB + 1 }, 0],
      zipped: [{ series: 1, bytes: 50 * MIB, isZipped: true }, 0],
    };
    const entries = Object.entries(targets);
    await apply(
      namespace('edge'),
      ...entries.map(([name, [what]]) => exporter('edge', name, what)),
    );
    await until('up', 'pod', Object.fromEntries(entries.map(([name, [, up]]) => [name, up])));
    const reasons = [
      /samples-above.*than 1000\d samples/,
      /length-above.*limit is 16384/,
      /bytes-above.*10 MiB/,
      /zipped.*compressed/,
    ];
    await eventually(
      () => delay(5_000).then(doctor),
      (said) => reasons.every((reason) => reason.test(said)),
    );
  });

  it('limits the series of a selector and of an operator', async () => {
    const below = 'edge{pod="samples-below"}';
    assert.equal((await post('query', { query: below })).status, 200);
    assert.match((await post('query', { query: 'edge' })).body, /more than 10000 series/);
    assert.equal((await post('series', { 'match[]': below })).status, 200);
    assert.match((await post('series', { 'match[]': 'edge' })).body, /more than 10000 series/);
    const copy = (at: number): string =>
      `label_replace(sum by (n) (-${below}), "c", "${at}", "", "")`;
    const copies = `${copy(1)} or ${copy(2)} or ${copy(3)}`;
    assert.deepEqual(await values(`count(${copies})`, ''), { '': 30_000 });
    assert.match(
      (await post('query', { query: `count(${copies} or vector(1))` })).body,
      /limit is 30000/,
    );
  });

  it('gives a later namespace its share of a full peer, and names the users', async () => {
    const large = { series: 9_900, length: 500 };
    await apply(
      namespace('flood'),
      ...[1, 2, 3, 4, 5, 6].map((at) => exporter('flood', `p${at}`, large)),
    );
    await until('sum by (namespace) (up)', 'namespace', { flood: 6 });
    await apply(namespace('small'), exporter('small', 'web', { series: 5_000 }));
    await until('count(small)', '', { '': 5_000 });
    const counts = await values('count by (namespace) ({job="main"})', 'namespace');
    assert.ok(counts['flood']! > 30_000 && counts['flood']! < 35_000, JSON.stringify(counts));
    assert.ok(counts['edge']! > 10_000, JSON.stringify(counts));
    assert.match(
      await doctor(),
      /most in the namespaces flood \(\d+\), edge \(\d+\), small \(5002\)/,
    );
  });

  it('survives many queries over all series at once', async () => {
    const replies = await Promise.all(
      Array.from({ length: 4 }, () => [
        post('query', { query: 'count({job="main"})' }),
        post('labels', {}),
        post('query', { query: 'edge{pod="samples-below"}' }),
      ]).flat(),
    );
    assert.deepEqual(
      replies.filter(({ status }) => status !== 200 && status !== 429),
      [],
    );
    assert.equal((await post('labels', {})).status, 200);
    assert.equal((await post('metadata', {})).status, 200);
    const { body } = await get('/prometheus/federate?match[]={job="main"}');
    assert.ok(body.split('\n').length > 45_000);
  });

  it('searches 16 MiB of a log line of 20 MiB, and stops a search that takes too long', async () => {
    const writer = `const bit = (_, at) => 'ab'[Math.imul(at * at, 2654435761) >>> 31];
      const text = Array.from({ length: ${MIB} }, bit).join('');
      console.log(text.repeat(15) + 'needle' + text.repeat(5) + 'beyond');
      console.log('last');
      setInterval(() => {}, 1e6);`;
    await apply(pod('default', 'writer', [writer]));
    const search = (query: string): ReturnType<typeof get> =>
      get(`/apis/skein.dev/v1/logs?pod=writer&${query}`);
    const linesWith = async (text: string): Promise<number> =>
      (await search(`contains=${text}`)).body.split('"text":').length - 1;
    await eventually(
      () => delay(1_000).then(() => linesWith('last')),
      (count) => count === 1,
    );
    assert.deepEqual([await linesWith('needle'), await linesWith('beyond')], [1, 0]);
    const { body } = await search('limit=1000&context=20');
    assert.ok(body.length > 128 * 1024 && body.length < 132 * 1024, `${body.length} bytes`);
    const slow = await search(`regexp=${encodeURIComponent(`[a]${'[ab]{1000}'.repeat(4)}[cd]`)}`);
    assert.match(slow.body, /limit of 14 s|"late":\[\{/);
    assert.equal(await linesWith('needle'), 1);
  });
});
