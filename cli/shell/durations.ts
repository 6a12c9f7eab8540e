// Parses durations as people write them.

import { GO_DURATION, parseDurationMs, PLAIN_DURATION } from '../../runtime/index.ts';

/** Converts `90s`, `15m`, `24h`, `7d` or `1h30m` to seconds; undefined for anything else. */
export function parseSeconds(text: string): number | undefined {
  const ms = parseDurationMs(text, PLAIN_DURATION);
  return ms === undefined ? undefined : ms / 1_000;
}

/**
 * Parses a duration as kubectl's flags do, such as `30s`, `1.5h`, `0` or `-1s`, into milliseconds. Undefined for
 * anything else.
 */
export const parseWaitMs = (text: string): number | undefined => parseDurationMs(text, GO_DURATION);
