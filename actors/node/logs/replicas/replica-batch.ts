// The schema of a log replication batch: new bytes of several logs, sent to the peer that holds their replicas. Pure.

import { z } from 'zod';
import { readLogName } from '../segment-name.ts';
import { podRecord } from '../pod-record.ts';

/** The maximum size of a batch's log lines, before compression. */
export const BATCH_BYTES = 256 * 1024;
/** The maximum number of files in one batch. */
export const PARTS_LIMIT = 1_000;

const count = z.number().int().nonnegative();
/** The uid becomes a file name. */
const POD_UID = /^[A-Za-z0-9][\w.-]{0,127}$/;

const part = z.object({
  log: z.string().refine((log) => readLogName(log) !== undefined),
  number: count,
  /** Where these bytes begin in the file. */
  offset: count,
  bytes: z.custom<Uint8Array>((value) => value instanceof Uint8Array),
  /** When the file was last written. Sent only with the final bytes of a file. */
  endedMs: count.optional(),
});
export type ReplicationBatchPart = Readonly<z.infer<typeof part>>;

export const replicationBatch = z.object({
  parts: z.array(part).max(PARTS_LIMIT),
  /** The records of the logs' pods, unless they were sent before. */
  pods: z.array(podRecord.refine(({ uid }) => POD_UID.test(uid))).max(PARTS_LIMIT),
  /** When these bytes were read. */
  atMs: count,
  /** With this batch, the replica has everything written up to `atMs`. */
  isAll: z.boolean(),
});
export type ReplicationBatch = Readonly<z.infer<typeof replicationBatch>>;
