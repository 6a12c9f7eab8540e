// Compresses and decompresses log replication batches, off the event loop's thread.

import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import { pack, SkeinError, unpack } from '../../../../../runtime/index.ts';
import { BATCH_BYTES, replicationBatch, type ReplicationBatch } from '../replica-batch.ts';

/** The size limit for a decompressed batch, including its pod records. */
const UNCOMPRESSED_LIMIT_BYTES = 16 * BATCH_BYTES;

export const zipBatch = (batch: ReplicationBatch): Promise<Uint8Array> =>
  promisify(gzip)(pack(batch), { level: 1 });

/** Rejects with `corrupt` if the bytes are not a valid compressed batch. */
export async function unzipBatch(bytes: Uint8Array): Promise<ReplicationBatch> {
  try {
    const packed = await promisify(gunzip)(bytes, { maxOutputLength: UNCOMPRESSED_LIMIT_BYTES });
    return replicationBatch.parse(unpack(packed));
  } catch (error) {
    throw new SkeinError('corrupt', 'invalid log batch', {}, error);
  }
}
