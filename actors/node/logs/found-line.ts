// The schema of a log line in a search result, and the order of lines. Pure.

import { z } from 'zod';

export const foundLine = z.object({
  /** RFC 3339 in UTC, with nanoseconds. */
  time: z.string(),
  /** The line's time in milliseconds, with a fraction. */
  atMs: z.number(),
  namespace: z.string(),
  pod: z.string(),
  podUid: z.string(),
  container: z.string(),
  text: z.string(),
  /** The line in base64, if it is not valid UTF-8. */
  bytes: z.string().optional(),
  /** A context line, next to a matching line. */
  isContext: z.boolean().optional(),
  /** Not a log line, but a marker that describes lines that are missing at this position. */
  isGap: z.boolean().optional(),
});
export type FoundLine = Readonly<z.infer<typeof foundLine>>;

/** The last document of a peer's response. */
export const resultEnd = z.object({
  end: z.literal(true),
  /** The limit was reached, and there are older matching lines. */
  isCut: z.boolean(),
  /** The search timed out: only lines newer than this were searched. */
  searchedToMs: z.number().optional(),
});
export type ResultEnd = Readonly<z.infer<typeof resultEnd>>;

/** The first document in the response from a log replica: the time up to which the replica has lines. */
export const replicaHead = z.object({ writtenToMs: z.number() });

export const resultPart = z.union([resultEnd, foundLine]);

export interface LineTime {
  readonly time: string;
  readonly atMs: number;
}

const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.(\d{1,9}))?(?:Z|[+-]\d\d:\d\d)$/;

/** Reads the time of a line, which engines write in the machine's time zone. Undefined for anything else. */
export function readLineTime(text: string): LineTime | undefined {
  const found = TIME.exec(text);
  if (found === null) return undefined;
  const wholeMs = Date.parse(text);
  if (Number.isNaN(wholeMs)) return undefined;
  const fraction = (found[1] ?? '').padEnd(9, '0');
  const seconds = new Date(wholeMs).toISOString().slice(0, 19);
  return { time: `${seconds}.${fraction}Z`, atMs: wholeMs + Number(fraction.slice(3)) / 1e6 };
}
