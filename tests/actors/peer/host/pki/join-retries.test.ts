// A machine that joins while many others do.

import { deepEqual, equal } from 'node:assert/strict';
import { retryWhileBusy } from '../../../../../actors/peer/host/pki/join-retries.ts';
import { refusal } from '../../../../../mesh/libp2p/token-handshake.ts';
import {
  createSeededRandom,
  failed,
  ok,
  SkeinError,
  type Result,
} from '../../../../../runtime/index.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

const FULL = failed(new SkeinError('overloaded', '16 peers are joining here'));
const LATE = failed(refusal({ code: 'timeout', message: 'the replica did not answer' }));
const LEADERLESS = failed(refusal({ code: 'unavailable', message: 'there is no leader' }));
const BROKEN = failed(new SkeinError('unavailable', 'broke off', { isBusy: true }));

/** The member gives these answers, and the last one from then on. */
async function joinWith(...answers: readonly Result<string>[]) {
  const simulation = createSimulation(1);
  const { clock } = simulation.peer('a');
  const ports = { clock, random: createSeededRandom(1), log: createRingLogger(clock, 10) };
  let tries = 0;
  const ask = (): Promise<Result<string>> => Promise.resolve(answers[tries++] ?? answers.at(-1)!);
  const joining = retryWhileBusy(ask, ports);
  await simulation.run({ untilMs: 700_000 });
  return { joined: await joining, tries };
}

describe('a machine that joins', () => {
  it('retries while the member has no free slot, or the connection breaks', async () => {
    deepEqual(await joinWith(FULL, BROKEN, ok('member')), { joined: ok('member'), tries: 3 });
  });

  it('retries while the Raft log of the member does not answer', async () => {
    deepEqual(await joinWith(LATE, LEADERLESS, ok('member')), { joined: ok('member'), tries: 3 });
  });

  it('fails at once if no peer is there, or if it is refused', async () => {
    for (const code of ['unavailable', 'unauthorized', 'conflict'] as const) {
      equal((await joinWith(failed(new SkeinError(code, 'no')))).tries, 1, code);
    }
  });

  it('waits long for its turn behind others', async () => {
    const crowded = Array.from({ length: 50 }, () => FULL);
    deepEqual(await joinWith(...crowded, ok('member')), { joined: ok('member'), tries: 51 });
  });

  it('eventually gives up, with the last reason', async () => {
    deepEqual(await joinWith(LATE, BROKEN), { joined: BROKEN, tries: 8 });
    equal((await joinWith(BROKEN, FULL)).joined, FULL);
  });
});
