// Orders log files so that each Loki stream is sent oldest first: Loki rejects lines far behind a stream's newest. Pure.

import type { OwnFile } from '../replicas/own-logs.ts';
import type { PodRecord } from '../pod-record.ts';
import { readLogName } from '../segment-name.ts';

/** A stream spans all restarts of a container, and all pods of one name, such as those of a StatefulSet. */
export const streamOf = ({ log, podUid }: OwnFile, pod: PodRecord | undefined): string =>
  `${pod === undefined ? podUid : `${pod.namespace}/${pod.name}`}/${readLogName(log)?.container}`;

const attemptOf = ({ log }: OwnFile): number => Number(log.slice(log.lastIndexOf('_') + 1));

/** A file without an end is the newest if it is still with its container, and otherwise on its way to the archive. */
const endOf = ({ endedMs, bytes }: OwnFile): number =>
  endedMs ?? (bytes === undefined ? 0 : Number.MAX_SAFE_INTEGER);

/** Groups the files by stream, oldest first. Each stream takes the position that its oldest file has in `owed`. */
export function inStreamOrder<T extends { readonly file: OwnFile }>(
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
