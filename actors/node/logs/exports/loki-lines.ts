// Converts new log bytes to Loki's push format: labelled streams of timestamped lines. Pure.

import { parseCriLine } from '../../../objects/logs/cri-log.ts';
import type { CriStream } from '../../../objects/logs/cri-log.ts';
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
/** A longer line is sent without waiting for its end. */
const LINE_LIMIT_BYTES = 64 * 1024;
/** The position of the fractional seconds in a timestamp. */
const FRACTION = [20, 29] as const;

/** The length of the complete lines in this part. The rest is read again later. */
export function wholeLines({
  bytes,
  endedMs,
}: Pick<ReplicationBatchPart, 'bytes' | 'endedMs'>): number {
  const edge = bytes.lastIndexOf(NEWLINE) + 1;
  const isLong = edge === 0 && bytes.length >= LINE_LIMIT_BYTES;
  return endedMs !== undefined || isLong ? bytes.length : edge;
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
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  for (let start = 0; start < text.length;) {
    const found = text.indexOf(NEWLINE, start);
    const end = found === -1 ? text.length : found;
    const line = parseCriLine(text.subarray(start, end));
    start = end + 1;
    const at = line && readLineTime(line.time);
    // A line truncated by a full disk.
    if (at === undefined) continue;
    const known = streams.get(line!.stream) ?? {
      stream: { ...source, stream: line!.stream, ...(app !== undefined && { app }) },
      values: [],
    };
    streams.set(line!.stream, known);
    const nanoseconds = `${Math.floor(at.atMs / 1_000)}${at.time.slice(...FRACTION)}`;
    known.values.push([nanoseconds, line!.text.toString('utf8')]);
  }
  return [...streams.values()];
}
