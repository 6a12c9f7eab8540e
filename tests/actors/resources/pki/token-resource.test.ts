// A join token admits as many machines as it was made for, and is short-lived.

import assert from 'node:assert/strict';
import type { ExtraRequest } from '../../../../actors/api/extra-resources.ts';
import { openAccessFindings } from '../../../../actors/resources/health/open-access.ts';
import {
  joinTokens,
  type TokenDependencies,
} from '../../../../actors/resources/pki/token-resource.ts';
import { createJoinToken, listJoinTokens } from '../../../../actors/zone/pki/join-tokens.ts';
import { createTestClock } from '../../api/api-fixture.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';

const HOUR_MS = 3_600_000;

/** The stored token, and the faults that the doctor reports `laterMs` after its creation. */
async function tokenFor(spec: object, laterMs = 0) {
  const store = createMemoryStore();
  const clock = createTestClock();
  const createToken: TokenDependencies['createToken'] = (request) =>
    createJoinToken(store, clock, new Uint8Array(32), request);
  const resource = joinTokens({ zone: 'here', createToken } as TokenDependencies);
  const request = {
    verb: 'create',
    body: { spec },
    user: { name: 'admin' },
    behalf: { type: 'leader' },
  };
  await resource.handler(request as unknown as ExtraRequest);
  const { uses, createdAtMs, expiresAtMs } = listJoinTokens(store.view, clock.wallMs())[0]!;
  const faults = openAccessFindings({ list: () => [] }, store.view, createdAtMs + laterMs);
  return { uses, lifetimeMs: expiresAtMs - createdAtMs, faults: faults.length };
}

describe('a join token', () => {
  it('admits one machine for an hour, unless the request says more', async () => {
    assert.deepEqual(await tokenFor({}), { uses: 1, lifetimeMs: HOUR_MS, faults: 0 });
    assert.deepEqual(await tokenFor({ uses: 20, ttlSeconds: 7_200 }), {
      uses: 20,
      lifetimeMs: 2 * HOUR_MS,
      faults: 0,
    });
  });

  it('for 10,000 machines, as 0.5.0 made them, is a fault until it expires', async () => {
    assert.equal((await tokenFor({ uses: 10_000 })).faults, 1);
    assert.equal((await tokenFor({ uses: 10_000 }, HOUR_MS)).faults, 0);
  });

  it('of an autoscaler is limited by its machines at a time', async () => {
    const { uses, faults } = await tokenFor({ ephemeralMachines: 3 });
    assert.deepEqual({ uses, faults }, { uses: 10_000, faults: 0 });
  });
});
