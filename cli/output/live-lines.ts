// Lines at the end of standard error that are redrawn in place, to show progress at a terminal.

import type { WriteStream } from 'node:tty';
import type { Terminal } from '../shell/terminal.ts';
import { visible } from './table.ts';

export type Screen = Pick<Terminal, 'err' | 'errStream' | 'environment'>;

export interface LiveLines {
  /** False where the cursor cannot move, as in a file. */
  readonly isLive: boolean;
  /** Replaces the live lines. The `lasting` lines are printed above them, and stay. */
  readonly draw: (live: readonly string[], lasting?: readonly string[]) => void;
}

export function createLiveLines({ err, errStream, environment }: Screen): LiveLines {
  const screen = errStream as Partial<WriteStream>;
  const isLive = screen.isTTY === true && environment['TERM'] !== 'dumb';
  let drawn = 0;
  /** The cursor can only return over lines that have not wrapped or scrolled away. */
  const fitted = (lines: readonly string[]): readonly string[] =>
    lines
      .slice(0, (screen.rows || 24) - 1)
      .map((line) => visible(line.split('\n')[0]!).slice(0, (screen.columns || 80) - 1));
  return {
    isLive,
    draw: (live, lasting = []) => {
      // `err` escapes control characters, so the cursor is moved through the stream.
      if (drawn > 0) errStream.write(`\u001b[${drawn}F\u001b[J`);
      const shown = isLive ? fitted(live) : [];
      drawn = shown.length;
      const text = [...lasting, ...shown].map((line) => `${line}\n`).join('');
      if (text !== '') err(text);
    },
  };
}
