// The bearer token of a browser's WebSocket, which Kubernetes passes as a subprotocol because pages cannot set headers.

import type { IncomingMessage } from 'node:http';
import { refuseForeignSite } from '../cross-site-requests.ts';
import { offersOf } from '../streams/stream-transport.ts';

const HEADER = 'sec-websocket-protocol';
const PREFIX = 'base64url.bearer.authorization.k8s.io.';

/** Moves the token to the Authorization header, so that no pod or other zone that the request is proxied to sees it. */
export function moveProtocolToken(message: IncomingMessage): void {
  const { headers, headersDistinct } = message;
  const offers = offersOf(headers[HEADER]);
  const encoded = offers.find((offer) => offer.startsWith(PREFIX))?.slice(PREFIX.length);
  if (encoded === undefined) return;
  headers[HEADER] = offers.filter((offer) => !offer.startsWith(PREFIX)).join(', ');
  headersDistinct[HEADER] = [headers[HEADER]];
  try {
    refuseForeignSite({ headers: headers as Readonly<Record<string, string>> });
  } catch {
    // An Authorization header would exempt the request from this check, and any page can name a subprotocol. It could
    // then act with the browser's client certificate. Without the header, the API server refuses the request.
    return;
  }
  headers.authorization ??= `Bearer ${Buffer.from(encoded, 'base64url').toString()}`;
}
