// The timeout for waits in tests. It only ends hangs: even a very slow machine needs less.

/** Shorter than the test timeout, so that the wait can still report what it last saw. */
export const HANG_MS = 120_000;
