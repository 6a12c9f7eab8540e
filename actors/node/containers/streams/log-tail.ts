// Finds where the last lines of a log begin, from its records in reverse order. A line may be several records. Pure.

import type { CriLine, CriStream } from '../../../objects/logs/cri-log.ts';

/** At most this many records of the other stream are expected between two fragments of a line. */
const INTERLEAVED_LIMIT = 1_000;

export interface TailBegin<P> {
  /** The position of the first record to read. */
  readonly position: P;
  /** How many lines end after that position and before the wanted ones. */
  readonly skip: number;
}

export interface TailFinder<P> {
  /** Takes the previous record, and returns whether earlier ones may still matter. */
  readonly take: (record: Pick<CriLine, 'stream' | 'tag'>, position: P) => boolean;
  readonly begin: () => TailBegin<P>;
}

/** `empty` is the position for a log without records. */
export function createTailFinder<P>(wanted: number, empty: P): TailFinder<P> {
  /** The streams whose earliest record so far belongs to a wanted line. */
  const inWantedLine = new Set<CriStream>();
  /** The streams that have had a record. A last record with tag P is an incomplete line, which counts too. */
  const seen = new Set<CriStream>();
  let begin: TailBegin<P> = { position: empty, skip: 0 };
  let lines = 0;
  let unwantedRecords = 0;
  return {
    take: ({ stream, tag }, position) => {
      if (tag === 'F' || !seen.has(stream)) {
        if (++lines <= wanted) inWantedLine.add(stream);
        else inWantedLine.delete(stream);
      }
      seen.add(stream);
      if (inWantedLine.has(stream)) {
        begin = { position, skip: Math.max(0, lines - wanted) };
        unwantedRecords = 0;
        return true;
      }
      return inWantedLine.size > 0 && ++unwantedRecords < INTERLEAVED_LIMIT;
    },
    begin: () => begin,
  };
}
