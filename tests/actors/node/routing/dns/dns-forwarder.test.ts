// Forwarding of queries for external names: which servers are asked, in which order, and how many at a time.

import assert from 'node:assert/strict';
import { encode } from 'dns-packet';
import { createDnsForwarder } from '../../../../../actors/node/routing/dns/dns-forwarder.ts';
import { createSeededRandom, wait } from '../../../../../runtime/index.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

const question = encode({
  type: 'query',
  id: 77,
  questions: [{ name: 'www.example.com', type: 'A' }],
});

const CLIENT = '10.244.1.2';

type Behaviour = 'answers' | 'fails' | 'is silent';

/** Servers by address; each gives its place in the list as id of nobody, and its code. */
function forwarderTo(servers: Readonly<Record<string, Behaviour>>) {
  const asked: string[] = [];
  const forward = createDnsForwarder({
    servers: () => Object.keys(servers),
    clock: createSimulation(1).peer('a').clock,
    random: createSeededRandom(1),
    exchange: (server, sent, _isDatagram, isReply) => {
      asked.push(server);
      if (servers[server] === 'is silent') return Promise.resolve(undefined);
      const reply = Buffer.from(sent);
      reply.writeUInt16BE(0x8000 | (servers[server] === 'fails' ? 2 : 0), 2);
      const forged = Buffer.from(reply);
      forged.writeUInt16BE(reply.readUInt16BE(0) ^ 1, 0);
      assert.equal(isReply(forged), false);
      assert.equal(isReply(sent), false);
      return Promise.resolve(isReply(reply) ? reply : undefined);
    },
  });
  return { forward, asked };
}

describe('a query for an external name', () => {
  const table: readonly (readonly [
    Readonly<Record<string, Behaviour>>,
    readonly string[],
    number | undefined,
  ])[] = [
    [{ a: 'answers', b: 'answers' }, ['a'], 0],
    [{ a: 'is silent', b: 'answers' }, ['a', 'b'], 0],
    [{ a: 'fails', b: 'answers' }, ['a', 'b'], 0],
    [{ a: 'fails', b: 'is silent' }, ['a', 'b'], 2],
    [{ a: 'is silent', b: 'is silent', c: 'is silent', d: 'answers' }, ['a', 'b', 'c'], undefined],
    [{}, [], undefined],
  ];
  for (const [servers, expected, rcode] of table) {
    const told = Object.entries(servers).map((entry) => entry.join(' '));
    it(`asks ${expected.join(', ') || 'nobody'} where ${told.join(', ') || 'there is none'}`, async () => {
      const { forward, asked } = forwarderTo(servers);
      const reply = await forward(question, true, CLIENT);
      assert.deepEqual(asked, expected);
      assert.equal(reply && reply.readUInt16BE(2) & 0xf, rcode);
      if (reply !== undefined) assert.equal(reply.readUInt16BE(0), 77);
    });
  }

  it('fails at once when its client has too many in flight, but not permanently', async () => {
    const settles: (() => void)[] = [];
    const forward = createDnsForwarder({
      servers: () => ['a'],
      clock: createSimulation(1).peer('a').clock,
      random: createSeededRandom(1),
      exchange: (_server, sent) => new Promise((settle) => settles.push(() => settle(sent))),
    });
    const waiting = Array.from({ length: 250 }, () => forward(question, true, CLIENT));
    assert.equal(await forward(question, true, CLIENT), undefined);
    waiting.push(forward(question, true, 'another'));
    assert.equal(settles.length, 251);
    settles.forEach((settle) => settle());
    await Promise.all(waiting);
    const next = forward(question, true, CLIENT);
    settles.at(-1)!();
    assert.notEqual(await next, undefined);
  });
});

/** What a server does: after how many milliseconds it answers, and whether it knows the name; undefined: never. */
type Manner = readonly [afterMs: number, isKnown: boolean] | undefined;

describe('servers that are slow or dead', () => {
  const SILENT: Manner = undefined;
  const table: readonly (readonly [
    string,
    readonly Manner[],
    readonly (readonly [number, string])[],
  ])[] = [
    [
      'cost a moment once, if the next one knows',
      [SILENT, [10, true]],
      [
        [410, 'yes'],
        [410, 'yes'],
      ],
    ],
    [
      'are waited for where the next one knows nothing',
      [
        [900, true],
        [10, false],
      ],
      [[900, 'yes']],
    ],
    [
      'are given up, and then not waited for',
      [SILENT, [10, false]],
      [
        [1_500, 'no'],
        [10, 'no'],
      ],
    ],
    [
      'have a limit, and a lower one when all are known to be silent',
      [SILENT, SILENT],
      [
        [4_000, 'nothing'],
        [1_500, 'nothing'],
      ],
    ],
  ];
  for (const [what, manners, expected] of table) {
    it(what, async () => {
      const simulation = createSimulation(1);
      const { clock, random } = simulation.peer('a');
      const forward = createDnsForwarder({
        servers: () => manners.map((_, index) => String(index)),
        clock,
        random,
        exchange: async (server, sent) => {
          const manner = manners[Number(server)];
          await wait(clock, manner?.[0] ?? 4_000);
          if (manner === undefined) return undefined;
          const reply = Buffer.from(sent);
          reply.writeUInt16BE(manner[1] ? 0x8000 : 0x8003, 2);
          reply.writeUInt16BE(manner[1] ? 1 : 0, 6);
          return reply;
        },
      });
      for (const [tookMs, said] of expected) {
        const beganMs = clock.monotonicMs();
        let received: string | undefined;
        void forward(question, true, CLIENT).then((reply) => {
          const code = reply && reply.readUInt16BE(2) & 0xf;
          received = code === undefined ? 'nothing' : code === 0 ? 'yes' : 'no';
        });
        await simulation.run({ until: () => received !== undefined, limitMs: 10_000 });
        assert.deepEqual([clock.monotonicMs() - beganMs, received], [tookMs, said]);
      }
    });
  }

  it('are retried, as datagrams get lost, and preferred again once they answer', async () => {
    const simulation = createSimulation(1);
    const { clock, random } = simulation.peer('a');
    let isDead = true;
    const asked: string[] = [];
    const forward = createDnsForwarder({
      servers: () => ['first', 'second'],
      clock,
      random,
      exchange: async (server, sent) => {
        asked.push(server);
        const isLost = server === 'first' && isDead;
        await wait(clock, isLost ? 4_000 : 10);
        if (isLost) return undefined;
        const reply = Buffer.from(sent);
        reply.writeUInt16BE(0x8003, 2);
        return reply;
      },
    });
    const ask = async (): Promise<readonly string[]> => {
      asked.length = 0;
      let isOver = false;
      void forward(question, true, CLIENT).then(() => (isOver = true));
      await simulation.run({ until: () => isOver, limitMs: 10_000 });
      return [...asked];
    };
    assert.deepEqual(await ask(), ['first', 'second', 'first']);
    assert.deepEqual(await ask(), ['second']);
    isDead = false;
    await simulation.run({ untilMs: simulation.nowMs() + 10_000 });
    assert.deepEqual(await ask(), ['second', 'first']);
    assert.deepEqual(await ask(), ['first']);
  });
});
