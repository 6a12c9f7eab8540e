// One line of progress for each machine. A terminal shows the lines as they change, and other output gets the last ones.

import { createLiveLines, type Screen } from '../output/live-lines.ts';

export interface MachineProgress {
  readonly set: (destination: string, text: string) => void;
  /** Prints a line at once, unless it was printed before. */
  readonly announce: (line: string) => void;
  /** Prints the last line of each machine. */
  readonly end: () => void;
}

export function startProgress(terminal: Screen, destinations: readonly string[]): MachineProgress {
  const { draw } = createLiveLines(terminal);
  const texts = new Map(destinations.map((destination) => [destination, 'waiting']));
  const announced = new Set<string>();
  const lines = (): readonly string[] => [...texts].map(([name, text]) => `${name}: ${text}`);
  return {
    set: (destination, text) => {
      texts.set(destination, text);
      draw(lines());
    },
    announce: (line) => {
      if (announced.has(line)) return;
      announced.add(line);
      draw(lines(), [line]);
    },
    end: () => draw([], lines()),
  };
}
