// Exports pod logs to an external sink with the log replication mechanism: whatever the sink has not acknowledged is
// sent again.

import type { ReplicationBatch } from '../replicas/replica-batch.ts';
import type { ReplicationLink } from '../replicas/replica-session.ts';
import type { OwnFile, OwnLogs } from '../replicas/own-logs.ts';
import { fileName, readLogName } from '../segment-name.ts';
import type { PodRecord } from '../pod-record.ts';
import type { Cursor, LogTarget } from './log-target.ts';
import { lokiStreams, wholeLines } from './loki-lines.ts';

/** A stream spans all restarts of a container, and all pods of one name, such as those of a StatefulSet. */
const streamOf = ({ log, podUid }: OwnFile, pod: PodRecord | undefined): string =>
  `${pod === undefined ? podUid : `${pod.namespace}/${pod.name}`}/${readLogName(log)?.container}`;

const attemptOf = ({ log }: OwnFile): number => Number(log.slice(log.lastIndexOf('_') + 1));

/** A file without an end is the newest if it is still with its container, and otherwise on its way to the archive. */
const endOf = ({ endedMs, bytes }: OwnFile): number =>
  endedMs ?? (bytes === undefined ? 0 : Number.MAX_SAFE_INTEGER);

/**
 * Groups the files by stream, oldest first, because Loki rejects lines far behind a stream's newest. Each stream takes
 * the position that its oldest file has in `owed`.
 */
function inStreamOrder<T extends { readonly file: OwnFile }>(
  owed: readonly T[],
  streamName: (file: OwnFile) => string,
): readonly (readonly T[])[] {
  const podEnds = new Map<string, number>();
  const streams = new Map<string, T[]>();
  for (const one of owed) {
    const { podUid } = one.file;
    podEnds.set(podUid, Math.min(podEnds.get(podUid) ?? Infinity, endOf(one.file)));
    const name = streamName(one.file);
    if (!streams.has(name)) streams.set(name, []);
    streams.get(name)!.push(one);
  }
  const oldestFirst = ({ file: a }: T, { file: b }: T): number =>
    podEnds.get(a.podUid)! - podEnds.get(b.podUid)! ||
    attemptOf(a) - attemptOf(b) ||
    a.number - b.number;
  const byOldest = new Map(
    [...streams.values()].map((files) => [files.sort(oldestFirst)[0]!, files]),
  );
  return owed.filter((one) => byOldest.has(one)).map((one) => byOldest.get(one)!);
}

export function createExportLink(
  target: LogTarget,
  node: string,
  { podOf }: Pick<OwnLogs, 'podOf'>,
): ReplicationLink {
  const known = new Map<string, PodRecord>();
  let cursor: Cursor = { upToMs: 0, growing: {}, whole: [] };
  const streamName = (file: OwnFile): string => {
    const pod = known.get(file.podUid) ?? podOf(file.podUid);
    if (pod !== undefined) known.set(pod.uid, pod);
    return streamOf(file, pod);
  };
  return {
    begin: async () => {
      cursor = await target.readCursor();
      // The archive's budget already limits the backlog.
      return { ...cursor, roomBytes: Infinity };
    },
    sequences: (owed) => inStreamOrder(owed, streamName),
    take: async (batch) => {
      for (const pod of batch.pods) known.set(pod.uid, pod);
      const streams = batch.parts.flatMap((part) => {
        const pod = known.get(part.log.replace(/_[^_]+_\d+$/, ''));
        const bytes = part.bytes.subarray(0, wholeLines(part, batch.atMs));
        return pod === undefined ? [] : lokiStreams({ ...part, bytes }, pod, node);
      });
      if (streams.length > 0) await target.push(streams);
      const sizes = batch.parts.map((part) => part.offset + wholeLines(part, batch.atMs));
      cursor = cursorAfter(cursor, batch, sizes);
      await target.writeCursor(cursor);
      return sizes;
    },
  };
}

function cursorAfter(
  { upToMs, growing, whole }: Cursor,
  { parts, atMs, isAll }: ReplicationBatch,
  sizes: readonly number[],
): Cursor {
  const ended = parts.filter(({ endedMs }) => endedMs !== undefined).map(fileName);
  const grown = Object.fromEntries(parts.map((part, index) => [fileName(part), sizes[index]!]));
  const open = Object.entries({ ...growing, ...grown }).filter(([name]) => !ended.includes(name));
  return {
    upToMs: isAll ? atMs : upToMs,
    growing: Object.fromEntries(open),
    whole: isAll ? [] : [...whole, ...ended],
  };
}
