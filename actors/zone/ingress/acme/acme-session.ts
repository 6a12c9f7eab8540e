// An ACME account's signed requests (RFC 8555, sections 6 and 7.3), with external account binding.

import { createHash, createHmac, createPublicKey, sign, type KeyObject } from 'node:crypto';
import {
  callExternal,
  quoteResponse,
  refusalDetails,
  retryAfterMs,
  SkeinError,
  statusError,
  withRetries,
} from '../../../../runtime/index.ts';
import type { Clock, ExternalRequest, HttpResponse } from '../../../../runtime/index.ts';
import { ACME_SECRET } from '../../../objects/ingress/acme-authority.ts';
import type { AcmeAccess } from './acme-client.ts';

/** Retry on `badNonce` (RFC 8555, section 6.5). */
const TRIES = 5;
/**
 * The maximum clock skew against the ACME server. With more skew, new certificates would look old and be ordered again
 * and again.
 */
const CLOCK_LIMIT_MS = 86_400_000;
const ERROR_PREFIX = 'urn:ietf:params:acme:error:';

export interface Directory {
  readonly newNonce: string;
  readonly newAccount: string;
  readonly newOrder: string;
  readonly renewalInfo?: string;
  readonly meta?: { readonly externalAccountRequired?: boolean };
}

export interface Problem {
  readonly type?: string;
  readonly detail?: string;
}

export interface Connection {
  readonly access: AcmeAccess;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

interface AcmeResponse {
  readonly text: string;
  /** The URL of the created object. */
  readonly location: string;
  readonly retryAfterMs: number;
}

export interface Session {
  /** Sends a request signed with the account's key. Without content, it is a POST-as-GET. */
  readonly ask: (url: string, content?: object) => Promise<AcmeResponse>;
  /** The thumbprint of the account key, with which each challenge response ends. */
  readonly thumbprint: string;
}

export const base64url = (value: string | Uint8Array): string =>
  Buffer.from(value).toString('base64url');

const call = ({ access, signal }: Connection, url: string, request: ExternalRequest) =>
  callExternal(new URL(url), { ...request, extraCa: access.ca, signal });

/** An unsigned request. Throws unless it succeeds. */
export const readResource = (
  connection: Connection,
  url: string,
  method = 'GET',
): Promise<HttpResponse> =>
  withRetries(connection.signal, async () => {
    const response = await call(connection, url, { method, followsRedirects: true });
    if (response.status >= 300) throw statusError(url, response, connection.clock.wallMs());
    return response;
  });

function objectIn<T>(text: string): Partial<T> {
  try {
    return { ...(JSON.parse(text) as T) };
  } catch {
    return {};
  }
}

export async function readDirectory(connection: Connection): Promise<Directory> {
  const { server } = connection.access;
  const { headers, body } = await readResource(connection, server);
  const offMs = connection.clock.wallMs() - Date.parse(String(headers['date']));
  if (Math.abs(offMs) > CLOCK_LIMIT_MS) {
    const days = Math.round(Math.abs(offMs) / 86_400_000);
    const direction = offMs > 0 ? 'ahead' : 'behind';
    const why = `the clock of this machine is ${days} days ${direction} of the certificate authority's: no certificate is requested until you correct it`;
    throw new SkeinError('unavailable', why);
  }
  const directory = objectIn<Directory>(body.toString());
  if (typeof directory.newOrder === 'string') return directory as Directory;
  throw new SkeinError('invalid', `${server} is not the URL of an ACME directory`);
}

function refusal(response: HttpResponse, nowMs: number): SkeinError {
  const text = response.body.toString();
  const { type = '', detail = quoteResponse(text) } = objectIn<Problem>(text);
  const details = refusalDetails(response, nowMs);
  return new SkeinError(
    response.status >= 500 ? 'unavailable' : 'forbidden',
    `the certificate authority refused the request: ${detail || `status ${response.status}`}`,
    {
      ...details,
      problem: type.replace(ERROR_PREFIX, ''),
      // A rate limit that names no time lasts for hours.
      ...(response.status === 429 && details['retryAfterMs'] === 0 && { isTransient: false }),
    },
  );
}

/** A flattened JSON Web Signature. Without content, its payload is empty. */
function jws(header: object, content: object | undefined, signature: (input: Buffer) => Buffer) {
  const head = base64url(JSON.stringify(header));
  const payload = content === undefined ? '' : base64url(JSON.stringify(content));
  const signed = signature(Buffer.from(`${head}.${payload}`));
  return { protected: head, payload, signature: base64url(signed) };
}

export async function openAccount(
  connection: Connection,
  directory: Directory,
  key: KeyObject,
): Promise<Session> {
  const { clock, signal } = connection;
  const { crv, kty, x, y } = createPublicKey(key).export({ format: 'jwk' });
  // The key's thumbprint is the hash of its members in this order (RFC 7638).
  const jwk = { crv, kty, x, y };
  let identity: object = { jwk };
  let nonce: unknown;
  const post = async (url: string, content: object | undefined): Promise<AcmeResponse> => {
    for (let left = TRIES; ; left--) {
      nonce ??= (await readResource(connection, directory.newNonce, 'HEAD')).headers[
        'replay-nonce'
      ];
      const signed = jws({ alg: 'ES256', nonce, url, ...identity }, content, (input) =>
        sign('sha256', input, { key, dsaEncoding: 'ieee-p1363' }),
      );
      nonce = undefined;
      const headers = { 'content-type': 'application/jose+json' };
      const body = JSON.stringify(signed);
      const response = await call(connection, url, { method: 'POST', headers, body });
      nonce = response.headers['replay-nonce'];
      if (response.status < 300) {
        return {
          text: response.body.toString(),
          location: String(response.headers['location'] ?? ''),
          retryAfterMs: retryAfterMs(response.headers, clock.wallMs()),
        };
      }
      const error = refusal(response, clock.wallMs());
      if (error.details['problem'] !== 'badNonce' || left === 0) throw error;
    }
  };
  const ask: Session['ask'] = (url, content) => withRetries(signal, () => post(url, content));
  identity = { kid: (await register(ask, connection.access, directory, jwk)).location };
  return { ask, thumbprint: base64url(createHash('sha256').update(JSON.stringify(jwk)).digest()) };
}

async function register(
  ask: Session['ask'],
  { email, binding }: AcmeAccess,
  { newAccount: url, meta }: Directory,
  jwk: object,
): Promise<AcmeResponse> {
  const contact = email === undefined ? {} : { contact: [`mailto:${email}`] };
  const account = { termsOfServiceAgreed: true, ...contact };
  if (binding === undefined && meta?.externalAccountRequired !== true) return ask(url, account);
  // Some authorities accept the keys of a binding only once.
  const existing = await ask(url, { onlyReturnExisting: true }).catch((error: SkeinError) => {
    if (error.code !== 'forbidden' || error.details['status'] === 429) throw error;
  });
  if (existing !== undefined) return existing;
  if (binding === undefined) {
    const why = `the certificate authority requires an external account binding: put its eab-key-id and eab-hmac-key into a Secret, and name that in the annotation ${ACME_SECRET} of the IngressClass`;
    throw new SkeinError('forbidden', why);
  }
  const externalAccountBinding = jws({ alg: 'HS256', kid: binding.keyId, url }, jwk, (input) =>
    createHmac('sha256', Buffer.from(binding.hmacKey, 'base64url')).update(input).digest(),
  );
  return ask(url, { ...account, externalAccountBinding });
}
