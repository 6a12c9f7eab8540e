// The Kubernetes release whose API is served, for clients that check versions.

/** The version that the API server and each node report. Skein's own version is the build metadata. */
export const gitVersionOf = (skeinVersion: string): string => `v1.37.2+skein.${skeinVersion}`;
