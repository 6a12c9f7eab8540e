// How commands wait: with a deadline, until Ctrl-C, through the loss of a peer or a leader, and with progress lines.

import { asFailure, isOutage, refused } from '../shell/failure.ts';
import type { Client } from './client.ts';
import { delay } from './command-ports.ts';

const POLL_INTERVAL_MS = 250;
/** How long a wait goes on without any response. */
const WAIT_OUTAGE_TIMEOUT_MS = 60_000;
const REQUEST_OUTAGE_TIMEOUT_MS = 30_000;
const OUTAGE_RETRY_MS = 500;
const CLEANUP_TIMEOUT_MS = 60_000;

export interface WaitOptions<T> {
  readonly until: (value: T) => boolean;
  /** Default: no deadline. */
  readonly timeoutMs?: number | undefined;
  /** The message of the failure at the deadline. Without it, the wait returns the last value. */
  readonly timeoutText?: (value: T) => string;
  readonly intervalMs?: number;
  /** The first value, if the caller has one, such as the response to its write. */
  readonly initial?: T | undefined;
  /** Lines for standard error about a value that is not final yet. Each line is printed once. */
  readonly progress?: (value: T, waitedMs: number) => readonly (string | undefined)[];
  /** Called whenever the value is not final yet. */
  readonly beforePause?: () => void;
  /** The command itself restarts peers and pods, such as a webhook's, so any server error may last until the deadline. */
  readonly expectsRestarts?: boolean;
}

type Attempt<T> = { readonly value: T } | { readonly outage: unknown };

async function attempt<T>(request: () => Promise<T>, expectsRestarts = false): Promise<Attempt<T>> {
  try {
    return { value: await request() };
  } catch (error) {
    const isServerError = (asFailure(error).status?.code ?? 0) >= 500;
    if (isOutage(error) || (expectsRestarts && isServerError)) return { outage: error };
    throw error;
  }
}

/** Calls `read` until its value is final. `read` must be safe to repeat. Rejects as soon as `interrupted` aborts. */
export async function waitFor<T>(
  client: Pick<Client, 'clock' | 'note'>,
  interrupted: AbortSignal,
  read: () => Promise<T>,
  options: WaitOptions<T>,
): Promise<T> {
  const { clock } = client;
  const { until, timeoutMs, timeoutText, intervalMs = POLL_INTERVAL_MS, progress } = options;
  const { initial, expectsRestarts = false } = options;
  const startMs = clock.monotonicMs();
  const printed = new Set<string>();
  let respondedMs = startMs;
  let outcome = initial === undefined ? await attempt(read, expectsRestarts) : { value: initial };
  for (;;) {
    const nowMs = clock.monotonicMs();
    const isLate = timeoutMs !== undefined && nowMs - startMs > timeoutMs;
    if ('value' in outcome) {
      const { value } = outcome;
      if (until(value)) return value;
      if (isLate && timeoutText !== undefined) throw refused(timeoutText(value));
      if (isLate) return value;
      for (const line of progress?.(value, nowMs - startMs) ?? []) {
        if (line === undefined || printed.has(line)) continue;
        printed.add(line);
        client.note(line);
      }
      respondedMs = nowMs;
    } else if (expectsRestarts) {
      if (isLate) throw refused(`Timed out: ${asFailure(outcome.outage).message}`);
    } else if (isLate || nowMs - respondedMs > WAIT_OUTAGE_TIMEOUT_MS) throw outcome.outage;
    options.beforePause?.();
    await delay(clock, intervalMs, interrupted);
    outcome = await attempt(read, expectsRestarts);
  }
}

/** Repeats one request through an outage. It must be safe to repeat, also after an attempt whose outcome is unknown. */
export async function throughOutage<T>(
  { clock }: Pick<Client, 'clock'>,
  interrupted: AbortSignal,
  request: (isRepeat: boolean) => Promise<T>,
): Promise<T> {
  const endMs = clock.monotonicMs() + REQUEST_OUTAGE_TIMEOUT_MS;
  for (let isRepeat = false; ; isRepeat = true) {
    const outcome = await attempt(() => request(isRepeat));
    if ('value' in outcome) return outcome.value;
    if (interrupted.aborted || clock.monotonicMs() > endMs) throw outcome.outage;
    await delay(clock, OUTAGE_RETRY_MS);
  }
}

/** The signal of `work` aborts with `interrupted`, and after `timeoutMs` with a TimeoutError. */
export async function withDeadline<T>(
  { clock }: Pick<Client, 'clock'>,
  interrupted: AbortSignal,
  timeoutMs: number,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const deadline = new AbortController();
  const timer = clock.setTimer(timeoutMs, () =>
    deadline.abort(new DOMException(`not done within ${timeoutMs} ms`, 'TimeoutError')),
  );
  try {
    return await work(AbortSignal.any([interrupted, deadline.signal]));
  } finally {
    timer.cancel();
  }
}

/** Runs work that must also happen after Ctrl-C. Its signal aborts only at a deadline of its own, and then it rejects. */
export async function cleanUp<T>(
  { clock }: Pick<Client, 'clock'>,
  work: (deadline: AbortSignal) => Promise<T>,
  timeoutMs: number = CLEANUP_TIMEOUT_MS,
): Promise<T> {
  const deadline = new AbortController();
  const expiry = new Promise<never>((_resolve, reject) => {
    deadline.signal.addEventListener('abort', () => reject(deadline.signal.reason as Error));
  });
  const timer = clock.setTimer(timeoutMs, () =>
    deadline.abort(refused(`The clean-up has not finished within ${timeoutMs / 1_000} s.`)),
  );
  try {
    return await Promise.race([work(deadline.signal), expiry]);
  } finally {
    timer.cancel();
  }
}
