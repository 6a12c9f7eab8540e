// How long the userspace proxy waits for an endpoint or a zone to accept a connection.

/** The last one may only be busy, as after the release of a hold. */
export const connectTimeoutMs = (isLastResort: boolean): number => (isLastResort ? 10_000 : 1_500);
