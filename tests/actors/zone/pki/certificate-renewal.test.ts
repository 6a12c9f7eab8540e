// When a certificate is renewed, and what happens when nobody signs; tokens that are past their time.

import assert from 'node:assert/strict';
import {
  createJoinToken,
  listJoinTokens,
  revokeJoinToken,
} from '../../../../actors/zone/pki/join-tokens.ts';
import { keepRenewed } from '../../../../actors/zone/pki/certificate-renewal.ts';
import { tokensEnd, tokensPrefix } from '../../../../actors/zone/pki/records.ts';
import { tokenCollection } from '../../../../actors/zone/pki/token-collection.ts';
import type { Behalf } from '../../../../actors/objects/store/write-origin.ts';
import { parseToken } from '../../../../mesh/index.ts';
import { failed, ok, SkeinError, spawnLoop } from '../../../../runtime/index.ts';
import { spawnOn } from '../../../runtime/simulated-system.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

const dayMs = 86_400_000;

describe('a certificate', () => {
  const world = (refusals: number) => {
    const simulation = createSimulation(1);
    const { clock, random } = simulation.peer('a');
    const from = clock.wallMs();
    let period = { notBeforeMs: from, notAfterMs: from + 300 * dayMs };
    const askedAtDays: number[] = [];
    let left = refusals;
    const renewing = keepRenewed(
      {
        what: 'membership',
        period: () => period,
        renew: () => {
          askedAtDays.push((clock.wallMs() - from) / dayMs);
          if (left-- > 0) return Promise.resolve(failed(new SkeinError('unavailable', 'nobody')));
          period = { notBeforeMs: clock.wallMs(), notAfterMs: clock.wallMs() + 300 * dayMs };
          return Promise.resolve(ok(undefined));
        },
      },
      { clock, random, log: createRingLogger(clock, 10) },
    );
    return { simulation, askedAtDays, renewing };
  };

  it('is renewed after two thirds of its lifetime, with jitter, repeatedly', async () => {
    const { simulation, askedAtDays } = world(0);
    await simulation.run({ untilMs: 500 * dayMs });
    const [first, second] = askedAtDays as [number, number];
    assert.equal(askedAtDays.length, 2);
    assert.ok(first > 194 && first < 206, `day ${first}`);
    assert.ok(second - first > 194 && second - first < 206, `day ${second}`);
  });

  it('is requested again, with backoff, until a peer signs it', async () => {
    const { simulation, askedAtDays } = world(12);
    await simulation.run({ untilMs: 210 * dayMs });
    assert.equal(askedAtDays.length, 13);
    const pausesMs = askedAtDays.slice(1).map((day, i) => (day - askedAtDays[i]!) * dayMs);
    assert.ok(pausesMs[0]! < 1_600 && pausesMs.every((pause) => pause <= 450_001));
    assert.ok(pausesMs.at(-1)! > 100_000);
  });

  it('is renewed, after a pause, when a clock correction makes it not yet valid', async () => {
    const simulation = createSimulation(1);
    const { clock, random } = simulation.peer('a');
    const notBeforeMs = clock.wallMs() + dayMs;
    let asked = 0;
    const renewing = keepRenewed(
      {
        what: 'certificate',
        // Whoever signs has the wrong clock still.
        period: () => ({ notBeforeMs, notAfterMs: notBeforeMs + 300 * dayMs }),
        renew: () => {
          asked += 1;
          return Promise.resolve(ok(undefined));
        },
      },
      { clock, random, log: createRingLogger(clock, 10) },
    );
    await simulation.run({ untilMs: 10_000 });
    assert.ok(asked > 1 && asked <= 21, `${asked}`);
    renewing.stop();
  });

  it('is no longer requested by a peer that is stopping', async () => {
    const { simulation, askedAtDays, renewing } = world(0);
    await simulation.run({ untilMs: dayMs });
    renewing.stop();
    await simulation.run({ untilMs: 400 * dayMs });
    assert.deepEqual(askedAtDays, []);
  });
});

/** What ada asks of join tokens. */
const byAda = (verb: string, name: string): Behalf => ({
  type: 'user',
  user: { name: 'ada', groups: [] },
  action: {
    verb,
    group: 'skein.dev',
    resource: 'jointokens',
    subresource: '',
    namespace: '',
    name,
  },
});

describe('join tokens in the log', () => {
  const world = () => {
    const simulation = createSimulation(2);
    const { clock } = simulation.peer('a');
    const memory = createMemoryStore();
    const store = { ...memory, status: () => ({ ...memory.status(), role: 'leader' as const }) };
    const make = async (ttlMs: number): Promise<string> => {
      const behalf = byAda('create', '');
      const wish = { ttlMs, uses: 2, zone: 'z', rights: 'node', createdBy: 'ada', behalf } as const;
      const made = await createJoinToken(store, clock, new Uint8Array(32), wish);
      assert.ok(made.ok);
      return made.value.token;
    };
    return { simulation, clock, store, make };
  };

  it('do not admit a reader of the Raft log: their secret is not stored', async () => {
    const { store, make } = world();
    const token = parseToken(await make(dayMs));
    assert.ok(token.ok);
    const [kv] = store.view.range(tokensPrefix, tokensEnd).kvs;
    for (const encoding of ['base64', 'base64url', 'hex'] as const) {
      const secret: string = Buffer.from(token.value.secret).toString(encoding).replace(/=+$/, '');
      assert.ok(!kv!.value.includes(secret), encoding);
    }
  });

  it('are revoked permanently, and listed with their state', async () => {
    const { clock, store, make } = world();
    const id = (await make(dayMs)).split('.')[0]!;
    assert.ok((await revokeJoinToken(store, clock, id, byAda('delete', id))).ok);
    const [note] = listJoinTokens(store.view, clock.wallMs());
    assert.equal(note?.state, 'revoked');
    assert.equal(note.createdBy, 'ada');
    const unknown = await revokeJoinToken(store, clock, 'nonesuch', byAda('delete', ''));
    assert.ok(!unknown.ok && unknown.error.code === 'not-found');
  });

  it('are collected a week after they expired, and not before', async () => {
    const { simulation, clock, store, make } = world();
    await make(dayMs);
    await make(3 * dayMs);
    const { stop } = spawnLoop(
      spawnOn(simulation.peer('leader')),
      'tokens',
      tokenCollection(store),
    );
    const count = (): number => listJoinTokens(store.view, clock.wallMs()).length;
    await simulation.run({ untilMs: 7.9 * dayMs });
    assert.equal(count(), 2);
    await simulation.run({ untilMs: 8.2 * dayMs });
    assert.equal(count(), 1);
    await simulation.run({ untilMs: 10.2 * dayMs });
    assert.equal(count(), 0);
    stop();
  });
});
