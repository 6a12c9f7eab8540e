// Compresses and decompresses log replication batches, off the event loop's thread.

import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import { pack, SkeinError, unpack } from '../../../../../runtime/index.ts';
import { BATCH_BYTES, copyBatch } from '../replica-batch.ts';
import type { CopyBatch } from '../replica-batch.ts';

/** Includes the pod records. */
const UNPACKED_LIMIT_BYTES = 16 * BATCH_BYTES;

export const zipBatch = (batch: CopyBatch): Promise<Uint8Array> =>
  promisify(gzip)(pack(batch), { level: 1 });

/** Rejects with `corrupt` for anything else. */
export async function unzipBatch(bytes: Uint8Array): Promise<CopyBatch> {
  try {
    const packed = await promisify(gunzip)(bytes, { maxOutputLength: UNPACKED_LIMIT_BYTES });
    return copyBatch.parse(unpack(packed));
  } catch (error) {
    throw new SkeinError('corrupt', 'this is no batch of logs', {}, error);
  }
}
