// The line format of container logs, as CRI defines it: `TIME STREAM TAG TEXT`.

/** `P` for a part of a long line; `F` for a whole line, or the last part of one. */
export type CriTag = 'P' | 'F';

export type CriStream = 'stdout' | 'stderr';

/** The most bytes of text in a line of the log; a longer line is split into several with tag P. */
export const CRI_LINE_BYTES = 16 * 1024;

export interface CriLine {
  /** The time in RFC 3339 with nanoseconds, as in the log. */
  readonly time: string;
  readonly stream: CriStream;
  readonly tag: CriTag;
  readonly text: Buffer;
}

/** RFC 3339 in UTC, with nine digits after the second. */
export function criTime(wallMs: number): string {
  return `${new Date(wallMs).toISOString().slice(0, -1)}000000Z`;
}

const NEWLINE = 0x0a;
const SPACE = 0x20;
const newline = Buffer.from('\n');

/** A line of a log file, with its line feed. */
export function formatCriLine(time: string, stream: CriStream, tag: CriTag, text: Buffer): Buffer {
  return Buffer.concat([Buffer.from(`${time} ${stream} ${tag} `), text, newline]);
}

/** Whole lines of standard output. The lines of one second share the costly part of their time. */
export function criText(
  lines: readonly { readonly text: string; readonly atMs: number }[],
): string {
  let second = NaN;
  let start = '';
  let all = '';
  for (const { text, atMs } of lines) {
    if (second !== Math.floor(atMs / 1_000)) {
      second = Math.floor(atMs / 1_000);
      start = criTime(atMs).slice(0, -'000000000Z'.length);
    }
    all += `${start}${String(Math.floor(atMs % 1_000)).padStart(3, '0')}000000Z stdout F ${text}\n`;
  }
  return all;
}

/** Undefined when `line` (without its line feed) has another format. */
export function parseCriLine(line: Buffer): CriLine | undefined {
  const first = line.indexOf(SPACE);
  const second = line.indexOf(SPACE, first + 1);
  const third = line.indexOf(SPACE, second + 1);
  if (first <= 0 || second < 0 || third < 0) return undefined;
  const stream = line.toString('latin1', first + 1, second);
  const tags = line.toString('latin1', second + 1, third).split(':');
  const [tag] = tags;
  if (stream !== 'stdout' && stream !== 'stderr') return undefined;
  if (tag !== 'P' && tag !== 'F') return undefined;
  return { time: line.toString('latin1', 0, first), stream, tag, text: line.subarray(third + 1) };
}

/** The records in these bytes of a log file, without their line feeds. */
export function* recordsOf(block: Buffer): Generator<Buffer> {
  for (let start = 0; start < block.length;) {
    const found = block.indexOf(NEWLINE, start);
    const end = found === -1 ? block.length : found;
    yield block.subarray(start, end);
    start = end + 1;
  }
}

/** Splits a stream of bytes into lines for the log, without their line feeds. */
export interface LineCutter {
  readonly push: (chunk: Buffer, line: (tag: CriTag, text: Buffer) => void) => void;
  /** Call this at the end of the stream, for an incomplete last line. */
  readonly end: (line: (tag: CriTag, text: Buffer) => void) => void;
}

/** Keeps at most CRI_LINE_BYTES in memory. */
export function createLineCutter(): LineCutter {
  let held: Buffer = Buffer.alloc(0);
  return {
    push: (chunk, line) => {
      let rest = held.length === 0 ? chunk : Buffer.concat([held, chunk]);
      for (;;) {
        const at = rest.indexOf(NEWLINE);
        const length = at === -1 ? rest.length : at;
        if (length > CRI_LINE_BYTES) {
          line('P', rest.subarray(0, CRI_LINE_BYTES));
          rest = rest.subarray(CRI_LINE_BYTES);
        } else if (at === -1) {
          break;
        } else {
          line('F', rest.subarray(0, at));
          rest = rest.subarray(at + 1);
        }
      }
      // Copy the remaining bytes, so that a short remainder does not keep a large chunk in memory.
      held = Buffer.from(rest);
    },
    end: (line) => {
      if (held.length > 0) line('P', held);
      held = Buffer.alloc(0);
    },
  };
}
