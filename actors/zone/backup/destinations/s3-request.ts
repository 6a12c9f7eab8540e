// Signs and sends one S3 request, with a checksum, and retries it after a transient failure.

import { createHash } from 'node:crypto';
import { AwsV4Signer } from 'aws4fetch';
import {
  callExternal,
  quoteResponse,
  refusalDetails,
  SkeinError,
  withRetries,
} from '../../../../runtime/index.ts';
import type { Environment, HttpResponse } from '../../../../runtime/index.ts';
import type { BucketAccess } from '../backup-destination.ts';
import { awsDomain, credentialSource } from './aws-credentials.ts';
import { xmlText } from './xml-text.ts';

const DEFAULT_REGION = 'us-east-1';
/** Completing a large upload takes a while. */
const IDLE_TIMEOUT_MS = 300_000;
/** A page of a thousand keys, or a range. */
const RESPONSE_LIMIT_BYTES = 8 << 20;
/** S3 reports these with status 400, or with 200 after a long request. */
const TRANSIENT_CODES = /^(InternalError|SlowDown|RequestTimeout|BadDigest)$/;

export type S3Request = (
  method: string,
  key: string,
  query?: Readonly<Record<string, string>>,
  body?: Uint8Array | string,
  range?: { readonly offset: number; readonly length: number },
) => Promise<S3Response>;

interface S3Response {
  /** Empty for a range. */
  readonly text: string;
  readonly body: Buffer;
  readonly etag: string;
  /** For a range: the size of the whole object. */
  readonly totalBytes: number;
}

/** Amazon's wildcard certificate does not cover a bucket name with dots, so such a name goes into the path. */
export function bucketUrl(
  bucket: string,
  region: string,
  endpoint: string | undefined,
  style = 'path',
): string {
  if (endpoint === undefined) {
    const host = `s3.${awsDomain(region)}`;
    return bucket.includes('.') ? `https://${host}/${bucket}` : `https://${bucket}.${host}`;
  }
  if (!/^https?:\/\//.test(endpoint)) {
    throw new Error(`AWS_ENDPOINT_URL is ${JSON.stringify(endpoint)}: begin it with https://`);
  }
  const root = endpoint.replace(/\/+$/, '');
  if (style === 'path') return `${root}/${bucket}`;
  if (style === 'virtual') return root.replace('://', `://${bucket}.`);
  throw new Error(`AWS_S3_ADDRESSING_STYLE is ${JSON.stringify(style)}: use path or virtual`);
}

export function createS3Request(
  bucket: string,
  access: BucketAccess,
  env: Environment,
  signal: AbortSignal,
): S3Request {
  const region = access.AWS_REGION ?? env['AWS_REGION'] ?? DEFAULT_REGION;
  const credentials = credentialSource(access, env, region, signal);
  const root = bucketUrl(bucket, region, access.AWS_ENDPOINT_URL, access.AWS_S3_ADDRESSING_STYLE);
  const options = { signal, extraCa: access['ca.crt'], idleTimeoutMs: IDLE_TIMEOUT_MS };
  return (method, key, query = {}, body, range) => {
    const url = new URL(`${root}/${key.split('/').map(encodeURIComponent).join('/')}`);
    url.search = new URLSearchParams(query).toString().replaceAll('+', '%20');
    // A bucket with Object Lock refuses uploads without a checksum.
    const checksum =
      body === undefined ? {} : { 'content-md5': createHash('md5').update(body).digest('base64') };
    const headers = {
      ...checksum,
      ...(range && { range: `bytes=${range.offset}-${range.offset + range.length - 1}` }),
    };
    const unsigned = { url: url.href, method, headers, region, service: 's3' };
    return withRetries(signal, async () => {
      const keys = await credentials().catch((error: Error) => {
        throw new Error(`no credentials for the bucket ${bucket}: ${error.message}`);
      });
      const signed = await new AwsV4Signer({ ...unsigned, ...keys }).sign();
      const request = { ...options, method, body, headers: Object.fromEntries(signed.headers) };
      const response = await callExternal(url, request, RESPONSE_LIMIT_BYTES);
      const text = range === undefined ? response.body.toString() : '';
      // An empty object has no range.
      if (response.status === 416 && range?.offset === 0)
        return { text, body: Buffer.alloc(0), etag: '', totalBytes: 0 };
      // A long request may fail after its response has begun with status 200.
      if (response.status >= 300 || text.includes('<Error>')) {
        throw refusal(`${url.host} refused to ${method} in ${bucket}`, response, region);
      }
      const [, total = response.body.length] = String(
        response.headers['content-range'] ?? '',
      ).split('/');
      return {
        text,
        body: response.body,
        etag: String(response.headers['etag'] ?? ''),
        totalBytes: Number(total),
      };
    });
  };
}

function refusal(what: string, response: HttpResponse, region: string): SkeinError {
  const text = response.body.toString();
  const actual = response.headers['x-amz-bucket-region'] ?? xmlText(text, 'Region') ?? region;
  const remedy = actual === region ? '' : ` (set AWS_REGION to ${String(actual)} in the Secret)`;
  const why = `${what}: ${response.status} ${quoteResponse(xmlText(text, 'Message') ?? text)}`;
  return new SkeinError('unavailable', `${why}${remedy}`, {
    ...refusalDetails(response, Date.now()),
    ...(TRANSIENT_CODES.test(xmlText(text, 'Code') ?? '') && { isTransient: true }),
  });
}
