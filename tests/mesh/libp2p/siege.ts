// A victim, a friendly peer and a rogue. Whatever the rogue does, the victim keeps serving its friend and retains no
// state from the attack.

import { equal, ok } from 'node:assert/strict';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { generateIdentity } from '../../../mesh/index.ts';
import { formatAddress, type Actor } from '../../../runtime/index.ts';
import { HANG_MS } from '../../timeouts.ts';
import { createPacedClock } from '../paced-clock.ts';
import { clock, createTestAuthority, join, startPeer, until } from './libp2p-peers.ts';
import type { TestAuthority, TestPeer } from './libp2p-peers.ts';
import { startRogue, turn, type Rogue } from './rogue.ts';

setFlagsFromString('--expose-gc');
export const collectGarbage = runInNewContext('gc') as () => void;

export const MIB = 1024 * 1024;

/** What a peer may have more in memory once a flood is over: caches, compiled code, noise of the measurement. */
const GROWTH_LIMIT_BYTES = 24 * MIB;

/** The CPU time allowed between an honest peer's request and its response. All peers share one process here. */
const ANSWER_LIMIT_MS = 2_000;

/** Lines that a flood may add to the victim's log, but for those that only a curious operator asks for. */
const LINES_LIMIT = 20;

interface Question {
  readonly id: number;
  readonly replyTo: { readonly tell: (answer: { readonly id: number }) => void };
}

const echo: Actor<Question, undefined> = {
  schema: (value) =>
    typeof (value as Partial<Question>).replyTo?.tell === 'function' ? undefined : 'no question',
  start: () => undefined,
  receive: (state, { id, replyTo }) => {
    replyTo.tell({ id });
    return state;
  },
};

const usedBytes = (): number => {
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
};

/** This process's CPU time, which other work on the machine does not increase. */
const computedMs = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
};

export const answerQuestions = (peer: TestPeer): void => {
  peer.system.spawn('echo', echo, undefined);
};

/**
 * Sends requests continuously until stopped. Reports the number of responses, and the most CPU time spent before one.
 */
export function interview(asker: TestPeer, other: TestPeer) {
  const ref = asker.system.ref<Question>(
    formatAddress({ peer: other.identity.peer, path: 'echo' }),
  );
  let isOver = false;
  const asking = (async () => {
    let [answers, slowestMs] = [0, 0];
    while (!isOver) {
      const startMs = computedMs();
      const answer = await asker.system.ask<Question, { readonly id: number }>(
        ref,
        (replyTo) => ({ id: answers, replyTo }),
        HANG_MS,
      );
      if (!answer.ok) throw answer.error;
      equal(answer.value.id, answers);
      answers += 1;
      slowestMs = Math.max(slowestMs, computedMs() - startMs);
      await turn();
    }
    return { answers, slowestMs };
  })();
  // Read when it is over; until then a failure is nobody's.
  asking.catch(() => undefined);
  return async () => {
    isOver = true;
    return await asking;
  };
}

/** While the victim's clock goes so slowly, none of its deadlines ends what an attack has begun, on whatever machine. */
const SLOW = 1 / 100;

export interface Siege {
  readonly authority: TestAuthority;
  readonly victim: TestPeer;
  readonly friend: TestPeer;
  readonly rogue: Rogue;
  /** The victim is asked by its friend all the while, and is afterwards what it was before. */
  readonly withstand: (flood: () => Promise<void>) => Promise<void>;
  /** By the victim's clock. */
  readonly nowMs: () => number;
  /** The victim's clock goes slowly until `work` is done. */
  readonly slowly: (work: () => Promise<void>) => Promise<void>;
  readonly end: () => Promise<void>;
}

export async function beginSiege(): Promise<Siege> {
  const authority = createTestAuthority();
  const time = createPacedClock(clock);
  const victim = await startPeer(authority, { name: 'victim', clock: time });
  const joined = await join(authority, victim, { name: 'friend' });
  if (!joined.ok) throw joined.error;
  const friend = joined.value;
  const linked = (): boolean => [victim, friend].every(({ mesh }) => mesh.members().length === 2);
  await until([victim, friend], linked, 'linked');
  answerQuestions(victim);
  const rogue = await startRogue(generateIdentity());
  // Stalls are left out: their number depends on the load of the machine, and the response time is checked separately.
  const loudLines = (): readonly string[] =>
    victim.log
      .lines()
      .flatMap(({ level, message }) =>
        level === 'debug' || /stalled/.test(message) ? [] : message,
      );

  const withstand: Siege['withstand'] = async (flood) => {
    collectGarbage();
    const beforeBytes = usedBytes();
    const beforeLines = loudLines().length;
    const finish = interview(friend, victim);
    await flood();
    const { answers, slowestMs } = await finish();
    ok(answers > 0, 'the friend got no answer');
    ok(slowestMs < ANSWER_LIMIT_MS, `an answer took ${Math.round(slowestMs)} ms of computing`);
    collectGarbage();
    const grownBytes = usedBytes() - beforeBytes;
    ok(grownBytes < GROWTH_LIMIT_BYTES, `${Math.round(grownBytes / MIB)} MiB more in memory`);
    const lines = loudLines().slice(beforeLines);
    ok(lines.length <= LINES_LIMIT, `too many log lines:\n${lines.join('\n')}`);
    ok(victim.transport.isLinked(friend.identity.peer));
    equal(victim.mesh.member(friend.identity.peer)?.status, 'alive');
  };

  return {
    authority,
    victim,
    friend,
    rogue,
    withstand,
    nowMs: time.monotonicMs,
    slowly: async (work) => {
      time.setPace(SLOW);
      await work();
      time.setPace(1);
    },
    end: async () => {
      await rogue.stop();
      await Promise.all([victim.stop(), friend.stop()]);
    },
  };
}
