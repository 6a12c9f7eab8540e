// Shows the progress of a transfer on standard error: as a bar at a terminal, and otherwise as an occasional line.

import { bytesText } from './amounts.ts';
import { createLiveLines, type Screen } from './live-lines.ts';

const BAR_WIDTH = 20;
const BAR_INTERVAL_MS = 200;
const LINE_INTERVAL_MS = 10_000;

function progressText(doneBytes: number, totalBytes: number | undefined): string {
  if (totalBytes === undefined) return bytesText(doneBytes);
  const done = Math.min(doneBytes, totalBytes);
  const bar = '#'.repeat(Math.floor((BAR_WIDTH * done) / totalBytes)).padEnd(BAR_WIDTH, '-');
  return `[${bar}] ${bytesText(done)} of ${bytesText(totalBytes)}`;
}

export interface ProgressBar {
  readonly advance: (bytes: number) => void;
  readonly end: () => void;
}

export function startProgressBar(
  terminal: Screen,
  label: string,
  totalBytes?: number,
): ProgressBar {
  const { isLive, draw } = createLiveLines(terminal);
  const intervalMs = isLive ? BAR_INTERVAL_MS : LINE_INTERVAL_MS;
  let dueMs = performance.now() + (isLive ? 0 : intervalMs);
  let doneBytes = 0;
  return {
    advance: (bytes) => {
      doneBytes += bytes;
      if (performance.now() < dueMs) return;
      const text = `${label} ${progressText(doneBytes, totalBytes)}`;
      draw([text], isLive ? [] : [text]);
      dueMs = performance.now() + intervalMs;
    },
    end: () => draw([]),
  };
}

/** Passes the chunks on. */
export async function* withProgressBar(
  chunks: AsyncIterable<Uint8Array>,
  terminal: Screen,
  label: string,
  totalBytes?: number,
): AsyncGenerator<Uint8Array> {
  const bar = startProgressBar(terminal, label, totalBytes);
  try {
    for await (const chunk of chunks) {
      bar.advance(chunk.length);
      yield chunk;
    }
  } finally {
    bar.end();
  }
}
