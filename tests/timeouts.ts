// How long a test waits for what has to come. It only ends a hang: no machine that does anything at all needs so long.

/** Less than the time of a whole test, so that the wait can still say what it saw last. */
export const HANG_MS = 120_000;
