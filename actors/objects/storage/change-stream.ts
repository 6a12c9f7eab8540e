// The change stream: the files of a volume as the changes that lead to them from nothing, or from an earlier stream. Pure.
//
//   header | changes of the first pass | changes of each later pass | summary
//
// Each part is a frame: a type (1 byte), a length (4, little-endian) and a payload. docs/reference/backup-format.md
// describes the payloads. Header and summary have a fixed size, so that readers find them without parsing the rest.

export const FRAME = { header: 1, change: 2, data: 3, summary: 4 } as const;
export const FRAME_HEAD_BYTES = 5;
/** A data frame begins with its offset in the file. */
export const OFFSET_BYTES = 6;
const FIXED_FRAME_BYTES = 1_024;
const REASON_LIMIT = 400;

export interface ChangesHeader {
  /** Identifies the state at the end of the stream. */
  readonly id: string;
  /** The state at its beginning. Absent for a stream that begins with nothing. */
  readonly parent?: string | undefined;
  /** The disk space that the files take. */
  readonly usedBytes: number;
}

export interface ChangesSummary {
  /** `unchanged`: no file changed while the volume was read. `frozen`: its containers were frozen for the last pass. */
  readonly consistency: 'unchanged' | 'frozen' | 'torn';
  readonly pauseMs?: number;
  /** Why the stream is unusable. It may then lack its header. A broken connection would not carry the reason. */
  readonly failure?: string;
  /** Why a torn volume was not frozen. */
  readonly why?: string;
  /** A hook of its pods has run before it was read. */
  readonly hasDump?: boolean;
  /** The machine has no program that reads extended attributes. */
  readonly lacksAttributes?: boolean;
}

/** How the copy was made, to follow the name of its claim. */
export function summaryText({
  consistency,
  pauseMs,
  why,
  hasDump,
  lacksAttributes,
}: ChangesSummary): string {
  const pause = `its pods were frozen for ${((pauseMs ?? 0) / 1_000).toFixed(1)} s`;
  const parts = [
    {
      unchanged: 'nothing changed while it was read',
      frozen: pause,
      torn: `files changed while they were read, and ${why}`,
    }[consistency],
    consistency === 'torn' && pauseMs !== undefined && pause,
    hasDump === true && 'it has the dump of its hook',
    lacksAttributes === true &&
      'extended attributes are missing, because its machine lacks the package attr',
  ];
  return parts.filter((part) => part !== false).join('; ');
}

export interface FileMetadata {
  /** With the bits of the file type. */
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly mtimeMs: number;
}

/** A path is relative to the volume, whose own path is empty. Paths and targets have one character for each byte. */
export type Change = { readonly path: string } & (
  | { readonly type: 'remove' }
  /** The following data frames belong to this file. Unless it `isNew`, its other bytes stay. */
  | ({ readonly type: 'file'; readonly size: number; readonly isNew: boolean } & FileMetadata)
  | ({ readonly type: 'directory' } & FileMetadata)
  | ({ readonly type: 'symlink'; readonly target: string } & FileMetadata)
  | ({ readonly type: 'special'; readonly device: number } & FileMetadata)
  | { readonly type: 'link'; readonly target: string }
  /** Lines of `getfattr --encoding=hex`. Any other change of the path discards them. */
  | { readonly type: 'attributes'; readonly lines: readonly string[] }
);

export function frameHead(type: number, payloadBytes: number): Buffer {
  const head = Buffer.alloc(FRAME_HEAD_BYTES, type);
  head.writeUInt32LE(payloadBytes, 1);
  return head;
}

function fixedFrame(type: number, value: object): Buffer {
  const payload = Buffer.alloc(FIXED_FRAME_BYTES - FRAME_HEAD_BYTES, ' ');
  payload.write(JSON.stringify(value));
  return Buffer.concat([frameHead(type, payload.length), payload]);
}

export const headerFrame = (header: ChangesHeader): Buffer => fixedFrame(FRAME.header, header);

/** JSON needs at most two bytes for each of the remaining characters. */
const shortened = (text: string | undefined): string | undefined =>
  text?.replace(/[^ -~]+/g, ' ').slice(0, REASON_LIMIT);

export const summaryFrame = (summary: ChangesSummary): Buffer =>
  fixedFrame(FRAME.summary, {
    ...summary,
    why: shortened(summary.why),
    failure: shortened(summary.failure),
  });

const parseFixed = (frame: Buffer): unknown =>
  JSON.parse(frame.toString('utf8', FRAME_HEAD_BYTES, FIXED_FRAME_BYTES));

function parseSummary(frame: Buffer): ChangesSummary {
  const head = frameHead(FRAME.summary, FIXED_FRAME_BYTES - FRAME_HEAD_BYTES);
  if (!frame.subarray(0, FRAME_HEAD_BYTES).equals(head)) throw new Error('the stream ended early');
  const summary = parseFixed(frame) as ChangesSummary;
  if (summary.failure !== undefined) throw new Error(summary.failure);
  return summary;
}

export interface PeekedStream {
  /** Undefined for a tar archive. */
  readonly header: ChangesHeader | undefined;
  /** The whole stream. */
  readonly bytes: AsyncIterable<Uint8Array>;
  /** Ends the source, if `bytes` will not be read to its end. */
  readonly close: () => Promise<unknown>;
}

/** Finds out what a volume's stream is. Throws the reason if it has failed at once. */
export async function peekHeader(source: AsyncIterable<Uint8Array>): Promise<PeekedStream> {
  const chunks = source[Symbol.asyncIterator]();
  let start = Buffer.alloc(0);
  while (start.length < FIXED_FRAME_BYTES) {
    const next = await chunks.next();
    if (next.done === true) break;
    start = Buffer.concat([start, next.value]);
  }
  async function* bytes(): AsyncGenerator<Uint8Array> {
    yield start;
    yield* { [Symbol.asyncIterator]: () => chunks };
  }
  if (start[0] === FRAME.summary) {
    await chunks.return?.();
    parseSummary(start);
  }
  const header = start[0] === FRAME.header ? (parseFixed(start) as ChangesHeader) : undefined;
  return { header, bytes: bytes(), close: async () => chunks.return?.() };
}

/** Passes a change stream on, and awaits `onSummary` before it ends. Throws if the stream is unusable. */
export async function* withSummary(
  bytes: AsyncIterable<Uint8Array>,
  onSummary: (summary: ChangesSummary) => Promise<void> | void,
): AsyncGenerator<Uint8Array> {
  let tail = Buffer.alloc(0);
  for await (const chunk of bytes) {
    tail = Buffer.concat([tail, chunk.subarray(-FIXED_FRAME_BYTES)]).subarray(-FIXED_FRAME_BYTES);
    yield chunk;
  }
  await onSummary(parseSummary(tail));
}
