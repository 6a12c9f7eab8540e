// The key prefixes of the federation's records that show how a namespace came to this zone.

/** The prefix of all federation records. */
export const zonesPrefix = '/skein/zones/';

/** See `mirror-origins.ts`. */
export const originsPrefix = `${zonesPrefix}origins`;
/** See `deletion-records.ts`. */
export const deletionsPrefix = `${zonesPrefix}deletions/`;
/** Records from which zone this zone took over a namespace, and how far it had mirrored that zone by then. */
export const takenPrefix = `${zonesPrefix}taken/`;
/** What each zone publishes about its own part of a namespace. */
export const ALL_COUNTS_PREFIX = `${zonesPrefix}counts/`;

/** See `namespace-reports.ts`. */
export const REPORTS_RESOURCE = 'reports';
export const reportKey = (zone: string, namespace: string, report: string): string =>
  `${ALL_COUNTS_PREFIX}${zone}/${namespace}/${REPORTS_RESOURCE}/${report}`;
export const ORIGINALS_REPORT = 'originals';
