// A log replication session: brings the replicas of this peer's logs up to date at their holder, batch by batch.

import type { Clock } from '../../../../runtime/index.ts';
import type { PodRecord } from '../pod-record.ts';
import { BATCH_BYTES, PARTS_LIMIT } from './replica-batch.ts';
import type { ReplicationBatch, ReplicationBatchPart } from './replica-batch.ts';
import { createReplicationProgress, type OwedFile } from './replica-progress.ts';
import type { HeldFiles } from './replica-protocol.ts';
import type { OwnFile, OwnLogs } from './own-logs.ts';

/** How many batches of a noisy log are sent before the other logs are checked again. */
const BATCHES = 16;

/** The connection to the replica holder. Both calls reject if it does not answer, or refuses. */
export interface ReplicationLink {
  readonly begin: () => Promise<HeldFiles>;
  /** Sends a batch, and resolves with how many bytes of each file the replica then has. */
  readonly take: (batch: ReplicationBatch) => Promise<readonly number[]>;
  /** Groups the files to send into sequences. A file is sent only after those before it in its sequence. */
  readonly sequences?: (owed: readonly OwedFile[]) => readonly (readonly OwedFile[])[];
}

export interface ReplicationSession {
  /** Sends what is new. Returns whether there is more to send soon. */
  readonly round: (files: readonly OwnFile[]) => Promise<boolean>;
  /** Reports a file that has arrived in the archive. */
  readonly arrived: (name: string) => void;
}

/** `files` are the current log files of this machine's containers. */
export async function openReplicationSession(
  link: ReplicationLink,
  own: OwnLogs,
  clock: Pick<Clock, 'wallMs'>,
  files: readonly OwnFile[],
): Promise<ReplicationSession> {
  const held = await link.begin();
  const archived = await own.archivedSince(held.upToMs, held.roomBytes);
  const progress = createReplicationProgress(held, files, archived);
  /** Pods whose records the holder already has. */
  const sentRecords = new Set<string>();

  const collect = async (
    atMs: number,
  ): Promise<{ readonly batch: ReplicationBatch; readonly isPast: boolean }> => {
    const parts: ReplicationBatchPart[] = [];
    const pods = new Map<string, PodRecord>();
    let left = BATCH_BYTES;
    let isAll = true;
    let isPast = true;
    const owed = progress.next();
    const sequences = link.sequences?.(owed) ?? owed.map((one) => [one]);
    const queue = sequences.flatMap((files) => files.map((one) => ({ ...one, files })));
    let unfinished: readonly OwedFile[] | undefined;
    for (const { file, offset, files } of queue) {
      if (files === unfinished) continue;
      if (left <= 0 || parts.length === PARTS_LIMIT) {
        isAll = false;
        break;
      }
      const pod = own.podOf(file.podUid);
      if (pod === undefined || !mayLeave(pod)) {
        // For a container that has just started, the pod's record will be available soon.
        if (pod !== undefined || file.bytes === undefined) progress.skip(file);
        continue;
      }
      const read = await own.read(file, offset, left);
      const { log, number } = file;
      if (read === undefined) {
        if (offset === 0) progress.skip(file);
        // The rest of the file was deleted here, so the replica is as complete as it will ever be.
        else parts.push({ log, number, offset, bytes: new Uint8Array(), endedMs: atMs });
        continue;
      }
      const { bytes, endedMs } = read;
      isAll &&= read.isAll;
      if (!read.isAll) unfinished = files;
      if (bytes.length === 0 && endedMs === undefined) continue;
      parts.push({ log, number, offset, bytes, ...(endedMs !== undefined && { endedMs }) });
      left -= bytes.length;
      isPast &&= file.bytes === undefined;
      // The pod's record is sent again with the end of a file, because the pod's labels may have changed.
      if (!sentRecords.has(pod.uid) || endedMs !== undefined) pods.set(pod.uid, pod);
    }
    return { batch: { parts, pods: [...pods.values()], atMs, isAll }, isPast };
  };

  return {
    round: async (now) => {
      const seenMs = clock.wallMs();
      progress.seen(now);
      for (let sent = 0; sent < BATCHES; sent++) {
        const { batch, isPast } = await collect(seenMs);
        const { parts, pods, isAll } = batch;
        if (parts.length === 0) return false;
        const sizes = await link.take(batch);
        for (const { uid } of pods) sentRecords.add(uid);
        for (const [index, part] of parts.entries()) progress.taken(part, sizes[index] ?? 0);
        if (isAll) return false;
        // Files that are already in the archive are not urgent.
        if (isPast) return true;
      }
      return true;
    },
    arrived: (name) => {
      const file = own.arrived(name);
      if (file !== undefined) progress.arrived(file);
    },
  };
}

/** Events are already archived by two peers. */
const mayLeave = ({ what, staysHere }: PodRecord): boolean => what === 'logs' && staysHere !== true;
