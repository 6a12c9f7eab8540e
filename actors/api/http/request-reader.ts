// Converts Node's HTTP request to the API server's: path, headers, and a body of bounded size.

import type { IncomingMessage } from 'node:http';
import type { Http2ServerRequest } from 'node:http2';
import type { TLSSocket } from 'node:tls';
import { clientAddress } from './client-address.ts';
import { readBuffered, type Clock } from '../../../runtime/index.ts';
import { ALL_ZONES_SERVER_NAME } from '../../objects/federation/server-names.ts';
import { ZONES_HEADER } from '../all-zones/zone-scope.ts';
import type { ApiRequest } from '../request/api-request.ts';
import { BODY_LIMIT_BYTES } from '../request/body.ts';
import { badRequest, requestTimeout, tooLarge } from '../status.ts';
import { expiryOfRejected, presentedCertificate } from './client-certificate.ts';
import type { CertificateReader } from './client-certificate.ts';

type Incoming = IncomingMessage | Http2ServerRequest;

const NOTHING = new Uint8Array();

/** A request holds a flow control seat while its body is read, so the body must arrive within this time. */
const BODY_TIMEOUT_MS = 30_000;

/** Whether the request has a body. Trying to read a missing body would cost more than serving a small request. */
function hasBody(message: Incoming): boolean {
  const { headers } = message;
  if ('stream' in message) return !message.stream.endAfterHeaders;
  return headers['content-length'] !== undefined || headers['transfer-encoding'] !== undefined;
}

/** Whether the whole body has arrived and is within the limit, as is usual for a small one. */
const isBuffered = (message: Incoming): boolean =>
  !('stream' in message) &&
  message.complete &&
  !message.destroyed &&
  message.readableLength <= BODY_LIMIT_BYTES;

/**
 * Reads the whole body. Throws 413 as soon as it exceeds the limit, 408 when it takes too long, and 400 when the
 * client disconnects.
 */
function readBody(message: Incoming, clock: Clock): Promise<Uint8Array> {
  if (!hasBody(message)) return Promise.resolve(NOTHING);
  if (isBuffered(message)) return Promise.resolve(readBuffered(message) ?? NOTHING);
  return new Promise((resolve, reject) => {
    const reading = { isGivenUp: false };
    const timer = clock.setTimer(BODY_TIMEOUT_MS, () => {
      reading.isGivenUp = true;
      reject(requestTimeout(`the body was not received within ${BODY_TIMEOUT_MS / 1_000} s`));
    });
    collectBody(message, reading)
      .then(resolve, reject)
      .finally(() => timer.cancel());
  });
}

/** After an error or beyond the limit, further data is dropped. */
async function collectBody(
  message: Incoming,
  reading: { readonly isGivenUp: boolean },
): Promise<Uint8Array> {
  const announced = Number(message.headers['content-length'] ?? '0');
  const refuse = (): Error => tooLarge(`the body is over the limit of ${BODY_LIMIT_BYTES} bytes`);
  if (announced > BODY_LIMIT_BYTES) throw refuse();
  const chunks: Buffer[] = [];
  let length = 0;
  try {
    for await (const chunk of message as AsyncIterable<Buffer>) {
      length += chunk.length;
      if (length > BODY_LIMIT_BYTES || reading.isGivenUp) break;
      chunks.push(chunk);
    }
  } catch {
    throw badRequest('the connection closed before the body was complete');
  }
  if (length > BODY_LIMIT_BYTES) throw refuse();
  return Buffer.concat(chunks);
}

/** The important headers occur only once; for the other headers the first value is enough. */
const single = (value: string | string[] | undefined): string | undefined =>
  Array.isArray(value) ? value[0] : value;

/** Converts a request for the API server, which reads the body when it needs it. */
export type ReadRequest = (message: Incoming) => ApiRequest;

export const createRequestReader =
  (clock: Clock, certificateUser: CertificateReader['user']): ReadRequest =>
  (message) => {
    const target = message.url ?? '/';
    const mark = target.indexOf('?');
    // HTTP/2 sends method and path as headers whose names begin with a colon.
    const headers: Record<string, string | undefined> = {};
    for (const [name, value] of Object.entries(message.headers)) {
      if (!name.startsWith(':')) headers[name] = single(value);
    }
    headers['host'] ??= single(message.headers[':authority']);
    const { servername } = message.socket as TLSSocket & { readonly servername?: unknown };
    if (servername === ALL_ZONES_SERVER_NAME) headers[ZONES_HEADER] = 'all';
    return {
      method: message.method ?? 'GET',
      path: mark < 0 ? target : target.slice(0, mark),
      query: new URLSearchParams(mark < 0 ? '' : target.slice(mark + 1)),
      headers,
      body: NOTHING,
      readBody: () => readBody(message, clock),
      certificateUser: certificateUser(message.socket as TLSSocket),
      certificate: presentedCertificate(message.socket as TLSSocket),
      certificateExpiredAt: expiryOfRejected(message.socket as TLSSocket),
      from: clientAddress(message.socket),
    };
  };
