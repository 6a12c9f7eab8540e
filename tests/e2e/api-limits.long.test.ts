// The API limits that take longer to reach, on a real peer with a heap of 256 MB: custom kinds, many large writes,
// watches.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2';
import { readYaml } from '../../runtime/index.ts';
import { definition, DEFINITIONS, PARTIES, version } from '../actors/api/definition-fixture.ts';
import { skein } from './cluster.ts';
import { CONFIG_MAPS, expectAnswer, mapOf, startSmallHeapPeer, times } from './small-heap-peer.ts';
import type { Answer, SmallHeapPeer } from './small-heap-peer.ts';

const listOf = (items: object): object => ({ type: 'array', items });

const PARTY = {
  type: 'object',
  properties: {
    numbers: listOf({ type: 'integer' }),
    branching: listOf({ type: 'integer', allOf: times(99, () => ({ minimum: 0 })) }),
    filled: listOf({
      type: 'object',
      properties: { a: { type: 'string', default: 'x'.repeat(1_021) } },
    }),
    free: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  },
};

describe('the API of a peer with a heap of 256 MB, under long loads', function () {
  this.timeout(600_000);
  let peer: SmallHeapPeer;
  before(async () => {
    peer = await startSmallHeapPeer();
    expectAnswer(await peer.ask('POST', DEFINITIONS, definition(version(PARTY))), 201);
  });
  after(() => peer.stop());
  afterEach(async () => expectAnswer(await peer.ask('GET', '/livez'), 200));

  const party = (spec: unknown, name = ''): Promise<Answer> =>
    peer.ask('POST', name === '' ? `${PARTIES}?dryRun=All` : PARTIES, {
      apiVersion: 'example.com/v1',
      kind: 'Party',
      metadata: { name: name || 'tried' },
      spec,
    });

  it("limits the work of a user's schema", async () => {
    const branching = (count: number): Promise<Answer> =>
      party({ branching: times(count, () => 1) });
    expectAnswer(await branching(9_900), 201);
    expectAnswer(await branching(10_100), 422, /more than 1000000 steps/);
    expectAnswer(await branching(100_000), 422, /more than 1000000 steps/);
    const filled = (count: number): Promise<Answer> => party({ filled: times(count, () => ({})) });
    expectAnswer(await filled(1_536), 201);
    expectAnswer(await filled(1_537), 422, /defaults of the schema add more than 1572864/);
    expectAnswer(await filled(15_360), 422, /defaults of the schema add more than 1572864/);
    const wrong = await party({ numbers: times(190_000, () => 'a') });
    expectAnswer(wrong, 422);
    assert.ok(wrong.text.length < 100_000);
  });

  it('limits the size of a pattern', async () => {
    const define = (count: number): Promise<Answer> => {
      const made = definition(version({ type: 'string', pattern: '[ab]{1000}'.repeat(count) }));
      return peer.ask('PATCH', `${DEFINITIONS}/parties.example.com?dryRun=All`, made, {
        'content-type': 'application/merge-patch+json',
      });
    };
    expectAnswer(await define(100), 200);
    expectAnswer(await define(101), 422, /more than 100000 instructions/);
    expectAnswer(await define(1_000), 422, /more than 100000 instructions/);
  });

  it('stores an object with the most values, and answers with it in YAML', async () => {
    const spec = { free: { list: times(19_000, (i) => ({ a: times(8, () => i % 10) })) } };
    expectAnswer(await party(spec, 'large'), 201);
    const answer = await peer.ask('GET', `${PARTIES}/large`, undefined, {
      accept: 'application/yaml',
    });
    const read = readYaml(answer.text);
    assert.ok(read.ok);
    assert.deepEqual((read.value[0] as { spec: unknown }).spec, spec);
  });

  it('lets large writes wait for memory, and answers each', async () => {
    const data = mapOf(20_000);
    const free = { list: times(190_000, () => []) };
    const answers = await Promise.all([
      ...times(10, (i) => peer.ask('POST', CONFIG_MAPS, { metadata: { name: `many-${i}` }, data })),
      ...times(20, () => party({ free })),
    ]);
    const codes = answers.map(({ code }) => code);
    assert.ok(codes.includes(201));
    assert.deepEqual(
      codes.filter((code) => code !== 201 && code !== 429),
      [],
    );
  });

  it('does not keep stored objects parsed that are far larger than their text', async () => {
    const session = connect(peer.api, peer.credentials);
    try {
      await once(session.request({ ':path': `${PARTIES}?watch=1` }).resume(), 'response');
      // Just short enough for the cache of parsed objects.
      const free = { list: times(10_000, () => [[]]) };
      for (let i = 0; i < 300; i++) expectAnswer(await party({ free }, `dense-${i}`), 201);
    } finally {
      session.destroy();
    }
  });

  it('gives the ServiceAccounts of one namespace half of the watches, and doctor names it', async () => {
    const sessions: ClientHttp2Session[] = [];
    let opened = 0;
    const watch = async (namespace: string): Promise<unknown> => {
      if (opened++ % 200 === 0) sessions.push(connect(peer.api, peer.credentials));
      const stream = sessions.at(-1)!.request({
        ':path': '/api/v1/namespaces/default/secrets?watch=1',
        'impersonate-user': `system:serviceaccount:${namespace}:account-${opened}`,
        'impersonate-group': 'system:masters',
      });
      const [headers] = (await once(
        stream.on('error', () => undefined),
        'response',
      )) as [IncomingHttpHeaders];
      return headers[':status'];
    };
    try {
      for (let round = 0; round < 100; round++) {
        const codes = await Promise.all(times(50, () => watch('greedy')));
        assert.deepEqual(new Set(codes), new Set([200]));
      }
      assert.equal(await watch('greedy'), 429);
      assert.equal(await watch('other'), 200);
      const { out } = await skein(['doctor', '--kubeconfig', peer.kubeconfig]);
      assert.match(out, /namespace greedy has 5000/);
    } finally {
      for (const session of sessions) session.destroy();
    }
  });
});
