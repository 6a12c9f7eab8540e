// Collects the newest matching lines, up to a limit. Pure.

/** The sort key: the time, then the position within a log. */
export interface PositionedLine {
  readonly atMs: number;
  readonly log: string;
  /** The file's number, the block, and the offset in the block. */
  readonly place: readonly [number: number, block: number, offset: number];
  /** The size of the line's text, in bytes. */
  readonly size: number;
}

export interface NewestLines<T extends PositionedLine> {
  readonly add: (line: T) => void;
  /** Lines older than this need not be added any more. */
  readonly floorMs: () => number;
  /** Newest first. */
  readonly lines: () => readonly T[];
  /** Whether more lines matched than the limit allows. */
  readonly isCut: () => boolean;
}

export function newerFirst(a: PositionedLine, b: PositionedLine): number {
  if (a.atMs !== b.atMs) return b.atMs - a.atMs;
  if (a.log !== b.log) return a.log < b.log ? 1 : -1;
  const at = a.place.findIndex((value, index) => value !== b.place[index]);
  return at === -1 ? 0 : b.place[at]! - a.place[at]!;
}

export function createNewestLines<T extends PositionedLine>(
  limit: number,
  limitBytes: number,
): NewestLines<T> {
  let retained: T[] = [];
  let fresh = 0;
  let freshBytes = 0;
  let floorMs = -Infinity;
  let isCut = false;

  const settle = (): void => {
    if (fresh === 0) return;
    fresh = 0;
    freshBytes = 0;
    retained.sort(newerFirst);
    let bytes = 0;
    const fits = retained.findIndex((line, index) => {
      bytes += line.size;
      return index >= limit || (bytes > limitBytes && index > 0);
    });
    if (fits === -1) return;
    retained = retained.slice(0, fits);
    isCut = true;
    floorMs = retained.at(-1)!.atMs;
  };
  return {
    add: (line) => {
      if (line.atMs < floorMs) {
        isCut = true;
        return;
      }
      retained.push(line);
      // Sorting occasionally is cheaper than keeping the lines sorted.
      freshBytes += line.size;
      if (++fresh > limit || freshBytes > limitBytes) settle();
    },
    floorMs: () => {
      if (retained.length > limit) settle();
      return floorMs;
    },
    lines: () => {
      settle();
      return retained;
    },
    isCut: () => {
      settle();
      return isCut;
    },
  };
}
