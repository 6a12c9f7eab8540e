// One line of progress for each machine. A terminal shows the lines as they change, and other output gets the last ones.

import type { WriteStream } from 'node:tty';
import { shownText } from '../output/shown-text.ts';
import type { Terminal } from '../shell/terminal.ts';

export interface MachineProgress {
  readonly set: (destination: string, text: string) => void;
  /** Prints a line at once, unless it was printed before. */
  readonly announce: (line: string) => void;
  /** Prints the last line of each machine. */
  readonly end: () => void;
}

export function startProgress(
  terminal: Terminal,
  destinations: readonly string[],
): MachineProgress {
  const screen = terminal.errStream as Partial<WriteStream>;
  const isLive = screen.isTTY === true && terminal.environment['TERM'] !== 'dumb';
  const texts = new Map(destinations.map((destination) => [destination, 'waiting']));
  const announced = new Set<string>();
  const lines = (): readonly string[] =>
    [...texts].map(([name, text]) => shownText(`${name}: ${text}`));
  let drawn = 0;

  /** The cursor can only return over lines that have not wrapped or scrolled away. */
  const fitted = (): readonly string[] =>
    lines()
      .slice(0, (screen.rows || 24) - 1)
      .map((line) => line.split('\n')[0]!.slice(0, (screen.columns || 80) - 1));
  const draw = (lasting: readonly string[], live: readonly string[]): void => {
    const erase = drawn === 0 ? '' : `\u001b[${drawn}F\u001b[J`;
    drawn = live.length;
    terminal.err(erase + [...lasting, ...live].map((line) => `${line}\n`).join(''));
  };
  return {
    set: (destination, text) => {
      texts.set(destination, text);
      if (isLive) draw([], fitted());
    },
    announce: (line) => {
      if (announced.has(line)) return;
      announced.add(line);
      draw([shownText(line)], isLive ? fitted() : []);
    },
    end: () => draw(lines(), []),
  };
}
