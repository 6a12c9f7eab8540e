// Durations as Prometheus writes them: `5m`, `1h30m`, `1d12h`.

import { parseDurationMs, type DurationDialect } from '../../../runtime/index.ts';

const PROMETHEUS: DurationDialect = {
  units: ['y', 'w', 'd', 'h', 'm', 's', 'ms'],
  numbers: 'integer',
  isOrdered: true,
};

/** Parses a duration into milliseconds; undefined if the text is not a duration. */
export const durationMs = (text: string): number | undefined => parseDurationMs(text, PROMETHEUS);
