// Formats log lines for `logs`: since a time, with timestamps, up to a size. Pure.

import type { CriLine } from '../../../objects/logs/cri-log.ts';

export interface LogOutputOptions {
  readonly timestamps: boolean;
  /** Only lines from this time on, in milliseconds since the Unix epoch. */
  readonly sinceMs?: number | undefined;
  readonly limitBytes?: number | undefined;
}

export interface LogOutput {
  /** The output for a line of the log; undefined once the limit is reached. */
  readonly take: (line: CriLine) => Buffer | undefined;
}

const newline = Buffer.from('\n');

export function createLogOutput({ timestamps, sinceMs, limitBytes }: LogOutputOptions): LogOutput {
  let left = limitBytes ?? Infinity;
  // A huge line arrives in parts, and only the first shows its time.
  let isLineBegin = true;
  return {
    take: ({ time, tag, text }) => {
      if (left <= 0) return undefined;
      if (sinceMs !== undefined && Date.parse(time) < sinceMs) return Buffer.alloc(0);
      const parts = [text];
      if (timestamps && isLineBegin) parts.unshift(Buffer.from(`${time} `));
      isLineBegin = tag === 'F';
      if (isLineBegin) parts.push(newline);
      const bytes = Buffer.concat(parts);
      const shown = bytes.length > left ? bytes.subarray(0, left) : bytes;
      left -= shown.length;
      return shown;
    },
  };
}
