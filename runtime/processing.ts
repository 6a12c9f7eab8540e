// The interface through which code records which object it is processing, so that a crash can be attributed to the
// object.

/** Runs `work`, which is synchronous. Calls may be nested. */
export type Processing = <T>(subject: string, work: () => T) => T;

/** Records nothing. */
export const untraced: Processing = (_subject, work) => work();
