// Log retention: deletes segments that are too old or over the budget, from this peer's archive and from the replicas
// that it holds.

import { rmSync, statSync, utimesSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { archivePaths, type ArchivePaths, type LogReplicaPaths } from '../archive-paths.ts';
import type { CompressReport, CompressTask, ShrinkReport, ShrinkTask } from '../archive-tasks.ts';
import { beyondBudget, replicaBudget, largestNamespaces, type StoredSegment } from '../budget.ts';
import { readGrowingName } from '../segment-name.ts';
import { holderOf } from '../pod-record.ts';
import { allLogReplicas, isInactive, readReplicaMetadata } from './replica-metadata.ts';
import {
  inboxSegments,
  namesIn,
  compressedSegments,
  readPodRecord,
  unknownPod,
} from './segments.ts';

/** The disk space that even a small file takes. */
const DISK_BLOCK_BYTES = 4096;
/**
 * How long an unused pod record is retained. The pod may have started during compression, or its peer was down and its
 * last log is only arriving now.
 */
const RECORD_RETENTION_MS = 86_400_000;
/** Freeing less than this does not relieve disk pressure. */
const HELPFUL_BYTES = 64 * 1024 * 1024;

type Kept = Pick<CompressReport, 'deletedBytes' | 'deletedToMs' | 'bytes' | 'largest'>;

export function keepWithinBudget(
  { budgetBytes, keptSinceMs = -Infinity, living }: CompressTask,
  paths: ArchivePaths,
  replicas: readonly LogReplicaPaths[],
): Kept {
  const replicasBytes = trimReplicas(replicas, budgetBytes, keptSinceMs);
  const held = storedSegments(paths);
  const tooOld = held.filter(({ endedMs }) => endedMs < keptSinceMs);
  const left = held.filter(({ endedMs }) => endedMs >= keptSinceMs);
  const tooMuch = beyondBudget(left, budgetBytes - replicasBytes);
  const gone = [...tooOld, ...tooMuch];
  deleteAll(gone);
  forgetPods(paths, new Set(living));
  const deletedBytes = sumOf(gone);
  return {
    deletedBytes,
    deletedToMs: newestOf(tooMuch),
    bytes: sumOf(held) - deletedBytes,
    ...(tooMuch.length > 0 && { largest: largestNamespaces(left) }),
  };
}

/** Returns the size of the replicas afterwards. */
function trimReplicas(
  replicas: readonly LogReplicaPaths[],
  budgetBytes: number,
  retainedSinceMs: number,
): number {
  let growingBytes = 0;
  const held = replicas.flatMap((paths) => {
    const { keptMs = Infinity } = readReplicaMetadata(paths) ?? {};
    // The source peer's age limit applies to its replicas too.
    const sinceMs = Math.max(retainedSinceMs, Date.now() - keptMs);
    const growing = growingSegments(paths);
    const isGone = isInactive(paths);
    if (!isGone) growingBytes += sumOf(growing);
    const segments = [...storedSegments(paths), ...(isGone ? growing : [])];
    return segments.map((segment) => ({ ...segment, isOld: segment.endedMs < sinceMs }));
  });
  const left = held.filter(({ isOld }) => !isOld);
  const share = replicaBudget(budgetBytes);
  const gone = [
    ...held.filter(({ isOld }) => isOld),
    ...beyondBudget(left, Math.max(0, share.bytes - growingBytes), share.files),
  ];
  deleteAll(gone);
  for (const paths of replicas) {
    forgetPods(paths, new Set());
    removeIfEmpty(paths);
  }
  return growingBytes + sumOf(held) - sumOf(gone);
}

/** Does not compress first, because that takes time, and space that is not available. */
export function shrinkArchive({ directory }: ShrinkTask): ShrinkReport {
  const held = [archivePaths(directory), ...allLogReplicas(directory)].flatMap(storedSegments);
  const bytes = sumOf(held);
  if (bytes < HELPFUL_BYTES) return { deletedBytes: 0 };
  const gone = beyondBudget(held, bytes / 2);
  deleteAll(gone);
  return { deletedBytes: sumOf(gone), deletedToMs: newestOf(gone) };
}

const sumOf = (segments: readonly StoredSegment[]): number =>
  segments.reduce((sum, { bytes }) => sum + bytes, 0);

const newestOf = (segments: readonly StoredSegment[]): number | undefined =>
  segments.length === 0
    ? undefined
    : segments.reduce((newest, { endedMs }) => Math.max(newest, endedMs), 0);

function deleteAll(segments: readonly StoredSegment[]): void {
  for (const { path } of segments) rmSync(path, { force: true });
}

/** Includes the segments that could not be compressed. */
const storedSegments = (paths: ArchivePaths): readonly StoredSegment[] =>
  onDisk(paths, [...compressedSegments(paths), ...inboxSegments(paths)]);

/** Partly received files of a log replica. They are not evicted while their source peer is still appending to them. */
const growingSegments = (paths: LogReplicaPaths): readonly StoredSegment[] =>
  onDisk(
    paths,
    namesIn(paths.growing).map((name) => ({
      path: join(paths.growing, name),
      podUid: readGrowingName(name)?.podUid ?? '',
    })),
  );

function onDisk(
  paths: ArchivePaths,
  files: readonly { readonly path: string; readonly podUid: string; readonly endedMs?: number }[],
): readonly StoredSegment[] {
  const holders = new Map<string, Pick<StoredSegment, 'namespace' | 'holder'>>();
  const holder = (uid: string): Pick<StoredSegment, 'namespace' | 'holder'> => {
    if (!holders.has(uid)) {
      const record = readPodRecord(paths, uid) ?? unknownPod(uid);
      holders.set(uid, { namespace: record.namespace, holder: holderOf(record) });
    }
    return holders.get(uid)!;
  };
  return files.flatMap(({ path, podUid, endedMs }) => {
    const found = statSync(path, { throwIfNoEntry: false });
    if (found === undefined) return [];
    const bytes = Math.ceil(found.size / DISK_BLOCK_BYTES) * DISK_BLOCK_BYTES;
    return [{ path, ...holder(podUid), endedMs: endedMs ?? found.mtimeMs, bytes }];
  });
}

/** Deletes the records of pods that are gone and have no logs left. */
function forgetPods(
  paths: ArchivePaths & Partial<LogReplicaPaths>,
  living: ReadonlySet<string>,
): void {
  const segments = [...compressedSegments(paths), ...inboxSegments(paths)];
  const growing = namesIn(paths.growing ?? '').map((name) => readGrowingName(name)?.podUid);
  const events = namesIn(paths.events).map((name) => basename(name, '.log'));
  const needed = new Set([...segments.map(({ podUid }) => podUid), ...growing, ...events]);
  const now = new Date();
  for (const name of namesIn(paths.pods)) {
    const uid = basename(name, '.json');
    const path = join(paths.pods, name);
    // The mtime of a pod's record is when the pod was last on this node.
    if (living.has(uid)) utimesSync(path, now, now);
    if (needed.has(uid) || living.has(uid)) continue;
    const seenMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
    if (seenMs < now.getTime() - RECORD_RETENTION_MS) rmSync(path, { force: true });
  }
}

/** Eventually nothing remains of a machine that is gone permanently. */
function removeIfEmpty(paths: LogReplicaPaths): void {
  const { about, growing, inbox, packed } = paths;
  if ([growing, inbox, packed].some((path) => namesIn(path).length > 0)) return;
  if (isInactive(paths)) rmSync(dirname(about), { recursive: true, force: true });
}
