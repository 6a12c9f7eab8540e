// Lists all log segments on this machine: live files, the inbox, and compressed files.

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { orUndefined } from '../../../../runtime/index.ts';
import { filesOfLog } from '../../../objects/logs/rotated-files.ts';
import { archivePaths, containerOfOwnLog, growingIn } from '../archive-paths.ts';
import type { ArchivePaths, LiveLog } from '../archive-paths.ts';
import { identityOf, readGrowingName, readSegmentName, type SegmentName } from '../segment-name.ts';
import { podRecord, type PodRecord } from '../pod-record.ts';

export interface Segment extends SegmentName {
  readonly path: string;
  readonly isPacked: boolean;
  /** The inode, for a file that may still be moved. */
  readonly inode: number | undefined;
}

/** Empty if the directory does not exist. */
export const namesIn = (directory: string): readonly string[] => {
  try {
    return readdirSync(directory);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
};

/** A file that is moved between two listings appears in one of them, because files move only towards the archive. */
export function allSegments(directory: string, live: readonly LiveLog[]): readonly Segment[] {
  const paths = archivePaths(directory);
  const found = new Map<string, Segment>();
  const inodes = new Set<number>();
  for (const segment of [...live, ...eventLogs(paths)].flatMap(liveSegments)) {
    found.set(identityOf(segment), segment);
  }
  // Several segments may belong to one file and have the same time.
  for (const segment of growingSegments(directory)) found.set(segment.path, segment);
  for (const segment of inboxSegments(paths)) {
    found.set(identityOf(segment), segment);
    inodes.add(segment.inode!);
  }
  // A log's newest file gets a different end time once it is complete, so it may have been listed twice.
  for (const [key, { path, inode }] of found) {
    if (inodes.has(inode!) && !path.startsWith(paths.inbox)) found.delete(key);
  }
  for (const segment of compressedSegments(paths)) found.set(identityOf(segment), segment);
  return [...found.values()];
}

function liveSegments({ podUid, container, attempt, path }: LiveLog): readonly Segment[] {
  const log = `${podUid}_${container}_${attempt}`;
  return filesOfLog(path).flatMap((file) => {
    const stat = statSync(file.path, { throwIfNoEntry: false });
    if (stat === undefined) return [];
    const name = { log, podUid, container, number: file.number, begunMs: undefined };
    const endedMs = Math.trunc(stat.mtimeMs);
    return [{ ...name, endedMs, path: file.path, isPacked: false, inode: stat.ino }];
  });
}

const eventLogs = ({ events }: ArchivePaths): readonly LiveLog[] =>
  namesIn(events)
    .filter((name) => name.endsWith('.log'))
    .map((name) => ({
      podUid: name.slice(0, -'.log'.length),
      container: containerOfOwnLog(name),
      attempt: 0,
      path: join(events, name),
    }));

/** In a replica: the files that the other peer is still writing. */
const growingSegments = (directory: string): readonly Segment[] =>
  namesIn(growingIn(directory)).flatMap((name) => {
    const path = join(growingIn(directory), name);
    const found = readGrowingName(name);
    const stat = found && statSync(path, { throwIfNoEntry: false });
    if (stat === undefined) return [];
    const { log, number, podUid, container } = found!;
    const segment = { log, number, podUid, container, begunMs: undefined, isPacked: false };
    return [{ ...segment, endedMs: Math.trunc(stat.mtimeMs), path, inode: stat.ino }];
  });

export const inboxSegments = ({ inbox }: ArchivePaths): readonly Segment[] =>
  namesIn(inbox).flatMap((name) => {
    const path = join(inbox, name);
    const found = readSegmentName(name);
    const stat = found && statSync(path, { throwIfNoEntry: false });
    return stat === undefined ? [] : [{ ...found!, path, isPacked: false, inode: stat.ino }];
  });

export const compressedSegments = ({ packed }: ArchivePaths): readonly Segment[] =>
  namesIn(packed).flatMap((name) => {
    const found = readSegmentName(name);
    return found === undefined
      ? []
      : [{ ...found, path: join(packed, name), isPacked: true, inode: undefined }];
  });

/** Undefined if the pod has no record, or its file is damaged. */
export function readPodRecord({ pods }: ArchivePaths, uid: string): PodRecord | undefined {
  return orUndefined(() =>
    podRecord.parse(JSON.parse(readFileSync(join(pods, `${uid}.json`), 'utf8'))),
  );
}

/** Logs of an unknown pod are visible only to users who may read everything. */
export const unknownPod = (uid: string): PodRecord => ({
  uid,
  what: 'logs',
  namespace: '',
  namespaceUid: '',
  name: uid,
  labels: {},
  owners: [],
});
