// A member at which many machines join at once.

import { deepEqual, equal } from 'node:assert/strict';
import { createJoinLimiter } from '../../../../../actors/peer/host/pki/join-rate-limit.ts';
import { failed, ok, SkeinError } from '../../../../../runtime/index.ts';
import type { Result } from '../../../../../runtime/index.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

function member(size = 1) {
  const simulation = createSimulation(1);
  const atWork = new Set<string>();
  const outcomes = new Map<string, string>();
  const inPace = createJoinLimiter(simulation.peer('a').clock, {
    size: () => size,
    isAtWork: ({ name }) => atWork.has(name),
  });
  return {
    atWork,
    outcomes,
    ask: (names: Iterable<string>, answer: Result<void> = ok(undefined)) => {
      for (const name of names) {
        void inPace({ peer: `peer of ${name}`, name }, () => Promise.resolve(answer)).then(
          (result) => outcomes.set(name, result.ok ? 'in' : result.error.code),
        );
      }
    },
    inAt: async (untilMs: number): Promise<string> => {
      await simulation.run({ untilMs });
      return [...outcomes].flatMap(([name, outcome]) => (outcome === 'in' ? [name] : [])).join('');
    },
  };
}

describe('the join rate limit', () => {
  it('admits four, and one more for each that has started', async () => {
    const { ask, inAt, atWork } = member();
    ask('abcdef');
    equal(await inAt(1_000), 'abcd');
    atWork.add('b');
    equal(await inAt(2_000), 'abcde');
  });

  it('admits an eighth of a large zone', async () => {
    const { ask, inAt } = member(80);
    ask('abcdefghijkl');
    equal(await inAt(1_000), 'abcdefghij');
  });

  it('tells machines that have waited long to retry, and frees the slots of those that never started', async () => {
    const { ask, inAt, outcomes } = member();
    ask('abcde');
    await inAt(31_000);
    equal(outcomes.get('e'), 'overloaded');
    ask('e');
    equal(await inAt(32_000), 'abcde');
  });

  it('keeps no slot for a machine that is refused, and no second slot for one that retries', async () => {
    const { ask, inAt, outcomes } = member();
    ask('wxyz', failed(new SkeinError('unauthorized', 'no such token')));
    ask('aaaabcd');
    equal(await inAt(1_000), 'abcd');
    deepEqual(outcomes.get('w'), 'unauthorized');
  });
});
