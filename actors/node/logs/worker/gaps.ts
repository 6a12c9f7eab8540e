// Finds gaps in a log, whose files have consecutive numbers. Pure.

import type { PeerLogQuery } from '../peer-query.ts';
import type { Segment } from './segments.ts';

export interface Gap {
  readonly text: string;
  readonly atMs: number;
  /** The last file before the gap; if there is none, the first file after the gap. */
  readonly after: Segment;
}

/**
 * The gaps within the queried time range. Missing oldest lines are reported only to queries for a whole log, because
 * every long log loses them.
 */
export function missingSegments(
  segments: readonly Segment[],
  { sinceMs = -Infinity, untilMs = Infinity, contains, regexp }: PeerLogQuery,
): readonly Gap[] {
  const isWhole = contains.length + regexp.length === 0;
  const logs = Map.groupBy(segments, (segment) => segment.log);
  const gaps: Gap[] = [];
  for (const log of logs.values()) {
    log.sort((a, b) => a.number - b.number);
    const [first] = log;
    if (isWhole && first!.number > 1 && first!.begunMs !== undefined) {
      const text = 'skein: older lines of this log are gone';
      gaps.push({ text, atMs: first!.begunMs, after: { ...first!, number: 0 } });
    }
    for (const [index, after] of log.slice(0, -1).entries()) {
      const missing = log[index + 1]!.number - after.number - 1;
      if (missing <= 0) continue;
      const what = missing === 1 ? 'a file' : `${missing} files`;
      const text = `skein: ${what} of this log had to be deleted here, because the archive was full`;
      gaps.push({ text, atMs: after.endedMs, after });
    }
  }
  return gaps.filter(({ atMs }) => atMs >= sinceMs && atMs < untilMs);
}
