// Stores backups in an S3 bucket, at Amazon or elsewhere. A large backup uses a multipart upload, so it is never all in
// memory.
//
//   up to one part: PUT          more: begin --> PUT each part --> complete, or abort

import { AwsClient } from 'aws4fetch';
import { volumeFolder } from '../backup-file.ts';
import type { BackupDestination, BucketAccess } from '../backup-destination.ts';

/** The part size of a multipart upload. S3 requires a minimum size for every part except the last. */
const PART_BYTES = 8 << 20;
const TRIES_LIMIT = 3;
const DEFAULT_REGION = 'us-east-1';

type S3Request = (
  method: string,
  name: string,
  query?: Readonly<Record<string, string>>,
  body?: Uint8Array | string,
) => Promise<{ readonly text: string; readonly etag: string }>;

/** `to` is `s3://BUCKET/PREFIX`. */
export function bucketDestination(
  to: string,
  access: BucketAccess,
  signal: AbortSignal,
): BackupDestination {
  const { host: bucket, pathname } = new URL(to);
  const folder = pathname.replace(/^\/|\/$/g, '');
  const prefix = folder === '' ? '' : `${folder}/`;
  const ask = createS3Request(bucket, access, signal);
  const list: BackupDestination['list'] = async (inside) => {
    const start = inside === undefined ? prefix : `${prefix}${inside}/`;
    const names: string[] = [];
    // S3 lists a thousand keys at a time.
    for (let next: string | undefined = ''; next !== undefined;) {
      const page: Record<string, string> = next === '' ? {} : { 'continuation-token': next };
      const { text } = await ask('GET', '', { 'list-type': '2', prefix: start, ...page });
      for (const [, key] of text.matchAll(/<Key>([^<]*)<\/Key>/g)) {
        names.push(plain(key!).slice(start.length));
      }
      next = /<NextContinuationToken>([^<]+)/.exec(text)?.[1];
    }
    return names;
  };
  return {
    write: (name, bytes) => upload(ask, prefix + name, bytes),
    list,
    remove: async (name) => {
      const volumes = volumeFolder(name);
      for (const file of await list(volumes)) await ask('DELETE', `${prefix}${volumes}/${file}`);
      await ask('DELETE', prefix + name);
    },
    clear: async (name) => {
      const { text } = await ask('GET', '', { uploads: '', prefix: prefix + name });
      // The list also has the uploads of the backup's volumes, whose keys start with the backup's key.
      for (const upload of text.split('<Upload>')) {
        const key = plain(/<Key>([^<]*)/.exec(upload)?.[1] ?? prefix + name);
        const uploadId = /<UploadId>([^<]*)/.exec(upload)?.[1];
        if (uploadId !== undefined) await ask('DELETE', key, { uploadId: plain(uploadId) });
      }
    },
  };
}

function createS3Request(bucket: string, access: BucketAccess, signal: AbortSignal): S3Request {
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = access;
  if (accessKeyId === undefined || secretAccessKey === undefined) {
    throw new Error('the Secret lacks AWS_ACCESS_KEY_ID or AWS_SECRET_ACCESS_KEY');
  }
  const { AWS_REGION: region = DEFAULT_REGION, AWS_SESSION_TOKEN: sessionToken } = access;
  const keys = { accessKeyId, secretAccessKey, region, service: 's3' };
  const client = new AwsClient(sessionToken === undefined ? keys : { ...keys, sessionToken });
  const endpoint = access.AWS_ENDPOINT_URL?.replace(/\/$/, '');
  const root =
    endpoint === undefined
      ? `https://${bucket}.s3.${region}.amazonaws.com`
      : `${endpoint}/${bucket}`;
  return async (method, name, query = {}, body) => {
    const url = new URL(`${root}/${name.split('/').map(encodeURIComponent).join('/')}`);
    for (const [key, value] of Object.entries(query)) url.searchParams.set(key, value);
    const request = await client.sign(url, { method, ...(body === undefined ? {} : { body }) });
    const response = await send(request, signal);
    const text = await response.text();
    // A long request may fail after its response has begun with status 200.
    if (response.ok && !text.includes('<Error>')) {
      return { text, etag: response.headers.get('etag') ?? '' };
    }
    const detail = /<Message>([^<]*)/.exec(text)?.[1] ?? response.statusText;
    throw new Error(
      `${url.host} refused to ${method} in ${bucket}: ${response.status} ${plain(detail)}`,
    );
  };
}

/** A kept-alive connection may have been closed by now, so the request is retried on another. */
async function send(request: Request, signal: AbortSignal): Promise<Response> {
  for (let tries = 1; ; tries++) {
    try {
      return await fetch(request.clone(), { signal });
    } catch (error) {
      if (tries < TRIES_LIMIT && !signal.aborted) continue;
      const { cause, message } = error as Error;
      const reason = cause instanceof Error ? cause.message : message;
      const { host } = new URL(request.url);
      throw new Error(`${host} cannot be reached: ${reason}`, { cause: error });
    }
  }
}

const ENTITIES = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" } as const;

const plain = (xml: string): string =>
  xml.replace(/&(amp|lt|gt|quot|apos);/g, (_all, name: keyof typeof ENTITIES) => ENTITIES[name]);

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
        uploadId = plain(/<UploadId>([^<]*)/.exec(text)?.[1] ?? '');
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
    if (length >= PART_BYTES) {
      yield { part: Buffer.concat(chunks), isLast: false };
      chunks = [];
      length = 0;
    }
    chunks.push(chunk);
    length += chunk.length;
  }
  yield { part: Buffer.concat(chunks), isLast: true };
}
