// Happy Eyeballs dialling: tries several addresses of one peer with staggered starts, and takes the first that opens.
// Pure.

import { asSkeinError, SkeinError, type Clock, type Timer } from '../../runtime/index.ts';

/** If an address has not responded after this time, the next address is tried in parallel. */
const STAGGER_MS = 250;

export interface Race<W, T> {
  readonly ways: readonly W[];
  readonly clock: Clock;
  /** Rejects when the connection cannot be opened. The signal aborts when another attempt was faster. */
  readonly attempt: (route: W, signal: AbortSignal) => Promise<T>;
  readonly failed: (route: W, error: unknown) => void;
  /** Receives a connection that lost the race, in order to close it. */
  readonly late: (opened: T) => void;
  readonly signal: AbortSignal;
}

/** Returns the first connection that opens; undefined when none does or the signal aborts. Never rejects. */
export function firstOpen<W, T>(
  race: Race<W, T>,
): Promise<{ readonly way: W; readonly opened: T } | undefined> {
  const { ways, clock, signal } = race;
  const rest = [...ways];
  // Each attempt has its own signal, since the winner's connection continues to depend on it.
  const inFlight = new Map<W, AbortController>();
  let isOver = false;
  let timer: Timer | undefined;

  return new Promise((resolve) => {
    const finish = (won: { readonly way: W; readonly opened: T } | undefined): void => {
      isOver = true;
      timer?.cancel();
      signal.removeEventListener('abort', giveUp);
      const reason = signal.aborted ? signal.reason : new Error('another dial succeeded first');
      for (const [route, attempt] of inFlight) if (route !== won?.way) attempt.abort(reason);
      resolve(won);
    };
    const giveUp = (): void => {
      if (!isOver) finish(undefined);
    };
    const next = (): void => {
      timer?.cancel();
      timer = undefined;
      const route = rest.shift();
      if (route === undefined) {
        if (inFlight.size === 0) finish(undefined);
        return;
      }
      const own = new AbortController();
      inFlight.set(route, own);
      if (rest.length > 0) timer = clock.setTimer(STAGGER_MS, next);
      race.attempt(route, own.signal).then(
        (opened) => {
          inFlight.delete(route);
          if (isOver) race.late(opened);
          else finish({ way: route, opened });
        },
        (error: unknown) => {
          inFlight.delete(route);
          if (isOver) return;
          race.failed(route, error);
          next();
        },
      );
    };
    if (signal.aborted) finish(undefined);
    else {
      signal.addEventListener('abort', giveUp);
      next();
    }
  });
}

/**
 * Resolves like `attempt`, which is aborted after the deadline or when `signal` aborts. An opened connection continues
 * to depend on the signal it was given, as a socket does, so that signal never aborts afterwards.
 */
export async function within<T>(
  clock: Clock,
  signal: AbortSignal,
  limitMs: number,
  attempt: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const own = new AbortController();
  const passOn = (): void => own.abort(signal.reason);
  const timer = clock.setTimer(limitMs, () =>
    own.abort(new SkeinError('unavailable', `not done within ${limitMs} ms`)),
  );
  signal.addEventListener('abort', passOn);
  try {
    if (signal.aborted) passOn();
    return await attempt(own.signal);
  } catch (error) {
    // An aborted attempt throws an error of its own; the reason for the abort is more useful.
    throw own.signal.aborted ? asSkeinError(own.signal.reason) : error;
  } finally {
    timer.cancel();
    signal.removeEventListener('abort', passOn);
  }
}
