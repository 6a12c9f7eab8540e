// Drives several members at once: load at all of them, or a race for the first accepted put.

import { setTimeout as delay } from 'node:timers/promises';
import { drive, type Operate } from './closed-loops.ts';
import { keyAt, value, type Load, type LoadAnswer } from './contender.ts';

/** A loop whose member is down retries after this long, so that it takes no CPU from the others. */
const awayMs = 50;
/** The retry interval at a member that does not accept writes yet. */
const retryMs = 2;
const giveUpMs = 20_000;

/** When it was done, on the wall clock that all processes share. */
export interface FirstPut {
  readonly atMs: number;
}

const patient =
  (operate: Operate): Operate =>
  async (kind, key, text) => {
    const outcome = await operate(kind, key, text);
    if (outcome.failure !== undefined) await delay(awayMs);
    return outcome;
  };

/** The clients in equal parts. Quantiles are the worst of any member's. */
export async function driveAll(members: readonly Operate[], load: Load): Promise<LoadAnswer> {
  const clients = Math.ceil(load.clients / members.length);
  const answers = await Promise.all(
    members.map((operate) => drive(patient(operate), { ...load, clients })),
  );
  const sum = (pick: (answer: LoadAnswer) => number): number =>
    answers.reduce((all, answer) => all + pick(answer), 0);
  const most = (pick: (answer: LoadAnswer) => number): number => Math.max(...answers.map(pick));
  const failure = answers.find((answer) => answer.failure !== undefined)?.failure;
  return {
    operations: sum(({ operations }) => operations),
    failed: sum(({ failed }) => failed),
    ...(failure === undefined ? {} : { failure }),
    seconds: most(({ seconds }) => seconds),
    p50Ms: most(({ p50Ms }) => p50Ms),
    p99Ms: most(({ p99Ms }) => p99Ms),
  };
}

/** Retries a put at every member until one succeeds. Rejects after 20 s. */
export async function firstPut(members: readonly Operate[]): Promise<FirstPut> {
  let isDone = false;
  const limitMs = Date.now() + giveUpMs;
  const attempts = members.map(async (operate) => {
    for (;;) {
      const { failure } = await operate('put', keyAt(0), value);
      if (failure === undefined) return { atMs: Date.now() };
      if (isDone || Date.now() > limitMs) throw new Error(failure);
      await delay(retryMs);
    }
  });
  try {
    return await Promise.any(attempts);
  } finally {
    isDone = true;
  }
}
