// Compresses and decompresses log replication batches, off the event loop's thread.

import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import { pack, SkeinError, unpack } from '../../../../../runtime/index.ts';
import { BATCH_BYTES, replicationBatch } from '../replica-batch.ts';
import type { ReplicationBatch } from '../replica-batch.ts';

/** Includes the pod records. */
const UNCOMPRESSED_LIMIT_BYTES = 16 * BATCH_BYTES;

export const zipBatch = (batch: ReplicationBatch): Promise<Uint8Array> =>
  promisify(gzip)(pack(batch), { level: 1 });

/** Rejects with `corrupt` for anything else. */
export async function unzipBatch(bytes: Uint8Array): Promise<ReplicationBatch> {
  try {
    const packed = await promisify(gunzip)(bytes, { maxOutputLength: UNCOMPRESSED_LIMIT_BYTES });
    return replicationBatch.parse(unpack(packed));
  } catch (error) {
    throw new SkeinError('corrupt', 'invalid log batch', {}, error);
  }
}
