// What an owner's script runs in: a clock, tasks beside the script, a transcript, and the first failed check.

import { wait, type Clock } from '../../../runtime/index.ts';

const POLL_SECONDS = 0.5;

export interface Violation {
  /** The name of the check that failed. */
  readonly check: string;
  readonly message: string;
}

/** The time, the transcript and the verdict of a run. */
export interface ScriptWorld {
  /** The true time, which no fault stops. */
  readonly clock: Clock;
  readonly sleep: (seconds: number) => Promise<void>;
  /** Polls the condition. False if it does not hold in time. */
  readonly waitFor: (
    holds: () => boolean,
    timeoutSeconds: number,
    pollSeconds?: number,
  ) => Promise<boolean>;
  /** Calls `act` at intervals until the run ends. */
  readonly every: (seconds: number, act: () => Promise<void> | void) => void;
  /** Lets a task run beside the script. An error of the task ends the run. */
  readonly spawn: (task: Promise<unknown>) => void;
  /** Ends the run with a violation. */
  readonly fail: (check: string, message: string) => void;
  /** Adds a line to the transcript. */
  readonly note: (text: string) => void;
  /** Resolves when the script has ended or a check has failed. */
  readonly run: (script: () => Promise<void>) => Promise<Violation | undefined>;
}

export interface ScriptTime {
  readonly clock: Clock;
  /** The time of the transcript. */
  readonly nowMs: () => number;
  /** Lets time pass until the condition holds. */
  readonly advanceUntil: (hasEnded: () => boolean) => Promise<void>;
  /** Receives the transcript. */
  readonly print: ((line: string) => void) | undefined;
}

export function createScriptWorld({ clock, nowMs, advanceUntil, print }: ScriptTime): ScriptWorld {
  const errors: unknown[] = [];
  let violation: Violation | undefined;

  const sleep = (seconds: number): Promise<void> => wait(clock, seconds * 1_000);
  const spawn = (task: Promise<unknown>): void => void task.catch((error) => errors.push(error));
  const note = (text: string): void => print?.(`[${(nowMs() / 1_000).toFixed(1)}] ${text}`);
  const repeat = async (seconds: number, act: () => Promise<void> | void): Promise<void> => {
    for (;;) {
      await sleep(seconds);
      await act();
    }
  };

  return {
    clock,
    sleep,
    waitFor: async (holds, timeoutSeconds, pollSeconds = POLL_SECONDS) => {
      for (let waited = 0; !holds() && waited < timeoutSeconds; waited += pollSeconds)
        await sleep(pollSeconds);
      return holds();
    },
    every: (seconds, act) => spawn(repeat(seconds, act)),
    spawn,
    fail: (check, message) => {
      note(`${check}: ${message}`);
      violation ??= { check, message };
    },
    note,
    run: async (script) => {
      let isDone = false;
      spawn(script().then(() => (isDone = true)));
      await advanceUntil(() => isDone || violation !== undefined || errors.length > 0);
      if (errors.length > 0) throw errors[0];
      return violation;
    },
  };
}
