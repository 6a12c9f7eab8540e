// What the Logs page derives from its lines: which are errors, how they are spread over time, and their text as a file.

import { ERROR_LINE } from '../../actors/objects/health/finding.ts';
import type { LogLine } from './log-search.ts';

const BARS = 60;

export const isError = ({ text, isRequest }: Pick<LogLine, 'text' | 'isRequest'>): boolean =>
  isRequest === true || ERROR_LINE.test(text);

export interface LogBar {
  readonly startMs: number;
  readonly lines: number;
  readonly errors: number;
}

/** From the first line to the last. Empty if those are less than a second apart. */
export function histogramOf(lines: readonly LogLine[]): readonly LogBar[] {
  const [firstMs = 0, lastMs = 0] = [lines[0], lines.at(-1)].map((line) =>
    Date.parse(line?.time ?? ''),
  );
  if (!(lastMs - firstMs >= 1_000)) return [];
  const widthMs = (lastMs - firstMs) / BARS;
  const bars = Array.from({ length: BARS }, (_, index) => ({
    startMs: firstMs + index * widthMs,
    lines: 0,
    errors: 0,
  }));
  for (const line of lines.filter(({ gap }) => gap !== true)) {
    const bar =
      bars[
        Math.max(0, Math.min(BARS - 1, Math.floor((Date.parse(line.time) - firstMs) / widthMs)))
      ]!;
    bar.lines++;
    if (isError(line)) bar.errors++;
  }
  return bars;
}

/** Both lists are in the order of time. Requests before the oldest log line wait for the page that has older lines. */
export const withRequests = (
  lines: readonly LogLine[],
  requests: readonly LogLine[],
  oldest: string | undefined,
): readonly LogLine[] =>
  [
    ...lines,
    ...requests
      .filter(({ time }) => time >= (oldest ?? ''))
      .map((line) => ({ ...line, isRequest: true })),
  ].sort((a, b) => Number(a.time > b.time) - Number(a.time < b.time));

export const logFileText = (lines: readonly LogLine[]): string =>
  lines
    .map(
      ({ time, namespace, pod, container, text, isRequest }) =>
        `${time} ${namespace}/${pod} ${isRequest ? 'proxy' : container} ${text}\n`,
    )
    .join('');
