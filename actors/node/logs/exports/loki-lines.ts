// Turns new bytes of logs into what Loki takes: streams with labels, and lines with their time. Pure.

import { parseCriLine } from '../../../objects/logs/cri-log.ts';
import type { CriStream } from '../../../objects/logs/cri-log.ts';
import type { CopyPart } from '../replicas/replica-batch.ts';
import { readLineTime } from '../found-line.ts';
import { readLogName } from '../segment-name.ts';
import type { PodRecord } from '../pod-record.ts';

export interface LokiStream {
  readonly stream: Readonly<Record<string, string>>;
  /** The time in nanoseconds, and the text. */
  readonly values: (readonly [string, string])[];
}

const NEWLINE = 0x0a;
/** A line that is longer is not waited for. */
const LINE_LIMIT_BYTES = 64 * 1024;
/** Where the part of a second stands in a time. */
const FRACTION = [20, 29] as const;

/** Up to where this part has whole lines. The rest is asked for again. */
export function wholeLines({ bytes, endedMs }: Pick<CopyPart, 'bytes' | 'endedMs'>): number {
  const edge = bytes.lastIndexOf(NEWLINE) + 1;
  const isLong = edge === 0 && bytes.length >= LINE_LIMIT_BYTES;
  return endedMs !== undefined || isLong ? bytes.length : edge;
}

/** One or two streams, since what a program writes to standard error has a label of its own. */
export function lokiStreams(
  { log, bytes }: Pick<CopyPart, 'log' | 'bytes'>,
  pod: PodRecord,
  node: string,
): readonly LokiStream[] {
  const { labels, namespace, name } = pod;
  const app = labels['app.kubernetes.io/name'] ?? labels['app'];
  const place = { namespace, pod: name, container: readLogName(log)?.container ?? '', node };
  const streams = new Map<CriStream, LokiStream>();
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  for (let start = 0; start < text.length;) {
    const found = text.indexOf(NEWLINE, start);
    const end = found === -1 ? text.length : found;
    const line = parseCriLine(text.subarray(start, end));
    start = end + 1;
    const at = line && readLineTime(line.time);
    // Half a line, from a disk that was full.
    if (at === undefined) continue;
    const known = streams.get(line!.stream) ?? {
      stream: { ...place, stream: line!.stream, ...(app !== undefined && { app }) },
      values: [],
    };
    streams.set(line!.stream, known);
    const nanoseconds = `${Math.floor(at.atMs / 1_000)}${at.time.slice(...FRACTION)}`;
    known.values.push([nanoseconds, line!.text.toString('utf8')]);
  }
  return [...streams.values()];
}
