// Rate-limits log lines that remote peers can cause: the next line reports how many lines were dropped. Pure.

import type { Clock, Logger } from '../runtime/index.ts';
import { createTokenBucket, type Rate } from './token-bucket.ts';

const LINES: Rate = { burst: 10, perSecond: 0.1 };

/** Wraps `warn` so that it writes the same line only at a limited rate. */
export function limitLines(warn: Logger['warn'], clock: Clock): Logger['warn'] {
  const lines = createTokenBucket(LINES);
  let leftOut = 0;
  return (message, fields) => {
    if (!lines.take(1, clock.monotonicMs())) {
      leftOut += 1;
      return;
    }
    warn(message, leftOut === 0 ? fields : { ...fields, leftOut });
    leftOut = 0;
  };
}
