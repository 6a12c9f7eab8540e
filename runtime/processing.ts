// The port through which code says what it is processing, so that a crash can be attributed to it.

/** Runs `work`, which is synchronous. Calls may be nested. */
export type Processing = <T>(subject: string, work: () => T) => T;

/** Records nothing. */
export const untraced: Processing = (_subject, work) => work();
