// How long the userspace proxy waits for its endpoints.

import assert from 'node:assert/strict';
import { PassThrough, type Duplex } from 'node:stream';
import { connectToFirst } from '../../../../actors/node/routing/forwarder.ts';
import { ok, wait, type Result } from '../../../../runtime/index.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

/** Each endpoint accepts after its delay. Resolves with the time until a connection, or undefined without one. */
async function connectionTimeMs(
  delaysMs: readonly number[],
  hasAlternative = false,
): Promise<number | undefined> {
  const simulation = createSimulation(1);
  const { clock } = simulation.peer('a');
  const connect = (delayMs: number): Promise<Result<Duplex>> =>
    wait(clock, delayMs).then(() => ok(new PassThrough()));
  const startMs = clock.monotonicMs();
  const connected = connectToFirst(delaysMs, connect, clock, { hasAlternative }).then(
    (stream) => stream && Math.round((clock.monotonicMs() - startMs) / 100) * 100,
  );
  await simulation.run({ untilMs: simulation.nowMs() + 60_000 });
  return connected;
}

describe('the userspace proxy', () => {
  it('soon gives up a slow endpoint for another one, and waits longer for the last', async () => {
    assert.equal(await connectionTimeMs([4_000, 100]), 1_600);
    assert.equal(await connectionTimeMs([4_000, 4_000]), 5_500);
    assert.equal(await connectionTimeMs([4_000], true), undefined);
    assert.equal(await connectionTimeMs([11_000]), undefined);
  });
});
