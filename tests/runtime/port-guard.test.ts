// A guarded port ends every call, and keeps the promise of a Result.

import assert from 'node:assert/strict';
import { guardPort, ok, wait } from '../../runtime/index.ts';
import type { Clock, Result } from '../../runtime/index.ts';
import { createSimulation } from './simulator/simulation.ts';

const TIMEOUT_MS = 5_000;

/** Calls `open` once through the guard, and lets a minute pass. */
async function callGuarded(
  open: (clock: Clock) => Promise<Result<string>>,
): Promise<{ result: Result<string> | undefined; discarded: readonly Result<string>[] }> {
  const simulation = createSimulation(1);
  const { clock } = simulation.peer('one');
  const discarded: Result<string>[] = [];
  const port = guardPort(
    clock,
    'the disk',
    { open },
    {
      open: { isResult: true, timeoutMs: TIMEOUT_MS, discard: (late) => discarded.push(late) },
    },
  );
  let result: Result<string> | undefined;
  void port.open(clock).then((given) => (result = given));
  await simulation.run({ untilMs: 60_000 });
  return { result, discarded };
}

describe('a guarded port', () => {
  it('passes on a result that comes in time', async () => {
    const called = await callGuarded((clock) => wait(clock, TIMEOUT_MS - 1).then(() => ok('file')));
    assert.deepEqual(called, { result: ok('file'), discarded: [] });
  });

  it('names a call that takes too long, and discards its late result', async () => {
    const { result, discarded } = await callGuarded((clock) =>
      wait(clock, TIMEOUT_MS + 1).then(() => ok('file')),
    );
    assert.equal(result?.ok, false);
    assert.deepEqual(
      [result.error.code, result.error.message, discarded],
      ['timeout', 'the disk did not complete open within 5 s', [ok('file')]],
    );
  });

  it('turns a rejection or an exception into a failed result', async () => {
    const throwing = (): never => {
      throw new Error('ENOSPC');
    };
    for (const open of [throwing, async () => throwing()]) {
      const { result } = await callGuarded(open);
      assert.equal(result?.ok === false && result.error.message, 'ENOSPC');
    }
  });
});
