// Stores backups in an S3 bucket, at Amazon or elsewhere. A large backup uses a multipart upload, so it is never all in
// memory.
//
//   up to one part: PUT          more: begin --> PUT each part --> complete, or abort

import type { Environment } from '../../../../runtime/index.ts';
import { volumeFolder, type ReadableFile } from '../backup-file.ts';
import type {
  BackupDestination,
  BucketAccess,
  ReadableDestination,
} from '../backup-destination.ts';
import { createS3Request, type S3Request } from './s3-request.ts';
import { xmlText, xmlTexts } from './xml-text.ts';

/** The exact size of every part but the last. S3 requires a minimum size, and Cloudflare R2 equal sizes. */
const PART_BYTES = 8 << 20;
const FIRST_RANGE_BYTES = 64 << 10;

/** `to` is `s3://BUCKET/PREFIX`. As in other S3 clients, the prefix is literal text, and not part of a URL. */
export function bucketDestination(
  to: string,
  access: BucketAccess,
  env: Environment,
  signal: AbortSignal,
): ReadableDestination {
  const [bucket = '', ...folders] = to.slice('s3://'.length).replace(/\/$/, '').split('/');
  if (folders.some((name) => name === '.' || name === '..')) {
    throw new Error(`${to} has a folder named . or ..: give the prefix without them`);
  }
  const prefix = folders.map((name) => `${name}/`).join('');
  const ask = createS3Request(bucket, access, env, signal);
  const list: BackupDestination['list'] = async (inside) => {
    const start = inside === undefined ? prefix : `${prefix}${inside}/`;
    const names: string[] = [];
    // S3 lists a thousand keys at a time.
    for (let next: string | undefined = ''; next !== undefined;) {
      const page: Record<string, string> = next === '' ? {} : { 'continuation-token': next };
      const { text } = await ask('GET', '', { 'list-type': '2', prefix: start, ...page });
      names.push(...xmlTexts(text, 'Key').map((key) => key.slice(start.length)));
      next = xmlText(text, 'NextContinuationToken') || undefined;
    }
    return names;
  };
  return {
    write: (name, bytes) => upload(ask, prefix + name, bytes),
    list,
    open: (name) => openObject(ask, prefix + name),
    remove: async (name) => {
      const volumes = volumeFolder(name);
      for (const file of await list(volumes)) await ask('DELETE', `${prefix}${volumes}/${file}`);
      await ask('DELETE', prefix + name);
    },
    clear: async (name) => {
      const { text } = await ask('GET', '', { uploads: '', prefix: prefix + name });
      // The list also has the uploads of the backup's volumes, whose keys start with the backup's key.
      for (const upload of text.split('<Upload>')) {
        const key = xmlText(upload, 'Key') ?? prefix + name;
        const uploadId = xmlText(upload, 'UploadId');
        if (uploadId !== undefined) await ask('DELETE', key, { uploadId });
      }
    },
  };
}

/** Reads by ranges, each of which is retried. They grow, since most files are opened only for their header. */
async function openObject(ask: S3Request, key: string): Promise<ReadableFile> {
  let rangeBytes = FIRST_RANGE_BYTES;
  let start = 0;
  const first = await ask('GET', key, {}, undefined, { offset: 0, length: rangeBytes });
  let cached = first.body;
  return {
    read: async (offset, length) => {
      const end = Math.min(offset + length, first.totalBytes);
      if (offset < start || offset > start + cached.length) {
        start = offset;
        cached = Buffer.alloc(0);
      }
      while (start + cached.length < end) {
        rangeBytes = Math.min(PART_BYTES, 4 * rangeBytes);
        const { body, etag } = await ask('GET', key, {}, undefined, {
          offset: start + cached.length,
          length: rangeBytes,
        });
        if (etag !== first.etag || body.length === 0)
          throw new Error(`${key} has changed while it was read`);
        cached = Buffer.concat([cached.subarray(offset - start), body]);
        start = offset;
      }
      return cached.subarray(offset - start, Math.max(offset, end) - start);
    },
    close: () => Promise.resolve(),
  };
}

async function upload(
  ask: S3Request,
  key: string,
  bytes: AsyncIterable<Uint8Array>,
): Promise<void> {
  let uploadId = '';
  const etags: string[] = [];
  try {
    for await (const { part, isLast } of partsOf(bytes)) {
      if (isLast && etags.length === 0) return void (await ask('PUT', key, {}, part));
      if (uploadId === '') {
        const { text } = await ask('POST', key, { uploads: '' });
        uploadId = xmlText(text, 'UploadId') ?? '';
      }
      const partNumber = String(etags.length + 1);
      etags.push((await ask('PUT', key, { partNumber, uploadId }, part)).etag);
    }
    const list = etags
      .map((etag, at) => `<Part><PartNumber>${at + 1}</PartNumber><ETag>${etag}</ETag></Part>`)
      .join('');
    const whole = `<CompleteMultipartUpload>${list}</CompleteMultipartUpload>`;
    await ask('POST', key, { uploadId }, whole);
  } catch (error) {
    // Uploaded parts cost money until the upload is aborted.
    if (uploadId !== '') await ask('DELETE', key, { uploadId }).catch(() => undefined);
    throw error;
  }
}

async function* partsOf(
  bytes: AsyncIterable<Uint8Array>,
): AsyncGenerator<{ readonly part: Uint8Array; readonly isLast: boolean }> {
  let chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of bytes) {
    chunks.push(chunk);
    length += chunk.length;
    while (length > PART_BYTES) {
      const all = Buffer.concat(chunks);
      yield { part: all.subarray(0, PART_BYTES), isLast: false };
      chunks = [Buffer.from(all.subarray(PART_BYTES))];
      length -= PART_BYTES;
    }
  }
  yield { part: Buffer.concat(chunks), isLast: true };
}
