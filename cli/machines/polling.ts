// Polls the API while peers restart, so that a peer or a leader may be missing for a while.

import { setTimeout as delay } from 'node:timers/promises';
import { asFailure, EXIT, refused } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';

const POLL_INTERVAL_MS = 1_000;

const isTransient = (error: unknown): boolean => {
  const { exitCode, status } = asFailure(error);
  return exitCode === EXIT.unreachable || (status?.code ?? 0) >= 500;
};

/** Calls `check` until it returns nothing. What it returns instead says what is awaited, for the error at the timeout. */
export async function pollUntil(
  terminal: Terminal,
  timeoutMs: number,
  check: () => Promise<string | undefined>,
): Promise<void> {
  const untilMs = performance.now() + timeoutMs;
  for (;;) {
    const awaited = await check().catch((error: unknown) =>
      isTransient(error) ? asFailure(error).message : Promise.reject(error as Error),
    );
    if (awaited === undefined) return;
    if (performance.now() > untilMs) throw refused(`Timed out: ${awaited}`);
    await delay(POLL_INTERVAL_MS, undefined, { signal: terminal.interrupted });
  }
}
