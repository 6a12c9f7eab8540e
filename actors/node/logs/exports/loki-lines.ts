// Converts new log bytes to Loki's push format: labelled streams of timestamped lines. Pure.

import { bufferOf } from '../../../../runtime/index.ts';
import { parseCriLine, recordsOf } from '../../../objects/logs/cri-log.ts';
import type { CriLine, CriStream } from '../../../objects/logs/cri-log.ts';
import { createLineAssembler } from '../../../objects/logs/line-assembler.ts';
import type { ReplicationBatchPart } from '../replicas/replica-batch.ts';
import { readLineTime } from '../found-line.ts';
import { readLogName } from '../segment-name.ts';
import type { PodRecord } from '../pod-record.ts';

export interface LokiStream {
  readonly stream: Readonly<Record<string, string>>;
  /** The time in nanoseconds, and the text. */
  readonly values: (readonly [string, string])[];
}

const NEWLINE = 0x0a;
/** A longer line is sent in parts, which stay below Loki's default limit of 256 KiB. */
const LINE_LIMIT_BYTES = 224 * 1024;
/** A longer record is sent without waiting for its end. */
const RECORD_LIMIT_BYTES = 64 * 1024;
const FRAGMENT_WAIT_MS = 2_000;
/** The position of the fractional seconds in a timestamp. */
const FRACTION = [20, 29] as const;

/**
 * The length of the complete lines in this part. The rest is read again later. Fragments alone are held back only
 * briefly, since they would otherwise take the room of other logs in every batch.
 */
export function wholeLines(
  { bytes, endedMs }: Pick<ReplicationBatchPart, 'bytes' | 'endedMs'>,
  nowMs: number,
): number {
  if (endedMs !== undefined) return bytes.length;
  const records = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.lastIndexOf(NEWLINE) + 1);
  let edge = records.length;
  while (edge > 0) {
    const start = records.subarray(0, edge - 1).lastIndexOf(NEWLINE) + 1;
    if (parseCriLine(records.subarray(start, edge))?.tag !== 'P') return edge;
    edge = start;
  }
  if (bytes.length >= RECORD_LIMIT_BYTES && records.length === 0) return bytes.length;
  const begunMs = readLineTime(parseCriLine(records)?.time ?? '')?.atMs ?? 0;
  return Math.abs(nowMs - begunMs) < FRAGMENT_WAIT_MS ? 0 : records.length;
}

function* linesOf(bytes: Uint8Array): Generator<CriLine> {
  const assembler = createLineAssembler(LINE_LIMIT_BYTES);
  for (const record of recordsOf(bufferOf(bytes))) {
    const parsed = parseCriLine(record);
    const line = parsed && assembler.push(parsed);
    if (line !== undefined) yield line;
  }
  yield* assembler.flush();
}

/** One or two streams, since stderr has its own label. */
export function lokiStreams(
  { log, bytes }: Pick<ReplicationBatchPart, 'log' | 'bytes'>,
  pod: PodRecord,
  node: string,
): readonly LokiStream[] {
  const { labels, namespace, name } = pod;
  const app = labels['app.kubernetes.io/name'] ?? labels['app'];
  const source = { namespace, pod: name, container: readLogName(log)?.container ?? '', node };
  const streams = new Map<CriStream, LokiStream>();
  for (const line of linesOf(bytes)) {
    const at = readLineTime(line.time);
    // A line truncated by a full disk.
    if (at === undefined) continue;
    const known = streams.getOrInsertComputed(line.stream, () => ({
      stream: { ...source, stream: line.stream, ...(app !== undefined && { app }) },
      values: [],
    }));
    const nanoseconds = `${Math.floor(at.atMs / 1_000)}${at.time.slice(...FRACTION)}`;
    known.values.push([nanoseconds, line.text.toString('utf8')]);
  }
  return [...streams.values()];
}
