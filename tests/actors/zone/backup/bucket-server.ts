// A server that speaks as much of S3 as backups need, and checks each signature by the published rules, on loopback.
// It wants a checksum with each upload, as a bucket with Object Lock does, and parts of equal size, as Cloudflare R2 does.

import { createHash, createHmac } from 'node:crypto';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';

export interface BucketServer {
  readonly endpoint: string;
  /** By bucket and key. */
  readonly objects: Map<string, Buffer>;
  /** Uploads in parts that were neither completed nor given up. */
  readonly uploads: Map<string, Buffer[]>;
  /** The next requests of this method are refused with 503. */
  readonly refuseNext: (method: string, times: number) => void;
  /** The next request of this method is never answered. Resolves when it has come. */
  readonly ignoreNext: (method: string) => Promise<void>;
  readonly close: () => Promise<void>;
}

/** How many names it tells at once. */
const PAGE = 1;

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');
const hmac = (key: string | Buffer, text: string): Buffer =>
  createHmac('sha256', key).update(text).digest();
const encoded = (text: string): string =>
  encodeURIComponent(text).replace(/[!'()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`);

/** Signature Version 4, from the request as it came. */
function isSigned({ method, url, headers }: IncomingMessage, secret: string): boolean {
  const pattern = /^AWS4-HMAC-SHA256 Credential=\w+\/(.+), SignedHeaders=(.+), Signature=(\w+)$/;
  const [, scope = '', names = '', signature] = pattern.exec(headers.authorization ?? '') ?? [];
  const { pathname, searchParams } = new URL(url!, 'http://here');
  const query = [...searchParams]
    .map(([key, value]) => `${encoded(key)}=${encoded(value)}`)
    .sort()
    .join('&');
  const lines = names.split(';').map((name) => `${name}:${String(headers[name])}\n`);
  const body = String(headers['x-amz-content-sha256']);
  const request = [method, pathname, query, lines.join(''), names, body].join('\n');
  const date = String(headers['x-amz-date']);
  const text = ['AWS4-HMAC-SHA256', date, scope, sha256(request)].join('\n');
  const key = scope.split('/').reduce<string | Buffer>(hmac, `AWS4${secret}`);
  return hmac(key, text).toString('hex') === signature;
}

async function bodyOf(request: IncomingMessage): Promise<Buffer> {
  const pieces: Buffer[] = [];
  for await (const piece of request as AsyncIterable<Buffer>) pieces.push(piece);
  return Buffer.concat(pieces);
}

export async function startBucketServer(secret: string): Promise<BucketServer> {
  const objects = new Map<string, Buffer>();
  const uploads = new Map<string, Buffer[]>();
  let refused = { method: '', times: 0 };
  let ignored: { readonly method: string; readonly come: () => void } | undefined;

  const answer = async (request: IncomingMessage): Promise<[number, string]> => {
    const { pathname, searchParams } = new URL(request.url!, 'http://here');
    const key = decodeURIComponent(pathname.slice(1));
    const body = await bodyOf(request);
    const error = (message: string): string => `<Error><Message>${message}</Message></Error>`;
    if (!isSigned(request, secret)) return [403, error('The signature does not match')];
    const checksum = createHash('md5').update(body).digest('base64');
    if (request.method === 'PUT' && request.headers['content-md5'] !== checksum) {
      return [400, error('Content-MD5 is required')];
    }
    if (request.method === refused.method && refused.times-- > 0) {
      return [503, error('Slow &amp; steady')];
    }
    if (ignored !== undefined && request.method === ignored.method) {
      ignored.come();
      ignored = undefined;
      return new Promise(() => undefined);
    }
    const uploadId = searchParams.get('uploadId') ?? '';
    switch (request.method) {
      case 'GET': {
        const start = `${key}${searchParams.get('prefix')}`;
        if (searchParams.has('uploads')) {
          const ids = [...uploads.keys()].filter((id) => id.startsWith(`upload of ${start}`));
          return [200, ids.map((id) => `<Upload><UploadId>${id}</UploadId></Upload>`).join('')];
        }
        const found = [...objects.keys()].filter((name) => name.startsWith(start)).sort();
        const from = Number(searchParams.get('continuation-token') ?? 0);
        const end = from + PAGE;
        const keys = found.slice(from, end).map((name) => `<Key>${name.slice(key.length)}</Key>`);
        if (end < found.length) keys.push(`<NextContinuationToken>${end}</NextContinuationToken>`);
        return [200, keys.join('')];
      }
      case 'POST': {
        if (searchParams.has('uploads')) {
          uploads.set(`upload of ${key}`, []);
          return [200, `<UploadId>upload of ${key}</UploadId>`];
        }
        const sizes = uploads.get(uploadId)!.map(({ length }) => length);
        if (sizes.slice(0, -1).some((size) => size !== sizes[0]) || sizes.at(-1)! > sizes[0]!) {
          return [400, error('All non-trailing parts must have the same length')];
        }
        objects.set(key, Buffer.concat(uploads.get(uploadId)!));
        uploads.delete(uploadId);
        return [200, ''];
      }
      case 'PUT':
        if (uploadId === '') objects.set(key, body);
        else uploads.get(uploadId)![Number(searchParams.get('partNumber')) - 1] = body;
        return [200, ''];
      default:
        if (uploadId === '') objects.delete(key);
        else uploads.delete(uploadId);
        return [204, ''];
    }
  };

  const server = createServer((request, response) => {
    void answer(request).then(([status, text]) => {
      response.writeHead(status, { etag: '"tag"' }).end(text);
    });
  });
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  return {
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    objects,
    uploads,
    refuseNext: (method, times) => void (refused = { method, times }),
    ignoreNext: (method) => new Promise((come) => void (ignored = { method, come })),
    close: () => {
      server.closeAllConnections();
      return new Promise((closed) => server.close(() => closed()));
    },
  };
}
